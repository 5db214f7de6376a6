package worktree

import (
	"fmt"
	"slices"

	"aergo/format"
	"aergo/internal/problem"
	"aergo/ops/importer/change"
)

// ErrUnseenColumn is wrapped when a file lacks a column whose values its user may never have seen.
var ErrUnseenColumn = problem.New("files.unseen-column", "others have just added or edited it")

// findDeletedColumns lists the columns that the user has deleted from the file. A column that is missing
// because an older version was saved is not among them.
func (e *edits) findDeletedColumns(w *fileState) {
	e.Lacking = e.LackingColumns()
	if len(e.unseen) > 0 {
		e.gained = slices.DeleteFunc(slices.Clone(e.Lacking), func(name string) bool { return !w.hasGained(e, name) })
	}
	e.Lacking = slices.DeleteFunc(e.Lacking, e.misses)
}

// hasGained reports whether aergo has added a column to the file since the user last saved it.
func (w *fileState) hasGained(e *edits, name string) bool {
	column, _ := e.Table.Schema.Column(name)
	return slices.Contains(w.Gained, column.Field())
}

// checkDeletedColumns refuses to drop a column that the user may not have seen as it is. incoming are the
// table's changes that the file lacks.
func (e *edits) checkDeletedColumns(w *fileState, incoming change.List) error {
	for _, name := range e.Lacking {
		isEdit := func(c format.Change) bool { return !c.Removed && change.FieldIn(&c, name) != nil }
		if w.hasGained(e, name) || slices.ContainsFunc(incoming, isEdit) {
			return fmt.Errorf("the file lacks column %s, but %w", name, ErrUnseenColumn)
		}
	}
	return nil
}
