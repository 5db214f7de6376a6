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

// addCalls adds to the fates of a call what it has answered, emitted and taken. Blocks hold only a hash of
// the first two, so each block runs again, once. A clone that lacks what that reads says nothing.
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

// callOutcome returns the outcome of a call in a block; nil if it did not run there, or if the outcome no
// longer matches its receipt, as it may where a value has been erased.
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
