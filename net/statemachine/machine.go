package statemachine

import (
	"context"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/ops/admin"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/key"
)

// Machine is a repository that the delegates of a network run together.
type Machine struct{ *repo.Repo }

// Tree returns the Tree of Life that consists of the repository's current branches, tags and Directory block.
func (m Machine) Tree(ctx context.Context) (*directorytree.Tree, error) {
	r := m.Inside()
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return nil, err
	}
	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return nil, err
	}
	tags, err := r.Refs.Tags(ctx)
	if err != nil {
		return nil, err
	}
	defaultBranch := plumbing.MainBranch(branches)
	if h, err := r.Refs.Head(ctx); err == nil && h.Branch != "" {
		defaultBranch = h.Branch
	}
	return directorytree.NewTree(d.ID, defaultBranch, branches, tags), nil
}

// FirstTree returns the Tree of Life that the network begins with. It is nil unless the network was founded
// in this repository and has no final block yet.
func (m Machine) FirstTree(ctx context.Context) (*directorytree.Tree, error) {
	r := m.Inside()
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return nil, err
	}
	owner, err := r.Signer(ctx, r.Config().Owner)
	if err = plumbing.Ignore(err, key.ErrNoKey); err != nil {
		return nil, err
	}
	n := d.Network()
	if n == nil || d.Height != n.Founded || owner.Identity.Key != d.Founder.Key {
		return nil, nil
	}
	if accepted, err := r.Refs.RemoteBranches(ctx, plumbing.NetworkRemote); err != nil || len(accepted) > 0 {
		return nil, err
	}
	return m.Tree(ctx)
}

// DirectoryOf returns the Directory at the block that the Tree of Life t names.
func (m Machine) DirectoryOf(ctx context.Context, t *directorytree.Tree) (*directory.Directory, error) {
	r := m.Inside()
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	return r.Directories.At(ctx, l.Objects, t.Service)
}

// DropDecided drops the batches of other nodes that final blocks have decided, or whose branch is gone.
func (m Machine) DropDecided(ctx context.Context) error {
	r := m.Inside()
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	relayed, err := mempool.RelayedTo(r).Open(ctx, l)
	if err != nil {
		return err
	}

	for name, all := range relayed {
		var undecided []*branch.AcceptedBatch
		b, head, err := mempool.SealingHead(ctx, r, l, name)
		if err == nil && b.Name != "" {
			undecided, err = mempool.Undecided(ctx, l, head, all)
		}
		if err != nil {
			return err
		}
		mempool.RelayedTo(r).Forget(all, undecided)
	}
	return nil
}

// SuspendSealing leaves the sealing of accepted batches to the network: until end is called, callers that
// wait for a block do not make one themselves.
func (m Machine) SuspendSealing() (end func()) { return mempool.Of(m.Inside()).AddSealer() }

// CheckDirectoryChange returns an error if the next block of the Directory could not include a signed change.
func (m Machine) CheckDirectoryChange(ctx context.Context, s repo.Submission) error {
	if mayEnact(s) {
		return errEnacts
	}
	if err := admin.CheckSigned(ctx, m.Inside(), s); err != nil {
		return err
	}
	return mempool.CheckDirectoryFee(ctx, m.Inside(), s)
}
