package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
)

// newFileState returns a file's table, and a new record, without a copy, for the table's present state.
func (t *Tree) newFileState(ctx context.Context, name, tableName string) (*importer.Table, *fileState, error) {
	at, err := t.position(ctx)
	if err != nil {
		return nil, nil, err
	}
	shown, err := t.table(ctx, tableName)
	if err != nil {
		return nil, nil, err
	}
	view := importer.View{Columns: change.NamesIn(shown.Schema), Reading: ReadSettings{Format: formatOf(name)}}
	return shown, &fileState{Table: tableName, Shows: at, View: view}, nil
}

// create writes a working file for the first time. An existing file is adopted if it matches the table, and
// is otherwise left alone.
func (t *Tree) create(ctx context.Context, out WriteResult) (WriteResult, error) {
	shown, w, err := t.newFileState(ctx, out.Path, out.Table)
	if err != nil {
		return out, err
	}
	data, err := t.read(out.Path)
	if err == nil && !t.isTable(ctx, w, shown, data) {
		return out, fmt.Errorf("%w: another file of that name already exists", ErrUntracked)
	}
	if err != nil {
		if data, err = t.firstFile(ctx, &out, w, shown); err != nil {
			return out, err
		}
		out.Created = true
		if err := t.root.MkdirAll(path.Dir(out.Path), 0o755); err != nil {
			return out, err
		}
		if err := t.put(out.Path, data); err != nil {
			return out, err
		}
	}

	if err = t.recordCopy(out.Path, w, data); err == nil {
		t.record.Files[out.Path] = w
	}
	return out, err
}

// isTable reports whether a file has the columns and rows of a table, and no others.
func (t *Tree) isTable(ctx context.Context, w *fileState, shown *importer.Table, data []byte) bool {
	if t.storeTableKeys(ctx, w, shown, data) != nil {
		return false
	}
	file, err := w.Read(shown, w.Reading, data)
	if err != nil || len(file.Rows.Columns()) != len(shown.Schema.Columns) || len(file.UnknownTo(shown.Schema)) > 0 {
		return false
	}
	differ, err := shown.Beyond(ctx, file, importer.TableChanges{})
	return err == nil && len(differ) == 0
}

// formOf returns a file's shared form.
func (t *Tree) formOf(ctx context.Context, name string) (form.Form, error) {
	return form.FromRow(t.trackingRows[name], func(enc []byte) ([]byte, error) { return t.api.ReadValue(ctx, enc) })
}

// firstFile returns the table's file for a new clone, and records in w how to read it. If the table does not
// fit the shared form, the file is a plain one and out gets a note.
func (t *Tree) firstFile(ctx context.Context, out *WriteResult, w *fileState, shown *importer.Table) (data []byte, err error) {
	w.Form.Shared = t.sharedForm(out.Path)
	if w.Form.Shared != t.sharedForm("") && form.Has(w.Reading.Format) {
		f, err := t.formOf(ctx, out.Path)
		var c importer.File
		if err == nil {
			c, err = t.fillShared(ctx, out, w, shown, f)
		}
		if err == nil {
			w.Form.setKnownDetails(f.Details)
			out.Rows = uint64(c.Rows.Len())
			return c.Data, nil
		}
		w.Reading = ReadSettings{Format: w.Reading.Format}
		out.Notes = append(out.Notes, fmt.Sprintf("it is written without the shared form: %v", err))
	}
	data, out.Rows, err = t.plainFile(ctx, w, shown)
	return data, err
}

// plainFile returns a table as a file without a form, and records the keys of its rows in w.
func (t *Tree) plainFile(ctx context.Context, w *fileState, shown *importer.Table) (data []byte, rows uint64, err error) {
	if data, rows, err = shown.Show(ctx, w.Reading.Format, form.Form{}); err != nil {
		return nil, 0, err
	}
	return data, rows, t.storeTableKeys(ctx, w, shown, data)
}

// fill writes a table in a form, records in w how to read it, and checks that it reads back as the table. The
// rows come from the file from, in its order, or from the table if that is nil. It falls back to UTF-8 if the
// encoding lacks a character.
func (t *Tree) fill(
	ctx context.Context, w *fileState, shown *importer.Table, f form.Form, from *importer.File,
) (c importer.File, err error) {
	var data []byte
	for range 2 {
		if from != nil {
			data, err = rewrite(shown, f, *from)
		} else if f.Template != nil && formats.MayBeDocument(w.Reading.Format) {
			data, err = t.fillTemplate(ctx, shown, w.Reading.Format, f)
		} else {
			data, _, err = shown.Show(ctx, w.Reading.Format, f)
		}
		if err == nil || f.Encoding == "" {
			break
		}
		f.Encoding, f.Mark = "", true
	}
	if err != nil {
		return c, err
	}

	if w.Reading.Encoding, w.Reading.HeaderRow = f.Encoding, f.HeaderRow; from == nil {
		w.Reading = ReadSettings{
			Format: w.Reading.Format, Encoding: f.Encoding, Decimal: f.Decimal, Sheet: f.Sheet, HeaderRow: f.HeaderRow, Below: f.Below,
		}
		w.Reading.Layouts = f.LayoutsIn(shown.Schema)
		if !isUsual(f.Delimiter) {
			w.Reading.Delimiter = f.Delimiter
		}
	}
	w.Columns = change.NamesIn(shown.Schema)
	if err := t.storeTableKeys(ctx, w, shown, data); err != nil {
		return c, err
	}
	if c, err = w.ReadOwn(shown, data); err != nil {
		return c, err
	}
	// The results of formulas in a workbook are the spreadsheet's to compute.
	differ, err := shown.Beyond(ctx, c, importer.TableChanges{})
	if added, changed, removed := differ.Count(); err == nil && (added+removed > 0 || changed > 0 && f.Workbook == nil) {
		err = fmt.Errorf("row %s would not be read as the table has it", change.KeyText(differ[0].Tuple))
	}
	return c, err
}

