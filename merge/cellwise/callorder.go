package cellwise

import (
	"cmp"
	"slices"

	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A value that is put after a call may include what the call did:
//
//	theirs: t1: call pay(c, b, 52)   c: 48
//	        t2: call pay(c, a, 6)    c: 42
//	        t3: put c=48             to refund the 6
//
// If t1 waits on the target, t3 would take 52 from c and give them to nobody. If t1 ran after t3, it would
// take them twice. And if t3 ran after a call that followed it, it would undo a part of that call. So from
// edition 3 on, a put into a table that calls write keeps its place among the calls, or waits.
//
// It waits, too, if a call gives another result on the target than its author saw. Had the target paid 10
// to c, t2 would leave 52 there, and t3 would destroy that payment. The cells of the two sides do not show
// that, since the call has not run yet, so the trial compares the values as it goes.

// callOrder records where the incoming transactions stand among the calls, during one trial.
type callOrder struct {
	followsWaiting map[cellmerge.Tx]bool // an earlier call does not run in its place
	precedesCall   map[cellmerge.Tx]bool // a later call runs
	lastCalled     map[rowField]bool     // a call is the last to have changed the cell so far
}

// rowField names a cell by its row's state key and its field.
type rowField struct{ row, field string }

// findCallOrder returns the order for the transactions that the merge currently includes.
func (t *trial) findCallOrder() callOrder {
	if !t.rules.WritesAfterCalls || !t.hasCalls || t.isReplay() {
		return callOrder{}
	}
	order := callOrder{followsWaiting: map[cellmerge.Tx]bool{}, precedesCall: map[cellmerge.Tx]bool{}, lastCalled: map[rowField]bool{}}
	isWaiting := false
	for i := range t.txs {
		in := &t.txs[i]
		order.followsWaiting[in.Tx] = isWaiting
		isWaiting = isWaiting || in.isCall && !in.isOut && t.merge.Left[in.Tx]
	}
	runs := false
	for i := len(t.txs) - 1; i >= 0; i-- {
		in := &t.txs[i]
		order.precedesCall[in.Tx] = runs
		runs = runs || in.isCall && !in.isOut && !t.merge.Left[in.Tx]
	}
	return order
}

// recordEffects updates lastCalled for a transaction that has run.
func (o callOrder) recordEffects(in *incomingTx, effects []execution.Effect) {
	if o.lastCalled == nil {
		return
	}
	for _, e := range effects {
		for name := range rowcodec.Fields(e.Row) {
			o.lastCalled[rowField{string(e.Key), string(name)}] = in.isCall
		}
		for _, f := range e.Fields {
			if in.isCall || f.Kind <= execution.FieldUnset {
				o.lastCalled[rowField{string(e.Key), f.Name}] = in.isCall
			}
		}
	}
}

// checkCalledPuts returns an exclusion if the transaction would replace a value other than its author saw in
// a table that calls write, and must not. Otherwise it returns nil.
func (t *trial) checkCalledPuts(in *incomingTx) *object.Exclusion {
	if !in.followsCall || t.merge.Forced[in.Tx] {
		return nil
	}
	return t.findChangedCell(in, func(cell rowField) bool {
		_, hasShare := t.shareOf(in.Tx, cell)
		missesCall := t.order.followsWaiting[in.Tx] && hasShare
		meetsCall := t.order.lastCalled[cell] && !t.listsValueOf(in.Tx, cell)
		return missesCall || meetsCall
	})
}

// findChangedCell returns an exclusion for the first cell of a called table that passes isChecked, and in
// which a put of the transaction would not make the change that its author made. It returns nil if there is
// none.
func (t *trial) findChangedCell(in *incomingTx, isChecked func(rowField) bool) *object.Exclusion {
	for i, op := range in.ops {
		for _, f := range op.Fields {
			if !isChecked(rowField{string(op.Key), f.Name}) || !t.overwritesCalled(op) {
				continue
			}
			now, _, err := t.overlay.Field(op.Key, f.Name)
			if !t.fail(err) && !t.changesAlike(in, op.Key, f, now) {
				return &object.Exclusion{
					Reason: object.ReasonFieldChanged, Op: uint64(i), Key: op.Key, Field: f.Name, Found: operation.SeenHash(now),
				}
			}
		}
	}
	return nil
}

// changesAlike reports whether the transaction's share turns now into the value f, and now is the value that
// its author saw. Both may be greater by the same amount, which the target has added.
func (t *trial) changesAlike(in *incomingTx, row []byte, f operation.Arg, now []byte) bool {
	share, hasShare := t.shareOf(in.Tx, rowField{string(row), f.Name})
	if !hasShare || value.Same(share, f.Value) || !value.IsNumber(share) || !value.IsNumber(f.Value) || !value.IsNumber(now) {
		return operation.SeenMatches(f.Seen, now)
	}
	negated, err := value.AppendNegated(nil, share)
	if err != nil {
		return false
	}
	decrease, err := value.Add(now, negated)
	if err != nil {
		return false
	}
	seen, err := value.Add(f.Value, decrease)
	return err == nil && operation.SeenMatches(f.Seen, seen)
}

// shareOf returns the value that the ruling of tx gives a cell, and whether it changes the cell.
func (t *trial) shareOf(tx cellmerge.Tx, cell rowField) ([]byte, bool) {
	ruling := cmp.Or(t.found.Rulings[tx], &execution.Ruling{})
	for _, e := range ruling.Effects {
		at := slices.IndexFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Name == cell.field })
		if string(e.Key) == cell.row && at >= 0 {
			return e.Fields[at].Value, true
		}
	}
	return nil, false
}

// listsValueOf reports whether the merged cell is open, and lists the value that tx wrote.
func (t *trial) listsValueOf(tx cellmerge.Tx, cell rowField) bool {
	open := t.merge.Row(cell.row).Open[cell.field]
	return open != nil && slices.ContainsFunc(open.Listed(), func(a cellmerge.Alternative) bool { return a.By == tx })
}

// mayRunLate reports whether the transaction may be tried again after all others.
func (t *trial) mayRunLate(in *incomingTx) bool {
	return !t.order.precedesCall[in.Tx] && !t.order.followsWaiting[in.Tx] || !slices.ContainsFunc(in.ops, t.overwritesCalled)
}

// overwritesCalled reports whether op replaces a value that a call may have written.
func (t *trial) overwritesCalled(op operation.Op) bool {
	hadValue := func(f operation.Arg) bool { return len(f.Seen) > 0 }
	return op.Code == operation.Put && slices.ContainsFunc(op.Fields, hadValue) && t.mayBeCalled(string(op.Key))
}
