package remote

import (
	"context"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Replicate creates a new node's copy of a delegate-run repository in an empty folder. Unlike a clone, it has
// the same Directory, branches and tags as the original. opts.Identity makes blocks there if it is elected.
//
// All blocks are executed again or, if depth is not 0, only the last depth blocks of each branch. A failure
// leaves the folder empty. The error wraps directory.ErrNoNetwork if no network runs the repository.
func Replicate(
	ctx context.Context, fs billy.Filesystem, opts plumbing.Options, from string, depth uint64,
) (*plumbing.Repository, CloneResult, error) {
	other, err := openRemote(ctx, opts, from)
	if err != nil {
		return nil, CloneResult{}, err
	}
	defer other.Close()
	refs, err := other.Refs(ctx)
	if err != nil {
		return nil, CloneResult{}, fmt.Errorf("remote: %w", err)
	}
	rp := &replicaJob{cloneJob: cloneJob{peer: &peer{address: from, remote: other, refs: refs}, req: CloneRequest{Depth: depth}}}
	return rp.run(ctx, fs, opts, rp)
}

// replicaJob is the plumbing.Initializer of a replica. Unlike a clone, it adopts the remote's Directory and
// refs as its own.
type replicaJob struct {
	cloneJob
	isShared bool // create a shared folder that replaces the original, not a node of a network
}

// Genesis implements plumbing.Initializer. It returns the genesis of the remote's Directory.
func (rp *replicaJob) Genesis(ctx context.Context, r *plumbing.Repository, w store.Writer, _ branch.Signer) (branch.Block, error) {
	upstream, err := rp.fetchDirectory(ctx, r, w)
	if err != nil {
		return branch.Block{}, err
	}
	if upstream.Network() == nil && !rp.isShared {
		return branch.Block{}, directory.ErrNoNetwork
	}
	return branch.Chain{Objects: w}.Block(ctx, upstream.Genesis)
}

// Fill implements plumbing.Initializer.
func (rp *replicaJob) Fill(ctx context.Context, r *plumbing.Repository, w store.Writer, l *branch.Ledger, _ branch.Signer) error {
	service, err := r.Directories.At(ctx, w, rp.refs.Directory)
	if err != nil {
		return err
	}
	at := *l
	at.Directory = service
	rc := NewReceiver(r, &at, w, rp.remote.Objects())
	rc.Transfer = rp.out.Transfer

	start, err := rp.chooseBranch()
	if err != nil {
		return err
	}
	if err := rp.withErasures(ctx, r, rc, func() error { return rp.admit(ctx, r, rc, start) }); err != nil {
		return err
	}
	tags, _, err := rc.Tags(ctx, rp.refs.Tags, noNames)
	if err != nil {
		return err
	}
	if err := rp.commit(ctx, r, rc, start, tags); err != nil {
		return err
	}

	if len(rp.files) > 0 {
		if err := blobstore.SetIncomplete(r, true); err != nil {
			return err
		}
	}

	c := r.Config()
	c.Head = service.ID
	c.Network = !rp.isShared
	c.Shared = rp.isShared
	if c.Network {
		c.Remotes = map[ref.Name]string{DefaultName: rp.address} // older history than the snapshot is fetched from there
	}
	r.SetConfig(c)

	for _, b := range rp.refs.Branches {
		if err := r.Refs.SetBranch(ctx, ref.Branch{}, b); err != nil {
			return err
		}
	}
	for _, t := range tags {
		if err := r.Refs.SetTag(ctx, ref.Tag{}, t); err != nil {
			return err
		}
	}
	if err := r.Refs.SetHead(ctx, ref.Head{}, ref.Head{Branch: start.Name}); err != nil {
		return err
	}
	return r.LoadErasures(ctx)
}
