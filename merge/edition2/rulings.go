package edition2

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

// The law says what a row comes to. A block says what each transaction does, and rules, calls, blame and
// revert go by that. So the change of a row is shared out: each transaction does what it says as far as that
// leads to the law's row, and the last one that writes a field makes up the difference.

// sharing is the change of one row on its way to the transactions.
type sharing struct {
	key      string
	from, to []byte // the row before the merge and after it, nil for none
	merged   *cellmerge.Merged
	txs      []*incoming // that the merge takes, in their order
	shares   map[*incoming]*execution.Effect
	// rest is what none of them accounts for, and comes before them; nil for nothing.
	rest *execution.Effect
	// carrier makes what none of them accounts for; nil if that is the rest.
	carrier *incoming
}

// step is what an operation says about one field.
type step struct {
	tx     *incoming
	effect execution.FieldEffect
	op     *operation.Op
	seen   []byte // the hash of what its author saw
}

func (s *step) adds() bool { return s.effect.Kind > execution.FieldUnset }

// fieldEffect returns what an operation does to a field that it names.
func fieldEffect(op *operation.Op, f *operation.Arg) execution.FieldEffect {
	switch op.Code {
	case operation.Incr:
		return execution.FieldEffect{Name: f.Name, Kind: execution.FieldIncr, Value: f.Value}
	case operation.Append:
		return execution.FieldEffect{Name: f.Name, Kind: execution.FieldAdd, Value: f.Value}
	case operation.Remove:
		return execution.FieldEffect{Name: f.Name, Kind: execution.FieldRemove, Value: f.Value}
	}
	return setting(f.Name, f.Value)
}

func setting(field string, v []byte) execution.FieldEffect {
	var e execution.Effect
	roweffect.AddField(&e, field, v)
	return e.Fields[0]
}

func valuesOf(row []byte) map[string][]byte {
	out := map[string][]byte{}
	for name, v := range rowcodec.Fields(row) {
		out[string(name)] = v
	}
	return out
}

// shareOut fills in the shares and the rest. mayMake says that the row can be made by an operation which
// expects it to be there.
func (s *sharing) shareOut(mayMake bool) {
	s.shares = map[*incoming]*execution.Effect{}
	if s.to == nil {
		s.shareDeletion()
		return
	}
	from, to := valuesOf(s.from), valuesOf(s.to)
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
		s.share(s.carrier) // the row has no fields
	}
	for _, t := range s.txs {
		if e := s.shares[t]; e != nil {
			e.Ensure = mayMake || slices.ContainsFunc(t.ops, func(op operation.Op) bool { return string(op.Key) == s.key && makesRow(&op) })
		}
	}
	if s.rest != nil {
		s.rest.Ensure = true
	}
}

// share returns the effect of a transaction on the row; for nil that is the rest.
func (s *sharing) share(t *incoming) *execution.Effect {
	if t == nil {
		if s.rest == nil {
			s.rest = &execution.Effect{Key: []byte(s.key)}
		}
		return s.rest
	}
	if s.shares[t] == nil {
		at := slices.IndexFunc(t.ops, func(op operation.Op) bool { return string(op.Key) == s.key })
		s.shares[t] = &execution.Effect{Key: []byte(s.key), Op: uint64(at)}
	}
	return s.shares[t]
}

// shareDeletion gives the deletion of the row to the last transaction that says so.
func (s *sharing) shareDeletion() {
	if s.from == nil {
		return
	}
	by := s.carrier
	for _, t := range s.txs {
		if slices.ContainsFunc(t.ops, func(op operation.Op) bool { return string(op.Key) == s.key && op.Code == operation.Del }) {
			by = t
		}
	}
	s.share(by).Kind = execution.EffectDelete
}

