package branch

import (
	"context"
	"errors"
	"fmt"

	"aergo/internal/problem"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// The calls of a block take no more steps together than the Directory that it cites allows. Everybody counts
// them alike, so no clock decides whether a block is too slow.

// ErrSteps says that calls take more steps than one block may have.
var ErrSteps = problem.New("branch.steps", "too many steps for one block")

// StepsError is ErrSteps with the figures.
type StepsError struct {
	Steps, Limit uint64
	Batch        object.Hash // the first one with which the calls pass the limit
	Before       uint64      // steps of the batches before that one
}

func (e *StepsError) Error() string {
	return fmt.Sprintf("%v: the calls take %d steps, and the Directory allows %d", ErrSteps, e.Steps, e.Limit)
}

// Is makes errors.Is(err, ErrSteps) true.
func (e *StepsError) Is(target error) bool { return target == ErrSteps }

// Hint says what to type.
func (e *StepsError) Hint() string {
	return fmt.Sprintf("commit or merge fewer calls at once, or have an administrator type aergo directory limit --block-steps %d", e.Steps)
}

// Steps returns how many steps the calls of a block have taken, applied or not.
func (l *Ledger) Steps(ctx context.Context, b Block) (uint64, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return 0, err
	}
	receipts, err := l.Receipts(ctx, b)
	if err != nil {
		return 0, err
	}
	return stepsOf(ctx, l.Chain, body.Entries, receipts, nil)
}

// stepsOf adds up the costs of those transactions of entries that are calls. It tells each entry's batch,
// with the sum so far, to after, which may be nil.
func stepsOf(ctx context.Context, c Chain, entries []object.Entry, receipts *object.Receipts, after func(batch object.Hash, steps uint64)) (steps uint64, err error) {
	left, used := receipts.Runs, uint64(0) // used is how many transactions have had the first one
	add := func(_ uint64, tx *object.Transaction, _ *object.Chunk) error {
		if len(left) == 0 {
			return fmt.Errorf("%w: it has more transactions than receipts", FaultReceipts)
		}
		if tx.Kind == object.TransactionCall {
			steps += left[0].Receipt.Cost
		}
		if used++; used == left[0].Count {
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
		for _, run := range entries[i].Runs {
			if err := chunks.Transactions(ctx, batch, run.First, run.Count, add); err != nil {
				return 0, err
			}
		}
		if after != nil {
			after(batch.ID, steps)
		}
	}
	return steps, nil
}

// checkSteps fails with a *StepsError if the calls that an executor has run take more steps than a block may
// have. c has their batches.
func (x *Executor) checkSteps(ctx context.Context, c Chain) error {
	if !editions.Of(x.edition).StepLimits {
		return nil
	}

	// Receipts have the costs of operations on tables, too. If all of it is within the limit, no transaction
	// has to be read again.
	limit, cost := x.known.Limits().BlockSteps, uint64(0)
	for _, run := range x.receipts.Runs {
		cost += run.Count * run.Receipt.Cost
	}
	if cost <= limit {
		return nil
	}

	many := &StepsError{Limit: limit}
	steps, err := stepsOf(ctx, c, x.Entries(), &x.receipts, func(batch object.Hash, steps uint64) {
		if steps <= limit {
			many.Before = steps
		} else if many.Batch.IsZero() {
			many.Batch = batch
		}
	})
	if many.Steps = steps; err == nil && steps > limit {
		return many
	}
	return err
}

// validateSteps is checkSteps for a block that somebody else has made.
func (x *Executor) validateSteps(ctx context.Context, c Chain) error {
	err := x.checkSteps(ctx, c)
	if many := new(StepsError); errors.As(err, &many) {
		return fmt.Errorf("%w: its calls take %d steps, and its Directory allows %d", FaultSteps, many.Steps, many.Limit)
	}
	return err
}
