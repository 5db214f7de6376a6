package workbook

import (
	"archive/zip"
	"io"

	"aergo/format"
	"aergo/format/formula"
	"aergo/internal/lists"
	"aergo/table/value"
)

// The maximum size of a sheet.
const (
	MaxColumns = formula.MaxColumns
	MaxRows    = formula.MaxRows
)

// textBytes is the number of bytes that a Writer buffers before it writes them.
const textBytes = 64 << 10

// Writer writes the rows of a new sheet into the sheet's XML file, which must be the last file in the
// workbook's ZIP archive. It is a format.RowWriter.
type Writer struct {
	Archive *zip.Writer
	Text    []byte // buffered output; at first, the text before the rows
	End     string // the text after the rows
	// Append appends to text the row with the given number and encoded values. tuple is nil for the header
	// row.
	Append func(text []byte, number int, tuple []byte, values [][]byte) ([]byte, error)

	file   io.Writer
	values *format.Values
	rows   int
	err    error
}

// begin adds a sheet to a workbook, and writes the workbook's other files and the row of column names.
func (w *Writer) begin(b Book, name string, columns []format.Column) error {
	file, err := b.AddSheet(w, name, columns)
	if err != nil {
		return err
	}
	if err := b.WriteParts(w.Archive); err != nil {
		return err
	}
	if w.file, err = w.Archive.Create(file); err != nil {
		return err
	}

	names := lists.Map(columns, func(c format.Column) []byte { return value.AppendText(nil, c.Name) })
	return w.row(nil, names)
}

// WriteRow implements format.RowWriter.
func (w *Writer) WriteRow(tuple, row []byte) error {
	if w.err != nil {
		return w.err
	}
	if w.rows == MaxRows {
		w.err = format.NewError(format.ErrRefused, "table exceeds a sheet's limit of %d rows", MaxRows-1)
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
	_, err = w.file.Write(w.Text)
	w.Text = w.Text[:0]
	return err
}

// Close implements format.RowWriter.
func (w *Writer) Close() error {
	if w.err == nil && w.file != nil {
		_, w.err = w.file.Write(append(w.Text, w.End...))
		if w.err == nil {
			w.err = w.Archive.Close()
		}
		w.file = nil
	}
	return w.err
}
