package cellwise

import (
	"maps"
	"slices"

	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Package cellmerge gives the merged value of a row, but a block has to state the effect of each transaction:
// rules, calls, blame and revert depend on that. So a row's change is divided into one share for each
// transaction. A transaction's share consists of its own operations, to the extent that they lead to the
// merged row. If a field then still differs from its merged value, the share of the field's last writer is
// adjusted to produce that value.

// rowSplit divides the change of one row among transactions.
type rowSplit struct {
	key      string
	from, to []byte // row before and after the merge; nil if absent
	merged   *cellmerge.RowResult
	txs      []*incomingTx // the merge's transactions on the row, in order
	shares   map[*incomingTx]*execution.Effect
	// rest is the part of the merge's change to the row that is not attributed to any transaction, or nil. It
	// is applied before all transactions.
	rest *execution.Effect
	// carrier, if not nil, is the transaction that is credited with the part of the row's change that no
	// transaction accounts for. Without a carrier, that part is stored in the field rest.
	carrier *incomingTx
	// mustRun reports whether a transaction's writes have to run at the transaction's own position in the
	// merge, because contract calls depend on the values that the row has between transactions; see
	// callorder.go.
	mustRun func(*incomingTx) bool
}

// step is the effect of one operation on one field.
type step struct {
	tx     *incomingTx
	effect execution.FieldEffect
	seen   []byte // hash of the value that the author saw
}

func (s *step) adds() bool { return s.effect.Kind > execution.FieldUnset }

// fieldEffect returns the change that op makes to its field f: a write, an increment, or the addition or
// removal of a list element.
func fieldEffect(op *operation.Op, f *operation.Arg) execution.FieldEffect {
	switch op.Code {
	case operation.Incr:
		return execution.FieldEffect{Name: f.Name, Kind: execution.FieldIncr, Value: f.Value}
	case operation.Append:
		return execution.FieldEffect{Name: f.Name, Kind: execution.FieldAdd, Value: f.Value}
	case operation.Remove:
		return execution.FieldEffect{Name: f.Name, Kind: execution.FieldRemove, Value: f.Value}
	}
	return setEffect(f.Name, f.Value)
}

func setEffect(field string, v []byte) execution.FieldEffect {
	var e execution.Effect
	roweffect.AddField(&e, field, v)
	return e.Fields[0]
}

// divide splits the merge's change to the row into one part for each transaction (s.shares) and a remainder
// that belongs to no transaction (s.rest). Each part is an [execution.Effect]. If mayCreate is set, an
// operation that expects the row to exist may create the row.
func (s *rowSplit) divide(mayCreate bool) {
	s.shares = map[*incomingTx]*execution.Effect{}
	if s.to == nil {
		s.shareDeletion()
		return
	}
	from, to := rowcodec.ByName(s.from), rowcodec.ByName(s.to)
	names := maps.Clone(from)
	maps.Copy(names, to)
	steps := s.steps(names)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		s.shareField(name, from[name], to[name], steps[name])
	}
	if s.from != nil {
		return
	}

	if s.rest == nil && len(s.shares) == 0 {
		s.shareOf(s.carrier) // the row has no fields, but something must create it
	}
	for _, t := range s.txs {
		if e := s.shares[t]; e != nil {
			e.Ensure = mayCreate || slices.ContainsFunc(t.opsOn(s.key), func(i int) bool { return makesRow(&t.ops[i]) })
		}
	}
	if s.rest != nil {
		s.rest.Ensure = true
	}
}

// shareOf returns the part of the merge's change to the row that is attributed to transaction t, and creates
// an empty part if there is none yet. If t is nil, it returns s.rest, the part that belongs to no
// transaction.
func (s *rowSplit) shareOf(t *incomingTx) *execution.Effect {
	if t == nil {
		if s.rest == nil {
			s.rest = &execution.Effect{Key: []byte(s.key)}
		}
		return s.rest
	}
	if s.shares[t] == nil {
		at := -1
		if all := t.opsOn(s.key); all != nil {
			at = all[0]
		}
		s.shares[t] = &execution.Effect{Key: []byte(s.key), Op: uint64(at)}
	}
	return s.shares[t]
}