// fillShared is fill for a shared form, whose details it patches in.
func (t *Tree) fillShared(ctx context.Context, out *WriteResult, w *fileState, shown *importer.Table, f form.Form) (importer.File, error) {
	c, err := t.fill(ctx, w, shown, f, nil)
	if err != nil || len(f.Details) == 0 {
		return c, err
	}
	return patch(out, c, f.Details)
}

// isUsual reports whether a separator is found without being stated.
func isUsual(delimiter string) bool {
	return slices.Contains([]string{"", ",", ";", "\t", "|"}, delimiter)
}

// rewrite returns the rows and columns of a file in another form, and in the order that they have.
func rewrite(shown *importer.Table, f form.Form, c importer.File) ([]byte, error) {
	var out bytes.Buffer
	columns := func() ([]format.Column, error) { return c.Rows.Columns(), nil }
	w, err := f.NewWriter(c.Reading.Format, &out, format.Output{Table: shown.Name, Columns: columns}, shown.Schema)
	if err != nil {
		return nil, err
	}
	for _, i := range c.Rows.InputOrder() {
		if err == nil {
			err = c.Rows.EachIn(i, i+1, func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) })
		}
	}
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// applySharedForm gives a file that has its table's rows the form that other clones have given it. It does
// nothing while the file has unstaged edits, or a conflicting form of its own.
func (t *Tree) applySharedForm(ctx context.Context, out *WriteResult) error {
	w := t.record.Files[out.Path]
	if w == nil {
		return nil
	}
	shared, err := t.sharedDetails(ctx, out.Path)
	isWhole := t.hasNewerForm(out.Path, w)
	if err != nil || !isWhole && maps.Equal(shared, w.Form.knownDetails()) {
		return err
	}
	e, err := t.edits(ctx, out.Path)
	if err == nil {
		err = t.readCopy(ctx, w, e)
	}
	isWorkbook := formats.HasForm(formatOf(out.Path))
	switch {
	case err != nil:
		return err
	case e.hasNewForm && e.form.Restructured && isWhole || w.Form.Shared == "" && isWorkbook:
		out.Notes = append(out.Notes,
			"others have changed its form, and it keeps its own; to decide: aergo add FILE --form mine, or --form theirs")
		return nil
	case e.fault != nil || e.hasNewForm || len(e.Changes)+len(e.Fresh)+len(e.Renamed)+len(w.Disputed) > 0:
		out.Notes = append(out.Notes, "others have changed its form, which it gets once its edits are taken in")
		return nil
	}

	now := *w // the record stays as it is unless the file is written
	var c importer.File
	if isWhole {
		c, err = t.inNewForm(ctx, out, &now, e)
	} else {
		c, err = t.patchDetails(ctx, out, w, e, shared)
	}
	if err != nil {
		w.Form.Shared = t.sharedForm(out.Path) // so that it is said once
		w.Form.setKnownDetails(shared)
		out.Notes = append(out.Notes, fmt.Sprintf("it keeps its form, since the one that others have given it does not fit: %v", err))
		return ctx.Err()
	}
	d, err := form.Compare(e.Copy.File, c.File, e.Copy.Names, c.Names)
	if err != nil {
		return err
	}
	now.Form = formState{Shared: t.sharedForm(out.Path)}
	if !t.Own { // else the user has discarded the old form, and may make it again
		now.Form.Replaced, now.Form.Patched = d.Before, formatDetails(d.OldDetails)
	}
	now.Form.setKnownDetails(shared)
	if !d.Changed && !isWorkbook {
		w.Form.Shared, w.Form.Details = now.Form.Shared, now.Form.Details
		return nil
	}
	now.Past = nil // which have the old form
	if err := t.store(out.Path, &now, c.Data, c.Data); err != nil {
		return err
	}
	*w, out.Notes = now, append(out.Notes, "it now has the new shared form")
	return nil
}

// inNewForm returns a file's copy in the shared form, and records in w how to read it.
func (t *Tree) inNewForm(ctx context.Context, out *WriteResult, w *fileState, e *edits) (importer.File, error) {
	f, err := t.formOf(ctx, out.Path)
	if err != nil {
		return importer.File{}, err
	}
	if formats.HasForm(w.Reading.Format) || formats.MayBeDocument(w.Reading.Format) {
		return t.fillShared(ctx, out, w, e.Table, f)
	}
	if w.Reading.Below > 0 {
		return importer.File{}, errors.New("the lines below its table would be lost")
	}
	own, err := form.FromFile(e.Copy.File, e.Table.Schema)
	if err != nil {
		return importer.File{}, err
	}
	return t.fill(ctx, w, e.Table, f.Over(own, e.Table.Schema), &e.Copy)
}
