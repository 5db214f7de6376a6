package remote

import (
	"context"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// Duplicate copies a single-owner repository to an empty folder, as a shared repository. Unlike a clone it
// has the same Directory, branches, tags and file contents. Every block is executed again. Pending
// transactions, stashes, remotes and the operation log are not copied. A failure leaves the folder empty.
//
// If only names branches, the copy has just these and their tags, and the first is checked out.
func Duplicate(
	ctx context.Context, fs billy.Filesystem, opts plumbing.Options, of *plumbing.Repository, only ...ref.Name,
) (*plumbing.Repository, CloneResult, error) {
	from := localRemote{repo: of}
	refs, err := offer(ctx, of, only)
	if err != nil {
		return nil, CloneResult{}, err
	}

	if len(only) > 0 {
		refs.Head = ref.Head{Branch: only[0]}
		refs.Tags = slices.DeleteFunc(refs.Tags, func(t ref.Tag) bool {
			return !isErasure(t) && !isBehind(ctx, of, t.Block, headsOf(refs.Branches))
		})
	}

	opts.Identity = of.Config().Owner // the copy keeps the name of the owner's key
	opts.Recipients = of.Cipher().Recipients()
	rp := replicaJob{cloneJob: cloneJob{peer: &peer{remote: from, refs: refs}}, isShared: true}
	r, cloned, err := rp.run(ctx, fs, opts)
	if err == nil {
		// Mark the blocks as published, since the original has them too. They would otherwise count as local
		// and unshared.
		_ = r.Publish(ctx, func() ([]ref.Branch, error) { return r.Refs.Branches(ctx) })
	}
	return r, cloned, err
}
