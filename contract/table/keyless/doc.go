// Package keyless keeps the identity of rows in files that have no column for a key, as a bank statement with
// two equal lines has none.
//
// Such a table has the key Column, which its files do not show. Whenever a file is read, its rows are matched
// with those that are Known, by what they hold and where they stand, and get their keys. The others get new
// keys, which nobody else makes and which sort as the rows stand in the file.
//
// The package refuses to take a row for another one with which it has less than half of its cells in common:
// that is one row deleted and one added. It knows no repository.
package keyless

import (
	"io"
	"slices"

	"aergo/contract/table/format"
)

// Column is the key of a table whose files have none.
const Column = "aergo_row"

// Is says whether a table with this key is one whose files do not show it.
func Is(key []string) bool { return len(key) == 1 && key[0] == Column }

// NewWriter returns the format's writer of a table, which leaves out the key if that is Column. Only JSON lines,
// whose rows have their keys apart from the fields, keep it.
func NewWriter(f format.Format, out io.Writer, t format.Output) (format.RowWriter, error) {
	if f.Name() == (format.JSONLines{}).Name() {
		return f.NewWriter(out, t)
	}
	return Hide(t, func(t format.Output) (format.RowWriter, error) { return f.NewWriter(out, t) })
}

// Hide returns the writer that begin makes, to which it shows the table without its key if that is Column.
func Hide(t format.Output, begin func(format.Output) (format.RowWriter, error)) (format.RowWriter, error) {
	columns, err := t.Columns()
	if err != nil {
		return nil, err
	}
	shown := t
	shown.Columns = func() ([]format.Column, error) { return columns, nil }
	if !Is(format.KeyNames(columns)) {
		return begin(shown)
	}

	columns = slices.DeleteFunc(slices.Clone(columns), func(c format.Column) bool { return c.Key })
	shown.Rows = func(fn func(tuple, row []byte) error) error {
		return t.Rows(func(_, row []byte) error { return fn(nil, row) })
	}
	w, err := begin(shown)
	if err != nil {
		return nil, err
	}
	return writer{w}, nil
}

// writer passes on rows without their keys.
type writer struct{ format.RowWriter }

func (w writer) WriteRow(_, row []byte) error { return w.RowWriter.WriteRow(nil, row) }
