package sheets

import (
	"archive/zip"
	"io"

	"aergo/contract/table/format"
	"aergo/contract/table/format/formula"
	"aergo/contract/value"
)

// What a sheet holds at most.
const (
	MaxColumns = formula.MaxColumns
	MaxRows    = formula.MaxRows
)

// textBytes is how much of a sheet is gathered before it is written.
const textBytes = 64 << 10

// Writer writes the rows of a new sheet into its file, which is the last of a workbook's archive. It is a
// format.RowWriter.
type Writer struct {
	Archive *zip.Writer
	File    io.Writer
	Text    []byte // what stands above the rows, and is not written yet
	End     string // what stands below them
	// Append appends a row with its number, and the encoded values of its columns. tuple is nil for the row
	// with the columns' names.
	Append func(text []byte, number int, tuple []byte, values [][]byte) ([]byte, error)

	values *format.Values
	rows   int
	err    error
}

// Begin returns the columns of a table that is to be written, and the name of its sheet.
func Begin(t format.Output) (columns []format.Column, name string, err error) {
	if columns, err = t.Columns(); err != nil {
		return nil, "", err
	}
	if len(columns) > MaxColumns {
		return nil, "", format.Because(format.ErrRefused, "%d columns are more than the %d that a sheet has", len(columns), MaxColumns)
	}
	if t.Sheet != "" {
		return columns, t.Sheet, nil
	}
	return columns, t.Table, nil
}

// Names writes the columns' names, which stand above the rows.
func (w *Writer) Names(columns []format.Column, values *format.Values) error {
	w.values = values
	names := make([][]byte, len(columns))
	for i, c := range columns {
		names[i] = value.AppendText(nil, c.Name)
	}
	return w.row(nil, names)
}

// WriteRow implements format.RowWriter.
func (w *Writer) WriteRow(tuple, row []byte) error {
	if w.err != nil {
		return w.err
	}
	if w.rows == MaxRows {
		w.err = format.Because(format.ErrRefused, "table has more than the %d rows that a sheet holds", MaxRows-1)
		return w.err
	}
	var values [][]byte
	if values, w.err = w.values.Of(tuple, row); w.err == nil {
		w.err = w.row(tuple, values)
	}
	return w.err
}

func (w *Writer) row(tuple []byte, values [][]byte) (err error) {
	w.rows++
	if w.Text, err = w.Append(w.Text, w.rows, tuple, values); err != nil || len(w.Text) < textBytes {
		return err
	}
	_, err = w.File.Write(w.Text)
	w.Text = w.Text[:0]
	return err
}

// Close implements format.RowWriter.
func (w *Writer) Close() error {
	if w.err == nil && w.File != nil {
		_, w.err = w.File.Write(append(w.Text, w.End...))
		if w.err == nil {
			w.err = w.Archive.Close()
		}
		w.File = nil
	}
	return w.err
}
