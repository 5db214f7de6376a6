package edit

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// ErrConflict means that transactions conflict, in an operation that fails instead of excluding them.
var ErrConflict = problem.New("repo.conflict", "conflicting changes")

// Advance calls MoveBranch with c's ledger and writer, to move b to a block that c has made or received.
func Advance(ctx context.Context, c *plumbing.Change, b ref.Branch, head object.Hash) error {
	moved := b
	moved.Head = head
	return MoveBranch(ctx, c, c.Ledger, c.Writer, b, moved)
}

// MoveBranch moves a branch as part of c, and rebases its pending transactions onto the new head. The error
// wraps branch.ErrStale if they no longer apply.
func MoveBranch(ctx context.Context, c *plumbing.Change, l *branch.Ledger, w store.Writer, from, to ref.Branch) error {
	pool, err := rebasePending(ctx, c, l, w, from, to.Head)
	if err != nil {
		return err
	}
	if pool.Pending != nil {
		if pool.Pending.Count() == 0 { // only formula results or quotes were pending
			pool.Pending = nil
		}
		c.Pools = slices.DeleteFunc(c.Pools, isRewriteOf(from.Name))
		c.Pools = append(c.Pools, pool)
	}
	c.SetBranch(from, to)
	return nil
}

// CheckPending returns the error with which Advance would refuse to move b to a block of w.
func CheckPending(ctx context.Context, c *plumbing.Change, w store.Writer, b ref.Branch, head object.Hash) error {
	_, err := rebasePending(ctx, c, c.Ledger, w, b, head)
	return err
}

// rebasePending returns the edit that rebases the pending transactions of b onto block to. Its Pending is nil
// if there are none. The error wraps branch.ErrStale if they no longer apply.
func rebasePending(
	ctx context.Context, c *plumbing.Change, l *branch.Ledger, w store.Writer, b ref.Branch, to object.Hash,
) (plumbing.PoolEdit, error) {
	pool, err := currentPool(ctx, c, b)
	if err != nil || pool.Pending == nil {
		return pool, err
	}
	head, err := branch.Chain{Objects: w}.Block(ctx, to)
	if err != nil {
		return pool, err
	}

	if pool.Pending.CountAcknowledged() > 0 && c.Repo.Capabilities().DecidesAlone {
		if err := checkKeepsSchemas(ctx, WithWriter(l, w), pool.Pending, head); err != nil {
			return pool, fmt.Errorf("branch %s: %w", b.Name, err)
		}
	}

	// Executing the pending transactions again on the new head also checks that they still apply.
	pool.Pending = plumbing.ClonePending(pool.Pending)
	pool.Pending.Done = branch.PendingResult{}
	if pool.Pending, err = MaterialisePending(ctx, l, w, pool.Pending, head); err != nil {
		return pool, fmt.Errorf("branch %s: %w", b.Name, err)
	}
	return pool, enforceOnRebased(ctx, c.Repo, w, Base{Ledger: l, Head: head, Pending: pool.Pending})
}

// currentPool returns the pending transactions of b as a [plumbing.PoolEdit]. If c already holds an edit that
// rewrites them, it returns that edit. Otherwise it returns an edit that changes nothing.
func currentPool(ctx context.Context, c *plumbing.Change, b ref.Branch) (plumbing.PoolEdit, error) {
	if c.CommitsFirst(b.Name) {
		return plumbing.PoolEdit{Branch: b.Name}, nil
	}
	if i := slices.IndexFunc(c.Pools, isRewriteOf(b.Name)); i >= 0 {
		return c.Pools[i], nil
	}
	contents, err := c.Repo.LoadPending(ctx, b)
	return plumbing.PoolEdit{Branch: b.Name, From: contents, Pending: plumbing.PendingIn(contents)}, err
}

func isRewriteOf(name ref.Name) func(plumbing.PoolEdit) bool {
	return func(e plumbing.PoolEdit) bool { return e.IsRewrite && e.Branch == name }
}

// CanAdopt reports whether source may become the head of a branch of this repository. If not, the
// transactions of source must come in by a merge. See walk.Validator.
func CanAdopt(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, source branch.Block) (bool, error) {
	v, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return false, err
	}
	return v.CanBeHead(ctx, source, r.Now)
}

// CanFollow is like CanAdopt for the head of the same branch at the repository's origin.
func CanFollow(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, source branch.Block) (bool, error) {
	v, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return false, err
	}
	v.ByProof = r.IsFiltered()
	return v.CanFollow(ctx, source, r.Now)
}

// WithWriter returns a copy of l that also reads the uncommitted objects of w.
func WithWriter(l *branch.Ledger, w store.Writer) *branch.Ledger {
	with := *l
	with.Chain = branch.Chain{Objects: w}
	with.Nodes = nil
	return &with
}

// NewScratch returns a writer to memory, for trial blocks, and a copy of l that knows them as such.
func NewScratch(ctx context.Context, l *branch.Ledger) (*branch.Ledger, store.Writer, error) {
	scratch, stored := *l, l.Objects
	scratch.IsScratch = func(ctx context.Context, id object.Hash) bool {
		isStored, err := stored.Has(ctx, id)
		return err == nil && !isStored // in doubt, the block is checked in full
	}
	w, err := store.NewScratch(ctx, stored)
	return &scratch, w, err
}
