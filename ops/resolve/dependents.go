package resolve

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/contract/rule"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
)

// waitingTx is a waiting transaction with its operations, in their stored and their decoded form.
type waitingTx struct {
	originalTx
	ops       []table.Op
	described []exchange.Operation
	signed    *object.Transaction
	chunk     *object.Chunk
}

// txReader reads transactions.
type txReader struct{ *explain.OperationReader }

func (d *decisionBuilder) newTxReader() *txReader {
	return &txReader{explain.NewOperationReader(d.ledger)}
}

func (r *txReader) read(ctx context.Context, tx exchange.TxID) (w waitingTx, err error) {
	if w.batch, err = r.Batch(ctx, tx.Batch); err != nil {
		return w, err
	}
	w.index = tx.Index
	w.ops, w.described, err = r.Read(ctx, tx)
	w.signed, w.chunk = r.Last()
	return w, err
}

// firstOfEachRow returns the indexes of the operations that found their row as it was before the transaction.
func (w waitingTx) firstOfEachRow() (indexes []int) {
	seen := map[string]bool{}
	for i, op := range w.ops {
		if !seen[string(op.Key)] {
			indexes = append(indexes, i)
		}
		seen[string(op.Key)] = true
	}
	return indexes
}

// dependentSearch finds the dependents of new rows: the waiting transactions that change such a row or refer
// to it. A working file, or a script without BEGIN, adds an invoice and each of its lines in separate
// transactions.
type dependentSearch struct {
	*rowMover
	before branch.Block    // the head before the rows arrived
	isNew  map[string]bool // by state key
}

// applyReferring applies and returns the transactions that wait for the rows which the replacements of txs
// have added since the block before, and so on. One that would overwrite a value which its author has not
// seen, or break a rule, keeps waiting.
func (d *decisionBuilder) applyReferring(
	ctx context.Context, before branch.Block, txs []exchange.TxID,
) (applied []exchange.TxID, err error) {
	rules, err := d.newRowMover(ctx)
	if err != nil {
		return nil, err
	}
	s := dependentSearch{rowMover: rules, before: before, isNew: map[string]bool{}}
	if err := s.noteNewRows(ctx, txs); err != nil {
		return nil, err
	}

	for len(s.isNew) > 0 {
		ready, err := s.findReady(ctx)
		if err != nil {
			return nil, err
		}
		ready = slices.DeleteFunc(ready, func(tx exchange.TxID) bool { return slices.Contains(applied, tx) })
		done, err := s.replay(ctx, ready)
		if err != nil {
			return nil, err
		}
		if len(done) == 0 {
			break
		}
		if err := s.noteNewRows(ctx, done); err != nil {
			return nil, err
		}
		applied = append(applied, done...)
	}
	return applied, nil
}

// noteNewRows records the rows that the given transactions have added.
func (s dependentSearch) noteNewRows(ctx context.Context, txs []exchange.TxID) error {
	reader := s.newTxReader()
	for _, tx := range txs {
		w, err := reader.read(ctx, tx)
		if err != nil {
			return err
		}
		for _, op := range w.ops {
			_, existed, err := s.ledger.State(s.before).Get(ctx, op.Key)
			if err != nil {
				return err
			}
			if !existed && op.Code != table.Del {
				s.isNew[string(op.Key)] = true
			}
		}
	}
	return nil
}

// findReady returns the dependents that fit the current rows, oldest first, and at most one for each row.
func (s dependentSearch) findReady(ctx context.Context) (ready []exchange.TxID, err error) {
	open, err := explain.ExcludedAt(ctx, s.ledger, s.head)
	if err != nil {
		return nil, err
	}
	records, err := explain.OutlineAt(ctx, s.ledger, s.head)
	if err != nil {
		return nil, err
	}
	list, err := explain.OldestFirst(ctx, s.ledger, s.head, open)
	if err != nil {
		return nil, err
	}

	reader, isTaken := s.newTxReader(), map[string]bool{}
	for _, x := range list {
		mayLackRow := x.Reason.Conflict() ||
			slices.Contains([]object.Reason{object.ReasonRule, object.ReasonInherited, object.ReasonDependent}, x.Reason)
		if !mayLackRow || x.Decided && records.Against(x.Transaction) == nil {
			continue
		}
		w, err := reader.read(ctx, x.Transaction)
		if plumbing.IsLacking(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		isReady, err := s.isReady(ctx, w)
		if err != nil {
			return nil, err
		}
		if !isReady || slices.ContainsFunc(w.ops, func(op table.Op) bool { return isTaken[string(op.Key)] }) {
			continue
		}
		for _, op := range w.ops {
			isTaken[string(op.Key)] = true
		}
		ready = append(ready, x.Transaction)
	}
	return ready, nil
}

// isReady reports whether w is a dependent, and finds the values that its author saw.
func (s dependentSearch) isReady(ctx context.Context, w waitingTx) (bool, error) {
	first := w.firstOfEachRow()
	if !slices.ContainsFunc(first, func(i int) bool { return s.isNew[string(w.ops[i].Key)] || s.refersToNew(&w.ops[i]) }) {
		return false, nil
	}
	for _, i := range first {
		op := &w.ops[i]
		row, _, err := s.readRow(ctx, op.Key)
		if err != nil {
			return false, err
		}
		if len(explain.Disagreements(op, row, false)) > 0 {
			return false, nil
		}
	}
	return true, nil
}

// refersToNew reports whether an operation writes a reference to a new row. Fields that make no valid row
// refer to nothing.
func (s dependentSearch) refersToNew(op *table.Op) bool {
	if op.Code.IsDelta() || op.Code == table.Del || op.Code == table.Define {
		return false
	}
	row, err := encodeWritten(op)
	if err != nil {
		return false
	}
	references, err := s.referencesOf(string(op.Key), row)
	return err == nil && slices.ContainsFunc(references, func(to rule.Reference) bool { return s.isNew[string(to.Row)] })
}

// replay tries transactions as they were signed, and returns those that were applied.
func (s dependentSearch) replay(ctx context.Context, txs []exchange.TxID) ([]exchange.TxID, error) {
	var result exchange.MergeResult
	err := orderStep{s.decisionBuilder, object.OrderReplay, &result}.decide(ctx, selectAll(txs))
	if errors.Is(err, edit.ErrConflict) && len(result.Excluded) > 0 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(txs, func(tx exchange.TxID) bool {
		return slices.ContainsFunc(result.Excluded, func(x exchange.Exclusion) bool { return x.Transaction == tx })
	}), nil
}
