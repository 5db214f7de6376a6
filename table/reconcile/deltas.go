package reconcile

import (
	"bytes"

	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// findDeltas finds the deltas (increments, appends and removals) that the source has applied to a field since
// it last set the field's value, and records them in c. The deltas combine with any change by the target, and
// are merged even if the value that was set is not. If applying the deltas does not reproduce the source's
// value, the merge treats that value as if it had been set directly.
func (r *Reconciler) findDeltas(c *mergedCell) {
	set, found, sums := -1, false, false
	from := roweffect.Value(c.row.baseOf(c.field), c.field)
	stored, afterStored := from, 0 // a list's latest stored form, and the index of the next op
	for i, at := range c.row.ops {
		op := &r.txs[at.tx].ops[at.op]
		switch {
		case !op.Writes(c.field):
		case repacksList(op, c.field, func() ([]byte, bool) { return r.applyDeltas(c, stored, c.row.ops[afterStored:i]) }):
			stored, afterStored = op.ValueOf(c.field), i+1
		case !op.Code.IsDelta() || op.Flags&operation.Exact != 0:
			set, found, from = i, false, nil
			if !op.Code.IsDelta() {
				from = op.ValueOf(c.field)
			}
			stored, afterStored = from, i+1
		case !fieldeffect.CanAdd(op.Code == operation.Incr, roweffect.Value(c.row.Ours, c.field)) && c.changedOnTarget:
			return
		default:
			found, sums = true, sums || op.Code == operation.Incr
		}
	}
	// After criss-cross merges the source and the target have no single base value for the cell, but the
	// source's increments can still be merged.
	early, isWriteExcluded := opPosition{}, false
	if sums && set >= 0 && !r.explains(c, from, set+1) {
		if base := roweffect.Value(c.row.baseOf(c.field), c.field); r.explainsSums(c, base) {
			set, found, from, isWriteExcluded = -1, true, base, true // the source has excluded the write
		} else {
			early = r.unseenDeltas(c, from, set)
		}
	}
	unseen := early != opPosition{}
	if !found && !unseen {
		return
	}
	since := opPosition{-1, 0}
	if set >= 0 {
		since = c.row.ops[set]
	}
	if !unseen && !isWriteExcluded && (set >= 0 || !c.row.Joined || c.decided) && !r.explains(c, stored, afterStored) {
		// Applying the operations does not reproduce the source's value exactly, but the additions (deltas)
		// among the operations are still merged.
		if found && c.status == execution.CellDisputed {
			c.deltas, c.since = true, since
		}
		return
	}
	base := roweffect.Value(c.row.baseOf(c.field), c.field)
	if !sums && bytes.Equal(base, roweffect.Value(c.row.Theirs, c.field)) && !c.row.Joined {
		return // the element was already there, or was removed again
	}
	if set >= 0 && c.agreed && !value.Same(from, base) {
		return // both sides have reached the same value
	}
	if unseen && c.status == execution.CellTaken && !value.Same(from, base) {
		return // the value that is taken includes all deltas that count
	}
	c.deltas, c.since, c.early = true, since, early
	switch {
	case set < 0, value.Same(from, base), fieldeffect.SameSet(from, roweffect.Value(c.row.Ours, c.field)):
		c.status, c.agreed, c.value = execution.CellTaken, false, nil
		c.writer = -1
	default:
		c.writer = c.row.ops[set].tx
		if c.status == execution.CellTaken {
			c.value = from
		}
	}
}

// unseenDeltas looks for concurrent increments of a number. c.row.ops[set] is the source's last write to the
// number. An increment that comes before this write, but that the write's author had not seen, was not
// overwritten, so it is merged too.
//
// unseenDeltas adds earlier increments in order until the sum equals the source's value, and returns the
// position of the operation after the last increment added. It returns the zero position if no increment is
// needed or the sum never matches.
func (r *Reconciler) unseenDeltas(c *mergedCell, from []byte, set int) opPosition {
	sum, ok := r.applyDeltas(c, from, c.row.ops[set+1:])
	theirs := roweffect.Value(c.row.Theirs, c.field)
	for i, at := range c.row.ops[:set] {
		if !ok || value.Same(sum, theirs) {
			break
		}
		if op := &r.txs[at.tx].ops[at.op]; op.Code != operation.Incr || !op.Writes(c.field) {
			continue
		}
		if sum, ok = r.applyDeltas(c, sum, c.row.ops[i:i+1]); ok && value.Same(sum, theirs) {
			return c.row.ops[i+1]
		}
	}
	return opPosition{}
}

// explainsSums reports whether the source's value of a cell equals from plus all the source's increments of
// the cell.
func (r *Reconciler) explainsSums(c *mergedCell, from []byte) bool {
	var sums []opPosition
	for _, at := range c.row.ops {
		if op := &r.txs[at.tx].ops[at.op]; op.Code == operation.Incr && op.Writes(c.field) {
			sums = append(sums, at)
		}
	}
	result, ok := r.applyDeltas(c, from, sums)
	return ok && value.Same(result, roweffect.Value(c.row.Theirs, c.field))
}

// repacksList reports whether op only rewrites a field's list in a new stored form. before returns the
// field's previous value.
func repacksList(op *operation.Op, field string, before func() ([]byte, bool)) bool {
	v := op.ValueOf(field)
	if op.Code != operation.Put || !value.IsLong(v) {
		return false
	}
	had, ok := before()
	return ok && value.IsAnew(v, had)
}

// isUnchanged reports whether now equals before, or is the same list in a new stored form.
func isUnchanged(now, before []byte) bool {
	return value.Equal(now, before) || value.IsAnew(now, before)
}

// explains reports whether the source's value of a cell results from applying the deltas c.row.ops[since:] to
// the value from.
func (r *Reconciler) explains(c *mergedCell, from []byte, since int) bool {
	result, ok := r.applyDeltas(c, from, c.row.ops[since:])
	theirs := roweffect.Value(c.row.Theirs, c.field)
	return ok && (value.Same(result, theirs) || c.changedOnTarget && fieldeffect.SameSet(result, theirs))
}

// applyDeltas applies the increments and list changes of the operations that ops locates to from, a value of
// the cell c. It returns the new value, which is nil if absent, and false if these changes cannot be applied
// to that kind of value.
func (r *Reconciler) applyDeltas(c *mergedCell, from []byte, ops []opPosition) ([]byte, bool) {
	e := execution.Effect{Kind: execution.EffectFields, Ensure: true}
	for _, at := range ops {
		op := &r.txs[at.tx].ops[at.op]
		for i := range op.Fields {
			if op.Fields[i].Name == c.field {
				addOp(&e, op, &op.Fields[i])
			}
		}
	}
	if value.Absent(from) {
		from = nil
	}
	if len(e.Fields) == 0 {
		return from, true
	}
	v, _, err := fieldeffect.Apply(nil, from, fieldeffect.Join(e.Fields))
	return v, err == nil
}
