package branch

import (
	"context"
	"errors"
	"fmt"

	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// The Directory that a block cites limits the total steps of the block's calls. Steps are counted
// deterministically, so no clock decides whether a block is too slow.

// ErrSteps means that calls exceed the step limit of a block.
var ErrSteps = problem.New("branch.steps", "too many steps for one commit")

// StepsError is ErrSteps with details.
type StepsError struct {
	Steps, Limit uint64
	Batch        object.Hash // first batch that takes the total over the limit
	Before       uint64      // steps of the batches before Batch
}

func (e *StepsError) Error() string {
	return fmt.Sprintf("%v: the calls take %d steps, but the repository's limit is %d", ErrSteps, e.Steps, e.Limit)
}

// Is makes errors.Is(err, ErrSteps) true.
func (e *StepsError) Is(target error) bool { return target == ErrSteps }

// Hint tells the user how to stay within the step limit, or how to raise it.
func (e *StepsError) Hint() string {
	return fmt.Sprintf("commit or merge fewer calls at once, or ask an administrator to run aergo directory limit --block-steps %d", e.Steps)
}

// Steps returns the total cost, in execution steps, of the contract calls in b, whether they were applied or
// not.
func (l *Ledger) Steps(ctx context.Context, b Block) (uint64, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return 0, err
	}
	receipts, err := l.Receipts(ctx, b)
	if err != nil {
		return 0, err
	}
	return sumSteps(ctx, l.Chain, body.Entries, receipts, nil)
}

// sumSteps adds up the costs of the calls in entries, except for system calls, which have budgets of their
// own. If after is not nil, it is called after each entry with the entry's batch and the sum so far.
func sumSteps(
	ctx context.Context, c Chain, entries []object.Entry, receipts *object.Receipts, after func(batch object.Hash, steps uint64),
) (steps uint64, err error) {
	left, used := receipts.Runs, uint64(0) // used counts the transactions consumed from left[0]
	add := func(_ uint64, tx *object.Transaction, _ *object.Chunk) error {
		if len(left) == 0 {
			return fmt.Errorf("%w: it has more transactions than receipts", FaultReceipts)
		}
		if tx.Kind == object.TransactionCall {
			steps += left[0].Receipt.Cost
		}
		used++
		if used == left[0].Count {
			left, used = left[1:], 0
		}
		return nil
	}

	chunks := ChunkReader{Chain: c}
	for i := range entries {
		batch, err := c.Batch(ctx, entries[i].Batch)
		if err != nil {
			return 0, err
		}
		before := steps
		for _, run := range entries[i].Runs {
			if err := chunks.Transactions(ctx, batch, run.First, run.Count, add); err != nil {
				return 0, err
			}
		}
		if batch.IsSystem() {
			steps = before
		}
		if after != nil {
			after(batch.ID, steps)
		}
	}
	return steps, nil
}

// checkSteps returns a *StepsError if the executed calls exceed the step limit. c holds their batches.
func (x *Executor) checkSteps(ctx context.Context, c Chain) error {
	if !editions.Of(x.edition).StepLimits {
		return nil
	}

	// The limit applies only to contract calls, but the costs in receipts also include table operations. If
	// even that total is within the limit, there is no need to read the transactions again to find out which
	// of them are calls.
	limit, cost := x.directory.Limits().BlockSteps, uint64(0)
	for _, run := range x.receipts.Runs {
		cost += run.Count * run.Receipt.Cost
	}
	if cost <= limit {
		return nil
	}

	stepsErr := &StepsError{Limit: limit}
	steps, err := sumSteps(ctx, c, x.Entries(), &x.receipts, func(batch object.Hash, steps uint64) {
		if steps <= limit {
			stepsErr.Before = steps
		} else if stepsErr.Batch.IsZero() {
			stepsErr.Batch = batch
		}
	})
	stepsErr.Steps = steps
	if err == nil && steps > limit {
		return stepsErr
	}
	return err
}

// validateSteps is like checkSteps, for use when validating a block. If the block's calls exceed the step
// limit, it returns FaultSteps, which marks the block as invalid.
func (x *Executor) validateSteps(ctx context.Context, c Chain) error {
	err := x.checkSteps(ctx, c)
	if stepsErr, ok := errors.AsType[*StepsError](err); ok {
		return fmt.Errorf("%w: its calls take %d steps, but its Directory allows only %d", FaultSteps, stepsErr.Steps, stepsErr.Limit)
	}
	return err
}
