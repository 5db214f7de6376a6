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

// An atomic transaction applies in full or not at all, so a merge excludes it if any part of it cannot be
// merged.

// isAtomic reports whether a transaction applies as a whole or not at all.
func (t *mergedTx) isAtomic() bool {
	return !t.byCell && (len(t.ops) > 1 || t.has(operation.Exact|operation.Force))
}

func (t *mergedTx) has(f operation.Flags) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool { return op.Flags&f != 0 })
}

// enforceAtomicity excludes the atomic transactions that would apply only in part. Their values are then not
// merged, which may exclude further transactions, so it repeats until nothing changes.
func (r *Reconciler) enforceAtomicity() {
	for again := true; again; {
		again = false
		for i := range r.txs {
			t := &r.txs[i]
			if !t.needsRuling() || t.blocker != nil || !t.isAtomic() {
				continue
			}
			t.blocker = r.findSplitCell(int32(i))
			if t.blocker == nil {
				continue
			}
			again = true
			for _, c := range r.cellsOf(t) {
				if (c.writer == int32(i) || t.emptiesSet(c)) && c.status == execution.CellTaken && !r.findOtherWriter(c) {
					c.status, c.reason, c.writer = execution.CellDisputed, t.blocker.reasonOr(object.ReasonFieldChanged), int32(i)
				}
			}
			for _, op := range t.ops {
				r.excludeCreatedRow(r.rows[string(op.Key)], int32(i))
			}
		}
	}
}

// excludeCreatedRow marks a whole row as a conflict if the source has the row only because of the excluded
// transaction with the given number. It does nothing if a transaction that the merge applies has created the
// row since the row's last deletion. If the target has the row too, two more conditions must hold: the source
// has deleted and recreated the row, and the recreated row lacks a field that the merge base and the target
// have.
func (r *Reconciler) excludeCreatedRow(row *mergedRow, number int32) {
	isRecreated := false
	for _, at := range slices.Backward(row.ops) {
		tx := &r.txs[at.tx]
		if op := &tx.ops[at.op]; op.MakesRow() && tx.blocker == nil {
			return
		} else if op.Code == operation.Del {
			isRecreated = true
			break
		}
	}
	isGone := func(c *mergedCell) bool {
		return roweffect.Value(row.Theirs, c.field) == nil && roweffect.Value(row.Ours, c.field) != nil &&
			roweffect.Value(row.baseOf(c.field), c.field) != nil
	}
	if row.rowCell != nil || row.Theirs == nil || row.Ours != nil && !(isRecreated && slices.ContainsFunc(row.cells, isGone)) {
		return
	}
	row.rowCell = &mergedCell{row: row, status: execution.CellDisputed, reason: object.ReasonRowGone, writer: number}
	row.cells = nil
}

