package remote

import (
	"context"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/plumbing"
)

// Duplicate makes a shared repository in an empty folder, with the Directory, the branches, the tags and the stored
// files of one that its owner runs: no fork, but the same repository at another place. Every block is executed again.
// What is pending, stashes, remotes and the operation log stay behind. A failure leaves the folder empty.
func Duplicate(ctx context.Context, fs billy.Filesystem, opts plumbing.Options, of *plumbing.Repository) (*plumbing.Repository, Cloned, error) {
	from := local{of}
	refs, err := from.Refs(ctx)
	if err != nil {
		return nil, Cloned{}, err
	}

	opts.Identity = of.Config().Owner // the name of the key that seals there
	rp := replicating{cloning: cloning{peer: &peer{from: from, refs: refs}, out: &Cloned{}}, isShared: true}
	return rp.create(ctx, fs, opts)
}
