package cellmerge

import (
	"slices"

	"aergo/table/value"
)

// cellMerge is the merge of one cell.
type cellMerge struct {
	*rowMerge
	field string
	own   [2]*actList
}

// run merges the cell, and puts in front what the target is to show.
func (c *cellMerge) run(tangled bool) Cell {
	ours, theirs := c.at(c.Ours), c.at(c.Theirs)
	isKnown := c.field == Existence || ours.Fields != nil && theirs.Fields != nil
	var cell Cell
	if !tangled && isKnown {
		cell = c.compare()
	}
	if cell == nil {
		cell = c.replay()
	}
	if len(cell) == 1 {
		return cell
	}
	return cell.showing(c.toShow(cell)...)
}

// toShow returns the values that the target would like to show of a merged cell, the best first: rule 3.
func (c *cellMerge) toShow(cell Cell) [][]byte {
	var ours, theirs [][]byte
	if row := c.at(c.Ours); row.Fields != nil || c.field == Existence {
		ours = append(ours, c.becomes(row.cell(c.field), cell, 1))
	}
	if row := c.at(c.Theirs); row.Fields != nil || c.field == Existence {
		theirs = append(theirs, c.becomes(row.cell(c.field), cell, 0))
	}
	if !cell.IsOpen() {
		return append(ours, theirs...)
	}
	// A row that the target has deleted comes back with what it had there.
	for _, a := range cell {
		if ours == nil && c.Has(c.Ours, a.By) && !c.Has(c.Theirs, a.By) {
			ours = append(ours, a.Value)
		}
	}
	// Where the target's own is taken back, it shows what it showed before.
	if undone := only(c.own[0].of(c.field), func(a *Act) bool { return c.Left[a.Tx] && !a.adds() }); undone != nil {
		before := c.becomes(c.at(c.Before(undone[0].Tx)).cell(c.field), cell, 1)
		if ours = append(ours, before); undone[0].deletes() {
			slices.Reverse(ours)
		}
	}
	if theirs != nil && slices.ContainsFunc(cell, func(a Alternative) bool { return value.Equal(a.Value, theirs[0]) && c.hasReplacedOurs(a) }) {
		return theirs
	}
	return append(ours, theirs...)
}

// insisted returns the value of an open cell that an insisted transaction has written, and whether it has
// one.
func (c *cellMerge) insisted(cell Cell) ([]byte, bool) {
	if len(c.Insisted) == 0 || !cell.IsOpen() {
		return nil, false
	}
	acts := inOrder(c.own[0].of(c.field), c.own[1].of(c.field))
	for i, w := range slices.Backward(acts) {
		if !c.Insisted[w.Tx] {
			continue
		}
		if at := slices.IndexFunc(cell, func(a Alternative) bool { return a.By == w.Tx }); at >= 0 {
			return cell[at].Value, true
		}
		// Later edits of a row stand for those before them.
		isOverruled := func(x *Act) bool { return !c.Left[x.Tx] && x.deletes() != w.deletes() && c.sawAct(x, w) }
		if c.field == Existence && !slices.ContainsFunc(acts[i+1:], isOverruled) {
			return w.Value, true
		}
	}
	return nil, false
}

// hasReplacedOurs says whether the author of a value had seen all that the target has in the cell. Then the
// target has no value of its own there, though somebody else may have written the same.
func (c *cellMerge) hasReplacedOurs(a Alternative) bool {
	if !slices.ContainsFunc(c.on(c.own[1]), func(w *Act) bool { return w.Tx == a.By }) {
		return false
	}
	before := c.Before(a.By)
	isUnseen := func(w *Act) bool { return !w.adds() && !c.Saw(a.By, w.Tx) }
	return c.lastCall(c.Ours, before) == Tx{} && !slices.ContainsFunc(c.withClears(c.between(c.Ours, before)), isUnseen)
}

// becomes returns what the value that one side shows is in the merged cell, with the other side's additions.
func (c *cellMerge) becomes(was, merged Cell, other int) []byte {
	if at := slices.IndexFunc(merged, func(a Alternative) bool { return a.By == was[0].By }); at >= 0 && was[0].By != (Tx{}) {
		return merged[at].Value
	}
	added := only(c.own[other].of(c.field), func(a *Act) bool { return !c.Left[a.Tx] })
	if v, _ := plus(was.Shown(), added); merged.Has(v) {
		return v
	}
	// The value's author has seen some of these additions. It is the one that the other side has not seen.
	for _, a := range merged {
		if was.Shown() != nil && len(added) > 0 && !c.Has(c.sides[other], a.By) && !slices.ContainsFunc(was.Listed(), func(b Alternative) bool { return a.By == b.By }) {
			return a.Value
		}
	}
	return was.Shown()
}

// on returns the acts of a list on the cell. Restoring a hidden row says nothing about the fields
// that come back as they were.
func (c *cellMerge) on(l *actList) []*Act {
	acts := l.of(c.field)
	if c.field == Existence {
		return acts
	}
	var implied []*Act
	for _, a := range l.of(Existence) {
		if w := c.impliedBy(a, acts); w != nil {
			implied = append(implied, w)
		}
	}
	acts = only(acts, func(a *Act) bool { return !c.bringsBack(a) })
	if implied == nil {
		return acts
	}
	return inOrder(acts, implied)
}

// impliedBy returns what an operation on the whole row writes in the cell without naming it, nil for nothing.
// Deleting a row chooses what its open cells show. Replacing it, or creating it while it is hidden, removes
// the fields that are left out. named are the acts that do name the cell.
func (c *cellMerge) impliedBy(a *Act, named []*Act) *Act {
	if !a.deletes() && (a.Chooses || !a.Replaces && !c.unhides(a)) {
		return nil
	}
	isEdited := slices.ContainsFunc(named, func(b *Act) bool { return b.Place.Block == a.Place.Block && compareActs(b, a) < 0 })
	w := &Act{Tx: a.Tx, Field: c.field, Place: a.Place}
	if a.deletes() {
		open := c.Open(c.Before(a.Tx), c.key)[c.field]
		if open == nil || isEdited {
			return nil
		}
		w.Value, w.Chooses = open.Shown(), true
		return w
	}
	if slices.ContainsFunc(named, func(b *Act) bool { return b.Tx == a.Tx && b.Kind == Write }) {
		return nil
	}
	if saw := c.at(c.Before(a.Tx)).cell(c.field); isEdited || saw.Shown() != nil || saw.IsOpen() && !c.unhides(a) {
		return w
	}
	return nil
}

// bringsBack says whether an act only restates a field of a hidden row that it makes again.
func (r *rowMerge) bringsBack(a *Act) bool {
	if a.Kind != Write || a.Field == Existence {
		return false
	}
	return a.Chooses && a.Replaces || r.unhides(a) && value.Equal(r.at(r.Before(a.Tx)).cell(a.Field).Shown(), a.Value)
}

// unhides says whether the operation of an act makes a row that was hidden.
func (r *rowMerge) unhides(a *Act) bool {
	return a.Makes && Row{Open: r.Open(r.Before(a.Tx), r.key)}.IsHidden()
}

// makesAnew says whether it makes a row of which its author had nothing.
func (r *rowMerge) makesAnew(a *Act) bool { return a.Makes && !a.Chooses && !r.unhides(a) }

// isChoice says whether an act decided an open cell for one of its values.
func (r *rowMerge) isChoice(a *Act) bool {
	return a.Kind == Write && (a.Chooses || r.Open(r.Before(a.Tx), r.key)[a.Field].Has(a.Value))
}
