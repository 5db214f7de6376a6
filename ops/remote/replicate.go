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

// Replicate makes another node's copy of a repository that delegates run, in an empty folder: the
// same Directory, the same branches and tags, and no fork of them. Everything is executed again,
// or, if depth is above 0, only so many blocks of each branch, from states that their headers
// name. The identity of opts makes blocks here if it is elected. A replication that fails
// leaves the folder empty. The error wraps directory.ErrNoNetwork if the owner runs the repository alone.
func Replicate(ctx context.Context, fs billy.Filesystem, opts plumbing.Options, from string, depth uint64) (*plumbing.Repository, Cloned, error) {
	other, err := openRemote(ctx, opts, from)
	if err != nil {
		return nil, Cloned{}, err
	}
	defer other.Close()
	refs, err := other.Refs(ctx)
	if err != nil {
		return nil, Cloned{}, fmt.Errorf("remote: %w", err)
	}
	rp := replicating{cloning: cloning{peer: &peer{address: from, from: other, refs: refs}, req: CloneRequest{Depth: depth}}}
	return rp.into(ctx, fs, opts)
}

// replicating is the Creation of a replica. It differs from a clone in the Directory and the refs.
type replicating struct {
	cloning
	isShared bool // it is no node of a network, but a folder that takes the other repository's place
}

// into makes the repository in an empty folder.
func (rp *replicating) into(ctx context.Context, fs billy.Filesystem, opts plumbing.Options) (*plumbing.Repository, Cloned, error) {
	if err := prepareFolder(ctx, fs, opts); err != nil {
		return nil, Cloned{}, err
	}
	return rp.create(ctx, fs, opts, rp)
}

// Genesis implements Creation: the Directory is the other node's.
func (rp *replicating) Genesis(ctx context.Context, r *plumbing.Repository, w store.Writer, _ branch.Signer) (branch.Block, error) {
	upstream, err := rp.directory(ctx, r, w)
	if err != nil {
		return branch.Block{}, err
	}
	if upstream.Network() == nil && !rp.isShared {
		return branch.Block{}, directory.ErrNoNetwork
	}
	return branch.Chain{Objects: w}.Block(ctx, upstream.Genesis)
}

// Fill implements Creation.
func (rp *replicating) Fill(ctx context.Context, r *plumbing.Repository, w store.Writer, l *branch.Ledger, _ branch.Signer) error {
	service, err := r.Directories.At(ctx, w, rp.refs.Directory)
	if err != nil {
		return err
	}
	at := *l
	at.Directory = service
	rc := NewReceiver(r, &at, w, rp.from.Objects())
	rc.Transfer = rp.out.Transfer
	start, err := rp.branch()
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
	c.Head, c.Network, c.Shared = service.ID, !rp.isShared, rp.isShared
	if c.Network {
		c.Remotes = map[ref.Name]string{DefaultName: rp.address} // which brings what came before a snapshot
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
