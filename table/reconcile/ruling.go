package reconcile

import (
	"bytes"
	"slices"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// disputes returns the cells that remain in dispute.
func (r *Reconciler) disputes() []execution.DisputedCell {
	var out []execution.DisputedCell
	for _, row := range r.compared {
		beside := -1
		if n := len(row.ops); n > 0 {
			beside = int(row.ops[n-1].tx)
		}
		for _, c := range row.decidedCells() {
			if c.status == execution.CellDisputed {
				out = append(out, execution.DisputedCell{Key: row.key, Field: c.field, Number: int(c.writer), Beside: beside})
			}
		}
	}
	for _, row := range r.compared {
		for _, at := range row.ops {
			if r.isLost(row, at.tx) {
				out = append(out, execution.DisputedCell{Key: row.key, Number: int(at.tx)})
			}
		}
	}
	// If a transaction is excluded as a whole, its relative changes, such as increments, are missing on the
	// target too, so the cells that they change are also in conflict.
	for i := range r.txs {
		if t := &r.txs[i]; t.blocker != nil && t.needsRuling() {
			for _, c := range r.cellsOf(t) {
				if c.deltas && t.isMissing(c) {
					out = append(out, execution.DisputedCell{Key: c.row.key, Field: c.field, Number: i})
				}
			}
		}
	}
	return out
}

// isLost reports whether the transaction with the given number has applied a delta, such as an increment, to
// a row that is in conflict as a whole because of another transaction. The delta must then be recorded as not
// applied on the target: the target may later get the row from another branch, and will then need the delta
// too.
func (r *Reconciler) isLost(row *mergedRow, number int32) bool {
	if c := row.rowCell; c == nil || c.status != execution.CellDisputed || c.writer == number || row.Theirs == nil {
		return false
	}
	for i, at := range row.ops {
		if op := &r.txs[at.tx].ops[at.op]; at.tx == number && op.Code.IsDelta() {
			return !slices.ContainsFunc(row.ops[i+1:], func(later opPosition) bool {
				next := &r.txs[later.tx].ops[later.op]
				return !next.Code.IsDelta() && slices.ContainsFunc(op.Fields, func(a operation.Arg) bool { return next.Writes(a.Name) })
			})
		}
	}
	return false
}

// isMissing reports whether t has a relative change of the field c (an increment, or the addition or removal
// of an element) whose effect the target lacks.
func (t *mergedTx) isMissing(c *mergedCell) bool {
	ours := roweffect.Value(c.row.Ours, c.field)
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		return op.Code.IsDelta() && bytes.Equal(op.Key, c.row.key) && slices.ContainsFunc(op.Fields, func(a operation.Arg) bool {
			has, isSet := value.Holds(ours, a.Value)
			return a.Name == c.field && (op.Code == operation.Incr || !isSet || has != (op.Code == operation.Append))
		})
	})
}

// MissingSums returns the fields that the source's transactions have incremented, but in which the target's
// row has the same number as the source's, so that comparing the values would not reveal the increments. It
// is called directly after Add, instead of Keys and the methods that normally follow Keys.
func (r *Reconciler) MissingSums(key []byte, row execution.RowVersions) (fields []string) {
	at := r.row(key)
	at.RowVersions = row
	r.compareFields(at, execution.CellBase{Base: row.Base})
	for _, c := range at.cells {
		if ours := roweffect.Value(row.Ours, c.field); c.deltas &&
			value.Same(ours, roweffect.Value(row.Theirs, c.field)) && fieldeffect.CanAdd(true, ours) {
			fields = append(fields, c.field)
		}
	}
	return fields
}

// addsToField reports whether t increments the field c, or appends or removes a list element in it.
func (t *mergedTx) addsToField(c *mergedCell) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		return op.Code.IsDelta() && bytes.Equal(op.Key, c.row.key) && op.Writes(c.field)
	})
}

