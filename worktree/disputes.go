package worktree

import (
	"slices"

	"aergo/format"
	"aergo/ops/importer/change"
	"aergo/table/normalize"
	"aergo/worktree/record"
)

// A cell is disputed if the user has edited it in a file, and the table has changed it too. The file then
// keeps the user's value, while aergo's copy takes the table's. The dispute ends when the file is added, when
// both sides agree, or when the table's change is taken back.
//
// The copy cannot show the last case. Say the user has changed Rome to Nice, and a pull has brought Pisa. To
// the copy, an undo of the pull is just another change, from Pisa to Rome. So the record keeps the change
// that was withheld from the file, from Rome to Pisa, and the two cancel out.

// mergeForWrite merges the edits with the table's changes since the copy, and updates the disputes in w. The
// result lists only the disputes that the user has not been told of. It also returns the changes that are
// withheld from the file afterwards.
func (in *writeInput) mergeForWrite(w *record.File) (change.MergeResult, change.List) {
	e, theirs, withheld := in.edits, in.changes, in.withheld
	w.DropProvisional()
	earlier := e.openDisputes(w.Disputed).With(e.disputed)
	withheld = changesAt(withheld.Then(e.withheld), withoutRestoredRows(earlier, e.Changes))

	// Where a withheld change is taken back, merge as if the copy had never received it.
	undone := undoneBy(withheld, theirs)
	mine := e.Changes
	if len(undone) > 0 {
		mine, theirs = e.WithoutResults(undone.Then(mine)), undone.Then(theirs)
		withheld = withheld.Then(undone.Inverse())
	}
	m := e.MergeChanges(mine, theirs, change.Counters{Columns: change.CountersOf(e.Table.Schema).Columns, Own: in.discards})

	ended := cellsIn(earlier, undone).Without(cellsIn(earlier, withheld))
	earlier = e.disputesIn(earlier.Without(ended), m.ForTable)
	w.Disputed = earlier.With(m.Disputed)
	m.Disputed = e.disputed.Without(ended).With(m.Disputed)

	// Without its first withheld change, the value from which an edit started is unknown. Such a dispute must
	// not end when the table returns to a later value.
	untraced := earlier.Without(cellsIn(earlier, withheld))
	return m, changesAt(withheld.Then(theirs), w.Disputed.Without(untraced))
}

// withoutRestoredRows omits the disputes about a row that the user has deleted and then put back. The new row
// may be based on the table's change, so that change no longer counts as withheld.
func withoutRestoredRows(disputed change.Cells, edited change.List) change.Cells {
	if len(disputed) == 0 {
		return nil
	}
	rows := edited.ByKeyText()
	return slices.DeleteFunc(slices.Clone(disputed), func(c change.Cell) bool {
		return c.Deleted == "file" && (rows[c.Key] == nil || !rows[c.Key].Removed)
	})
}

// undoneBy returns the changes in withheld that the later changes take back.
func undoneBy(withheld, later change.List) change.List {
	next := later.ByKey()
	rows := slices.DeleteFunc(slices.Clone(withheld), func(c format.Change) bool {
		back := next[string(c.Tuple)]
		return back == nil || back.Added != c.Removed || back.Removed != c.Added
	})
	return rows.Where(func(c *format.Change, f *format.FieldChange) bool {
		back := change.FieldIn(next[string(c.Tuple)], f.Name)
		return c.Added || c.Removed || back != nil && normalize.SamePlain(back.After, f.Before)
	})
}

// recordDisputes adds the disputes that aergo add has found to the file's record.
func (p *plan) recordDisputes(e *edits, found change.Cells) error {
	behind, err := p.lag()
	if err != nil {
		return err
	}

	w := p.state
	w.Disputed = e.openDisputes(w.Disputed)
	if !behind.IsAll || len(behind.Changes) > 0 {
		w.Provisional = w.Provisional.With(found.Without(w.Disputed.With(e.disputed)))
	}
	w.Disputed = w.Disputed.With(found)
	return nil
}

// openDisputes returns the recorded disputes that the user has not ended by typing the table's value.
func (e *edits) openDisputes(recorded change.Cells) change.Cells {
	if e.missing || e.readErr != nil {
		return recorded
	}
	return e.disputesIn(recorded, e.Changes)
}

// disputesIn returns the cells in which the file still differs from the table, with the file's current
// values. edited holds the changes from the table to the file.
func (e *edits) disputesIn(cells change.Cells, edited change.List) (open change.Cells) {
	if len(cells) == 0 {
		return nil
	}
	rows := edited.Then(e.Results).ByKeyText()
	for _, c := range cells {
		row := rows[c.Key]
		switch f := change.FieldIn(row, c.Field); {
		case row == nil:
			continue
		case c.Field == "" || row.Removed:
		case f == nil:
			// After a rename, the recorded name belongs to another column or to none, and proves nothing.
			if column, ok := e.Table.Schema.Column(c.Field); ok && column.Field() == c.Field && !row.Added {
				continue
			}
		case change.PlainText(f.After) != c.File:
			c.File = change.PlainText(f.After)
			if c.File == c.Table {
				continue
			}
		}
		open = append(open, c)
	}
	return open
}

// changesAt returns the changes to the given cells and rows. A change that adds or removes a row stays whole.
func changesAt(all change.List, cells change.Cells) change.List {
	if len(cells) == 0 {
		return nil
	}
	fields := map[string][]string{}
	for _, c := range cells {
		fields[c.Key] = append(fields[c.Key], c.Field)
	}
	rows := slices.DeleteFunc(slices.Clone(all), func(c format.Change) bool { return fields[change.KeyText(c.Tuple)] == nil })
	return rows.Where(func(c *format.Change, f *format.FieldChange) bool {
		names := fields[change.KeyText(c.Tuple)]
		return c.Added || c.Removed || slices.Contains(names, "") || slices.Contains(names, f.Name)
	})
}

// cellsIn returns the cells and rows that one of the changes touches.
func cellsIn(cells change.Cells, all change.List) change.Cells {
	rows := all.ByKeyText()
	return slices.DeleteFunc(slices.Clone(cells), func(c change.Cell) bool {
		row := rows[c.Key]
		return row == nil || c.Field != "" && !row.Added && !row.Removed && change.FieldIn(row, c.Field) == nil
	})
}
