package parquet

import (
	"bytes"
	"io"

	"github.com/parquet-go/parquet-go"

	"aergo/format"
	"aergo/format/typed"
	"aergo/table/value"
)

// NewWriter implements format.Format. It reads all rows first, to know the columns' types.
func (Format) NewWriter(out io.Writer, t format.Output) (format.RowWriter, error) {
	columns, err := t.Columns()
	if err != nil {
		return nil, err
	}
	values, err := format.NewValues(columns)
	if err != nil {
		return nil, err
	}
	w := &writer{columns: columns, values: values, shapes: make([]columnStats, len(columns))}
	for i, c := range columns {
		w.shapes[i].stated = c.Type
	}
	err = t.Rows(func(tuple, row []byte) error {
		all, err := values.Of(tuple, row)
		if err != nil {
			return err
		}
		for i, enc := range all {
			if w.isException(i, enc) {
				continue
			}
			if err := w.shapes[i].observe(enc); err != nil {
				return format.UnsupportedValueError(tuple, columns[i].Name, "%v", err)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	group := orderedGroup{Group: parquet.Group{}}
	for i, c := range columns {
		group.Group[c.Name] = parquet.Optional(w.shapes[i].node())
	}
	for _, c := range columns {
		for _, f := range group.Group.Fields() {
			if f.Name() == c.Name {
				group.fields = append(group.fields, f)
			}
		}
	}
	config, err := parquet.NewWriterConfig(parquet.NewSchema(t.Table, group), parquet.Compression(&parquet.Zstd))
	if err != nil {
		return nil, err
	}
	w.out = parquet.NewGenericWriter[any](out, config)
	return w, nil
}

// orderedGroup is a group whose fields are in the order of the table's columns.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (o orderedGroup) Fields() []parquet.Field { return o.fields }

type writer struct {
	out     *parquet.GenericWriter[any]
	columns []format.Column
	values  *format.Values
	shapes  []columnStats
	rows    []parquet.Row
	err     error

	exceptions, moved typed.Tally
}

// isException reports whether a value does not fit its column's type, and is therefore written as null. It
// returns false for a key column.
func (w *writer) isException(column int, enc []byte) bool {
	return !w.columns[column].Key && w.columns[column].Type.IsException(enc)
}

// WriteRow implements format.RowWriter.
func (w *writer) WriteRow(tuple, row []byte) error {
	if w.err != nil {
		return w.err
	}
	all, err := w.values.Of(tuple, row)
	if err != nil {
		w.err = err
		return err
	}
	made := make(parquet.Row, len(all))
	for i, enc := range all {
		if w.isException(i, enc) {
			w.exceptions.Add(w.columns[i].Name)
			enc = nil
		}
		if text, ok := value.AsText(enc); ok && w.columns[i].Type == value.TypeTimestampZ && !bytes.HasSuffix(text, []byte("Z")) {
			w.moved.Add(w.columns[i].Name)
		}
		made[i] = w.shapes[i].value(enc)
		level := 1
		if made[i].IsNull() {
			level = 0
		}
		made[i] = made[i].Level(0, level, i)
	}
	w.rows = append(w.rows, made)
	if len(w.rows) == batchRows {
		w.flush()
	}
	return w.err
}

func (w *writer) flush() {
	if w.err == nil && len(w.rows) > 0 {
		_, w.err = w.out.WriteRows(w.rows)
		w.rows = w.rows[:0]
	}
}

// Notes returns notes for the user on the rows that were written.
func (w *writer) Notes() []string {
	return append(w.exceptions.Notes("exception", "written as null"),
		w.moved.Notes("timestamp", "converted to UTC, since Parquet does not store offsets")...)
}

// Close implements format.RowWriter.
func (w *writer) Close() error {
	w.flush()
	if w.err == nil && w.out != nil {
		w.err = w.out.Close()
		w.out = nil
	}
	return w.err
}