// Carried returns the row changes that bring in the source's values that no transaction passed to Add has
// produced. Such values occur after criss-cross merges, in which two sides may have merged the same
// transactions and ended with different values. If disputed is set, as in a merge that prefers the source,
// Carried also includes such values in cells that are in conflict.
func (r *Reconciler) Carried(disputed bool) []execution.Effect {
	var out []execution.Effect
	for _, row := range r.compared {
		for _, c := range row.decidedCells() {
			if c.writer < 0 && (c.status == execution.CellTaken && !c.deltas || c.status == execution.CellDisputed && disputed) {
				out = c.appendTheirs(out)
			}
		}
	}
	return out
}

// makeRuling returns the outcome of the merge for the transaction with the given number: the changes that it
// makes to the target's rows, and its changes that remain in conflict.
func (r *Reconciler) makeRuling(number int32) *execution.Ruling {
	t := &r.txs[number]
	out := &execution.Ruling{}
	var done []*mergedRow
	for i := range t.ops {
		row := r.rows[string(t.ops[i].Key)]
		if slices.Contains(done, row) {
			continue
		}
		done = append(done, row)
		if e := r.rowEffect(row, number, out); e != nil && t.blocker == nil {
			e.Op = uint64(i)
			out.Effects = append(out.Effects, *e)
		}
		if r.isLost(row, number) && out.Exclusion == nil {
			out.Exclusion = t.exclusion(row.rowCell)
		}
		for _, c := range row.decidedCells() {
			if t.blocker != nil && c.deltas && c.status == execution.CellTaken {
				e := execution.Effect{Key: row.key, Kind: execution.EffectFields, Ensure: true}
				r.addDeltas(&e, c, number)
				if len(e.Fields) > 0 {
					out.Left = append(out.Left, e)
				}
			}
			if c.writer != number || c.status != execution.CellDisputed {
				continue
			}
			if out.Exclusion == nil {
				out.Exclusion = t.exclusion(c)
			}
			out.Left = c.appendTheirs(out.Left)
		}
	}
	if t.blocker != nil {
		out.Exclusion, out.Wide = t.exclusion(t.blocker), false
	}
	return out
}

// appendTheirs appends to dst the row change that gives the cell the source's value. If the cell is a field,
// and the last change in dst already sets fields of the same row, it extends that change instead.
func (c *mergedCell) appendTheirs(dst []execution.Effect) []execution.Effect {
	theirs := c.row.Theirs
	if c.field != "" {
		theirs = roweffect.Value(theirs, c.field)
	}
	if c.status == execution.CellTaken {
		theirs = c.value // the taken value may combine both sides' changes
	}
	switch {
	case c.field != "":
		if n := len(dst); n == 0 || !bytes.Equal(dst[n-1].Key, c.row.key) ||
			dst[n-1].Kind != execution.EffectFields || dst[n-1].Fields[0].Kind > execution.FieldUnset {
			dst = append(dst, execution.Effect{Key: c.row.key, Kind: execution.EffectFields, Ensure: true})
		}
		roweffect.AddField(&dst[len(dst)-1], c.field, theirs)
		return dst
	case theirs == nil:
		return append(dst, execution.Effect{Key: c.row.key, Kind: execution.EffectDelete})
	}
	return append(dst, execution.Effect{Key: c.row.key, Kind: execution.EffectPut, Row: theirs})
}

