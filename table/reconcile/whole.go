package reconcile

import (
	"bytes"
	"slices"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Some transactions apply as a whole or not at all. In a merge they are left out with any part of them.

// isAtomic reports whether a transaction applies as a whole or not at all.
func (t *mergedTx) isAtomic() bool {
	return !t.byCell && (len(t.ops) > 1 || t.has(operation.Exact|operation.Force))
}

func (t *mergedTx) has(f operation.Flags) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool { return op.Flags&f != 0 })
}

// enforceAtomicity leaves out the transactions that would apply in part and may not. What one of them
// made does not arrive then, which may leave out others.
func (r *Reconciler) enforceAtomicity() {
	for again := true; again; {
		again = false
		for i := range r.txs {
			t := &r.txs[i]
			if !t.needsRuling() || t.bad != nil || !t.isAtomic() {
				continue
			}
			if t.bad = r.findSplitCell(int32(i)); t.bad == nil {
				continue
			}
			again = true
			for _, c := range r.cellsOf(t) {
				if (c.writer == int32(i) || t.emptiesSet(c)) && c.status == execution.CellTaken && !r.findOtherWriter(c) {
					c.status, c.reason, c.writer = execution.CellDisputed, t.bad.reasonOr(object.ReasonFieldChanged), int32(i)
				}
			}
			for _, op := range t.ops {
				r.excludeCreatedRow(r.rows[string(op.Key)], int32(i))
			}
		}
	}
}

// excludeCreatedRow leaves out a row as a whole if the source has it by a transaction alone that is left out:
// what came after does not make one by itself, and the deletion before it was given up.
func (r *Reconciler) excludeCreatedRow(row *mergedRow, number int32) {
	isAnew := false
	for _, at := range slices.Backward(row.ops) {
		tx := &r.txs[at.tx]
		if op := &tx.ops[at.op]; op.MakesRow() && tx.bad == nil {
			return
		} else if op.Code == operation.Del {
			isAnew = true
			break
		}
	}
	isGone := func(c *mergedCell) bool {
		return roweffect.Value(row.Theirs, c.field) == nil && roweffect.Value(row.Ours, c.field) != nil &&
			roweffect.Value(row.baseOf(c.field), c.field) != nil
	}
	if row.whole != nil || row.Theirs == nil || row.Ours != nil && !(isAnew && slices.ContainsFunc(row.cells, isGone)) {
		return
	}
	row.whole = &mergedCell{row: row, status: execution.CellDisputed, reason: object.ReasonRowGone, writer: number}
	row.cells = nil
}

// findOtherWriter finds another transaction that leaves the same in a cell as one that is left out. What no
// operation has written has stayed with its row: there that is one which has edited the row in sight of the
// common state.
func (r *Reconciler) findOtherWriter(c *mergedCell) bool {
	isWritten := false
	for _, at := range slices.Backward(c.row.ops) {
		tx := &r.txs[at.tx]
		op := &tx.ops[at.op]
		if !op.Writes(c.field) {
			continue
		}
		isWritten = true
		if !c.isProducedBy(op) {
			return false // the source gave up what was before
		}
		if tx.bad == nil && !op.Restates(c.field) {
			c.writer = at.tx
			return true
		}
	}
	for _, at := range slices.Backward(c.row.ops) {
		if tx := &r.txs[at.tx]; !isWritten && tx.bad == nil && tx.basis == execution.BasisCommon {
			c.writer = at.tx
			return true
		}
	}
	return false
}

func (c *mergedCell) reasonOr(other object.Reason) object.Reason {
	if c.reason == object.ReasonNone {
		return other
	}
	return c.reason
}

// findSplitCell returns the cell because of which a transaction would apply in part, nil for none: one
// in dispute, or one that the target keeps while others arrive.
func (r *Reconciler) findSplitCell(number int32) *mergedCell {
	t := &r.txs[number]
	exact := t.has(operation.Exact)
	var older *mergedCell
	arrives := false
	for _, c := range r.cellsOf(t) {
		switch {
		case c.status == execution.CellDisputed && c.deltas && c.writer != number && t.addsToField(c):
			arrives = true // what it adds counts beside what is in dispute
		case c.status == execution.CellDisputed, exact && c.moved && !c.deltas:
			return c
		case c.status == execution.CellTaken && c.deltas && c.moved && t.isReplaced(c):
			older = c
		case c.status == execution.CellTaken:
			arrives = arrives || c.deltas || c.writer == number || t.emptiesSet(c)
		case !c.agreed && older == nil && !t.isUndone(c) && (!t.has(operation.Force) || t.changesCell(c)) && !t.onlySums(c):
			older = c
		}
	}
	switch {
	case !arrives:
		return nil
	case older == nil && t.basis == execution.BasisLeft && !r.hasNewChanges(t):
		return r.firstTaken(t)
	}
	return older
}

