package remote

import (
	"context"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/plumbing"
)

// Duplicate makes a shared repository in an empty folder, with the Directory, branches, tags and stored files
// of one that its owner runs. It is not a fork, but the same repository in another place. Every block is
// executed again. Pending work, stashes, remotes and the operation log are not copied. A failure leaves the
// folder empty.
func Duplicate(ctx context.Context, fs billy.Filesystem, opts plumbing.Options, of *plumbing.Repository) (*plumbing.Repository, Cloned, error) {
	from := local{of}
	refs, err := from.Refs(ctx)
	if err != nil {
		return nil, Cloned{}, err
	}

	opts.Identity = of.Config().Owner // the name of the key that seals there
	rp := replicating{cloning: cloning{peer: &peer{from: from, refs: refs}}, isShared: true}
	return rp.into(ctx, fs, opts)
}
