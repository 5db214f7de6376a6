package edit

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/branch/journal"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Advance is MoveBranch to a block that the change has made or received, with the change's ledger and writer.
func Advance(ctx context.Context, c *plumbing.Change, b ref.Branch, head object.Hash) error {
	moved := b
	moved.Head = head
	return MoveBranch(ctx, c, c.Ledger, c.Writer, b, moved)
}

// MoveBranch adds the move of a branch to a new head to a change, with the branch's pending transactions. The
// error wraps branch.ErrStale if those no longer apply.
func MoveBranch(ctx context.Context, c *plumbing.Change, l *branch.Ledger, w store.Writer, from, to ref.Branch) error {
	contents, moved, err := pendingOn(ctx, c.Repo, l, w, from, to.Head)
	if err != nil {
		return err
	}
	if moved != nil {
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: from.Name, From: contents, Pending: moved})
	}
	c.SetBranch(from, to)
	return nil
}

// pendingOn returns what is pending on a branch, and the same on top of another block; nil if nothing is
// pending. The error wraps branch.ErrStale if it no longer applies there.
func pendingOn(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, b ref.Branch, to object.Hash) (journal.Contents, *branch.Pending, error) {
	contents, err := r.LoadPending(ctx, b)
	p := plumbing.PendingIn(contents)
	if err != nil || p == nil {
		return contents, nil, err
	}
	moved := plumbing.ClonePending(p)
	head, err := branch.Chain{Objects: w}.Block(ctx, to)
	if err != nil {
		return contents, nil, err
	}
	// Executing the pending transactions again on the new head also checks that they still apply.
	moved.Base, moved.Done = head.ID, branch.Done{}
	if err := l.Materialise(ctx, w, moved, head); err != nil {
		return contents, nil, fmt.Errorf("branch %s: %w", b.Name, err)
	}
	return contents, moved, nil
}

// AllNative says whether a block and all of its ancestors may be part of this repository's own chains, so
// that a branch can be moved to it.
func AllNative(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, source branch.Block) (bool, error) {
	v, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return false, err
	}
	return v.MayStand(ctx, source, r.Now)
}

// Through returns a ledger that also reads the objects that w has written and not committed.
func Through(l *branch.Ledger, w store.Writer) *branch.Ledger {
	with := *l
	with.Chain, with.Nodes = branch.Chain{Objects: w}, nil
	return &with
}
