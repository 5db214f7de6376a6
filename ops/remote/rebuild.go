package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A rebuilder validates blocks that were received without their states and verdict trees, and recreates these
// trees by executing the blocks. That saves transferring them.
//
// Consecutive blocks that may join a local branch as they are, without a merge, are executed in a pipeline.
// Any other block, such as a fork's, is foreign, and is executed alone under the Directory that it cites. If
// that does not reproduce its header, the block is not rejected: its state and verdict tree are fetched, and
// it gets the weaker checks for foreign blocks.
type rebuilder struct {
	validator *walk.Validator
	rc        *Receiver
	to        store.Writer // receives the results of execution
	erased    *erasure.Set
	remaining []object.Hash         // blocks still to validate, ancestors first
	foreign   *walk.ClassifiedBlock // the foreign block that ended the current run
	done      func()                // reports progress after each block
}

// rebuildAll validates all blocks that rc has received.
func rebuildAll(ctx context.Context, r *plumbing.Repository, rc *Receiver) error {
	l, to := rc.executionView(r)
	validator, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return err
	}
	b := &rebuilder{
		validator: validator,
		rc:        rc,
		to:        to,
		erased:    cmp.Or(rc.erasures, r.Erasures()),
		remaining: rc.blocks,
		done:      r.CountProgress("verifying", len(rc.blocks)),
	}
	return b.run(ctx)
}

func (b *rebuilder) run(ctx context.Context) error {
	next := func() (branch.Block, bool, error) { return b.next(ctx) }
	passed := 0
	done := func(branch.Block) error {
		passed++
		b.done()
		return nil
	}
	for {
		if err := b.validator.Ledger.AcceptAll(ctx, b.to, next, done); err != nil {
			started := len(b.rc.blocks) - len(b.remaining)
			return explainFirst(ctx, b.validator.Ledger, b.erased, b.rc.blocks[passed:started], err)
		}
		if b.foreign == nil {
			return nil
		}
		if err := b.checkForeign(ctx, *b.foreign); err != nil {
			return err
		}
		b.foreign = nil
		passed++
		b.done()
	}
}

// next returns the next block for the pipeline. If that block cannot join a local branch without a merge (see
// [rebuilder]), or is affected by an erasure, next stores it in b.foreign and returns false, which stops the
// pipeline.
func (b *rebuilder) next(ctx context.Context) (branch.Block, bool, error) {
	if len(b.remaining) == 0 {
		return branch.Block{}, false, nil
	}
	next, err := b.validator.Classify(ctx, b.remaining[0])
	if err != nil {
		return branch.Block{}, false, err
	}
	b.remaining = b.remaining[1:]
	own := next.Own && b.erased.Of(next.ID) == nil && b.erased.Resolve(next.Header.State) == next.Header.State
	if !own {
		b.foreign = &next
	}
	return next.Block, own, nil
}

// checkForeign validates a block outside the [rebuilder]'s pipeline, because the block cannot join a local
// branch without a merge, or is affected by an erasure.
func (b *rebuilder) checkForeign(ctx context.Context, other walk.ClassifiedBlock) error {
	if other.Branch.IsZero() { // a Directory block, which was received with its state
		return b.validator.Check(ctx, other)
	}
	foreign := *b.validator.Ledger
	if other.Origin != nil {
		foreign.Directory = other.Origin
	}
	err := foreign.Accept(ctx, b.to, other.Block)
	if err == nil {
		foreign.Executed.Add(other.ID)
		return b.fetchReplacement(ctx, other.Block)
	}
	err = explainInvalid(ctx, b.validator.Ledger, b.erased, other.Block, err)
	if errors.Is(err, erase.ErrErased) && b.erased.Of(other.ID) == nil {
		return err
	}
	if err := b.fetchTrees(ctx, other.Block); err != nil {
		return walk.WithBlock(other.Block, err)
	}
	return b.validator.Check(ctx, other)
}

// explainFirst calls explainInvalid for the block at which validation stopped: the first of those left.
func explainFirst(ctx context.Context, l *branch.Ledger, erased *erasure.Set, left []object.Hash, err error) error {
	if !errors.Is(err, branch.ErrInvalid) || len(left) == 0 {
		return err
	}
	failed, readErr := l.Block(ctx, left[0])
	if readErr != nil {
		return err
	}
	return explainInvalid(ctx, l, erased, failed, err)
}

// explainInvalid returns erase.ErrErased if a block failed validation and was made on a state that an erasure
// has since replaced. Otherwise it returns err.
func explainInvalid(ctx context.Context, l *branch.Ledger, erased *erasure.Set, failed branch.Block, err error) error {
	if !errors.Is(err, branch.ErrInvalid) {
		return err
	}
	for _, id := range [...]object.Hash{failed.Parent, failed.Absorbed} {
		if id.IsZero() {
			continue
		}
		before, readErr := l.Block(ctx, id)
		if readErr != nil {
			return errors.Join(err, readErr)
		}
		if erased.Resolve(before.Header.State) != before.Header.State {
			return fmt.Errorf("commit %s: %w", failed.ID.Short(), erase.ErrErased)
		}
	}
	return err
}

// fetchReplacement fetches the state that an erasure has put in place of a block's state, if any. Executing
// the block cannot produce that replacement: a repository that still has the erased value would recreate the
// original state, which the store rejects.
func (b *rebuilder) fetchReplacement(ctx context.Context, of branch.Block) error {
	by := b.erased.Resolve(of.Header.State)
	if by == of.Header.State {
		return nil
	}
	if has, err := b.rc.to.Has(ctx, by); err != nil || has {
		return err
	}
	return b.fetchTrees(ctx, of)
}

// fetchTrees receives the state and the verdict tree of a block.
func (b *rebuilder) fetchTrees(ctx context.Context, of branch.Block) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	err := b.rc.prefetch(ctx, exchange.Walk{States: []object.Hash{of.Header.State}, Parts: []object.Hash{of.Header.Account}})
	if err != nil {
		return err
	}
	return b.rc.walker().States(ctx, of)
}
