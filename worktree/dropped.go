package worktree

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/worktree/filename"
	"aergo/worktree/owner"
	"aergo/worktree/record"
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
func (cp *comparer) droppedTable(name string) *DroppedError {
	w := cp.record.Files[name]
	if filename.IsOtherTable(name) || errors.Is(cp.owner.Check(name), owner.ErrOwned) {
		return nil
	}
	if _, edited, _ := cp.record.ReadIfTouched(name, w); !edited { // a missing file has no edits
		return nil
	}
	return &DroppedError{Path: name, Table: w.Table}
}

// listRestored returns the columns that the file and its table have, and the copy lacks. The file may have
// kept them over a drop that a colleague has undone since.
func (e *edits) listRestored() (columns []string) {
	inCopy := lists.Set(e.Copy.Rows.Columns(), func(k format.Column) string { return k.Name })
	for _, k := range e.File.Rows.Columns() {
		if e.File.Names[k.Name] == k.Name && !inCopy[k.Name] && !slices.Contains(e.Fresh, k.Name) {
			columns = append(columns, k.Name)
		}
	}
	return columns
}

// rebaseRestored limits the edits in a restored column to the cells that the user has changed. Against the
// copy, each old value would be an edit, and overwrite the colleague's. then is a version from before the
// drop, and since leads from it to the file. The result is false if then lacks the column.
func (e *edits) rebaseRestored(column string, then importer.File, since change.List) bool {
	if format.ColumnIndex(then.Rows.Columns(), column) < 0 {
		return false
	}
	edited := since.ByKey()
	var stale, cleared change.List
	e.Changes = e.Changes.Where(func(c *format.Change, f *format.FieldChange) bool {
		if f.Name != column || c.Added || c.Removed || change.FieldIn(edited[string(c.Tuple)], column) != nil {
			return true
		}
		stale = append(stale, format.Change{Tuple: c.Tuple, Fields: []format.FieldChange{{Name: column, Before: f.After}}})
		return false
	})
	for _, c := range since {
		if f := change.FieldIn(&c, column); f != nil && !c.Added && !c.Removed && f.After == nil {
			cleared = append(cleared, format.Change{Tuple: c.Tuple, Fields: []format.FieldChange{*f}})
		}
	}
	e.Changes, e.unseen = e.Changes.Then(cleared), e.unseen.Then(stale)
	return true
}

// findDropped looks for columns that a working file has only because the user edited an older version of the
// file, from before the columns were dropped. It removes these columns from the file's edits. A column in
// which the user has edited a cell stays, as a new column.
func (cp *comparer) findDropped(ctx context.Context, name string, w *record.File, e *edits) error {
	e.dropped = change.Names{}
	restored := e.listRestored()
	for i := 0; i < len(w.Wider) && len(e.Fresh)+len(restored) > 0; i++ {
		v := w.Wider[i]
		data, err := cp.contents.Load(v.Copy)
		if err != nil {
			return err
		}
		v.Reading.Known = e.Copy.Reading.Known
		then, err := v.ReadOwn(e.Table, data)
		if err != nil { // skip a version that cannot be read, as after a change of the key
			continue
		}
		since, err := importer.Between(then, e.File)
		if err != nil {
			return err
		}

		restored = slices.DeleteFunc(restored, func(column string) bool { return e.rebaseRestored(column, then, since) })
		if e.ignoreDropped(then, v.Columns, since) { // the file then has that version's form, too
			if err := e.compareForms(name, w, then); err != nil {
				return err
			}
		}
	}
	if e.stated.revision == "" || len(e.Fresh) == 0 {
		return nil
	}

	// This clone may never have had the file with the columns of its base.
	then, v, err := importer.CopyAt(ctx, cp.api, e.stated.revision, w.Table, e.File.Format)
	if err != nil {
		return err
	}
	since, err := importer.Between(then.Copy, e.File)
	e.ignoreDropped(then.Copy, v.Columns, since)
	return err
}

// ignoreDropped removes from the edits the dropped columns of the version then, unless since, which leads
// from it to the file, has edits in them. It reports whether there were any.
func (e *edits) ignoreDropped(then importer.File, columns change.Names, since change.List) bool {
	fresh := len(e.Fresh)
	for _, column := range filetext.DroppedIn(then) {
		isEdit := func(c format.Change) bool { return !c.Removed && change.FieldIn(&c, column) != nil }
		if at := slices.Index(e.Fresh, column); at >= 0 && !slices.ContainsFunc(since, isEdit) {
			e.dropped[columns.Reversed()[column]], e.Fresh = column, slices.Delete(e.Fresh, at, at+1)
			delete(e.File.Names, column)
			e.Changes = e.Changes.Where(func(_ *format.Change, f *format.FieldChange) bool { return f.Name != column })
		}
		e.keepEdited(column)
	}
	return len(e.Fresh) < fresh
}
