package reconcile

import (
	"bytes"

	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/operation"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// findDeltas finds what the source has added to a field, or taken from it, since it last set it as a
// whole: that goes together with whatever the target did, and counts also where what was set does not
// arrive. It is so only if it explains the source's value; else that counts as set.
func (r *Reconciler) findDeltas(c *mergedCell) {
	set, found, sums := -1, false, false
	from := roweffect.Value(c.row.baseOf(c.field), c.field)
	stored, behind := from, 0 // a list, which may have been stored anew, and the operations on it
	for i, at := range c.row.ops {
		op := &r.txs[at.tx].ops[at.op]
		switch {
		case !op.Writes(c.field):
		case repacksList(op, c.field, func() ([]byte, bool) { return r.applyDeltas(c, stored, c.row.ops[behind:i]) }):
			stored, behind = op.ValueOf(c.field), i+1
		case !op.Code.IsDelta() || op.Flags&operation.Exact != 0:
			set, found, from = i, false, nil
			if !op.Code.IsDelta() {
				from = op.ValueOf(c.field)
			}
			stored, behind = from, i+1
		case !fieldeffect.CanAdd(op.Code == operation.Incr, roweffect.Value(c.row.Ours, c.field)) && c.moved:
			return
		default:
			found, sums = true, sums || op.Code == operation.Incr
		}
	}
	// Where sides have merged each other crosswise there is no one value that they began with, and what
	// was only added to counts all the same.
	early, isLeft := opPosition{}, false
	if sums && set >= 0 && !r.explains(c, from, set+1) {
		if base := roweffect.Value(c.row.baseOf(c.field), c.field); r.explainsSums(c, base) {
			set, found, from, isLeft = -1, true, base, true // what was set has been left out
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
	if !unseen && !isLeft && (set >= 0 || !c.row.Joined || c.decided) && !r.explains(c, stored, behind) {
		// The source has more in it than it says here, and what it has added counts all the same.
		if found && c.status == execution.CellDisputed {
			c.deltas, c.since = true, since
		}
		return
	}
	base := roweffect.Value(c.row.baseOf(c.field), c.field)
	if !sums && bytes.Equal(base, roweffect.Value(c.row.Theirs, c.field)) && !c.row.Joined {
		return // an element that was there, or has been taken out again
	}
	if set >= 0 && c.agreed && !value.Same(from, base) {
		return // both have come to the same
	}
	if unseen && c.status == execution.CellTaken && !value.Same(from, base) {
		return // what was set comes with all that counts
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

// unseenDeltas returns the end of what was added to a number before the source last set it, and its author
// had not seen: that counts, too. It is so only where it explains the source's value.
func (r *Reconciler) unseenDeltas(c *mergedCell, from []byte, set int) opPosition {
	now, ok := r.applyDeltas(c, from, c.row.ops[set+1:])
	theirs := roweffect.Value(c.row.Theirs, c.field)
	for i, at := range c.row.ops[:set] {
		if !ok || value.Same(now, theirs) {
			break
		}
		if op := &r.txs[at.tx].ops[at.op]; op.Code != operation.Incr || !op.Writes(c.field) {
			continue
		}
		if now, ok = r.applyDeltas(c, now, c.row.ops[i:i+1]); ok && value.Same(now, theirs) {
			return c.row.ops[i+1]
		}
	}
	return opPosition{}
}

// explainsSums reports whether what the source has in a cell is a value with everything that was ever added
// to it.
func (r *Reconciler) explainsSums(c *mergedCell, from []byte) bool {
	var sums []opPosition
	for _, at := range c.row.ops {
		if op := &r.txs[at.tx].ops[at.op]; op.Code == operation.Incr && op.Writes(c.field) {
			sums = append(sums, at)
		}
	}
	is, ok := r.applyDeltas(c, from, sums)
	return ok && value.Same(is, roweffect.Value(c.row.Theirs, c.field))
}

// repacksList reports whether an operation only stores the list anew that a field had before it.
func repacksList(op *operation.Op, field string, before func() ([]byte, bool)) bool {
	v := op.ValueOf(field)
	if op.Code != operation.Put || !value.IsLong(v) {
		return false
	}
	had, ok := before()
	return ok && value.IsAnew(v, had)
}

// isUnchanged reports whether a field holds what it held, or the same list, stored anew.
func isUnchanged(now, before []byte) bool {
	return value.Equal(now, before) || value.IsAnew(now, before)
}

// explains reports whether what the source has in a cell is a value with the deltas behind it.
func (r *Reconciler) explains(c *mergedCell, from []byte, since int) bool {
	is, ok := r.applyDeltas(c, from, c.row.ops[since:])
	theirs := roweffect.Value(c.row.Theirs, c.field)
	return ok && (value.Same(is, theirs) || c.moved && fieldeffect.SameSet(is, theirs))
}

// applyDeltas returns what deltas make of a value of a cell, nil for none, and false if they do not fit it.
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
