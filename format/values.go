package format

import (
	"fmt"
	"slices"

	"aergo/format/locale"
	"aergo/internal/hint"
	"aergo/repo/state/key"
	"aergo/table"
)

// Values arranges the values of a row by column, for formats that write typed values rather than text.
type Values struct {
	columns    []Column
	fieldIndex map[string]int // column index of each field
	out        [][]byte
	comps      []key.Component
}

// NewValues validates the columns, which are as for NewCSVWriter, and returns a Values for them.
func NewValues(columns []Column) (*Values, error) {
	v := &Values{columns: columns, fieldIndex: map[string]int{}, out: make([][]byte, len(columns))}
	for i, c := range columns {
		if !c.Key {
			v.fieldIndex[c.Name] = i
		}
	}
	return v, checkColumns(columnNames(columns))
}

// Of returns the encoded values of a row by column, nil where a field is missing. They are valid until the
// next call.
func (v *Values) Of(tuple, row []byte) ([][]byte, error) {
	comps, err := key.AppendDecoded(v.comps[:0], tuple)
	if err != nil {
		return nil, err
	}
	v.comps = comps
	clear(v.out)
	next := 0
	for i, c := range v.columns {
		if !c.Key {
			continue
		}
		if next == len(comps) {
			return nil, hint.With(fmt.Errorf("key %s: its %d parts are too few for the key columns", describeKey(tuple), len(comps)),
				"use aergo export --format jsonl, which works for any keys")
		}
		if v.out[i], err = ValueOf(nil, comps[next]); err != nil {
			return nil, err
		}
		next++
	}
	if next < len(comps) {
		return nil, hint.With(fmt.Errorf("key %s: it has %d parts for %d key columns", describeKey(tuple), len(comps), next),
			"use aergo export --format jsonl, which works for any keys")
	}
	for name, enc := range table.Fields(row) {
		i, ok := v.fieldIndex[string(name)]
		if !ok {
			return nil, fmt.Errorf("key %s: field %q %w", describeKey(tuple), name, ErrNoColumn)
		}
		v.out[i] = enc
	}
	return v.out, nil
}

// UnsupportedValueError returns the error for a value that a format cannot hold.
func UnsupportedValueError(tuple []byte, column, why string, args ...any) error {
	return NewError(ErrRefused, "%s: %s", DescribeCell(tuple, column), fmt.Sprintf(why, args...))
}

// DescribeCell names a cell for an error. tuple is empty if the file does not show the row's key.
func DescribeCell(tuple []byte, column string) string {
	if len(tuple) == 0 {
		return "column " + column
	}
	return "key " + describeKey(tuple) + ", column " + column
}

// IsTotal reports whether a row's key looks like the label of a totals row.
func IsTotal(text string) bool { return locale.IsTotal([]byte(text)) }

// ColumnIndex returns the number of the column with a name, -1 if there is none.
func ColumnIndex(columns []Column, name string) int {
	return slices.IndexFunc(columns, func(c Column) bool { return c.Name == name })
}