// rowEffect returns the change that the merge makes to a row on behalf of the transaction with the given
// number, or nil if there is none. It also updates out.Wide and out.Resolved.
func (r *Reconciler) rowEffect(row *mergedRow, number int32, out *execution.Ruling) *execution.Effect {
	if c := row.rowCell; c != nil {
		if c.writer != number || c.status != execution.CellTaken {
			return nil
		}
		out.Wide = out.Wide || !r.txs[number].writesRow(row.key)
		if c.value == nil {
			return &execution.Effect{Key: row.key, Kind: execution.EffectDelete}
		}
		return &execution.Effect{Key: row.key, Kind: execution.EffectPut, Row: c.value}
	}
	e := &execution.Effect{Key: row.key, Kind: execution.EffectFields, Ensure: row.Ours == nil}
	for _, c := range row.cells {
		from := len(e.Fields)
		if c.status == execution.CellTaken && c.writer == number {
			out.Resolved = out.Resolved || c.resolved
			out.Wide = out.Wide || c.resolved && len(c.value) > len(roweffect.Value(row.Theirs, c.field))
			roweffect.AddField(e, c.field, c.value)
			out.Wide = out.Wide || !r.txs[number].setsField(row.key, c.field)
		}
		if c.deltas {
			r.addDeltas(e, c, number)
		}
		if len(e.Fields) > from+1 && e.Fields[from].Kind <= execution.FieldUnset {
			e.Fields = append(e.Fields[:from], fieldeffect.JoinSet(e.Fields[from:])...)
		}
	}
	if len(e.Fields) == 0 {
		return nil
	}
	out.Wide = out.Wide || e.Ensure // a delta alone would not have created the row
	return e
}

// writesRow reports whether t has an operation that writes or deletes the row as a whole.
func (t *mergedTx) writesRow(row []byte) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool { return op.Code.IsWholeRow() && bytes.Equal(op.Key, row) })
}

// setsField reports whether a transaction has an operation that sets a field.
func (t *mergedTx) setsField(row []byte, field string) bool {
	return slices.ContainsFunc(t.ops, func(op operation.Op) bool {
		return !op.Code.IsDelta() && bytes.Equal(op.Key, row) && op.Writes(field)
	})
}

// addDeltas adds to e the increments and list changes that the transaction with the given number applies to
// the cell c. It leaves out the changes that were reverted. It also leaves out the operations whose position
// among the source's operations is at or after c.early, and at or before c.since.
func (r *Reconciler) addDeltas(e *execution.Effect, c *mergedCell, number int32) {
	from := len(e.Fields)
	ops := r.txs[number].ops
	for n := range ops {
		op := &ops[n]
		at := opPosition{number, int32(n)}
		if !bytes.Equal(op.Key, c.row.key) || !c.since.isBefore(at) && !at.isBefore(c.early) {
			continue
		}
		for i := range op.Fields {
			if arg := &op.Fields[i]; arg.Name == c.field && op.Code.IsDelta() && !c.wasReverted(op, arg) {
				addOp(e, op, arg)
			}
		}
	}
	e.Fields = append(e.Fields[:from], fieldeffect.Join(e.Fields[from:])...)
}

// wasReverted reports whether the source has later undone op's append or removal of the element arg.
func (c *mergedCell) wasReverted(op *operation.Op, arg *operation.Arg) bool {
	has, known := value.Holds(roweffect.Value(c.row.Theirs, c.field), arg.Value)
	had, knew := value.Holds(roweffect.Value(c.row.baseOf(c.field), c.field), arg.Value)
	isBack := c.since.tx < 0 && !c.row.Joined && knew && has == had
	return op.Code != operation.Incr && known && (isBack || has != (op.Code == operation.Append))
}

// exclusion returns the record that t is excluded, at least in part, because of the cell c.
func (t *mergedTx) exclusion(c *mergedCell) *object.Exclusion {
	x := &object.Exclusion{Reason: c.reasonOr(object.ReasonFieldChanged), Key: c.row.key, Field: c.field}
	if c.resolverReason != "" {
		x.Found = []byte(c.resolverReason)
	} else if c.field != "" {
		x.Found = operation.SeenHash(roweffect.Value(c.row.Ours, c.field))
	} else if c.row.Ours != nil {
		x.Found = rowcodec.VersionOf(c.row.Ours)
	}
	for i := range t.ops {
		if bytes.Equal(t.ops[i].Key, c.row.key) && t.ops[i].Writes(c.field) {
			x.Op = uint64(i)
			break
		}
	}
	return x
}
