package cellmerge

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/value"
)

// Kind is what an act does to its cell.
type Kind uint8

// The kinds of act. Add, Append and Remove are the additions of rule 6.
const (
	Write  Kind = iota // the cell becomes the value
	Add                // the value is added to a number
	Append             // the value joins a set
	Remove             // the value leaves a set
	clears             // what the author saw in the cell goes, and nothing is said in its place
)

// Act is what a transaction does to one cell. Each operation is an act on Existence, which says that the
// row is there or that it is not, and one for each field that it names.
type Act struct {
	Tx
	Field string
	Kind  Kind
	Value []byte // encoded; nil is absent
	// Place orders all acts so that each comes behind those that its author had seen.
	Place Place
	// Whole is zero unless the transaction belongs together. Two that have the same do the same, so that
	// either stands for the other.
	Whole object.Hash
	// Makes says that the operation makes the row if there is none, Replaces that it leaves no other fields.
	Makes, Replaces bool
	// Exact says that the act counts only if the cell is as its author had it.
	Exact bool
	// Chooses says that it is known to be a choice, though the cell was not open where it was made.
	Chooses bool
}

// Place is where an act was first done: the time and name of its block, and its number there.
type Place struct {
	TimeMillis uint64
	Block      Block
	Number     uint64
}

// Compare orders places.
func (p Place) Compare(q Place) int {
	return cmp.Or(cmp.Compare(p.TimeMillis, q.TimeMillis), bytes.Compare(p.Block[:], q.Block[:]), cmp.Compare(p.Number, q.Number))
}

func compareActs(a, b *Act) int { return a.Place.Compare(b.Place) }

// inOrder returns the acts of some lists by their places, each once.
func inOrder(lists ...[]*Act) []*Act {
	all := slices.Concat(lists...)
	if len(all) < 2 {
		return all
	}
	slices.SortStableFunc(all, compareActs)
	return slices.CompactFunc(all, func(a, b *Act) bool { return a.Place == b.Place && a.Tx == b.Tx })
}

func (a *Act) adds() bool    { return a.Kind == Add || a.Kind == Append || a.Kind == Remove }
func (a *Act) deletes() bool { return a.Field == Existence && a.Value == nil }

// resets says whether the act may change fields that its operation does not name.
func (a *Act) resets() bool { return a.Field == Existence && (a.deletes() || a.Makes || a.Replaces) }

// effect returns an addition as the effect that makes it.
func (a *Act) effect() execution.FieldEffect {
	kinds := [...]execution.FieldEffectKind{Add: execution.FieldIncr, Append: execution.FieldAdd, Remove: execution.FieldRemove}
	return execution.FieldEffect{Name: a.Field, Kind: kinds[a.Kind], Value: a.Value}
}

// Plus returns a value with an addition, and the value as it is with false if that does not fit it.
func Plus(v []byte, addition execution.FieldEffect) ([]byte, bool) {
	if !fieldeffect.AddsTo(addition.Kind == execution.FieldIncr, v) {
		return v, false
	}
	sum, there, err := fieldeffect.Value(nil, v, []execution.FieldEffect{addition})
	if err != nil {
		return v, false
	}
	if !there {
		return nil, true
	}
	return sum, true
}

// plus returns a value with the additions among some acts, and the last one that does not fit it.
func plus(v []byte, acts []*Act) (sum []byte, misfit *Act) {
	for _, a := range acts {
		if !a.adds() {
			continue
		}
		var fits bool
		if v, fits = Plus(v, a.effect()); !fits {
			misfit = a
		}
	}
	return v, misfit
}

// plus returns the cell with the additions among some acts in each of its values.
func (c Cell) plus(acts []*Act) Cell {
	if !slices.ContainsFunc(acts, (*Act).adds) {
		return c
	}
	c = slices.Clone(c)
	for i := range c {
		c[i].Value, _ = plus(c[i].Value, acts)
	}
	return c
}

// only returns the acts for which keep is true.
func only(acts []*Act, keep func(*Act) bool) []*Act {
	var out []*Act
	for _, a := range acts {
		if keep(a) {
			out = append(out, a)
		}
	}
	return out
}

// isAnew says whether an act only stores anew the long list that a cell has.
func (a *Act) isAnew(before []byte) bool { return a.Kind == Write && value.IsAnew(a.Value, before) }
