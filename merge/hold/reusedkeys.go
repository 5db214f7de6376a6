package hold

import (
	"slices"

	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// An edit belongs to the row that its author saw:
//
//	base:   3: Cedar, due
//	ours:   delete 3; add 3: Dove, due
//	theirs: 3: paid
//
// By its cells, that is a new name on one side and a payment on the other. But Dove has not paid.

const editOfOtherRow = "an edit would reach another row, which has been given the same key"

// findReusedKey adds the clashes of one side's edits with the other side's replacement of their row, and
// reports whether there are any.
func (f *clashFinder) findReusedKey(row string, theirs, ours rowWork) bool {
	problem, before := editOfOtherRow, len(f.found)
	if f.IsOpen(row) {
		problem = ""
	}
	if edits := f.editsOf(theirs); edits != nil {
		f.pair(cell{row: row}, edits, f.findReplacement(ours, f.target(), f.source()), problem)
	}
	if edits := f.editsOf(ours); edits != nil {
		f.pair(cell{row: row}, f.findReplacement(theirs, f.source(), f.target()), edits, problem)
	}
	return len(f.found) > before
}

// editsOf returns the transactions of work, if they do nothing but edit a row that was there.
func (f *clashFinder) editsOf(work rowWork) (edits []*change) {
	for _, s := range work {
		if s.op.Code == operation.Del || f.createsRow(s.change, s.op) {
			return nil
		}
		if !s.ByMerge {
			edits = append(edits, s.change)
		}
	}
	return edits
}

// findReplacement returns the transaction with which work, done on head, begins to replace a row by a
// different one. It returns nil if the row stays, or comes back as it was.
func (f *clashFinder) findReplacement(work rowWork, head, other cellmerge.Block) []*change {
	if work[len(work)-1].op.Code == operation.Del {
		return nil // a conflict between a deletion and an edit
	}
	for i, s := range work {
		row := string(s.op.Key)
		switch {
		case s.ByMerge || s.op.Code == operation.Del:
		case i > 0 && work[i-1].op.Code == operation.Del:
			if deletion := work[i-1]; !deletion.ByMerge && !f.restores(s, deletion.Tx) && !f.isReload(deletion, head) {
				return []*change{deletion.change}
			}
		case i == 0 && s.op.MakesRow(): // the deletion may have been merged before
			for _, a := range f.past.Open(other, row)[cellmerge.Existence] {
				if a.Value == nil && a.By != (cellmerge.Tx{}) && f.past.Row(f.past.Before(s.Tx), row).Fields == nil && !f.restores(s, a.By) {
					return []*change{s.change}
				}
			}
		}
	}
	return nil
}

// restores reports whether s creates its row with all the values that it had before a deletion.
func (f *clashFinder) restores(s step, deletion cellmerge.Tx) bool {
	row := string(s.op.Key)
	if f.past.Row(f.past.Before(s.Tx), row).IsHidden() { // the author has decided to keep the row
		return true
	}
	for name, v := range rowcodec.Fields(f.past.Row(f.past.Before(deletion), row).Fields) {
		if !value.Equal(s.op.ValueOf(string(name)), v) {
			return false
		}
	}
	return true
}

// reload names the deletions of one block in one table.
type reload struct {
	block cellmerge.Block
	table string
}

// isReload reports whether a deletion is part of loading its table again: the commit deletes all of several
// rows and adds to no number, and most of the keys are back at head. Such keys keep their meaning.
func (f *clashFinder) isReload(deletion step, head cellmerge.Block) bool {
	id := reload{deletion.Position.Block, deletion.op.Table}
	if is, ok := f.reloads[id]; ok {
		return is
	}
	before := f.past.Before(deletion.Tx)
	var deleted, back uint64
	for _, c := range f.ReadOnlyIn(id.block, before, nil) {
		if hasAdditions(c) {
			continue
		}
		for _, op := range c.Ops {
			if op.Code != operation.Del || op.Table != id.table {
				continue
			}
			deleted++
			if f.past.Row(head, string(op.Key)).Fields != nil {
				back++
			}
		}
	}
	f.reloads[id] = deleted > 1 && 2*back > deleted && deleted >= f.CountRows(before, id.table)
	return f.reloads[id]
}

func hasAdditions(c *change) bool {
	return slices.ContainsFunc(c.Ops, func(op operation.Op) bool { return op.Code.IsDelta() })
}
