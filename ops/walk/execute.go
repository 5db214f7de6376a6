package walk

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// executionLock lets only one caller at a time execute a clone's unexecuted blocks. Other callers wait for
// the result.
type executionLock struct{ sem chan struct{} }

// EnsureExecuted executes the blocks whose execution a clone has deferred, if there are any. Code that serves
// any data of this repository to others calls it first. The error wraps plumbing.ErrUnexecuted if a block is
// not valid.
func EnsureExecuted(ctx context.Context, r *plumbing.Repository) error {
	r = r.Base()
	if u, err := r.Unexecuted(); err != nil || u == nil {
		return err
	}
	e := plumbing.Shared(r, func(*plumbing.Repository) *executionLock { return &executionLock{make(chan struct{}, 1)} })
	select {
	case e.sem <- struct{}{}:
		defer func() { <-e.sem }()
	case <-ctx.Done():
		return ctx.Err()
	}
	u, err := r.Unexecuted()
	if err != nil || u == nil {
		return err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	heads, err := Heads(ctx, r)
	if err != nil {
		return err
	}
	ids, err := Ancestors(ctx, l.Chain, heads)
	if err != nil {
		return err
	}
	if err := NewFullValidator(l).CheckAll(ctx, ids, ProgressFunc(r, len(ids))); err != nil {
		return WrapUnexecuted(ctx, u, err)
	}
	return MarkExecuted(ctx, r, ids)
}

// ProgressFunc returns a callback for CheckAll that reports progress towards the given number of blocks.
func ProgressFunc(r *plumbing.Repository, blocks int) func(ClassifiedBlock) error {
	step := r.CountProgress("verifying", blocks)
	return func(ClassifiedBlock) error {
		step()
		return nil
	}
}

// WrapUnexecuted wraps a validation error in plumbing.ErrUnexecuted if the clone has unexecuted blocks, that
// is, if u is not nil. It returns other errors unchanged.
func WrapUnexecuted(ctx context.Context, u *plumbing.UnexecutedBlocks, err error) error {
	if u == nil || err == nil || ctx.Err() != nil || !errors.Is(err, branch.ErrInvalid) {
		return err
	}
	return fmt.Errorf("remote %s: %w: %w", u.Remote, plumbing.ErrUnexecuted, err)
}

// MarkExecuted records that the blocks ids have been executed. It checks any other blocks that are reachable
// from the repository's roots, and clears the clone's record of unexecuted blocks if they are valid too.
func MarkExecuted(ctx context.Context, r *plumbing.Repository, ids []object.Hash) error {
	u, err := r.Unexecuted()
	if err != nil || u == nil {
		return err
	}
	roots, err := RootsOf(ctx, r)
	if err != nil {
		return err
	}
	done := make(HashSet, len(ids))
	for _, id := range ids {
		done[id] = struct{}{}
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	left, err := Ancestors(ctx, l.Chain, roots.Blocks)
	if err != nil {
		return err
	}
	left = slices.DeleteFunc(left, done.Contains)
	if len(left) > 0 && NewFullValidator(l).CheckAll(ctx, left, func(ClassifiedBlock) error { return nil }) != nil {
		return ctx.Err() // no ref leads to the invalid block; the record stays in case one is restored
	}
	if u.Unchecked {
		if err := checkStored(ctx, r); err != nil {
			return fmt.Errorf("remote %s: %w", u.Remote, err)
		}
	}
	_ = r.SetUnexecuted(nil) // if this user may not write here, the blocks are executed again next time
	return nil
}

// checkStored hashes all stored objects, and checks that none is missing. Executing blocks does not check
// this, because it computes states instead of reading the stored ones.
func checkStored(ctx context.Context, r *plumbing.Repository) error {
	if _, err := r.Store.Fsck(ctx, func(damage *store.CorruptError) error { return damage }); err != nil {
		return err
	}
	return CheckComplete(ctx, r)
}
