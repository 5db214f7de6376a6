package worktree

import (
	"slices"

	"aergo/format"
	"aergo/ops/amounts"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/table/normalize"
	"aergo/table/value"
	"aergo/worktree/record"
)

// The user has changed 100 to 95 in a file, and a pull brings a colleague's 95. These may be two sales, so
// the cell is disputed. Writing the copy would hide the user's edit, so the file waits until it is added.

// findEqualChanges returns such cells. forTable holds the edits that the table lacks.
func (e *edits) findEqualChanges(w *record.File, forTable change.List) change.Cells {
	if importer.IsGenerated(e.Table.Schema) {
		return nil
	}
	lacking := forTable.ByKey()
	alike := e.selectAmounts(e.Changes).Where(func(c *format.Change, f *format.FieldChange) bool {
		left := change.FieldIn(lacking[string(c.Tuple)], f.Name)
		return left == nil || normalize.SamePlain(left.Before, left.After)
	})

	var cells change.Cells
	for _, c := range alike {
		for _, f := range c.Fields {
			cells = append(cells, change.CellOf(c.Tuple, f.Name, f.After, f.After))
		}
	}
	return cells.Without(w.Disputed.Without(w.Provisional)) // there the table has come round to the user's value
}

// selectAmounts returns the changes that replace a number which may have to add up with another.
func (e *edits) selectAmounts(all change.List) change.List {
	schema, isAmount := e.Table.Schema, map[string]bool{}
	for _, c := range schema.Columns {
		isAmount[c.Name] = amounts.Is(e.Table.Name, schema, c.Field())
	}
	edited := slices.DeleteFunc(slices.Clone(all), func(c format.Change) bool { return c.Added || c.Removed })
	return e.WithoutResults(edited).Where(func(_ *format.Change, f *format.FieldChange) bool {
		return isAmount[f.Name] && value.IsNumber(f.Before) && value.IsNumber(f.After) && !value.Equal(f.Before, f.After)
	})
}

// needsIntent reports whether a crash could make some changes seem to be both the file's and the table's.
func (e *edits) needsIntent(changes change.List) bool {
	return len(change.CountersOf(e.Table.Schema).Columns) > 0 || len(e.selectAmounts(changes)) > 0
}
