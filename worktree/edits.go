package worktree

import (
	"context"

	"aergo/format/keyless"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
)

// edits are the user's changes to a file since it was written or staged. Copy and File are read only when
// needed. Changes is computed as if the file included unseen.
type edits struct {
	importer.Edits
	missing bool  // the file is not there
	fault   error // why it cannot be read

	book       *bookEdits // nil unless the file is a workbook whose form has been compared
	hasNewForm bool       // somebody has changed the file's form
	hasOldForm bool       // it was saved with the one that aergo has replaced

	frame frameEdit

	saved    bool         // the file has other rows than aergo wrote last
	unseen   change.List  // what aergo has written into the file, and it was saved without
	dropped  change.Names // columns that aergo has taken out, and it was saved with, by field
	kept     []string     // dropped columns that stay in the file because they have edits
	disputed change.Cells // that aergo has written, and that are edited in the older version as well
	replaced change.Cells // that others have changed, and that are edited with no sign of having been seen
	returned change.Cell  // the one cell that was edited, if it goes back to what it was before aergo wrote it
}

// edits returns the cached result of compare.
func (t *Tree) edits(ctx context.Context, name string) (e *edits, err error) {
	if e = t.found[name]; e == nil || e.Copy.IsExcerpt() {
		if e, err = t.compare(ctx, name, false, true); err == nil {
			t.found[name] = e
		}
	}
	return e, err
}

// compare compares a file with what was written into it last. With asIs no column counts as renamed, and no
// key as one that has lost its zeros. mayBeOld says that the file may descend from an earlier version.
func (t *Tree) compare(ctx context.Context, name string, asIs, mayBeOld bool) (*edits, error) {
	w, e := t.record.Files[name], &edits{}
	if _, err := t.stat(name); err != nil {
		e.missing = true
		return e, nil
	}
	data, edited, err := t.file(name, w)
	if err != nil || !edited && (w.Ahead == "" || data == nil) {
		return e, err
	}
	if err := t.readCopy(ctx, w, e); err != nil {
		return nil, err
	}
	return t.compareWithCopy(ctx, name, e, data, asIs, mayBeOld)
}

// compareWithCopy is compare for the content of a file, once e has the copy.
func (t *Tree) compareWithCopy(ctx context.Context, name string, e *edits, data []byte, asIs, mayBeOld bool) (*edits, error) {
	w := t.record.Files[name]
	r := e.Copy.Reading // which knows how dates were written, and the columns that do not fit
	r.Order = w.Reading.Order
	fault := e.findEdits(w, r, data, asIs)
	if fault == nil {
		fault = t.openBook(ctx, name, e)
	}
	if fault == nil {
		fault = e.compareForms(name, w, e.Copy)
	}
	if fault != nil {
		return &edits{Edits: importer.Edits{Table: e.Table, Copy: e.Copy}, fault: fault}, nil
	}
	e.compareFrames(name, w)
	for _, column := range droppedIn(e.Copy) {
		e.keepEdited(column)
	}
	if e.saved = true; !mayBeOld {
		return e, nil
	}
	if err := t.findAncestor(w, e); err != nil {
		return nil, err
	}
	return e, t.findDropped(name, w, e)
}

// readCopy opens the table and reads the copy, unless that has been done.
func (t *Tree) readCopy(ctx context.Context, w *fileState, e *edits) (err error) {
	if e.Copy.Rows != nil {
		return nil
	}
	if e.Table, err = t.table(ctx, w.Table); err != nil {
		return err
	}
	if err := t.loadRowKeys(w); err != nil {
		return err
	}
	data, err := t.loadContent(w.Copy)
	if err == nil {
		e.Copy, err = w.ReadCopy(ctx, e.Table, data)
	}
	if err == nil {
		t.storeIndex(w.Copy, e.Copy)
	}
	return err
}

// loadRowKeys loads the keys of a copy's rows into the file's reading.
//
// For a keyless file, those keys are stored beside the copy. Each time the file is read, its rows are matched
// with the copy's and inherit their keys.
func (t *Tree) loadRowKeys(w *fileState) error {
	if w.Rows == "" {
		return nil
	}
	data, err := t.loadContent(w.Rows)
	if err == nil {
		w.Reading.Known, err = keyless.Parse(data)
	}
	return err
}

// storeRowKeys stores the keys of a keyless file's next copy.
func (t *Tree) storeRowKeys(w *fileState, copied importer.File) (err error) {
	if w.Rows = ""; !copied.HidesKey() {
		return nil
	}
	if w.Reading.Known, err = keyless.TakeSnapshot(copied.Rows); err == nil {
		w.Rows, err = t.storeContent(w.Reading.Known.Bytes())
	}
	return err
}

// storeTableKeys is like storeRowKeys for a copy that has the table's present rows. If the user has given the
// order of day and month, it also records the copy's date formats, so that the order is not needed again.
func (t *Tree) storeTableKeys(ctx context.Context, w *fileState, shown *importer.Table, data []byte) (err error) {
	if w.Reading.Known, err = shown.Known(ctx, ""); err != nil {
		return err
	}
	if w.Reading.Order != "" {
		file, err := w.Read(shown, w.Reading, data)
		if err != nil {
			return err
		}
		w.Reading = file.Reading
	}
	if w.Reading.Known == nil {
		return nil
	}
	copied, err := w.ReadOwn(shown, data)
	if err != nil {
		return err
	}
	return t.storeRowKeys(w, copied)
}
