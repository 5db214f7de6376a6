package explain

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/contract"
	"aergo/repo/exchange"
	"aergo/repo/object"
	"aergo/repo/plumbing"
)

// Ran is what a call of a contract has come to in the block that applied it.
type Ran struct {
	Result []byte // encoded; nil for NULL
	Events []contract.Event
	Steps  uint64
}

// addCalls adds to the fates of a call what it has answered, emitted and taken. Blocks hold only a hash of the first
// two, so each block runs again, once. A clone that lacks what that reads says nothing.
func addCalls(ctx context.Context, l *branch.Ledger, s *Story) error {
	if len(s.Operations) == 0 || s.Operations[0].Call == nil {
		return nil
	}

	known := map[object.Hash]*Ran{}
	for i := range s.Fates {
		f := &s.Fates[i]
		if f.Block.IsZero() || !f.Verdict.Applied() {
			continue
		}
		if _, isKnown := known[f.Block]; !isKnown {
			ran, err := ranIn(ctx, l, f.Block, s.Transaction)
			if err != nil && !plumbing.IsLacking(err) {
				return err
			}
			known[f.Block] = ran
		}
		f.Ran = known[f.Block]
	}
	return nil
}

// errTold ends the run of a block at the call that is asked for.
var errTold = errors.New("the call has been found")

// ranIn returns what a call has come to in a block; nil if it has not run there, or if it tells something else now
// than its receipt says, as it may where a value has been erased.
func ranIn(ctx context.Context, l *branch.Ledger, block object.Hash, tx exchange.TxID) (*Ran, error) {
	b, err := l.Block(ctx, block)
	if err != nil {
		return nil, err
	}
	receipt, found, err := receiptOf(ctx, l, b, tx)
	if err != nil || !found {
		return nil, err
	}
	if receipt.Result.IsZero() {
		return &Ran{Steps: receipt.Cost}, nil
	}

	var ran *Ran
	err = l.Trace(ctx, b, func(t branch.Traced) error {
		if t.Batch.ID != tx.Batch || t.Index != tx.Index {
			return nil
		}
		if t.Told != nil && object.Sum(t.Told.Encode()) == receipt.Result {
			ran = &Ran{Result: t.Told.Answer, Events: t.Told.Events, Steps: receipt.Cost}
		}
		return errTold
	})
	if errors.Is(err, errTold) {
		err = nil
	}
	return ran, err
}

// receiptOf returns the receipt of a transaction in a block, and whether the block has one.
func receiptOf(ctx context.Context, l *branch.Ledger, b branch.Block, tx exchange.TxID) (object.Receipt, bool, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return object.Receipt{}, false, err
	}
	receipts, err := l.Receipts(ctx, b)
	if err != nil {
		return object.Receipt{}, false, err
	}

	place, found := placeIn(body.Entries, tx)
	for _, run := range receipts.Runs {
		if place < run.Count {
			return run.Receipt, found, nil
		}
		place -= run.Count
	}
	return object.Receipt{}, false, nil
}

// placeIn returns how many transactions of a block stand before one, and whether the block has it.
func placeIn(entries []object.Entry, tx exchange.TxID) (place uint64, found bool) {
	for i := range entries {
		for _, run := range entries[i].Runs {
			if entries[i].Batch == tx.Batch && tx.Index >= run.First && tx.Index-run.First < run.Count {
				return place + tx.Index - run.First, true
			}
			place += run.Count
		}
	}
	return 0, false
}