// findOtherWriter looks for a transaction that the merge applies, and that gives the cell the same value as
// an excluded transaction does. If it finds such a transaction, it stores it in c.writer and returns true. If
// no operation has written the cell, the value reaches the target as part of its row, and the writer is a
// transaction that edited the row on top of the merge base.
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
			return false // this operation has superseded the earlier values
		}
		if tx.blocker == nil && !op.Restates(c.field) {
			c.writer = at.tx
			return true
		}
	}
	for _, at := range slices.Backward(c.row.ops) {
		if tx := &r.txs[at.tx]; !isWritten && tx.blocker == nil && tx.basis == execution.BasisCommon {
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

// findSplitCell returns a cell that would cause a transaction to apply only in part, or nil if there is none.
// Such a cell either is in conflict, or keeps the target's value while the transaction's other cells are
// merged.
func (r *Reconciler) findSplitCell(number int32) *mergedCell {
	t := &r.txs[number]
	exact := t.has(operation.Exact)
	var older *mergedCell
	arrives := false
	for _, c := range r.cellsOf(t) {
		switch {
		case c.status == execution.CellDisputed && c.deltas && c.writer != number && t.addsToField(c):
			arrives = true // its deltas count although the value is in dispute
		case c.status == execution.CellDisputed, exact && c.changedOnTarget && !c.deltas:
			return c
		case c.status == execution.CellTaken && c.deltas && c.changedOnTarget && t.isReplaced(c):
			older = c
		case c.status == execution.CellTaken:
			arrives = arrives || c.deltas || c.writer == number || t.emptiesSet(c)
		case !c.agreed && older == nil && !t.isUndone(c) && (!t.has(operation.Force) || t.changesCell(c)) && !t.onlyIncrements(c):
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

// emptiesSet reports whether t removes an element from the list in c, and the merged list is empty.
func (t *mergedTx) emptiesSet(c *mergedCell) bool {
	isRemoval := func(op operation.Op) bool {
		return op.Code == operation.Remove && bytes.Equal(op.Key, c.row.key) && op.Writes(c.field)
	}
	return c.value != nil && fieldeffect.SameSet(c.value, nil) && slices.ContainsFunc(t.ops, isRemoval)
}

// isReplaced reports whether t has set the field c to a value that differs from the target's. The caller uses
// it for fields in which the merge applies only the relative changes, such as increments, of other
// transactions.
func (t *mergedTx) isReplaced(c *mergedCell) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		return op.Code == operation.Put && bytes.Equal(op.Key, c.row.key) && op.Writes(c.field) &&
			!fieldeffect.SameSet(op.ValueOf(c.field), roweffect.Value(c.row.Ours, c.field))
	})
}

// isUndone reports whether t has changed only some fields of a row, the source has deleted the row since, and
// the target does not have these fields either.
func (t *mergedTx) isUndone(c *mergedCell) bool {
	return c.field == "" && c.row.Theirs == nil && !slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		hasAny := func(a operation.Arg) bool { return roweffect.Value(c.row.Ours, a.Name) != nil }
		return bytes.Equal(op.Key, c.row.key) && (op.Code.IsWholeRow() || op.MakesRow() || slices.ContainsFunc(op.Fields, hasAny))
	})
}

// onlyIncrements reports whether all of t's operations on the cell c are increments. If such an increment is
// not merged, the source itself has overwritten it.
func (t *mergedTx) onlyIncrements(c *mergedCell) bool {
	return !slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		return bytes.Equal(op.Key, c.row.key) && op.Writes(c.field) && op.Code != operation.Incr
	})
}

// hasNewChanges reports whether the source has set one of t's cells, or resolved a conflict in it, since the
// target excluded t.
func (r *Reconciler) hasNewChanges(t *mergedTx) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool { return r.changedSinceExclusion(r.rows[string(op.Key)], op.Names()) })
}

// changedSinceExclusion reports whether the source has set one of the given fields of a row, or resolved a
// conflict in it, since the target excluded the source's earlier changes to these fields.
func (r *Reconciler) changedSinceExclusion(row *mergedRow, fields []string) bool {
	return row.Apart[""].IsNews() || slices.ContainsFunc(fields, func(field string) bool {
		return row.Apart[field].IsNews() || slices.ContainsFunc(row.ops, func(at opPosition) bool {
			tx := &r.txs[at.tx]
			op := &tx.ops[at.op]
			return tx.basis != execution.BasisLeft && (!op.Code.IsDelta() && op.Writes(field) || op.MakesRow())
		})
	})
}

// firstTaken returns the first cell changed by the transaction t in which the merge takes the source's value,
// or applies a relative change by t, such as an increment. Such a cell must exist.
func (r *Reconciler) firstTaken(t *mergedTx) *mergedCell {
	cells := r.cellsOf(t)
	return cells[slices.IndexFunc(cells, func(c *mergedCell) bool { return c.status == execution.CellTaken || c.deltas && t.addsToField(c) })]
}

// changesCell reports whether t has changed the cell c to anything other than its base value.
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
		if row.rowCell != nil {
			out = append(out, row.rowCell)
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
