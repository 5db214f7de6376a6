package roweffect

import (
	"bytes"
	"slices"

	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Blocks of edition 1 are executed by what is here, so that none of it may change.

// Join merges two rows that have come from one, nil for none, field by field. It names the fields that
// are the second row's, and those that both have changed differently, which stay the first row's. The empty
// name says that one of them is none: that they disagree on whether there is a row, whose fields are merged
// all the same.
func Join(from, a, b []byte) (row []byte, changed, clashes []string) {
	switch {
	case Equal(a, b), Equal(b, from):
		return a, nil, nil
	case (a == nil || b == nil) && Equal(a, from):
		return b, []string{""}, nil
	case a == nil || b == nil:
		clashes = []string{""}
	}
	names := FieldNames(from, a, b)
	e := execution.Effect{Kind: execution.EffectFields, Ensure: true}
	for _, name := range names {
		before, x, y := Value(from, name), Value(a, name), Value(b, name)
		switch {
		case value.Equal(x, y), value.Equal(y, before):
		case value.Equal(x, before):
			AddField(&e, name, y)
			changed = append(changed, name)
		default:
			if merged, ok := value.MergeLists(before, x, y); ok {
				AddField(&e, name, merged)
				changed = append(changed, name)
				continue
			}
			clashes = append(clashes, name)
		}
	}
	if Equal(a, from) {
		return b, changed, clashes
	}
	row, _, err := Apply(nil, a, a != nil, &e)
	if err != nil {
		return a, nil, append(clashes, names...)
	}
	return row, changed, clashes
}

// WithField returns a row with a field as another row has it, nil for none.
func WithField(row, other []byte, field string) ([]byte, error) {
	e := execution.Effect{Kind: execution.EffectFields, Ensure: true}
	AddField(&e, field, Value(other, field))
	out, _, err := Apply(nil, row, row != nil, &e)
	return out, err
}

// FieldNames returns the names of the fields of rows, ascending.
func FieldNames(rows ...[]byte) []string {
	var names []string
	for _, row := range rows {
		for name := range rowcodec.Fields(row) {
			names = append(names, string(name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Value returns a field's value in a row, nil if it is absent.
func Value(row []byte, field string) []byte {
	v, _ := rowcodec.Lookup(row, field)
	if value.Absent(v) {
		return nil
	}
	return v
}

// Equal reports whether two rows are equal; nil is none.
func Equal(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }
