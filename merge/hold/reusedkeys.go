package hold

import (
	"bytes"
	"slices"
	"strings"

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

// mayReuseKey is a quick test whether one side may have replaced a row that the other has edited.
func mayReuseKey(replacing, editing []*cellmerge.CellOp) bool {
	has := slices.ContainsFunc[[]*cellmerge.CellOp]
	deletes := func(op *cellmerge.CellOp) bool { return op.Field == cellmerge.Existence && op.Value == nil }
	return has(replacing, makesRow) && (has(replacing, deletes) || has(editing, func(op *cellmerge.CellOp) bool { return !op.Makes }))
}

func makesRow(op *cellmerge.CellOp) bool { return op.Makes }

// findReusedKey adds the clashes of one side's edits with the other side's replacement of their row.
func (f *clashFinder) findReusedKey(row string, theirs, ours rowWork) {
	now := f.past.Row(f.target(), row).Fields
	if !f.sides.IsReplay && now != nil && bytes.Equal(now, f.past.Row(f.source(), row).Fields) {
		return
	}
	problem := editOfOtherRow
	if !f.past.Options(row).MayHaveRivals || f.OpenCells(row) != nil && !f.mixesRows(row) {
		problem = ""
	}
	theirEdits, ourEdits := f.editsOf(theirs), f.editsOf(ours)
	if f.mergesByCell(row) && f.createDifferentRows(theirs, ours) { // the rules take them for edits
		theirEdits, ourEdits = theirs.changes(), ours.changes()
	}
	if len(theirEdits) > 0 {
		f.pair(cell{row: row}, theirEdits, f.findReplacement(ours, f.target(), theirEdits[0]), problem)
	}
	if len(ourEdits) > 0 {
		f.pair(cell{row: row}, f.findReplacement(theirs, f.source(), ourEdits[0]), ourEdits, problem)
	}
}

// mergesByCell reports whether the merge mixes the sides' rows, or lists conflicts in their single fields.
func (r *round) mergesByCell(row string) bool {
	open := r.OpenCells(row)
	return open != nil && open[cellmerge.Existence] == nil && r.past.Options(row).MayHaveRivals || r.mixesRows(row)
}

// createDifferentRows reports whether both sides have created a row, and their last ones disagree in a cell.
func (f *clashFinder) createDifferentRows(theirs, ours rowWork) bool {
	a, b := f.findLastCreation(theirs), f.findLastCreation(ours)
	return a != nil && b != nil && slices.ContainsFunc(a.Fields, func(arg operation.Arg) bool {
		other := b.ValueOf(arg.Name)
		return other != nil && !value.Equal(arg.Value, other)
	})
}

func (f *clashFinder) findLastCreation(work rowWork) *operation.Op {
	for _, s := range slices.Backward(work) {
		if !s.ByMerge && f.createsRow(s.change, s.op) {
			return s.op
		}
	}
	return nil
}

// mixesRows reports whether the merge shows a row that neither side has. Before edition 3 that is no mixture,
// since a key is all that identifies a row.
func (r *round) mixesRows(row string) bool {
	m := r.MergedRow(row)
	return m != nil && m.Shown() != nil && r.past.Options(row).MayHaveRivals &&
		!bytes.Equal(m.Shown(), m.Ours.Shown()) && !bytes.Equal(m.Shown(), m.Theirs.Shown())
}

// editsOf returns the transactions of work that edit the row which was there before. Deleting the row
// afterwards does not help: the rules would take its last values to the new row.
func (f *clashFinder) editsOf(work rowWork) (edits []*change) {
	var created []*change
	for _, s := range work {
		follows := func(c *change) bool { return f.follows(s, c) }
		switch {
		case s.op.Code == operation.Del || f.isChoice(s.change): // a choice may keep another row than the new one
			created = slices.DeleteFunc(created, follows)
		case f.createsRow(s.change, s.op) && !f.past.Row(f.past.Before(s.Tx), string(s.op.Key)).IsHidden():
			created = append(created, s.change)
		case !slices.ContainsFunc(created, follows):
			edits = append(edits, s.change)
		}
	}
	return edits
}

// follows reports whether a step comes after c, or is a later part of it.
func (f *clashFinder) follows(s step, c *change) bool { return s.change == c || f.past.Saw(s.Tx, c.Tx) }

// unhides reports whether a step keeps a row whose deletion was in conflict, with the values that it had.
func (f *clashFinder) unhides(s step) bool {
	row := f.past.Row(f.past.Before(s.Tx), string(s.op.Key))
	return row.IsHidden() && s.writesAll(row.Fields)
}

// replacesHidden reports whether a step puts a whole row in the place of one whose deletion was in conflict.
func (f *clashFinder) replacesHidden(s step) bool {
	row := f.past.Row(f.past.Before(s.Tx), string(s.op.Key))
	return row.IsHidden() && (s.op.Code == operation.Insert || s.op.MakesRow() && len(s.op.Fields) >= rowcodec.Count(row.Fields))
}

// writesAll reports whether a step writes all the values of a row. It is false if there is no row.
func (s step) writesAll(row []byte) bool {
	for name, v := range rowcodec.Fields(row) {
		if !value.Equal(s.op.ValueOf(string(name)), v) {
			return false
		}
	}
	return row != nil
}

// findReplacement returns the transactions with which work, done on head, replaces the row of an edit by a
// different one: the deletions, or the creations if both sides have the deletions. It returns nil if the row
// stays, stays deleted, or comes back as it was.
func (f *clashFinder) findReplacement(work rowWork, head cellmerge.Block, edit *change) (found []*change) {
	row := string(work[0].op.Key)

	// An open cell of a row that was restored and deleted again would pass to the key's next row.
	open := f.OpenCells(row)
	outlivesRow := len(open) > 1 && open[cellmerge.Existence] != nil
	var deletions rowWork
	for _, s := range work {
		if s.op.Code == operation.Del {
			deletions = append(deletions, s)
			continue
		}
		if s.ByMerge || !s.op.MakesRow() && s.op.Flags&operation.Force == 0 || f.unhides(s) {
			continue
		}
		if f.replacesHidden(s) {
			found = append(found, s.change)
			continue
		}
		deletion, first := f.findDeletionBefore(s, deletions), s.change
		if deletion != nil {
			first = deletion
		} else if s.op.MakesRow() {
			deletion = f.findSharedDeletion(s, edit)
		}
		if deletion == nil {
			if f.replacesKeptRow(s, edit) {
				found = append(found, s.change)
			}
			continue
		}
		old := f.past.Row(f.past.Before(deletion.Tx), row).Fields
		if deletion.ByMerge || old == nil { // a picked deletion may have found no row
			old = f.past.Row(f.past.Before(edit.Tx), row).Fields
		}
		isOther := outlivesRow || !s.writesAll(old)
		if isOther && (deletion.ByMerge || !f.isReload(step{deletion, s.op}, head)) {
			found = append(found, first)
		}
	}
	return found
}

// replacesKeptRow reports whether s creates another row where the author of edit had kept the old one against
// its deletion. Both have then seen that deletion, and all that has created the old row.
func (f *clashFinder) replacesKeptRow(s step, edit *change) bool {
	row, seen := string(s.op.Key), f.past.Before(edit.Tx)
	kept := f.past.Row(seen, row).Fields
	return f.createsRow(s.change, s.op) && kept != nil && !s.writesAll(kept) &&
		!slices.ContainsFunc(f.past.Only(seen, f.past.Before(s.Tx), row), makesRow)
}

func (f *clashFinder) findDeletionBefore(s step, deletions rowWork) *change {
	for _, d := range slices.Backward(deletions) {
		if !d.ByMerge && f.follows(s, d.change) {
			return d.change
		}
	}
	return nil
}

// findSharedDeletion returns a deletion that the author of s had, and the author of edit had not.
func (f *clashFinder) findSharedDeletion(s step, edit *change) *change {
	for _, op := range f.past.Only(f.past.Before(s.Tx), f.past.Before(edit.Tx), string(s.op.Key)) {
		if op.Field == cellmerge.Existence && op.Value == nil {
			return f.Read(op.Tx)
		}
	}
	return nil
}

// isReload reports whether a deletion is part of loading its table again: the commit empties the table, by
// transactions that edit no row, and most of the keys are back at head. Such keys keep their meaning.
func (f *clashFinder) isReload(deletion step, head cellmerge.Block) bool {
	id := tableAt{deletion.Position.Block, deletion.op.Table}
	if is, ok := f.reloads[id]; ok {
		return is
	}
	before := f.past.Before(deletion.Tx)
	var deleted, back uint64
	isCounted := map[string]bool{}
	for _, c := range f.ReadOnlyIn(id.block, before, nil) {
		if slices.ContainsFunc(c.Ops, isEdit) {
			continue
		}
		for _, op := range c.Ops {
			row := string(op.Key)
			if op.Code != operation.Del || op.Table != id.table || isCounted[row] || f.past.Row(before, row).Shown() == nil {
				continue
			}
			isCounted[row] = true
			deleted++
			if f.past.Row(head, row).Fields != nil {
				back++
			}
		}
	}
	row := string(deletion.op.Key)
	if deleted == 1 && !isSimilar(f.past.Row(before, row).Fields, f.past.Row(head, row).Fields) { // one key proves little
		back = 0
	}
	f.reloads[id] = 2*back > deleted && deleted >= f.CountRows(before, id.table)
	return f.reloads[id]
}

// isSimilar reports whether a row has the name or title of an old one, and at least half of its values.
func isSimilar(old, row []byte) bool {
	same := 0
	for name, v := range rowcodec.Fields(old) {
		if now, _ := rowcodec.Lookup(row, string(name)); value.Equal(v, now) {
			same++
		} else if strings.EqualFold(string(name), "name") || strings.EqualFold(string(name), "title") {
			return false
		}
	}
	return 2*same >= rowcodec.Count(old)
}

func isEdit(op operation.Op) bool {
	return op.Code.IsDelta() || op.Code == operation.Put && op.SawRow
}

func hasAdditions(c *change) bool {
	return slices.ContainsFunc(c.Ops, func(op operation.Op) bool { return op.Code.IsDelta() })
}
