package roweffect

import (
	"bytes"
	"slices"

	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Blocks of edition 1 are executed by the code in this file, so its behavior must not change.

// Join merges two rows that derive from base, field by field. A nil row is absent. changed lists the fields
// that take b's change, and clashes lists the fields that both rows have changed differently, which keep a's
// value. The empty name in these lists means the row's existence. If the rows clash on existence, their
// fields are merged all the same.
func Join(base, a, b []byte) (row []byte, changed, clashes []string) {
	switch {
	case Equal(a, b), Equal(b, base):
		return a, nil, nil
	case (a == nil || b == nil) && Equal(a, base):
		return b, []string{""}, nil
	case a == nil || b == nil:
		clashes = []string{""}
	}
	names := FieldNames(base, a, b)
	e := execution.Effect{Kind: execution.EffectFields, Ensure: true}
	for _, name := range names {
		before, x, y := Value(base, name), Value(a, name), Value(b, name)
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
	if Equal(a, base) {
		return b, changed, clashes
	}
	row, _, err := Apply(nil, a, a != nil, &e)
	if err != nil {
		return a, nil, append(clashes, names...)
	}
	return row, changed, clashes
}

// WithField returns row with one field set to its value in other, or unset if other lacks it. A nil row is
// absent.
func WithField(row, other []byte, field string) ([]byte, error) {
	e := execution.Effect{Kind: execution.EffectFields, Ensure: true}
	AddField(&e, field, Value(other, field))
	out, _, err := Apply(nil, row, row != nil, &e)
	return out, err
}

// FieldNames returns the sorted, distinct names of the fields of rows.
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

// Equal reports whether two rows are equal. A nil row is absent, and equals only nil.
func Equal(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }
