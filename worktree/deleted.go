package worktree

import (
	"fmt"
	"slices"

	"aergo/format"
	"aergo/internal/problem"
	"aergo/ops/importer/change"
	"aergo/worktree/record"
)

// ErrUnseenColumn is wrapped when a file lacks a column whose values its user may never have seen.
var ErrUnseenColumn = problem.New("files.unseen-column", "others have just added or edited it")

// findDeletedColumns lists the columns that the user has deleted from the file. A column that is missing
// because an older version was saved is not among them.
func (e *edits) findDeletedColumns(w *record.File) {
	e.Lacking = e.LackingColumns()
	if len(e.unseen) > 0 || e.stated.revision != "" {
		e.gained = slices.DeleteFunc(slices.Clone(e.Lacking), func(name string) bool { return !e.hasGained(w, name) })
	}
	e.Lacking = slices.DeleteFunc(e.Lacking, e.misses)
}

// hasGained reports whether aergo has added a column to the file since the user last saved it.
func (e *edits) hasGained(w *record.File, name string) bool {
	column, _ := e.Table.Schema.Column(name)
	return slices.Contains(w.Gained, column.Field())
}

// checkDeletedColumns refuses to drop a column that the user may not have seen as it is. incoming are the
// table's changes that the file lacks.
func (e *edits) checkDeletedColumns(w *record.File, incoming change.List) error {
	for _, name := range e.Lacking {
		isEdit := func(c format.Change) bool { return !c.Removed && change.FieldIn(&c, name) != nil }
		if e.hasGained(w, name) || slices.ContainsFunc(slices.Concat(incoming, e.predated), isEdit) {
			return fmt.Errorf("the file lacks column %s, but %w", name, ErrUnseenColumn)
		}
	}
	return nil
}

// misses reports whether the working file lacks a column because the user has saved an older version of the
// file, from before aergo added the column to it.
func (e *edits) misses(column string) bool {
	return slices.Contains(e.gained, column) || len(e.unseen) > 0 && e.File.Names.Reversed()[column] == "" &&
		slices.ContainsFunc(e.unseen, func(c format.Change) bool { return change.FieldIn(&c, column) != nil })
}
