package worktree

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// DroppedError reports that a file has edits in dropped columns or in a dropped table. It matches
// ErrDisputed.
//
// Such edits stay in the file. Recording them as transactions would undo the drop for everybody, so sync
// leaves that decision to the user.
type DroppedError struct {
	Path, Table string
	Columns     []string // empty if the whole table was dropped
}

func (e *DroppedError) Error() string {
	switch len(e.Columns) {
	case 0:
		return fmt.Sprintf("table %s was dropped, but the file has edits", e.Table)
	case 1:
		return fmt.Sprintf("column %s was dropped, but the file has edits in it", e.Columns[0])
	default:
		return fmt.Sprintf("columns %s were dropped, but the file has edits in them", strings.Join(e.Columns, ", "))
	}
}

// Unwrap returns ErrDisputed.
func (e *DroppedError) Unwrap() error { return ErrDisputed }

// keepEdited records that a column which was dropped from the table stays in the working file. It does so
// only if e.Fresh lists the column, that is, if the file's column counts as new to the table.
func (e *edits) keepEdited(column string) {
	if slices.Contains(e.Fresh, column) && !slices.Contains(e.keptColumns, column) {
		e.keptColumns = append(e.keptColumns, column)
	}
}

// droppedColumns returns the conflict between a file's edits and dropped columns, or nil.
func (e *edits) droppedColumns(name, tableName string) *DroppedError {
	if len(e.keptColumns) == 0 {
		return nil
	}
	return &DroppedError{Path: name, Table: tableName, Columns: e.keptColumns}
}

// droppedTable returns a conflict error if the working file of a dropped table has edits, and otherwise nil.
// Without the table's columns the rows cannot be compared, so any change of the bytes counts as an edit. In a
// workbook only the main table can conflict. The sheet of any other dropped table becomes an ordinary sheet,
// and edits to that sheet are changes of the form.
func (t *Tree) droppedTable(name string) *DroppedError {
	w := t.record.Files[name]
	if isOtherTable(name) || errors.Is(t.checkOwner(name), ErrOwned) {
		return nil
	}
	if _, edited, _ := t.readIfTouched(name, w); !edited { // a missing file has no edits
		return nil
	}
	return &DroppedError{Path: name, Table: w.Table}
}
