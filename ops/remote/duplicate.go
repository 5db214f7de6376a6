package remote

import (
	"context"
	"errors"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/exchange"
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
	refs, err := partRemote{localRemote: from, only: only}.Refs(ctx)
	if err != nil {
		return nil, CloneResult{}, err
	}

	opts.Identity = of.Config().Owner // the copy keeps the name of the owner's key
	opts.Recipients = of.Cipher().Recipients()
	rp := &replicaJob{cloneJob: cloneJob{peer: &peer{remote: from, refs: refs}}, isShared: true}
	r, cloned, err := rp.run(ctx, fs, opts, rp)
	if err == nil {
		// Mark the blocks as published, since the original has them too. They would otherwise count as local
		// and unshared.
		_ = r.Publish(ctx, func() ([]ref.Branch, error) { return r.Refs.Branches(ctx) })
	}
	return r, cloned, err
}

// Part is like [Local], but the remote lists just one branch and its tags.
func Part(r *plumbing.Repository, only ref.Name) exchange.Remote {
	return partRemote{localRemote{repo: r}, []ref.Name{only}}
}

// partRemote offers some branches of a repository, or all if only is empty.
type partRemote struct {
	localRemote
	only []ref.Name
}

// Refs implements Remote.
func (p partRemote) Refs(ctx context.Context) (exchange.RemoteRefs, error) {
	refs, err := offer(ctx, p.repo, p.only)
	if err == nil && len(p.only) > 0 {
		refs.Head = ref.Head{Branch: p.only[0]}
		refs.Tags = slices.DeleteFunc(refs.Tags, func(t ref.Tag) bool {
			return !isErasure(t) && !isBehind(ctx, p.repo, t.Block, headsOf(refs.Branches))
		})
	}
	return refs, err
}

// Fork clones one branch of a repository to an empty folder, for the same owner and without a remote.
func Fork(
	ctx context.Context, fs billy.Filesystem, opts plumbing.Options, of *plumbing.Repository, only ref.Name,
) (*plumbing.Repository, error) {
	refs, err := Part(of, only).Refs(ctx)
	if err != nil {
		return nil, err
	}
	opts.Identity, opts.Recipients = of.Config().Owner, of.Cipher().Recipients()
	cl := &cloneJob{peer: &peer{remote: Local(of), refs: refs, address: "."}, req: CloneRequest{Remote: DefaultName}}
	r, _, err := cl.run(ctx, fs, opts, cl)
	if err != nil {
		return nil, err
	}
	if _, err := Of(r).RemoveRemote(ctx, DefaultName); err != nil {
		return nil, errors.Join(err, discardClone(r, fs))
	}
	_ = r.Publish(ctx, func() ([]ref.Branch, error) { return r.Refs.Branches(ctx) }) // as in Duplicate
	return r, nil
}
