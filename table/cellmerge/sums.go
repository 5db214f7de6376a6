package cellmerge

import (
	"maps"
	"slices"
)

// A runningSum lets a retry add a transaction's increments to the merged row, instead of merging the row
// again. Say a thousand orders wait for a delivery that the source has booked after them. Merging their stock
// again for each would visit a million ops.
//
// It applies to a row without conflicts or calls that the source has only incremented. While one increment of
// a cell waits, cellMerge.replay computes the cell from three things: the target's value, the included
// increments, and the target's ops that their authors had not seen. If the author of the next increment had
// missed the same ops as the author of an included one, only the sum changes, and no obstacle can arise.
//
// The History is asked about the same blocks either way, which matters because a merge records how far back
// it has read.
type runningSum struct {
	waiting map[string]int        // the number of excluded ops, by field
	missed  map[string]*missedOps // by field, for the last retry that has merged the row
}

// missedOps lists the target's ops on a row that a block of the source does not have.
type missedOps struct {
	block Block
	ops   []*CellOp
}

// startSum updates the running sum of a row after a retry of tx has merged the row and succeeded. s is the
// earlier sum or nil. The result is nil if the row does not qualify.
func (m *Merge) startSum(s *runningSum, tx Tx, row string) *runningSum {
	merged := m.Row(row)
	own := merged.merge.ownOps(1).all
	waiting := filterOps(own, func(a *CellOp) bool { return m.Left[a.Tx] })
	if len(waiting) == 0 || m.MaySum == nil || !m.MaySum(row) || !merged.isSum() {
		return nil
	}

	if s == nil {
		s = &runningSum{missed: map[string]*missedOps{}}
	}
	s.waiting = map[string]int{}
	for _, a := range waiting {
		s.waiting[a.Field]++
	}
	missed := &missedOps{m.Before(tx), m.Only(m.Ours, m.Before(tx), row)}
	for _, a := range merged.opsOf(tx) {
		s.missed[a.Field] = missed
	}
	return s
}

// isSum reports whether the merged row is the target's row plus increments of the source.
func (r *RowResult) isSum() bool {
	isOther := func(a *CellOp) bool {
		return a.Field != Existence && a.Kind != Add || a.resetsRow() || a.Exact || a.Chooses
	}
	return r.isSettled() && !slices.ContainsFunc(r.merge.ownOps(1).all, isOther) && r.hasSettledSides()
}

// MissesOnlyIncrements reports whether the target has neither replaced the row nor written a cell that the
// incoming transactions increment, unseen by one of their authors. Such a write might include an increment
// that waits.
func (r *RowResult) MissesOnlyIncrements() bool {
	m := r.merge
	isIncremented, seen := map[string]bool{}, map[Block]bool{}
	for _, a := range m.ownOps(1).all {
		isIncremented[a.Field] = isIncremented[a.Field] || a.Kind == Add
		seen[m.Before(a.Tx)] = true
	}

	overwrites := func(a *CellOp) bool { return a.resetsRow() || a.Kind != Add && isIncremented[a.Field] }
	for b := range seen {
		if slices.ContainsFunc(m.Only(m.Ours, b, m.key), overwrites) {
			return false
		}
	}
	return r.rivals == nil
}

func (r Row) isSettled() bool { return r.Fields != nil && len(r.Open) == 0 }

// hasSettledSides reports whether both sides have the same row, without conflicts or calls, and the merge
// keeps all that the target has done to it.
func (r *RowResult) hasSettledSides() bool {
	m := r.merge
	isUndone := func(a *CellOp) bool { return m.needsReplay(a, 0) }
	return r.rivals == nil && r.Ours.isSettled() && r.Theirs.isSettled() && !slices.ContainsFunc(m.ownOps(0).all, isUndone) &&
		m.lastCall(m.Ours, m.Theirs) == Tx{} && m.lastCall(m.Theirs, m.Ours) == Tx{}
}

// add returns the row with the increments of tx, or nil if the row has to be merged again. Only the values of
// the result are exact, not their writers. s may be nil.
func (s *runningSum) add(before *RowResult, tx Tx) *RowResult {
	if s == nil {
		return nil
	}
	m, ops := before.merge, before.opsOf(tx)
	after := *before
	after.Cells = maps.Clone(before.Cells)
	for i, a := range ops {
		if s.waiting[a.Field] <= len(ops) || !s.missed[a.Field].moveTo(m, m.Before(tx)) {
			return nil
		}
		if a.Field == Existence {
			continue
		}
		mayInclude := func(x Alternative) bool { return x.By != Tx{} && (m.Saw(x.By, tx) || m.Lacks(m.Before(x.By), tx)) }
		if slices.ContainsFunc(after.Cells[a.Field], mayInclude) {
			return nil
		}
		after.SetCell(a.Field, after.Cells[a.Field].withAdditions(ops[i:i+1]))
	}
	return &after
}

// moveTo reports whether block b misses the same ops, none of which waits there. l may be nil.
func (l *missedOps) moveTo(m *rowMerge, b Block) bool {
	if l == nil {
		return false
	}
	isSame := func(x, y *CellOp) bool { return x.Tx == y.Tx && !m.Lacks(b, x.Tx) }
	if b != l.block && !slices.EqualFunc(m.Only(m.Ours, b, m.key), l.ops, isSame) {
		return false
	}
	l.block = b
	return true
}
