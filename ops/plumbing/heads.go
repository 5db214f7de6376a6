package plumbing

import (
	"cmp"
	"context"
	"fmt"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// NetworkRemote is a pseudo-remote in repositories that delegates run. Its branches point to the heads that
// the delegates have accepted, which may not be final yet. The local branches point to final blocks.
const NetworkRemote ref.Name = "network"

// Tip returns the parent for the next block of b. That is b's head or, if delegates run the repository, the
// newest block that they have accepted.
func (r *Repository) Tip(ctx context.Context, l *branch.Ledger, b ref.Branch) (branch.Block, error) {
	final, err := l.Block(ctx, b.Head)
	if err != nil || !r.Capabilities().AwaitsFinality {
		return final, err
	}
	seen, err := r.Refs.RemoteBranch(ctx, NetworkRemote, b.Name)
	if err = Ignore(err, ref.ErrNotFound); err != nil || seen.ID != b.ID || seen.Head == b.Head {
		return final, err
	}
	accepted, err := l.Block(ctx, seen.Head)
	if err != nil || accepted.Height < final.Height { // the two refs are being moved, one after the other
		return final, err
	}
	if edition, err := branch.EditionOf(accepted); err != nil || edition > max(l.Edition, directory.LastUnrecordedEdition) {
		return final, err // the last vote for that edition is not final yet
	}
	return accepted, nil
}

// SetAcceptedHeads moves the branches of NetworkRemote. It bypasses the operation log, and a crash may leave
// the old heads: a node sets them again when it starts, and they are never undone.
func (r *Repository) SetAcceptedHeads(ctx context.Context, edits []RefEdit[ref.RemoteBranch]) error {
	if len(edits) == 0 {
		return nil
	}
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return r.Atomically(ctx, func() error {
		run := r.blockRun()
		for _, e := range edits {
			how := ref.Intact
			if run != nil && run.branch == e.New.Name {
				how = ref.Unsynced
			}
			if err := ref.Edit(ctx, r.Refs, how, e.Old, e.New); err != nil {
				return err
			}
		}
		return nil
	})
}

// OnBranch returns a handle that reads, adds changes and commits as if a branch were checked out, while HEAD
// stays where it is. A server needs it because its users share one HEAD. The handle must not check out,
// rename or delete branches.
func (r *Repository) OnBranch(name ref.Name) *Repository {
	out := r.WithOptions(r.Opts, r.Config())
	out.branch = name
	return out
}

// Head returns the branch or tag that is checked out for this handle.
func (r *Repository) Head(ctx context.Context) (ref.Head, error) {
	if r.branch != "" {
		return ref.Head{Branch: r.branch}, nil
	}
	return r.Refs.Head(ctx)
}

// CurrentBranch returns the branch that is checked out.
func (r *Repository) CurrentBranch(ctx context.Context) (ref.Branch, error) {
	var b ref.Branch
	err := r.ReadConsistent(ctx, func() error {
		h, err := r.Head(ctx)
		switch {
		case err != nil:
			return err
		case h.Tag != "":
			return fmt.Errorf("tag %s: %w", h.Tag, ErrDetached)
		}
		b, err = r.Refs.Branch(ctx, h.Branch)
		return err
	})
	return b, err
}

// BranchOrCurrent returns the named branch, or the checked-out branch if name is empty.
func (r *Repository) BranchOrCurrent(ctx context.Context, name ref.Name) (ref.Branch, error) {
	if name == "" {
		return r.CurrentBranch(ctx)
	}
	return r.Refs.Branch(ctx, name)
}

// PreviousHead returns the branch or tag that was checked out before the current branch or tag.
func (r *Repository) PreviousHead(ctx context.Context) (ref.Name, error) {
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return "", err
		}
		for _, ch := range entry.Refs {
			if ch.Name != "HEAD" || len(ch.Before) == 0 {
				continue
			}
			before, _, err := decodeChange[ref.Head](ch)
			return cmp.Or(before.Branch, before.Tag), err
		}
	}
	return "", hint.With(fmt.Errorf("%w: no other branch was checked out before", ErrNoRevision),
		"name the branch; aergo branch lists them")
}

// CheckedOut returns the block that HEAD points to.
func (r *Repository) CheckedOut(ctx context.Context) (object.Hash, error) {
	var at object.Hash
	err := r.ReadConsistent(ctx, func() error {
		h, err := r.Head(ctx)
		if err == nil {
			at, err = r.headOf(ctx, h)
		}
		return err
	})
	return at, err
}

// headOf returns the block of the branch or tag that h names.
func (r *Repository) headOf(ctx context.Context, h ref.Head) (object.Hash, error) {
	if h.Tag != "" {
		t, err := r.Refs.Tag(ctx, h.Tag)
		return t.Block, err
	}
	b, err := r.Refs.Branch(ctx, h.Branch)
	return b.Head, err
}

// BranchHeads returns the heads of the local branches, followed by the heads of the remote-tracking branches.
// If it fails, it still returns the heads that it could read.
func (r *Repository) BranchHeads(ctx context.Context) (heads []object.Hash, err error) {
	own, err := r.Refs.Branches(ctx)
	for _, b := range own {
		heads = append(heads, b.Head)
	}
	seen, failed := r.Refs.AllRemoteBranches(ctx)
	for _, b := range seen {
		heads = append(heads, b.Head)
	}
	return heads, cmp.Or(err, failed)
}

// CheckoutState is a consistent snapshot of HEAD, its branch and the branch's pending transactions.
type CheckoutState struct {
	Head    ref.Head
	Branch  ref.Branch           // zero if a tag is checked out
	Pending *branch.PendingBatch // nil if no transactions are pending
}

// CheckoutState returns a snapshot of the current checkout. The caller must not modify it.
func (r *Repository) CheckoutState(ctx context.Context) (CheckoutState, error) {
	return Recall(r, func() (CheckoutState, error) { return r.readCheckout(ctx) })
}

func (r *Repository) readCheckout(ctx context.Context) (CheckoutState, error) {
	var p CheckoutState
	err := r.ReadConsistent(ctx, func() (err error) {
		p = CheckoutState{}
		p.Head, err = r.Head(ctx)
		if err != nil || p.Head.Tag != "" {
			return err
		}
		p.Branch, err = r.Refs.Branch(ctx, p.Head.Branch)
		if err != nil {
			return err
		}
		c, err := r.LoadPending(ctx, p.Branch)
		p.Pending = PendingIn(c)
		return err
	})
	return p, err
}

// IsAncestor reports whether block is head or an ancestor of head.
func (r *Repository) IsAncestor(ctx context.Context, block, head object.Hash) (bool, error) {
	if block == head {
		return true, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	return IsAncestor(ctx, l, block, head)
}

// IsAncestor is like [Repository.IsAncestor] for any ledger.
func IsAncestor(ctx context.Context, l *branch.Ledger, block, head object.Hash) (bool, error) {
	if known, err := l.Objects.Has(ctx, block); err != nil || !known {
		return false, err
	}
	a, b, err := l.BlockPair(ctx, block, head)
	if err != nil {
		return false, err
	}
	return merge.IsAncestor(ctx, l.Chain, a, b)
}
