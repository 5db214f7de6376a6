package conflictsv1

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Set holds the disputes of a state in memory, and keeps them up to date while transactions run. It is not
// safe for concurrent use.
type Set struct {
	open      map[Cell]*Dispute
	rows      map[string]int // number of disputes per row
	changed   map[Cell]bool
	decisions map[Cell][]ExcludedTx // decisions to record
}

// NewSet returns a Set without conflicts.
func NewSet() *Set {
	return &Set{open: map[Cell]*Dispute{}, rows: map[string]int{}, changed: map[Cell]bool{}, decisions: map[Cell][]ExcludedTx{}}
}

// Open loads the disputes of a state.
func Open(ctx context.Context, tree state.Tree) (*Set, error) {
	list, err := List(ctx, tree)
	k := NewSet()
	for i := range list {
		k.open[list[i].Cell()] = &list[i]
		k.rows[string(list[i].Key)]++
	}
	return k, err
}

// Count returns how many cells are in open dispute.
func (k *Set) Count() int { return len(k.open) }

// Add records that a transaction was excluded because of the cell c.
func (k *Set) Add(c Cell, left ExcludedTx) {
	d := k.open[c]
	if d == nil {
		d = &Dispute{Key: []byte(c.Key), Field: c.Field}
		k.open[c] = d
		k.rows[c.Key]++
	}
	if len(d.Left) < MaxLeftOut && !slices.Contains(d.Left, left) {
		d.Left = append(d.Left, left)
		k.changed[c] = true
	}
}

// Remove removes the transactions for which match returns true from the dispute at c, without recording a
// decision.
func (k *Set) Remove(c Cell, match func(ExcludedTx) bool) { k.remove(c, match) }

// remove implements [Set.Remove]. It reports whether it has removed the last transaction from the conflict at
// c, which ends the conflict.
func (k *Set) remove(c Cell, match func(ExcludedTx) bool) bool {
	d := k.open[c]
	if d == nil {
		return false
	}
	before := len(d.Left)
	d.Left = slices.DeleteFunc(d.Left, match)
	if len(d.Left) == before {
		return false
	}
	k.changed[c] = true
	if len(d.Left) > 0 {
		return false
	}
	delete(k.open, c)
	k.rows[c.Key]--
	return true
}

// decide is like Remove, but if it removes the last transaction from the conflict at c, it also records that
// the conflict was resolved.
func (k *Set) decide(c Cell, match func(ExcludedTx) bool) {
	d := k.open[c]
	if d == nil {
		return
	}
	decision := d.Left[len(d.Left)-1]
	decision.Head = object.Sum(d.encode())
	if k.remove(c, match) {
		k.decisions[c] = []ExcludedTx{decision}
	}
}

func matchAll(ExcludedTx) bool { return true }

// DecideByMerge records that a merge resolves the conflict in the cell c. The argument left is the
// transaction that this conflict would otherwise exclude.
func (k *Set) DecideByMerge(c Cell, left ExcludedTx) {
	k.Add(c, left)
	k.decideAll(c)
}

// decideAll records a decision on c and, if c is a whole row, on all its cells. If the row's existence was in
// dispute, the disputes of its cells are removed without a decision on their values.
func (k *Set) decideAll(c Cell) {
	end := k.decide
	if k.open[c] != nil {
		end = k.Remove
	}
	k.decide(c, matchAll)
	for other := range k.open {
		if c.Field == "" && other.Key == c.Key {
			end(other, matchAll)
		}
	}
}

// AdoptDecisions records that conflicts in the cell c were resolved on another branch. disputes has one
// element for each of these conflicts, as in [CellRecords.Said].
func (k *Set) AdoptDecisions(c Cell, disputes []ExcludedTx) {
	k.decisions[c] = disputes[:min(len(disputes), maxDecisions)]
}

// Replay is called for each declared access of tx, an excluded transaction that is being applied after all.
// It marks the cells that tx changes as decided, even if the branch that tx came from has since reverted tx.
func (k *Set) Replay(row []byte, part execution.Part, field string, mode execution.Mode, tx ExcludedTx) {
	whole := part == execution.PartRow && mode == execution.Write
	if !whole && (part != execution.PartField || mode == execution.Read) {
		return
	}
	if unit := strings.IndexFunc(field, func(r rune) bool { return r < ' ' }); unit >= 0 {
		field = field[:unit] // strip the sub-unit
	}
	if c := (Cell{string(row), field}); k.decisions[c] == nil {
		k.decisions[c] = []ExcludedTx{tx}
	}
}

// Touch updates the set for one access that a user's edit makes to a row. Writing a cell that is in conflict
// resolves that conflict. If the conflict is about the row's existence, any change resolves all conflicts of
// the row.
func (k *Set) Touch(row []byte, part execution.Part, field string, mode execution.Mode) {
	if mode == execution.Read || k.rows[string(row)] == 0 {
		return
	}
	c := Cell{Key: string(row)}
	switch whole := part == execution.PartRow && mode == execution.Write; {
	case whole, k.open[c] != nil:
		k.decideAll(c) // the edit's result decides the whole row
	case part == execution.PartField && mode == execution.Write: // an increment does not choose between the values
		k.decide(Cell{c.Key, field}, matchAll)
	}
}

// Drop records that a transaction has been abandoned. That decides each dispute in which it was the only
// remaining transaction.
func (k *Set) Drop(batch object.Hash, index uint64) {
	for c := range k.open {
		k.decide(c, func(l ExcludedTx) bool { return l.Batch == batch && l.Index == index })
	}
}

// Edits returns the changes to the records since the last call, in key order.
func (k *Set) Edits() []state.Edit {
	var edits []state.Edit
	for c := range k.changed {
		if d := k.open[c]; d != nil {
			edits = append(edits, state.Edit{Key: c.stateKey(openPrefix), Value: d.encode()})
		} else {
			edits = append(edits, state.Edit{Key: c.stateKey(openPrefix), Delete: true})
		}
	}
	for c, disputes := range k.decisions {
		s := decisionRecord{c, disputes}
		edits = append(edits, state.Edit{Key: c.stateKey(decisionPrefix), Value: s.encode()})
	}
	clear(k.changed)
	clear(k.decisions)
	slices.SortFunc(edits, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	return edits
}
