package cellwise

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// A value that is put after a call may include the call's effect:
//
//	theirs:  t1: call pay(c, b, 52)   c: 48
//	         t2: call pay(c, a, 6)    c: 42
//	         t3: put c=48             to refund the 6
//
// If t1 waits on the target, t3 would take 52 from c and give them to nobody. If t1 ran after t3, the 52
// would be taken twice. And if t3 ran after a call that came later on the source, t3 would undo a part of
// that call. So from edition 3 on, if a put goes into a table that calls write to, the put either keeps its
// position among the calls or waits.
//
// The put also waits if a call gives a different result on the target than the put's author saw. Had the
// target paid 10 to c, t2 would leave 52 in c, and t3 would destroy that payment. Comparing the cells of the
// two sides does not reveal this, since the call has not run yet. So the trial run of the merge compares the
// values as it executes the transactions.

// callOrder records the position of each incoming transaction relative to the contract calls, during one
// in-memory [trial] run of the merge.
type callOrder struct {
	followsWaiting map[cellmerge.Tx]bool // an earlier call waits instead of running
	precedesCall   map[cellmerge.Tx]bool // a later call runs
	lastCalled     map[rowField]bool     // the cell was last changed by a call
}

// rowField names a cell by its row's state key and its field.
type rowField struct{ row, field string }

// findCallOrder returns the [callOrder] of the incoming transactions, given which calls the merge currently
// runs and which it holds back.
func (t *trial) findCallOrder() callOrder {
	if !t.rules.WritesAfterCalls || !t.hasCalls || t.IsReplay {
		return callOrder{}
	}
	order := callOrder{followsWaiting: map[cellmerge.Tx]bool{}, precedesCall: map[cellmerge.Tx]bool{}, lastCalled: map[rowField]bool{}}
	isWaiting := false
	for i := range t.txs {
		in := &t.txs[i]
		order.followsWaiting[in.Tx] = isWaiting
		isWaiting = isWaiting || in.isCall && !in.isOmitted && t.merge.Left[in.Tx]
	}
	runs := false
	for i := len(t.txs) - 1; i >= 0; i-- {
		in := &t.txs[i]
		order.precedesCall[in.Tx] = runs
		runs = runs || in.isCall && !in.isOmitted && !t.merge.Left[in.Tx]
	}
	return order
}

// recordEffects records in lastCalled, for each field that a transaction has written, whether the transaction
// is a contract call. If a transaction that is not a call only makes a relative change to a field, such as an
// increment, the field's entry stays unchanged.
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

// checkCalledPuts returns an exclusion if the transaction would overwrite a value other than the value that
// its author saw, either because an earlier contract call is held back or because a call has changed the
// cell. Otherwise it returns nil. It checks only tables that contracts write.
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

// findChangedCell looks for a cell in which a put of the transaction would now make a different change than
// its author made. It returns an exclusion for the first such cell, or nil if there is none. It considers
// only cells for which isChecked returns true, in tables that contracts write.
func (t *trial) findChangedCell(in *incomingTx, isChecked func(rowField) bool) *object.Exclusion {
	for i, op := range in.ops {
		for _, f := range op.Fields {
			if !isChecked(rowField{string(op.Key), f.Name}) || !t.overwritesCalled(op) {
				continue
			}
			now, _, err := t.overlay.Field(op.Key, f.Name)
			if !t.fail(err) && !t.makesSameChange(in, op.Key, f, now) {
				return &object.Exclusion{
					Reason: object.ReasonFieldChanged, Op: uint64(i), Key: op.Key, Field: f.Name, Found: operation.SeenHash(now),
				}
			}
		}
	}
	return nil
}

// makesSameChange reports whether the transaction, if merged, would change the field f in the same way as it
// did for its author. That requires the current value, now, to be the value that the author saw. There is an
// exception for numbers: now may be larger or smaller by an amount that the target has added, provided that
// the merge adjusts the value that the transaction writes by the same amount.
func (t *trial) makesSameChange(in *incomingTx, row []byte, f operation.Arg, now []byte) bool {
	share, hasShare := t.shareOf(in.Tx, rowField{string(row), f.Name})
	if !hasShare || value.Same(share, f.Value) || !value.IsNumber(share) || !value.IsNumber(f.Value) || !value.IsNumber(now) {
		return operation.SeenMatches(f.Seen, now)
	}
	seen := value.Plus(f.Value, value.Plus(now, value.Negated(share)))
	return seen != nil && operation.SeenMatches(f.Seen, seen)
}

// shareOf returns the value that tx writes to a cell in the merge block, and whether tx changes the cell at
// all. It reads the row changes that the merge has computed for tx, in an [execution.Ruling].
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

// listsValueOf reports whether the merged cell has an unresolved conflict, and lists the value that tx wrote
// as an alternative to the shown value.
func (t *trial) listsValueOf(tx cellmerge.Tx, cell rowField) bool {
	open := t.merge.Row(cell.row).Open[cell.field]
	return open != nil && slices.ContainsFunc(open.Listed(), func(a cellmerge.Alternative) bool { return a.By == tx })
}

// deleteRowsOfCalls adds to the transaction's ruling its deletions of rows that calls of this merge have
// created. Such a row is in neither side nor in the merged result, so its deletion has no share:
//
//	theirs: t1: call add(Bo)     creates customers/1, and does so again in the merge
//	        t2: del customers 1
//
// A call may create another row on the target than it did on the source. So if the row is not the version
// that the author saw, deleteRowsOfCalls returns an exclusion instead.
func (t *trial) deleteRowsOfCalls(in *incomingTx) *object.Exclusion {
	ruling := t.found.Rulings[in.Tx]
	if ruling == nil || !in.followsCall {
		return nil
	}
	for i, op := range in.ops {
		if op.Code != operation.Del || !t.contested[string(op.Key)] {
			continue
		}
		merged, row := t.merge.Row(string(op.Key)), t.copyRow(op.Key)
		hasShare := slices.ContainsFunc(ruling.Effects, func(e execution.Effect) bool { return bytes.Equal(e.Key, op.Key) })
		if row == nil || hasShare || merged.Ours.Shown() != nil || merged.Shown() != nil {
			continue
		}

		isForced := op.Flags&operation.Force != 0 || t.merge.Forced[in.Tx]
		if version := rowcodec.VersionOf(row); !isForced && !bytes.Equal(op.RowSeen, version) {
			return &object.Exclusion{Reason: object.ReasonRowChanged, Op: uint64(i), Key: op.Key, Found: version}
		}
		ruling.Effects = append(ruling.Effects, execution.Effect{Key: bytes.Clone(op.Key), Kind: execution.EffectDelete, Op: uint64(i)})
		slices.SortStableFunc(ruling.Effects, func(a, b execution.Effect) int { return bytes.Compare(a.Key, b.Key) })
	}
	return nil
}

// mayRunLate reports whether the transaction may be tried again after all others.
func (t *trial) mayRunLate(in *incomingTx) bool {
	return !t.order.precedesCall[in.Tx] && !t.order.followsWaiting[in.Tx] || !slices.ContainsFunc(in.ops, t.overwritesCalled)
}

// overwritesCalled reports whether op replaces a value that a contract call may have written.
func (t *trial) overwritesCalled(op operation.Op) bool {
	hadValue := func(f operation.Arg) bool { return len(f.Seen) > 0 }
	return op.Code == operation.Put && slices.ContainsFunc(op.Fields, hadValue) && t.mayBeCalled(string(op.Key))
}
