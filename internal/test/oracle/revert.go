package oracle

import (
	"slices"
)

// Revert returns the transactions that undo txs on head, last first. Additions are subtracted, appended
// elements are removed, and assigned fields and rows get their old values back. It returns ErrConflict if
// such a field or row has changed since, ErrNotHere if a transaction is not on the chain, and ErrNothing if
// there is nothing to undo. A number that is as before counts as changed, unless nothing is left to undo.
//
// Known gap: for a write that a merge has brought without changing the cell, the product may refuse with a
// conflict where Revert finds nothing to undo. Neither changes anything. The seed 1694312726 of
// TestHistoriesAgainstTheOracle shows it.
func Revert(head *Block, txs []*Tx) (*Draft, error) {
	chosen := map[ID]bool{}
	account := head.Account()
	for _, tx := range txs {
		if account[tx.ID] == nil {
			return nil, ErrNotHere
		}
		chosen[tx.ID] = true
	}
	entries := head.CurrentEntries()
	slices.Reverse(entries)
	d, isDoubtful := NewDraft(head.State), false
	for _, e := range entries {
		if !chosen[e.Tx.ID] || e.Verdict != Applied {
			continue
		}
		isDoubtful = isDoubtful || hasOldNumber(d.On, e)
		back, err := inverse(d.On, e)
		if err != nil {
			return nil, err
		}
		if len(back) == 0 {
			continue
		}
		tx := &Tx{Ops: back, ID: ID{Index: len(d.Txs)}}
		got := decide(d.On, tx, nil)
		if got.Failure != nil {
			return nil, ErrConflict
		}
		d.On = got.After
		d.Txs = append(d.Txs, tx)
	}
	if len(d.Txs) == 0 {
		return nil, ErrNothing
	}
	if isDoubtful {
		return nil, ErrConflict
	}
	return d, nil
}

// hasOldNumber reports whether e has changed a number, or a whole row with one, that is now as it was before.
func hasOldNumber(now State, e *Entry) bool {
	for _, op := range e.ran {
		before, after, current := e.before[op.Key], e.after[op.Key], now[op.Key]
		isRowBack := op.isWhole() && current.equal(before) && !after.equal(before)
		for _, row := range []Row{before, after} {
			for name, v := range row {
				if _, isNumber := v.number(); isNumber && (isRowBack || current[name] == before[name] && after[name] != before[name]) {
					return true
				}
			}
		}
	}
	return false
}

// inverse returns the operations that undo the transaction e on the given current state. They undo its rows
// in the reverse of the order in which e first touched them.
func inverse(now State, e *Entry) ([]Op, error) {
	var keys []string // in the order in which the transaction first touched them
	for i := range e.ran {
		if !slices.Contains(keys, e.ran[i].Key) {
			keys = append(keys, e.ran[i].Key)
		}
	}
	slices.Reverse(keys)
	var out []Op
	for _, key := range keys {
		var ops []Op
		whole := false
		for _, op := range e.ran {
			if op.Key == key {
				ops = append(ops, op)
				whole = whole || op.isWhole()
			}
		}
		before, after, current := e.before[key], e.after[key], now[key]
		switch {
		case current.equal(before), after.equal(before):
		case (whole || before == nil) && current.equal(after):
			out = append(out, difference(key, current, before))
		case whole || current == nil:
			return nil, ErrConflict
		default:
			back, err := inverseFields(key, ops, before, after, current)
			if err != nil {
				return nil, err
			}
			out = append(out, back...)
		}
	}
	return out, nil
}

// difference returns the operation that turns the row from into the row to.
func difference(key string, from, to Row) Op {
	if to == nil {
		return Op{Kind: Delete, Key: key, SawRow: true, SawAll: from}
	}
	op := Op{Kind: Put, Key: key, SawRow: from != nil, Fields: map[string]Value{}, Saw: map[string]Value{}}
	for _, r := range []Row{from, to} {
		for name := range r {
			if from[name] != to[name] {
				op.Fields[name], op.Saw[name] = to[name], from[name]
			}
		}
	}
	return op
}

// change summarizes the effect of one transaction's operations on a field.
type change struct {
	isSet             bool
	isSum             bool
	sum               int
	appended, removed map[string]bool // by element; an element may be in both
}

// changes summarizes the effect of ops on each field. A field that any operation assigns counts as assigned,
// whatever the others do to it.
func changes(ops []Op) map[string]*change {
	out := map[string]*change{}
	for i := range ops {
		for name, v := range ops[i].Fields {
			c := out[name]
			if c == nil {
				c = &change{appended: map[string]bool{}, removed: map[string]bool{}}
				out[name] = c
			}
			switch ops[i].Kind {
			case Add:
				n, _ := v.number()
				c.isSum, c.sum = true, c.sum+n
			case Append:
				c.appended[v.element()], c.removed[v.element()] = true, false
			case Remove:
				c.removed[v.element()] = true
			default:
				c.isSet = true
			}
		}
	}
	return out
}

// inverseFields returns the operations that undo changes of individual fields. Each delta is undone by its
// inverse, unless the field is as before. Assignments are undone by a single put, provided that the
// fields have not changed since.
func inverseFields(key string, ops []Op, before, after, current Row) ([]Op, error) {
	did := changes(ops)
	var out []Op
	put := Op{Kind: Put, Key: key, SawRow: true, Fields: map[string]Value{}, Saw: map[string]Value{}}
	for _, name := range sortedNames(did) {
		c := did[name]
		one := func(kind Kind, v Value) {
			out = append(out, Op{Kind: kind, Key: key, Fields: map[string]Value{name: v}})
		}
		switch {
		case before[name] == after[name], before[name] == current[name]:
		case c.isSet && current[name] != after[name]:
			return nil, ErrConflict
		case c.isSet:
			put.Fields[name], put.Saw[name] = before[name], current[name]
		case c.isSum:
			one(Add, Integer(-c.sum))
		default:
			was, _ := before[name].elements()
			for _, e := range elementsOf(c) {
				had := slices.Contains(was, e)
				if c.appended[e] && !had {
					one(Remove, quote(e))
				}
				if c.removed[e] && had {
					one(Append, quote(e))
				}
			}
		}
	}
	if len(put.Fields) > 0 {
		out = append(out, put)
	}
	return out, nil
}

func sortedNames(did map[string]*change) []string {
	var out []string
	for name := range did {
		out = append(out, name)
	}
	slices.Sort(out)
	return out
}

// elementsOf returns the elements that c appends or removes, sorted.
func elementsOf(c *change) []string {
	var out []string
	for _, set := range []map[string]bool{c.appended, c.removed} {
		for e := range set {
			out = append(out, e)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func quote(element string) Value { return Value(`"` + element + `"`) }
