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

// Advance calls MoveBranch with c's ledger and writer, to move b to a block that c has made or received.
func Advance(ctx context.Context, c *plumbing.Change, b ref.Branch, head object.Hash) error {
	moved := b
	moved.Head = head
	return MoveBranch(ctx, c, c.Ledger, c.Writer, b, moved)
}

// MoveBranch moves a branch as part of c, and rebases its pending transactions onto the new head. The error
// wraps branch.ErrStale if they no longer apply.
func MoveBranch(ctx context.Context, c *plumbing.Change, l *branch.Ledger, w store.Writer, from, to ref.Branch) error {
	contents, moved, err := rebasePending(ctx, c.Repo, l, w, from, to.Head)
	if err != nil {
		return err
	}
	if moved != nil {
		c.Pools = append(c.Pools, plumbing.PoolEdit{Branch: from.Name, From: contents, Pending: moved})
	}
	c.SetBranch(from, to)
	return nil
}

// rebasePending returns the stored pool of b, and its transactions rebased onto block to, or nil if none are
// pending. The error wraps branch.ErrStale if they no longer apply.
func rebasePending(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, w store.Writer, b ref.Branch, to object.Hash,
) (journal.Contents, *branch.PendingBatch, error) {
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
	moved.Base = head.ID
	moved.Done = branch.PendingResult{}
	if err := l.Materialise(ctx, w, moved, head); err != nil {
		return contents, nil, fmt.Errorf("branch %s: %w", b.Name, err)
	}
	return contents, moved, nil
}

// CanAdopt reports whether a branch of this repository may be moved to source. Otherwise its transactions
// must come in by a merge. See walk.Validator.
func CanAdopt(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, source branch.Block) (bool, error) {
	v, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return false, err
	}
	return v.CanBeHead(ctx, source, r.Now)
}

// WithWriter returns a copy of l that also reads the uncommitted objects of w.
func WithWriter(l *branch.Ledger, w store.Writer) *branch.Ledger {
	with := *l
	with.Chain = branch.Chain{Objects: w}
	with.Nodes = nil
	return &with
}
