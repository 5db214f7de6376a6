package keyless

import (
	"cmp"
	"io"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// NewWriter returns a writer of a table in the format f. If the table's key is the generated column named by
// [Column], the writer omits the key. Only JSON lines, which store keys separately from fields, keep it.
func NewWriter(f format.Format, out io.Writer, t format.Output) (format.RowWriter, error) {
	if f.Name() == (format.JSONLines{}).Name() {
		return f.NewWriter(out, t)
	}
	return Hide(t, func(t format.Output) (format.RowWriter, error) {
		kind, isWorkbook := f.(workbook.Format)
		if columns, err := t.Columns(); isWorkbook && err == nil && len(format.KeyNames(columns)) == 0 && t.Before != nil {
			if form := clearWorkbook(kind, t, columns); form != nil {
				return kind.Fill(out, form, t, nil)
			}
		}
		return f.NewWriter(out, t)
	})
}

// clearWorkbook returns a copy of the workbook that is being overwritten, from which the table's rows are
// removed. The rows have no key, so they cannot be updated in place. It returns nil if the workbook has no
// such table.
func clearWorkbook(kind workbook.Format, t format.Output, columns []format.Column) []byte {
	data, err := io.ReadAll(io.NewSectionReader(t.Before, 0, t.Before.Size()))
	if err != nil {
		return nil
	}
	opt := format.Options{Sheet: cmp.Or(t.Sheet, t.Table), Types: map[string]value.Type{hiddenkey.Column: value.TypeText}}
	for _, c := range columns {
		opt.Types[c.Name] = value.TypeText
	}
	rows, opt, err := Read(kind.Name(), data, opt)
	isKnown := func(c format.Column) bool { return format.ColumnIndex(columns, c.Name) >= 0 }
	if err != nil || len(opt.Key) > 0 || !slices.ContainsFunc(rows.Columns(), isKnown) {
		return nil
	}
	if _, err := Identify(rows, nil, Matching{}); err != nil {
		return nil
	}

	form, _ := kind.Form(data, workbook.Source{Rows: rows, Options: opt}) // on failure, the format's own writer reports the error
	return form.Data
}

// Hide calls begin to make a writer for t. If the table's key is the generated [Column], the writer receives
// the columns and rows without that key.
func Hide(t format.Output, begin func(format.Output) (format.RowWriter, error)) (format.RowWriter, error) {
	shown, hidesKey, err := Shown(t)
	if err != nil {
		return nil, err
	}
	w, err := begin(shown)
	if err != nil {
		return nil, err
	}
	if hidesKey {
		return writer{w}, nil
	}
	return w, nil
}

// Shown returns t as a file shows it: without its key, if that is the generated [Column].
func Shown(t format.Output) (shown format.Output, hidesKey bool, err error) {
	columns, err := t.Columns()
	if err != nil {
		return shown, false, err
	}
	shown = t
	shown.Columns = func() ([]format.Column, error) { return columns, nil }
	if !hiddenkey.Is(format.KeyNames(columns)) {
		return shown, false, nil
	}

	columns = slices.DeleteFunc(slices.Clone(columns), func(c format.Column) bool { return c.Key })
	shown.Rows = func(fn func(tuple, row []byte) error) error {
		return t.Rows(func(_, row []byte) error { return fn(nil, row) })
	}
	return shown, true, nil
}

// writer is a format.RowWriter that removes the key from each row before writing the row.
type writer struct{ format.RowWriter }

func (w writer) WriteRow(_, row []byte) error { return w.RowWriter.WriteRow(nil, row) }

// Notes returns the notes of the underlying writer; see formats.NotesOf.
func (w writer) Notes() []string { return formats.NotesOf(w.RowWriter) }
