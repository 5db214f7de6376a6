package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"aergo/contract/table/form"
	"aergo/contract/table/format"
	"aergo/contract/table/formats"
	"aergo/repo/imports"
	"aergo/repo/imports/change"
)

// begun returns the table of a file, and a record that has no copy yet and is to show that table as it is
// now.
func (t *Tree) begun(ctx context.Context, name, tableName string) (*imports.Table, *written, error) {
	at, err := t.place(ctx)
	if err != nil {
		return nil, nil, err
	}
	shown, err := t.table(ctx, tableName)
	if err != nil {
		return nil, nil, err
	}
	view := imports.View{Columns: change.NamesIn(shown.Schema), Reading: Reading{Format: formatOf(name)}}
	return shown, &written{Table: tableName, Shows: at, View: view}, nil
}

// create writes a file that is not there yet. One that is there becomes the working file if it has what its
// table has; what another one of the name holds nobody knows, so it is left alone.
func (t *Tree) create(ctx context.Context, out Written) (Written, error) {
	shown, w, err := t.begun(ctx, out.Path, out.Table)
	if err != nil {
		return out, err
	}
	data, err := t.read(out.Path)
	if err == nil && !t.isTable(ctx, w, shown, data) {
		return out, fmt.Errorf("%w: another file of that name was there before", ErrUntied)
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

	if err = t.holds(out.Path, w, data); err == nil {
		t.record.Files[out.Path] = w
	}
	return out, err
}

// isTable says whether a file has the columns and rows of a table, and no others.
func (t *Tree) isTable(ctx context.Context, w *written, shown *imports.Table, data []byte) bool {
	if t.identify(ctx, w, shown, data) != nil {
		return false
	}
	file, err := w.Read(shown, w.Reading, data)
	if err != nil || len(file.Rows.Columns()) != len(shown.Schema.Columns) || len(file.UnknownTo(shown.Schema)) > 0 {
		return false
	}
	differ, err := shown.Beyond(ctx, file, imports.Since{})
	return err == nil && len(differ) == 0
}

// formOf returns the form that a file has for all.
func (t *Tree) formOf(ctx context.Context, name string) (form.Form, error) {
	return form.In(t.tieRows[name], func(enc []byte) ([]byte, error) { return t.door.ReadValue(ctx, enc) })
}

// firstFile returns a table as its file in a new clone, and has w say how that is read. Where the shared form does not
// hold the table it is a plain file, and out has a note.
func (t *Tree) firstFile(ctx context.Context, out *Written, w *written, shown *imports.Table) (data []byte, err error) {
	w.Form.Shared = t.sharedForm(out.Path)
	if w.Form.Shared != t.sharedForm("") && form.Has(w.Reading.Format) {
		f, err := t.formOf(ctx, out.Path)
		var c imports.File
		if err == nil {
			c, err = t.fill(ctx, w, shown, f, nil)
		}
		if err == nil {
			out.Rows = uint64(c.Rows.Len())
			return c.Data, nil
		}
		w.Reading = Reading{Format: w.Reading.Format}
		out.Notes = append(out.Notes, fmt.Sprintf("it is written without the form that others have: %v", err))
	}
	data, out.Rows, err = t.plainFile(ctx, w, shown)
	return data, err
}

// plainFile returns a table as aergo writes new files, and has w know its rows.
func (t *Tree) plainFile(ctx context.Context, w *written, shown *imports.Table) (data []byte, rows uint64, err error) {
	if data, rows, err = shown.Show(ctx, w.Reading.Format, form.Form{}); err != nil {
		return nil, 0, err
	}
	return data, rows, t.identify(ctx, w, shown, data)
}

// fill writes a table in a form, has w say how that is read, and makes sure that it is read as the table. The rows are
// those of from in its order, or else the table's. If the encoding lacks a character the file is in UTF-8.
func (t *Tree) fill(ctx context.Context, w *written, shown *imports.Table, f form.Form, from *imports.File) (c imports.File, err error) {
	var data []byte
	for range 2 {
		if from != nil {
			data, err = rewrite(shown, f, *from)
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
		w.Reading = Reading{Format: w.Reading.Format, Encoding: f.Encoding, Decimal: f.Decimal, Sheet: f.Sheet, HeaderRow: f.HeaderRow, Below: f.Below}
		w.Reading.Layouts = f.LayoutsIn(shown.Schema)
		if !isUsual(f.Delimiter) {
			w.Reading.Delimiter = f.Delimiter
		}
	}
	w.Columns = change.NamesIn(shown.Schema)
	if err := t.identify(ctx, w, shown, data); err != nil {
		return c, err
	}
	if c, err = w.ReadOwn(shown, data); err != nil {
		return c, err
	}
	// The results of formulas in a workbook are the spreadsheet's to compute.
	differ, err := shown.Beyond(ctx, c, imports.Since{})
	if added, changed, removed := differ.Count(); err == nil && (added+removed > 0 || changed > 0 && f.Workbook == nil) {
		err = fmt.Errorf("row %s would not be read as the table has it", change.KeyText(differ[0].Tuple))
	}
	return c, err
}

// isUsual says whether a separator is found without being stated.
func isUsual(delimiter string) bool {
	return slices.Contains([]string{"", ",", ";", "\t", "|"}, delimiter)
}

// rewrite returns the rows and columns of a file in another form, and in the order that they have.
func rewrite(shown *imports.Table, f form.Form, c imports.File) ([]byte, error) {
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

// reform gives a file that has its table's rows the form that others have given it. It waits for edits to be taken in,
// and for a decision where the file has a form of its own.
func (t *Tree) reform(ctx context.Context, out *Written) error {
	w := t.record.Files[out.Path]
	if w == nil || !t.hasNewerForm(out.Path, w) {
		return nil
	}
	e, err := t.edits(ctx, out.Path)
	if err == nil {
		err = t.readCopy(ctx, w, e)
	}
	isWorkbook := formats.HasForm(formatOf(out.Path))
	switch {
	case err != nil:
		return err
	case e.hasNewForm || w.Form.Shared == "" && isWorkbook:
		out.Notes = append(out.Notes, "others have changed its form, and it keeps its own; to decide: aergo add FILE --form mine, or --form theirs")
		return nil
	case e.fault != nil || len(e.Changes)+len(e.Fresh)+len(e.Renamed)+len(w.Disputed) > 0:
		out.Notes = append(out.Notes, "others have changed its form, which it gets once its edits are taken in")
		return nil
	}

	now := *w // the record stays as it is unless the file is written
	c, err := t.inNewForm(ctx, out.Path, &now, e)
	if err != nil {
		w.Form.Shared = t.sharedForm(out.Path) // so that it is said once
		out.Notes = append(out.Notes, fmt.Sprintf("it keeps its form, since the one that others have given it does not fit: %v", err))
		return ctx.Err()
	}
	d, err := form.Compare(e.Copy.File, c.File, e.Copy.Names, c.Names)
	if err != nil {
		return err
	}
	now.Form = formState{Shared: t.sharedForm(out.Path), Replaced: d.Before}
	if !d.Changed && !isWorkbook {
		w.Form.Shared = now.Form.Shared
		return nil
	}
	now.Past = nil // which have the old form
	if err := t.store(out.Path, &now, c.Data, c.Data); err != nil {
		return err
	}
	*w, out.Notes = now, append(out.Notes, "it has the shared form now, which has changed")
	return nil
}

// inNewForm returns the copy of a file in the shared form, and has w say how that is read.
func (t *Tree) inNewForm(ctx context.Context, name string, w *written, e *edits) (imports.File, error) {
	f, err := t.formOf(ctx, name)
	if err != nil {
		return imports.File{}, err
	}
	if formats.HasForm(w.Reading.Format) {
		return t.fill(ctx, w, e.Table, f, nil)
	}
	if w.Reading.Below > 0 {
		return imports.File{}, errors.New("the lines below its table would be lost")
	}
	own, err := form.Of(e.Copy.File, e.Table.Schema)
	if err != nil {
		return imports.File{}, err
	}
	return t.fill(ctx, w, e.Table, f.Over(own, e.Table.Schema), &e.Copy)
}
