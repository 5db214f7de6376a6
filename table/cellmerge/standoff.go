package cellmerge

import (
	"slices"

	"aergo/repo/object"
	"aergo/table/value"
)

// A standoff finds the obstacles on a row without merging it again. Say the target has put a stock, and a
// thousand orders of the source have each put it too. Only the last order is in conflict, but once that
// waits, the one before it is, and so on. A merge in each of these rounds would visit a million ops.
//
// It applies to a row that both sides have only edited, without calls or choices, and without the source
// seeing any of the target's edits. While one write of a cell waits, cellMerge.replay leaves two values in
// it: the target's, which is shown, and that of the source's last included write. So that write is the only
// op that the cell can block. A cell that only the source writes, or that is only incremented, blocks
// nothing.
type standoff struct {
	merge     *rowMerge
	cells     map[string]*disputedCell // by field
	isCurrent bool                     // the last call of advance has returned true
}

// A disputedCell is a cell that both sides have written.
type disputedCell struct {
	ours   []byte
	writes []*CellOp // of the source
	last   int       // the index of the last included write, or -1
}

// addStandoffs examines those of the rows that have been merged while a transaction waited. It merges none
// itself, because a merge records how far back it has read.
func (m *Merge) addStandoffs(standoffs map[string]*standoff, rows []string) {
	for _, row := range rows {
		if _, isKnown := standoffs[row]; !isKnown && m.rows[row] != nil && m.rows[row].merge.hasOneOrigin {
			standoffs[row] = m.findStandoff(row)
		}
	}
}

// findStandoff returns the standoff on a row, or nil if it does not qualify.
func (m *Merge) findStandoff(row string) *standoff {
	if m.MayStandOff == nil || !m.MayStandOff(row) || !m.Row(row).hasOnlyUnseenEdits() {
		return nil
	}

	merged := m.Row(row)
	r := merged.merge
	s := &standoff{merge: r, cells: map[string]*disputedCell{}}
	for field := range merged.Cells {
		ours, theirs := r.ownOps(0).forField(field), r.ownOps(1).forField(field)
		if field == Existence || len(theirs) == 0 || areAll(theirs, Add) && areAll(ours, Add) {
			continue
		}
		if !areAll(ours, Write) || !areAll(theirs, Write) {
			return nil
		}
		if len(ours) == 0 {
			continue
		}
		shown := merged.Ours.Cell(field).Shown()
		if !value.Equal(ours[len(ours)-1].Value, shown) {
			return nil
		}
		s.cells[field] = &disputedCell{ours: shown, writes: theirs, last: len(theirs) - 1}
	}
	return s
}

func areAll(ops []*CellOp, kind Kind) bool {
	return !slices.ContainsFunc(ops, func(a *CellOp) bool { return a.Kind != kind })
}

// hasOnlyUnseenEdits reports whether the history of the row allows a standoff.
func (r *RowResult) hasOnlyUnseenEdits() bool {
	m := r.merge
	if !r.hasSettledSides() {
		return false
	}
	ours, theirs := m.ownOps(0).all, m.ownOps(1).all
	isOther := func(a *CellOp) bool { return a.resetsRow() || a.Exact || m.isChoice(a) }
	sawOtherwise := func(a *CellOp) bool { return !m.Left[a.Tx] && len(m.Only(m.Ours, m.Before(a.Tx), m.key)) != len(ours) }
	return !slices.ContainsFunc(slices.Concat(ours, theirs), isOther) && !slices.ContainsFunc(theirs, sawOtherwise)
}

// advance takes account of the transactions that have been excluded, and returns those that may be blocked
// now. It returns false if only a merge of the row can tell. s may be nil.
func (s *standoff) advance() (suspects []Tx, ok bool) {
	if s == nil {
		return nil, false
	}
	s.isCurrent = false
	for _, c := range s.cells {
		for c.last >= 0 && s.merge.Left[c.writes[c.last].Tx] {
			c.last--
		}
		if c.last < 0 {
			continue
		}
		if !s.merge.excludesAny(c.writes) || value.Equal(c.writes[c.last].Value, c.ours) {
			return nil, false
		}
		suspects = append(suspects, c.writes[c.last].Tx)
	}
	s.isCurrent = true
	return suspects, true
}

// findObstacle is like Merge.FindObstacle, for this row and while s.isCurrent is set.
func (s *standoff) findObstacle(tx Tx) *Obstacle {
	for _, a := range s.merge.ownOps(1).forTx(tx) {
		if c := s.cells[a.Field]; c != nil && c.last >= 0 && c.writes[c.last].Tx == tx && a.Whole != (object.Hash{}) {
			return &Obstacle{Row: s.merge.key, Field: a.Field, isPermanent: true}
		}
	}
	return nil
}
