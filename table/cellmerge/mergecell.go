package cellmerge

import (
	"slices"

	"aergo/table/value"
)

// cellMerge is the state of the merge of one cell.
type cellMerge struct {
	*rowMerge
	field string
	own   [2]*opList
}

// run merges the cell, and puts the value that the target will show first. If mustReplay is set, the cell is
// rebuilt from its ops and not merged by value.
func (c *cellMerge) run(mustReplay bool) Cell {
	if c.followsTarget() {
		return c.incrementTarget()
	}

	ours, theirs := c.rowAt(c.Ours), c.rowAt(c.Theirs)
	isKnown := c.field == Existence || ours.Fields != nil && theirs.Fields != nil
	var cell Cell
	if !mustReplay && isKnown {
		cell = c.mergeByValue()
	}
	if cell == nil {
		cell = c.replay()
	}
	if len(cell) == 1 {
		return cell
	}
	return cell.withShown(c.shownCandidates(cell)...)
}

// shownCandidates returns the values that the target would prefer to show in a merged cell, best first. See
// rule 3 of the package comment.
func (c *cellMerge) shownCandidates(cell Cell) [][]byte {
	var ours, theirs [][]byte
	if row := c.rowAt(c.Ours); row.Fields != nil || c.field == Existence {
		ours = append(ours, c.mergedValue(row.cell(c.field), cell, 1))
	}
	if row := c.rowAt(c.Theirs); row.Fields != nil || c.field == Existence {
		theirs = append(theirs, c.mergedValue(row.cell(c.field), cell, 0))
	}
	if !cell.IsOpen() {
		return append(ours, theirs...)
	}

	// If the target has deleted the row, prefer the values that the target had written to this cell.
	for _, a := range cell {
		if ours == nil && c.Has(c.Ours, a.By) && !c.Has(c.Theirs, a.By) {
			ours = append(ours, a.Value)
		}
	}

	// If the merge excludes a write that the target has, prefer the value that the target showed before that
	// write.
	undone := filterOps(c.own[0].forField(c.field), func(a *CellOp) bool { return c.Left[a.Tx] && !a.isAddition() })
	if undone != nil {
		before := c.mergedValue(c.rowAt(c.Before(undone[0].Tx)).cell(c.field), cell, 1)
		ours = append(ours, before)
		if undone[0].deletesRow() {
			slices.Reverse(ours)
		}
	}

	theirsWins := func(a Alternative) bool { return value.Equal(a.Value, theirs[0]) && c.supersedesOurs(a) }
	if theirs != nil && slices.ContainsFunc(cell, theirsWins) {
		return theirs
	}
	return append(ours, theirs...)
}

// forcedValue considers the transactions that a user has forced to apply in spite of an obstacle. It returns
// the value that the latest of them wrote to the open cell, if there is such a value.
func (c *cellMerge) forcedValue(cell Cell) ([]byte, bool) {
	if len(c.Forced) == 0 || !cell.IsOpen() {
		return nil, false
	}
	ops := sortedOps(c.own[0].forField(c.field), c.own[1].forField(c.field))
	for i, w := range slices.Backward(ops) {
		if !c.Forced[w.Tx] {
			continue
		}
		if at := slices.IndexFunc(cell, func(a Alternative) bool { return a.By == w.Tx }); at >= 0 {
			return cell[at].Value, true
		}
		// The Existence cell records only the latest edit of the row as its writer. So the write w may be
		// missing from the cell although the value that w wrote still holds.
		isOverruled := func(x *CellOp) bool { return !c.Left[x.Tx] && x.deletesRow() != w.deletesRow() && c.sawOp(x, w) }
		if c.field == Existence && !slices.ContainsFunc(ops[i+1:], isOverruled) {
			return w.Value, true
		}
	}
	return nil, false
}

// supersedesOurs reports whether the alternative a was written on the source by an author who had seen all
// the target's writes to the cell. The target then has no value of its own, even if a third branch wrote an
// equal value.
func (c *cellMerge) supersedesOurs(a Alternative) bool {
	if !slices.ContainsFunc(c.cellOps(c.own[1]), func(w *CellOp) bool { return w.Tx == a.By }) {
		return false
	}
	before := c.Before(a.By)
	isUnseen := func(w *CellOp) bool { return !w.isAddition() && !c.Saw(a.By, w.Tx) }
	return c.lastCall(c.Ours, before) == Tx{} && !slices.ContainsFunc(c.cellOpsWithClears(c.opsOnlyIn(c.Ours, before)), isUnseen)
}

