package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/form"
	"aergo/contract/table/format"
	"aergo/contract/table/formats"
)

// formOf returns the form that a file has for all.
func (t *Tree) formOf(ctx context.Context, name string) (form.Form, error) {
	return form.In(t.tieRows[name], func(enc []byte) ([]byte, error) { return t.door.ReadValue(ctx, enc) })
}

// firstFile returns a table as its file in a new clone, and has w say how that is read. Where the shared form does not
// hold the table it is a plain file, and out has a note.
func (t *Tree) firstFile(ctx context.Context, out *Written, w *written) (data []byte, err error) {
	w.Form.Shared = t.sharedForm(out.Path)
	if w.Form.Shared != t.sharedForm("") && form.Has(w.Reading.Format) {
		f, err := t.formOf(ctx, out.Path)
		var c content
		if err == nil {
			c, err = t.fill(ctx, w, f, nil)
		}
		if err == nil {
			out.Rows = uint64(c.rows.Len())
			return c.data, nil
		}
		w.Reading = Reading{Format: w.Reading.Format}
		out.Notes = append(out.Notes, fmt.Sprintf("it is written without the form that others have: %v", err))
	}
	data, out.Rows, err = t.plainFile(ctx, w)
	return data, err
}

// plainFile returns a table as aergo writes new files, and has w say what that holds.
func (t *Tree) plainFile(ctx context.Context, w *written) (data []byte, rows uint64, err error) {
	data, schema, rows, err := t.show(ctx, w.Table, "", w.Reading.Format)
	if err != nil {
		return nil, 0, err
	}
	w.Columns = namesIn(schema)
	return data, rows, t.identify(ctx, w, data, schema)
}

// fill writes a table in a form, has w say how that is read, and makes sure that it is read as the table. The rows are
// those of from in its order, or else the table's. If the encoding lacks a character the file is in UTF-8.
func (t *Tree) fill(ctx context.Context, w *written, f form.Form, from *content) (c content, err error) {
	var data []byte
	var schema *table.Schema
	for range 2 {
		if from != nil {
			data, schema, err = t.rewrite(ctx, w.Table, f, *from)
		} else {
			data, schema, _, err = t.showIn(ctx, w.Table, "", w.Reading.Format, f)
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
		w.Reading.Layouts = f.LayoutsIn(schema)
		if !isUsual(f.Delimiter) {
			w.Reading.Delimiter = f.Delimiter
		}
	}
	w.Columns = namesIn(schema)
	if err := t.identify(ctx, w, data, schema); err != nil {
		return c, err
	}
	if c, err = w.readOwn(data, schema); err != nil {
		return c, err
	}
	// The results of formulas in a workbook are the spreadsheet's to compute.
	differ, err := t.theirs(ctx, w.Table, c, columnsOf(c), nil, false)
	if added, changed, removed := differ.count(); err == nil && (added+removed > 0 || changed > 0 && f.Workbook == nil) {
		err = fmt.Errorf("row %s would not be read as the table has it", keyText(differ[0].Tuple))
	}
	return c, err
}

// isUsual says whether a separator is found without being stated.
func isUsual(delimiter string) bool {
	return slices.Contains([]string{"", ",", ";", "\t", "|"}, delimiter)
}

// rewrite returns the rows and columns of a file in another form, and in the order that they have.
func (t *Tree) rewrite(ctx context.Context, tableName string, f form.Form, c content) ([]byte, *table.Schema, error) {
	schema, err := t.schemaAt(ctx, tableName, "")
	if err != nil {
		return nil, nil, err
	}
	order := make([]int, c.rows.Len())
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return c.rows.Line(a) - c.rows.Line(b) })
	var out bytes.Buffer
	columns := func() ([]format.Column, error) { return c.rows.Columns(), nil }
	w, err := f.NewWriter(c.reading.Format, &out, format.Output{Table: tableName, Columns: columns}, schema)
	if err != nil {
		return nil, nil, err
	}
	for _, i := range order {
		if err == nil {
			err = c.rows.EachIn(i, i+1, func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) })
		}
	}
	err = errors.Join(err, w.Close())
	return out.Bytes(), schema, err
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
	case e.fault != nil || len(e.changes)+len(e.fresh)+len(e.renamed)+len(w.Disputed) > 0:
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
	d, err := form.Compare(e.copy.asFile(), c.asFile(), e.copy.names, c.names)
	if err != nil {
		return err
	}
	now.Form = formState{Shared: t.sharedForm(out.Path), Replaced: d.Before}
	if !d.Changed && !isWorkbook {
		w.Form.Shared = now.Form.Shared
		return nil
	}
	now.Past = nil // which have the old form
	if err := t.store(out.Path, &now, c.data, c.data); err != nil {
		return err
	}
	*w, out.Notes = now, append(out.Notes, "it has the shared form now, which has changed")
	return nil
}

// inNewForm returns the copy of a file in the shared form, and has w say how that is read.
func (t *Tree) inNewForm(ctx context.Context, name string, w *written, e *edits) (content, error) {
	f, err := t.formOf(ctx, name)
	if err != nil {
		return content{}, err
	}
	if formats.HasForm(w.Reading.Format) {
		return t.fill(ctx, w, f, nil)
	}
	if w.Reading.Below > 0 {
		return content{}, errors.New("the lines below its table would be lost")
	}
	own, err := form.Of(e.copy.asFile(), e.schema)
	if err != nil {
		return content{}, err
	}
	return t.fill(ctx, w, f.Over(own, e.schema), &e.copy)
}
