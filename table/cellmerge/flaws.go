package cellmerge

import (
	"maps"
	"slices"
)

// Flaw is a wrong result that the rules of a released edition give for a row. Editions are frozen and
// validators must accept the result, so it is the block's producer who refuses the merge.
type Flaw struct {
	Kind  FlawKind
	Row   string
	Block Block // for KeptAddition, the block that made the addition
}

// FlawKind says what is wrong with a merged row.
type FlawKind uint8

// The kinds of flaw.
const (
	MixedRivals      FlawKind = iota // see mixesRivals
	LostCreation                     // see losesCreation
	FlippedExistence                 // see flipsExistence
	KeptAddition                     // see findKeptAddition
	LostConflict                     // see LosesConflict
)

// FindFlaw returns a flaw of the merged row other than LostConflict, or nil. Call it after FindBlocked. It
// may read more history than the merge has.
func (m *Merge) FindFlaw(row string) *Flaw {
	if m.Row(row).merge.isHeldOff() {
		return nil
	}
	if m.mixesRivals(row) {
		return &Flaw{Kind: MixedRivals, Row: row}
	}
	if m.losesCreation(row) {
		return &Flaw{Kind: LostCreation, Row: row}
	}
	if m.Ours == m.Theirs {
		return nil
	}
	if m.flipsExistence(row) {
		return &Flaw{Kind: FlippedExistence, Row: row}
	}
	for _, merged := range m.Row(row).withRivals() {
		if d := merged.findKeptAddition(); d != nil {
			return &Flaw{Kind: KeptAddition, Row: row, Block: d.Place.Block}
		}
	}
	return nil
}

// withRivals returns r and the results for the rows that r lists as its rivals.
func (r *RowResult) withRivals() []*RowResult {
	all := []*RowResult{r}
	for i := 1; r.rivals != nil && i < len(r.rivals.alive); i++ {
		all = append(all, r.rivals.alive[i].RowResult)
	}
	return all
}

// withoutHooks returns a merge of the same transactions that has no results yet, and no callbacks.
func (m *Merge) withoutHooks() *Merge {
	return &Merge{History: m.History, Ours: m.Ours, Theirs: m.Theirs, Done: m.Done, Left: m.Left, Forced: m.Forced}
}

// losesCreation reports whether the merge loses values of a transaction that has created the row.
//
// Suppose one commit has two increments that each may create a counter, and the first has waited. When it is
// applied after all, replay reads the second apart from the first. It takes the second for the row's
// creation, which clears all that came before.
func (m *Merge) losesCreation(row string) bool {
	if !slices.ContainsFunc(m.Row(row).withRivals(), func(r *RowResult) bool { return r.merge.hasGuessedAbsence }) {
		return false
	}
	got, want := m.withoutHooks(), m.withoutHooks()
	want.checksAbsence = true
	shouldWait := func(a *CellOp) bool { // the target may have written the lost value too
		t := IncomingTx{a.Tx, []string{row}}
		return m.Lacks(m.Ours, a.Tx) && got.FindObstacle(t) == nil && want.FindObstacle(t) != nil
	}
	return !got.Row(row).sameValues(want.Row(row).Row) || slices.ContainsFunc(want.Row(row).merge.ownOps(1).forField(Existence), shouldWait)
}

// flipsExistence reports whether the merge leaves a row's existence open, but wrongly shows the other side of
// that conflict.
//
// The merge finds the target's shown value by its writer. But if several people have deleted a row and one
// has created it again, the row's presence can be attributed to one of the deletions. The merge then finds
// that deletion, and hides the row.
func (m *Merge) flipsExistence(row string) bool {
	merged := m.Row(row)
	now := merged.Open[Existence]
	if now == nil || now.HasRivals() {
		return false
	}
	was := m.newRowMerge(row).rowAt(m.Ours).Open[Existence]
	if was == nil || was.HasRivals() || was[0].By == (Tx{}) || (was.Shown() == nil) == (now.Shown() == nil) {
		return false
	}
	return slices.ContainsFunc(now, func(a Alternative) bool { return a.By == was[0].By && (a.Value == nil) == (now.Shown() == nil) })
}

// findKeptAddition returns an addition that the merge should undo on the target but leaves in a value, or
// nil.
//
// Suppose a transfer moves 10 from r to s, someone resolves a conflict in r by choosing a number, and the
// source has given up the transfer. The merge takes the 10 from s. But it replays the choice like any write,
// so r does not get them back. A choice on the source would wait instead: see choosesExcluded.
func (r *RowResult) findKeptAddition() *CellOp {
	m := r.merge
	undone := filterOps(m.ownOps(0).all, func(d *CellOp) bool { return d.isAddition() && m.Left[d.Tx] })
	if undone == nil {
		return nil
	}
	for _, field := range slices.Sorted(maps.Keys(r.Cells)) {
		c := cellMerge{rowMerge: m, field: field}
		ops := c.cellOps(m.ownOps(0))
		for _, choice := range filterOps(ops, func(w *CellOp) bool { return r.Cells[field].hasWriter(w.Tx) && m.isChoice(w) }) {
			chosen := filterOps(ops, func(w *CellOp) bool { return w.Kind == Write && !m.isChoice(w) && m.isChosenBy(choice, w) })
			isKept := func(d *CellOp) bool { return d.Field == field && m.sawOp(choice, d) && !m.overwrites(chosen, d.Tx) }
			if at := slices.IndexFunc(undone, isKept); at >= 0 {
				return undone[at]
			}
		}
	}
	return nil
}

// LosesConflict reports whether the merge applies tx although nobody has resolved the conflict in the given
// cell, for which tx waits on the given side.
//
// If a side deletes a row and creates it without a field, mergeByValue finds that this conflicts with a write
// of the field. Once that write waits, later merges use replay, for which the new row has not written the
// field at all.
func (m *Merge) LosesConflict(side int, tx Tx, row, field string) bool {
	merged := m.Row(row)
	if cell := merged.Cells[field]; cell.IsOpen() || !cell.hasWriter(tx) || m.Forced[tx] {
		return false
	}
	c := cellMerge{rowMerge: merged.merge, field: field}
	ops := filterOps(c.cellOpsWithClears(c.ownOps(side)), func(a *CellOp) bool { return !m.Left[a.Tx] })
	return len(ops) > 0 && ops[len(ops)-1].Kind == clearCell
}

func (c Cell) hasWriter(tx Tx) bool {
	return slices.ContainsFunc(c, func(a Alternative) bool { return a.By == tx })
}
