package worktree

import (
	"slices"

	"aergo/format"
	"aergo/ops/importer/change"
	"aergo/table/normalize"
)

// findAmbiguousEdits finds the edits that replace values which the user may never have seen. steps are
// aergo's writes to the file that the saved file is assumed to include, newest first. own are the file's
// edits under that assumption, and unseen are the changes of aergo's later writes. A step is proven to have
// been seen if the file still shows one of its changes, or a change of a newer step.
//
// If sync has written an unproven step and now reads the file, the edits that replace the step's values
// become conflicts. If the user ran the writing or the reading command by hand, the edits count as in git,
// and a note names both values. Edits over an unproven step whose values an erasure has removed (IsBlind) are
// always conflicts, since they may bring erased values back.
//
// A workbook that carries no version stamp may predate the step that first stamped it, unless the spreadsheet
// program merely drops document properties. In such a workbook every edit that replaces an unproven step is a
// conflict, and so is every edit that restores a value which a step replaced, whatever else the file shows.
func (e *edits) findAmbiguousEdits(steps []step, own, unseen change.List, isUnattended bool) {
	edited, later := own.ByKey(), unseen.ByKey()
	mayPredate, isProven := e.firstVersionStep(steps) >= 0, false
	for _, s := range steps {
		var replaced change.List
		isSeen := false
		for _, wrote := range e.WithoutResults(e.File.Within(s.Changes)) {
			over, shows := compareWithWrite(&wrote, edited[string(wrote.Tuple)])
			isSeen = isSeen || shows
			if change.HasEffect(&over) {
				replaced = append(replaced, over)
			}
		}

		isProven = isProven || isSeen
		if isProven && mayPredate && !s.Local {
			replaced = changesGoingBack(s.Changes, replaced)
		}
		if (!isProven || mayPredate) && !s.Local {
			replaced = replaced.Where(func(c *format.Change, f *format.FieldChange) bool {
				if now := change.FieldIn(later[string(c.Tuple)], f.Name); now != nil {
					f.Before = now.After // the conflict is with the table's present value
				}
				return !normalize.SamePlain(f.Before, f.After)
			})
			if s.Unattended && isUnattended || len(unseen) > 0 || mayPredate || s.IsBlind {
				e.disputed = editedCells(replaced).With(e.disputed)
			} else {
				e.replaced = editedCells(replaced).With(e.replaced)
			}
		} else if back := cellsGoingBack(s.Changes, replaced); len(back) > 0 {
			e.returned = back[0]
		}
		if isProven && !mayPredate {
			return
		}
	}
}

// firstVersionStep returns the index of the step in which aergo first stamped a workbook with a version, if
// the saved file carries no version. Otherwise it returns -1.
func (e *edits) firstVersionStep(steps []step) int {
	if !e.lacksVersion() {
		return -1
	}
	return slices.IndexFunc(steps, func(s step) bool { return s.From == "" })
}

// lacksVersion reports whether the file is a workbook that carries no version.
func (e *edits) lacksVersion() bool { return e.File.IsWorkbook() && e.version() == "" }

// compareWithWrite returns the part of a row's edit that replaces values written by aergo, and reports
// whether the row shows that its editor has seen the write. edit is nil if the row is not edited.
func compareWithWrite(wrote, edit *format.Change) (over format.Change, shows bool) {
	if edit == nil {
		return over, true
	}
	if edit.Added || edit.Removed {
		return *edit, false
	}
	over.Tuple = edit.Tuple
	for _, f := range edit.Fields {
		if change.FieldIn(wrote, f.Name) != nil {
			over.Fields = append(over.Fields, f)
		}
	}
	kept := len(wrote.Fields) - len(over.Fields)
	if wrote.Added { // two new rows with one key may well agree in a cell or two
		return over, kept > len(over.Fields) || len(over.Fields) == 0
	}
	return over, kept > 0
}

// changesGoingBack returns the edits that restore the values and rows which a write has replaced.
func changesGoingBack(wrote, edited change.List) change.List {
	written := wrote.ByKey()
	return edited.Where(func(c *format.Change, f *format.FieldChange) bool {
		was := change.FieldIn(written[string(c.Tuple)], f.Name)
		return was != nil && normalize.SamePlain(was.Before, f.After)
	})
}

// cellsGoingBack is like changesGoingBack, but returns cells, and no whole rows.
func cellsGoingBack(wrote, edited change.List) change.Cells {
	return slices.DeleteFunc(editedCells(changesGoingBack(wrote, edited)), func(c change.Cell) bool { return c.Field == "" })
}

// editedCells returns the cells and rows of a file's edits, each with both values.
func editedCells(edited change.List) (cells change.Cells) {
	for _, c := range edited {
		if c.Added || c.Removed {
			cells = append(cells, change.RowOf(c.Tuple, c.Removed, "there"))
			continue
		}
		for _, f := range c.Fields {
			cells = append(cells, change.CellOf(c.Tuple, f.Name, f.After, f.Before))
		}
	}
	return cells
}