// steps returns what the operations say about each of some fields. One that makes the row as a whole says
// that those are absent which it does not name.
func (s *sharing) steps(fields map[string][]byte) map[string][]step {
	out := map[string][]step{}
	for _, t := range s.txs {
		for i := range t.ops {
			op := &t.ops[i]
			if string(op.Key) != s.key {
				continue
			}
			named := map[string]bool{}
			for j := range op.Fields {
				f := &op.Fields[j]
				named[f.Name], out[f.Name] = true, append(out[f.Name], step{t, fieldEffect(op, f), op, f.Seen})
			}
			if s.from == nil || op.Code != operation.Replace && !op.MakesRow() {
				continue
			}
			for name := range fields {
				if !named[name] && s.merged.Cells[name] != nil && s.merged.Cells[name].Shown() == nil {
					out[name] = append(out[name], step{tx: t, effect: setting(name, nil), op: op})
				}
			}
		}
	}
	return out
}

// added returns a value with the additions among some steps, and false if one does not fit.
func added(v []byte, steps []step) ([]byte, bool) {
	for i := range steps {
		if !steps[i].adds() {
			continue
		}
		var fits bool
		if v, fits = cellmerge.Plus(v, steps[i].effect); !fits {
			return nil, false
		}
	}
	return v, true
}

// without returns what comes to a value with the additions among some steps, and false if nothing does. guess
// is tried first, for what joins a set cannot be taken out again.
func without(v, guess []byte, steps []step) ([]byte, bool) {
	if sum, fits := added(guess, steps); fits && value.Same(sum, v) {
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
		before, _ = cellmerge.Plus(before, execution.FieldEffect{Kind: execution.FieldIncr, Value: negated})
	}
	sum, fits := added(before, steps)
	return before, fits && value.Same(sum, v)
}

// shareField shares out the change of one field.
func (s *sharing) shareField(name string, from, to []byte, steps []step) {
	additions := slices.DeleteFunc(slices.Clone(steps), func(x step) bool { return !x.adds() })
	if sum, fits := added(from, additions); fits && value.Same(sum, to) {
		s.give(from, additions)
		return
	}
	if value.Same(from, to) {
		return
	}

	last := s.lastWrite(name, steps)
	var guess []byte
	if last >= 0 {
		guess = present(steps[last].effect.Value)
	}
	later := slices.DeleteFunc(slices.Clone(steps[last+1:]), func(x step) bool { return !x.adds() })
	written, is := without(to, guess, later)
	switch {
	case !is:
		s.give(from, []step{{tx: later[len(later)-1].tx, effect: setting(name, to)}})
	case last < 0:
		s.give(from, slices.Concat([]step{{tx: s.carrier, effect: setting(name, written)}}, later))
	default:
		s.give(from, slices.Concat(s.leadingTo(name, from, steps[:last]), []step{{tx: steps[last].tx, effect: setting(name, written)}}, later))
	}
}

// lastWrite returns the place of the step that has written what a field shows, else that of the last one
// whose value is not listed as open; -1 if there is none.
func (s *sharing) lastWrite(name string, steps []step) int {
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

// leadingTo returns those of some steps that find what their authors saw, one after another. A later write
// replaces them, but rules and calls may need them on the way.
func (s *sharing) leadingTo(name string, now []byte, steps []step) (out []step) {
	for _, x := range steps {
		isListed := slices.ContainsFunc(s.merged.Cells[name], func(a cellmerge.Alternative) bool { return a.By == x.tx.Tx })
		if !x.adds() && !isListed && operation.SeenMatches(x.seen, now) {
			now, out = present(x.effect.Value), append(out, x)
		} else if x.adds() {
			if sum, fits := cellmerge.Plus(now, x.effect); fits {
				now, out = sum, append(out, x)
			}
		}
	}
	return out
}

// give adds steps on one field to the effects of their transactions. now is the field's value before them.
func (s *sharing) give(now []byte, steps []step) {
	for len(steps) > 0 {
		t, onlyAdds := steps[0].tx, true
		var effects []execution.FieldEffect
		for ; len(steps) > 0 && steps[0].tx == t; steps = steps[1:] {
			if effects = append(effects, steps[0].effect); steps[0].adds() {
				now, _ = cellmerge.Plus(now, steps[0].effect)
			} else {
				now, onlyAdds = present(steps[0].effect.Value), false
			}
		}
		e := s.share(t)
		if onlyAdds {
			e.Fields = append(e.Fields, fieldeffect.Join(effects)...)
		} else {
			e.Fields = append(e.Fields, setting(effects[0].Name, now))
		}
	}
}
