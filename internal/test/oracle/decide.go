package oracle

import "slices"

// Verdict is the outcome of a transaction on a branch, spelled as in the product.
type Verdict string

// The verdicts.
const (
	Applied  Verdict = "applied"
	Noop     Verdict = "no-op"
	Excluded Verdict = "excluded"
	Dropped  Verdict = "dropped"
)

// isApplied reports whether v counts as applied.
func (v Verdict) isApplied() bool { return v == Applied || v == Noop }

// decision is the outcome of running a transaction on a state.
type decision struct {
	Verdict Verdict
	Failure *Failure // if excluded
	After   State
	Ran     []Op // the operations that ran, without the settled parts
}

// decide runs a transaction on a state. It first removes the parts of the operations that a merge can skip
// (see [settlement]); if nothing remains, the transaction is a no-op.
//
// If all preconditions hold, checked in the order of the operations, the transaction is applied. Otherwise it
// is a no-op if the state already contains its result. In all other cases it is excluded, with its first
// failure as the reason.
func decide(s State, tx *Tx, settled settlement) decision {
	ops, indexes := settled.removeSettled(tx.Ops)
	d := decision{After: s, Ran: ops}
	if len(ops) == 0 {
		d.Verdict = Noop
		return d
	}
	if len(ops) == 1 && ops[0].Kind == Put && !ops[0].Exact && !ops[0].Force {
		d.Verdict, d.Failure, d.After = converge(s, &ops[0])
		d.renumber(indexes)
		return d
	}
	after := s.clone()
	for i := range ops {
		d.Failure = applyOp(after, &ops[i], true)
		if d.Failure != nil {
			d.Failure.Op = i
			break
		}
	}
	switch {
	case d.Failure == nil:
		d.Verdict, d.After = Applied, after
	case canConverge(ops, d.Failure) && changesNothing(s, ops):
		d.Verdict, d.Failure = Noop, nil
	default:
		d.Verdict = Excluded
	}
	d.renumber(indexes)
	return d
}

// renumber converts the index of the operation that failed, if any, to that operation's index in the original
// transaction. indexes gives the original index of each operation that was run.
func (d *decision) renumber(indexes []int) {
	if d.Failure != nil {
		d.Failure.Op = indexes[d.Failure.Op]
	}
}

// converge returns the verdict on a transaction that consists of a single put. The row's existence and each
// field must match either the value that the author saw or the value that the put writes. If all of them
// match the written values, but not all match the values that the author saw, the transaction is a no-op.
func converge(s State, op *Op) (Verdict, *Failure, State) {
	row := s[op.Key]
	if op.SawRow && row == nil {
		return Excluded, &Failure{Reason: RowGone, Key: op.Key}, s
	}
	asSeen, asWritten := op.SawRow == (row != nil), row != nil
	for _, name := range names(op.Fields) {
		seen, written := row[name] == op.Saw[name], row[name] == op.Fields[name]
		if !seen && !written {
			return Excluded, &Failure{Reason: FieldChanged, Key: op.Key, Field: name}, s
		}
		asSeen, asWritten = asSeen && seen, asWritten && written
	}
	if !asSeen && asWritten {
		return Noop, nil, s
	}
	after := s.clone()
	after.put(op.Key, putFields(row, op.Fields))
	return Applied, nil, after
}

// canConverge reports whether a transaction that failed with f may still count as a no-op. That requires f to
// be a conflict other than a missing row. It also requires that no operation adds to a number, has Exact set,
// or is a change of a list that may create its row (Op.Create).
func canConverge(ops []Op, f *Failure) bool {
	if !f.Reason.isConflict() || f.Reason == RowMissing {
		return false
	}
	for i := range ops {
		if ops[i].Kind == Add || ops[i].Exact || ops[i].Create {
			return false
		}
	}
	return true
}

// changesNothing reports whether applying ops without preconditions would leave s unchanged. It is always
// false if ops add an element to a set and then remove it, unless they also assign the whole set, because
// that would create an empty set where there was none.
func changesNothing(s State, ops []Op) bool {
	after := s.clone()
	for i := range ops {
		if applyOp(after, &ops[i], false) != nil || leavesEmptySet(ops[:i+1], ops[i+1:]) {
			return false
		}
	}
	return after.Equal(s)
}

// leavesEmptySet reports whether the last operation in ops removes an element from a set, after another
// operation in ops has appended that element. It ignores a set that is assigned as a whole by any operation
// in either of its two arguments, and an element that a later one appends again.
func leavesEmptySet(ops, later []Op) bool {
	last := &ops[len(ops)-1]
	if last.Kind != Remove {
		return false
	}
	for name, element := range last.Fields {
		appends := func(op Op) bool { return op.Kind == Append && op.Key == last.Key && op.Fields[name] == element }
		sets := func(op Op) bool { return op.sets(last.Key, name) }
		if slices.ContainsFunc(ops, appends) && !slices.ContainsFunc(later, appends) && !slices.ContainsFunc(slices.Concat(ops, later), sets) {
			return true
		}
	}
	return false
}

// sets reports whether op assigns the named field of the row key, regardless of its previous value.
func (op *Op) sets(key, name string) bool {
	_, named := op.Fields[name]
	return op.Key == key && (op.isWhole() || op.Kind == Put && named)
}