// mergedValue finds the value that one side showed before the merge among the values of the merged cell, and
// returns the merged value. The two differ by the opposite side's additions, such as increments. sideCell is
// the first side's cell before the merge, and other is the index of the opposite side.
func (c *cellMerge) mergedValue(sideCell, merged Cell, other int) []byte {
	if at := slices.IndexFunc(merged, func(a Alternative) bool { return a.By == sideCell[0].By }); at >= 0 && sideCell[0].By != (Tx{}) {
		return merged[at].Value
	}
	added := filterOps(c.own[other].forField(c.field), func(a *CellOp) bool { return !c.Left[a.Tx] })
	if v, _ := applyAdditions(sideCell.Shown(), added); merged.Has(v) {
		return v
	}

	// The sum above is wrong, because the author of the value that this side shows had already seen some of
	// the other side's increments or list changes. Instead look for a merged value whose writing transaction
	// meets two conditions: the other side does not have that transaction, and it wrote none of the
	// conflicting values that sideCell lists.
	for _, a := range merged {
		sameWriter := func(b Alternative) bool { return a.By == b.By }
		if sideCell.Shown() != nil && len(added) > 0 && !c.Has(c.sides[other], a.By) && !slices.ContainsFunc(sideCell.Listed(), sameWriter) {
			return a.Value
		}
	}
	return sideCell.Shown()
}

// cellOps returns the ops of l on this cell, including the writes that operations on the whole row imply. It
// leaves out writes that only restore a field of a hidden row.
func (c *cellMerge) cellOps(l *opList) []*CellOp {
	ops := l.forField(c.field)
	if c.field == Existence {
		return ops
	}
	var implied []*CellOp
	for _, a := range l.forField(Existence) {
		if w := c.impliedWrite(a, ops); w != nil {
			implied = append(implied, w)
		}
	}
	ops = filterOps(ops, func(a *CellOp) bool { return !c.restoresField(a) })
	if implied == nil {
		return ops
	}
	return sortedOps(ops, implied)
}

// impliedWrite takes a, an operation on the row's existence, and returns the write that a implicitly makes to
// this cell, or nil if it makes none. Deleting a row resolves each of the row's conflicts in favor of the
// shown value. Replacing a row, or creating it while it is hidden, unsets the fields that the operation
// leaves out. The argument named lists the operations that change the cell explicitly.
func (c *cellMerge) impliedWrite(a *CellOp, named []*CellOp) *CellOp {
	if !a.deletesRow() && (a.Chooses || !a.Replaces && !c.unhidesRow(a)) {
		return nil
	}
	isEdited := slices.ContainsFunc(named, func(b *CellOp) bool { return b.Place.Block == a.Place.Block && compareOps(b, a) < 0 })
	w := &CellOp{Tx: a.Tx, Field: c.field, Place: a.Place}
	if a.deletesRow() {
		open := c.Open(c.Before(a.Tx), c.key)[c.field]
		if open == nil || isEdited {
			return nil
		}
		w.Value, w.Chooses = open.Shown(), true
		return w
	}
	if slices.ContainsFunc(named, func(b *CellOp) bool { return b.Tx == a.Tx && b.Kind == Write }) {
		return nil
	}
	saw := c.rowAt(c.Before(a.Tx)).cell(c.field)
	if isEdited || saw.Shown() != nil || saw.IsOpen() && !c.unhidesRow(a) {
		return w
	}
	return nil
}

// restoresField reports whether the op a is part of an operation that restores a row hidden by a deletion,
// and merely writes the value that the field already had in that row.
func (r *rowMerge) restoresField(a *CellOp) bool {
	if a.Kind != Write || a.Field == Existence {
		return false
	}
	return a.Chooses && a.Replaces || r.unhidesRow(a) && value.Equal(r.rowAt(r.Before(a.Tx)).cell(a.Field).Shown(), a.Value)
}

// unhidesRow reports whether the cell operation a belongs to an operation that creates its row, and that row
// was hidden before a's transaction.
func (r *rowMerge) unhidesRow(a *CellOp) bool {
	return a.Makes && Row{Open: r.Open(r.Before(a.Tx), r.key)}.IsHidden()
}

// createsRow reports whether a is part of an operation that creates a row of which the operation's author had
// no version, not even as a hidden row.
func (r *rowMerge) createsRow(a *CellOp) bool { return a.Makes && !a.Chooses && !r.unhidesRow(a) }

// isChoice reports whether the op a resolved an open cell by writing one of the cell's values.
func (r *rowMerge) isChoice(a *CellOp) bool {
	return a.Kind == Write && (a.Chooses || r.Open(r.Before(a.Tx), r.key)[a.Field].Has(a.Value))
}