// emptiesSet reports whether a transaction takes out of a set what others have put there, and nothing is
// left.
func (t *mergedTx) emptiesSet(c *mergedCell) bool {
	isTaken := func(op operation.Op) bool {
		return op.Code == operation.Remove && bytes.Equal(op.Key, c.row.key) && op.Writes(c.field)
	}
	return c.value != nil && fieldeffect.SameSet(c.value, nil) && slices.ContainsFunc(t.ops, isTaken)
}

// isReplaced reports whether a transaction has set a field to another value than the target has, though what
// others have added to it arrives.
func (t *mergedTx) isReplaced(c *mergedCell) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		return op.Code == operation.Put && bytes.Equal(op.Key, c.row.key) && op.Writes(c.field) &&
			!fieldeffect.SameSet(op.ValueOf(c.field), roweffect.Value(c.row.Ours, c.field))
	})
}

// isUndone reports whether a transaction has changed no more of a row than some fields, the source has
// deleted the row since, and the target does not have the fields either.
func (t *mergedTx) isUndone(c *mergedCell) bool {
	return c.field == "" && c.row.Theirs == nil && !slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		hasAny := func(a operation.Arg) bool { return roweffect.Value(c.row.Ours, a.Name) != nil }
		return bytes.Equal(op.Key, c.row.key) && (op.Code.IsWholeRow() || op.MakesRow() || slices.ContainsFunc(op.Fields, hasAny))
	})
}

// onlySums reports whether a transaction does no more to a row than to add to numbers: where that does not
// count, the source has given it up.
func (t *mergedTx) onlySums(c *mergedCell) bool {
	return !slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		return bytes.Equal(op.Key, c.row.key) && op.Writes(c.field) && op.Code != operation.Incr
	})
}

// hasNewChanges reports whether the source has set or decided a cell of a transaction since the target left
// that out.
func (r *Reconciler) hasNewChanges(t *mergedTx) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool { return r.changedSinceExclusion(r.rows[string(op.Key)], op.Names()) })
}

// changedSinceExclusion reports whether the source has set or decided one of some cells since the target left
// out what was there.
func (r *Reconciler) changedSinceExclusion(row *mergedRow, fields []string) bool {
	return row.Apart[""].IsNews() || slices.ContainsFunc(fields, func(field string) bool {
		return row.Apart[field].IsNews() || slices.ContainsFunc(row.ops, func(at opPosition) bool {
			tx := &r.txs[at.tx]
			op := &tx.ops[at.op]
			return tx.basis != execution.BasisLeft && (!op.Code.IsDelta() && op.Writes(field) || op.MakesRow())
		})
	})
}

// firstTaken returns the first cell of a transaction that arrives, or that gets what the transaction adds.
// There is one.
func (r *Reconciler) firstTaken(t *mergedTx) *mergedCell {
	cells := r.cellsOf(t)
	return cells[slices.IndexFunc(cells, func(c *mergedCell) bool { return c.status == execution.CellTaken || c.deltas && t.addsToField(c) })]
}

// changesCell reports whether a transaction has set a cell to anything but what is common.
func (t *mergedTx) changesCell(c *mergedCell) bool {
	if c.field == "" {
		return true
	}
	base := roweffect.Value(c.row.baseOf(c.field), c.field)
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		if !bytes.Equal(op.Key, c.row.key) || !op.Writes(c.field) {
			return false
		}
		i := slices.IndexFunc(op.Fields, func(a operation.Arg) bool { return a.Name == c.field })
		return op.Code.IsDelta() || i >= 0 && !value.Same(op.Fields[i].Value, base) || i < 0 && base != nil
	})
}

// cellsOf returns the cells that a transaction touches.
func (r *Reconciler) cellsOf(t *mergedTx) []*mergedCell {
	var out []*mergedCell
	for i := range t.ops {
		op := &t.ops[i]
		row := r.rows[string(op.Key)]
		if row.whole != nil {
			out = append(out, row.whole)
			continue
		}
		for _, c := range row.cells {
			if op.Writes(c.field) {
				out = append(out, c)
			}
		}
	}
	return out
}
