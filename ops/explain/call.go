package explain

import (
	"context"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/execution"
)

// CallOutcome is the outcome of a contract call in the block that applied it.
type CallOutcome struct {
	Result []byte // encoded; nil for NULL
	Events []execution.Event
	Steps  uint64
}

// addCalls adds a contract call's result, events and steps to each [Fate] in s, that is, to the call's
// verdict on each branch. Blocks store only a hash of the result and events, so each block is executed again,
// once. The outcome stays nil if a partial clone lacks the data for that.
func addCalls(ctx context.Context, l *branch.Ledger, s *Story) error {
	if len(s.Operations) == 0 || s.Operations[0].Call == nil {
		return nil
	}

	known := map[object.Hash]*CallOutcome{}
	for i := range s.Fates {
		f := &s.Fates[i]
		if f.Block.IsZero() || !f.Verdict.Applied() {
			continue
		}
		if _, isKnown := known[f.Block]; !isKnown {
			ran, err := callOutcome(ctx, l, f.Block, s.Transaction)
			if err != nil && !plumbing.IsLacking(err) {
				return err
			}
			known[f.Block] = ran
		}
		f.Ran = known[f.Block]
	}
	return nil
}

// callOutcome returns the outcome of a call in a block. It returns nil if the call did not run there, or if
// the outcome does not match its receipt, as can happen after an erasure.
func callOutcome(ctx context.Context, l *branch.Ledger, block object.Hash, tx exchange.TxID) (*CallOutcome, error) {
	b, err := l.Block(ctx, block)
	if err != nil {
		return nil, err
	}
	receipt, found, err := receiptOf(ctx, l, b, tx)
	if err != nil || !found {
		return nil, err
	}
	if receipt.Result.IsZero() {
		return &CallOutcome{Steps: receipt.Cost}, nil
	}

	var ran *CallOutcome
	err = l.Trace(ctx, b, func(t branch.TxTrace) error {
		if t.Batch.ID != tx.Batch || t.Index != tx.Index {
			return nil
		}
		if t.Output != nil && object.Sum(t.Output.Encode()) == receipt.Result {
			ran = &CallOutcome{Result: t.Output.Answer, Events: t.Output.Events, Steps: receipt.Cost}
		}
		return errStop
	})
	return ran, plumbing.Ignore(err, errStop)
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

	position := newBlockOrder(body).position(tx)
	for _, run := range receipts.Runs {
		if position < int(run.Count) {
			return run.Receipt, position >= 0, nil
		}
		position -= int(run.Count)
	}
	return object.Receipt{}, false, nil
}