// shareDeletion handles a row that the merge deletes. It makes the deletion an effect of the last merged
// transaction that deletes the row.
func (s *rowSplit) shareDeletion() {
	if s.from == nil {
		return
	}
	by := s.carrier
	for _, t := range s.txs {
		if slices.ContainsFunc(t.opsOn(s.key), func(i int) bool { return t.ops[i].Code == operation.Del }) {
			by = t
		}
	}
	s.shareOf(by).Kind = execution.EffectDelete
}

// steps returns, for each field of the row, the changes that the transactions' operations make to the field.
// An operation that writes the whole row also counts as unsetting a field that it does not name, if that
// field is a key of the given map and is absent from the merged row.
func (s *rowSplit) steps(fields map[string][]byte) map[string][]step {
	out := map[string][]step{}
	for _, t := range s.txs {
		if s.merged.IsOnRival(t.Tx) {
			continue
		}
		for _, i := range t.opsOn(s.key) {
			op := &t.ops[i]
			named := map[string]bool{}
			for j := range op.Fields {
				f := &op.Fields[j]
				named[f.Name], out[f.Name] = true, append(out[f.Name], step{t, fieldEffect(op, f), f.Seen})
			}
			if s.from == nil || op.Code != operation.Replace && !op.MakesRow() {
				continue
			}
			for name := range fields {
				if !named[name] && s.merged.Cells[name] != nil && s.merged.Cells[name].Shown() == nil {
					out[name] = append(out[name], step{tx: t, effect: setEffect(name, nil)})
				}
			}
		}
	}
	return out
}

// applyAdditions returns v with the increments and the changes of list elements among steps applied, and
// whether all of them could be applied.
func applyAdditions(v []byte, steps []step) ([]byte, bool) {
	for i := range steps {
		if !steps[i].adds() {
			continue
		}
		var fits bool
		v, fits = cellmerge.ApplyAddition(v, steps[i].effect)
		if !fits {
			return nil, false
		}
	}
	return v, true
}

// undoAdditions looks for the value that a field had before the additions in steps, given its value v after
// them, and reports whether it found such a value. It first tries the argument guess, because adding an
// element to a list cannot be inverted.
func undoAdditions(v, guess []byte, steps []step) ([]byte, bool) {
	if sum, fits := applyAdditions(guess, steps); fits && value.Same(sum, v) {
		return guess, true
	}
	before := v
	for i := range steps {
		if steps[i].effect.Kind != execution.FieldIncr {
			continue
		}
		negated, err := value.AppendNegated(nil, steps[i].effect.Value)
		if err != nil {
			return nil, false
		}
		before, _ = cellmerge.ApplyAddition(before, execution.FieldEffect{Kind: execution.FieldIncr, Value: negated})
	}
	sum, fits := applyAdditions(before, steps)
	return before, fits && value.Same(sum, v)
}

// shareField splits the overall change of the named field into one change per transaction. The arguments from
// and to are the field's values before and after. steps lists the operations on the field, each with its
// transaction.
func (s *rowSplit) shareField(name string, from, to []byte, steps []step) {
	additions := slices.DeleteFunc(slices.Clone(steps), func(x step) bool { return !x.adds() })
	mustWrite := s.needsWrites(name, to, steps)
	if sum, fits := applyAdditions(from, additions); fits && value.Same(sum, to) && !mustWrite {
		s.assignSteps(from, additions)
		return
	}
	if value.Same(from, to) && !mustWrite {
		return
	}

	last := s.lastWrite(name, steps)
	var guess []byte
	if last >= 0 {
		guess = nilIfAbsent(steps[last].effect.Value)
	}
	later := slices.DeleteFunc(slices.Clone(steps[last+1:]), func(x step) bool { return !x.adds() })
	written, isFound := undoAdditions(to, guess, later)
	switch {
	case !isFound:
		s.assignSteps(from, []step{{tx: later[len(later)-1].tx, effect: setEffect(name, to)}})
	case last < 0:
		s.assignSteps(from, slices.Concat([]step{{tx: s.carrier, effect: setEffect(name, written)}}, later))
	default:
		s.assignSteps(from, slices.Concat(s.consistentSteps(name, from, steps[:last]),
			[]step{{tx: steps[last].tx, effect: setEffect(name, written)}}, later))
	}
}

