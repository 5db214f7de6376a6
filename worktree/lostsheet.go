package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/findkey"
	"aergo/format/formats"
	"aergo/ops/edit"
	"aergo/table/hiddenkey"
	"aergo/table/keyguess"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// A table follows its sheet, or its member of a document, to a new name. If that is gone altogether, the file
// is added like a new one. The old table keeps its rows, so that nobody's work on them is lost.

// LostSheetError reports that a file no longer has its table's rows, and gets no new table unasked.
type LostSheetError struct {
	Path     string
	NewTable string // an unused name; empty if the file cannot get a new table
	Err      error
}

func (e *LostSheetError) Error() string { return e.Path + ": " + e.Err.Error() }

// Unwrap returns the underlying error.
func (e *LostSheetError) Unwrap() error { return e.Err }

// findRows locates the rows of a version of the file, as if it were new. sheet may be empty.
func (e *edits) findRows(data []byte, sheet string) (findkey.Result, error) {
	return findkey.Find(e.Copy.Reading.Format, data, format.Options{Sheet: sheet, Lenient: true}, e.Table.Name)
}

// isSheetGone reports whether readErr means that data lacks the table's sheet or member, rather than that a
// row or the syntax is at fault.
func (e *edits) isSheetGone(data []byte, readErr error) bool {
	if readErr == nil || isBlank(data) || !formats.MayBeDocument(e.Copy.Reading.Format) {
		return errors.Is(readErr, format.ErrSheet)
	}
	old, err := e.findRows(e.Copy.Data, e.Copy.Reading.Sheet)
	if members := e.Copy.Rows.Members(); len(members) > 0 {
		old.Sheet = members[0]
	}
	if err != nil || old.Sheet == "" {
		return false
	}
	now, err := e.findRows(data, "")
	if err != nil {
		return false
	}
	if old.Sheet == document.RootSheet && (old.IsGuess || old.Key == hiddenkey.Column) { // the file was a list
		return !slices.Contains([]string{"", document.RootSheet, document.NoRows}, now.Sheet)
	}
	_, err = e.findRows(data, old.Sheet)
	return errors.Is(err, format.ErrSheet)
}

func isBlank(data []byte) bool { return len(bytes.TrimSpace(data)) == 0 }

// mayStartAgain reports whether a file can get a new table: it has content, and no further tables.
func (t *Tree) mayStartAgain(name string) bool {
	data, err := t.disk.Read(name)
	return err == nil && !isBlank(data) && len(t.record.OtherTables(name)) == 0
}

// followMember looks for the edits of a document in a member that the copy lacks, and reports whether the
// table's rows are there.
func (e *edits) followMember(w *record.File, r ReadSettings, data []byte, asIs bool) bool {
	found, err := e.findRows(data, "")
	if err != nil || found.Sheet == "" || document.IsWhole(found.Sheet) {
		return false
	}
	if _, err := e.findRows(e.Copy.Data, found.Sheet); err == nil {
		return false
	}
	r.Sheet = found.Sheet
	if e.Find(&w.View, r, data, asIs) != nil {
		return false
	}
	_, _, removed := e.Changes.Count()
	return len(e.Fresh) == 0 || removed < uint64(e.Copy.Rows.Len())
}

// lostSheet returns the edits of a working file that lacks the sheet or member of its main table, or nil.
func (cp *comparer) lostSheet(ctx context.Context, name string) *edits {
	hasSheets := filename.IsWorkbook(name) || formats.MayBeDocument(filename.Format(name))
	if !hasSheets || cp.record.Files[name] == nil || filename.IsOtherTable(name) || cp.disk.IsMissing(name) {
		return nil
	}
	if e, err := cp.editsNear(ctx, name, nil); err == nil && e.lacksSheet && e.keyless == nil { // planning reports err
		return e
	}
	return nil
}

// whyTableStays says what keeps a file from leaving its table unasked, if anything does.
func (t *Tree) whyTableStays(ctx context.Context, e *edits) string {
	schema := e.Table.Schema
	switch {
	case len(schema.Rules) > 0 || edit.IsReferenced(ctx, t.api, e.Table.Name, ""):
		return "rules apply to table " + e.Table.Name
	case hiddenkey.Is(schema.Key) || schema.Note(keyguess.Note) != "":
		return ""
	}
	if found, err := e.findRows(e.Copy.Data, e.Copy.Reading.Sheet); err == nil && !found.IsGuess && found.Key == schema.Key[0] {
		return "" // the rows were stored by ID
	}
	return "table " + e.Table.Name + " has a stated key"
}

// planNewTable has a file that has lost its table's sheet or member added like a new file.
func (t *Tree) planNewTable(ctx context.Context, p *plan, req Request) error {
	if req.Drops || req.Table == p.Table {
		return nil
	}
	e := t.comparer.lostSheet(ctx, p.Path)
	if e == nil {
		return nil
	}
	if !t.mayStartAgain(p.Path) {
		return &LostSheetError{Path: p.Path, Err: e.readErr}
	}
	name, err := t.api.SuccessorOf(ctx, p.Table)
	if err != nil {
		return err
	}
	if why := t.whyTableStays(ctx, e); why != "" && req.Table == "" {
		return &LostSheetError{p.Path, name, fmt.Errorf("%w, and %s", e.readErr, why)}
	}
	if t.record.IsPrivate(p.Path) && req.readingOf(p.Path).Sheet == "" { // its other sheets were not chosen
		return &LostSheetError{p.Path, "", e.readErr}
	}
	if req.Unattended { // the file may be half saved
		return &LostSheetError{p.Path, name, e.readErr}
	}
	p.NewlyTracked, p.oldTable, p.newTable = true, p.Table, cmp.Or(req.Table, name)
	delete(t.comparer.cache, p.Path)
	return nil
}