// needsWrites reports whether the incoming writes to a field must run even if the target already has the
// merged value. They must if that value comes from an incoming write, and contract calls depend on one of the
// field's writes (see s.mustRun). Such a call runs again in the merge, and may change the value before the
// write.
func (s *rowSplit) needsWrites(name string, to []byte, steps []step) bool {
	if !slices.ContainsFunc(steps, func(x step) bool { return !x.adds() && s.mustRun(x.tx) }) {
		return false
	}
	last := s.lastWrite(name, steps)
	if last < 0 {
		return false
	}
	isShown := func(a cellmerge.Alternative) bool { return a.By == steps[last].tx.Tx && value.Equal(a.Value, to) }
	if slices.ContainsFunc(s.merged.Cells[name], isShown) { // the value may include additions by the target
		return true
	}
	sum, fits := applyAdditions(nilIfAbsent(steps[last].effect.Value), steps[last+1:])
	return fits && value.Same(sum, to)
}

// lastWrite returns the index in steps of the write that produced the value which the named field shows after
// the merge. If there is no such write, it returns the index of the last write whose value is not among the
// merged cell's candidate values, or else -1.
func (s *rowSplit) lastWrite(name string, steps []step) int {
	cell, found := s.merged.Cells[name], -1
	for i, x := range slices.Backward(steps) {
		at := slices.IndexFunc(cell, func(a cellmerge.Alternative) bool { return a.By == x.tx.Tx })
		switch {
		case x.adds():
		case at >= 0 && value.Equal(cell[at].Value, cell.Shown()):
			return i
		case at < 0 && found < 0:
			found = i
		}
	}
	return found
}

// consistentSteps selects, from the changes to one field in steps, the changes that can be applied in
// sequence, starting from the value in the argument now. These are the additions that can be applied, and the
// writes that find the values that their authors saw. A later write overwrites their results, but rules and
// calls may need the intermediate values. A write for which s.mustRun is true is selected whatever value it
// finds, and is checked in the merge's [trial] run.
func (s *rowSplit) consistentSteps(name string, now []byte, steps []step) (out []step) {
	for _, x := range steps {
		isListed := slices.ContainsFunc(s.merged.Cells[name], func(a cellmerge.Alternative) bool { return a.By == x.tx.Tx })
		if !x.adds() && !isListed && (operation.SeenMatches(x.seen, now) || s.mustRun(x.tx)) {
			now, out = nilIfAbsent(x.effect.Value), append(out, x)
		} else if x.adds() {
			if sum, fits := cellmerge.ApplyAddition(now, x.effect); fits {
				now, out = sum, append(out, x)
			}
		}
	}
	return out
}

// assignSteps adds each of the steps on one field to the share of the transaction that made it (see
// [rowSplit]). now is the field's value before these steps.
func (s *rowSplit) assignSteps(now []byte, steps []step) {
	for len(steps) > 0 {
		t, onlyAdds := steps[0].tx, true
		var effects []execution.FieldEffect
		for ; len(steps) > 0 && steps[0].tx == t; steps = steps[1:] {
			effects = append(effects, steps[0].effect)
			if steps[0].adds() {
				now, _ = cellmerge.ApplyAddition(now, steps[0].effect)
			} else {
				now, onlyAdds = nilIfAbsent(steps[0].effect.Value), false
			}
		}
		e := s.shareOf(t)
		if onlyAdds {
			e.Fields = append(e.Fields, fieldeffect.Join(effects)...)
		} else {
			e.Fields = append(e.Fields, setEffect(effects[0].Name, now))
		}
	}
}
