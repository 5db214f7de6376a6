package format

import (
	"bytes"
	"slices"
	"strings"

	"aergo/format/arena"
	"aergo/table"
	"aergo/table/value"
)

// Change describes how a row differs between two versions of a table.
type Change struct {
	Tuple          []byte // the encoded key
	Added, Removed bool
	// Fields lists the fields that differ, sorted by name. For an added or removed row, it lists all
	// non-empty fields.
	Fields []FieldChange
}

// FieldChange holds a field's old and new encoded values. An empty or missing value is nil.
type FieldChange struct {
	Name          string
	Before, After []byte
}

// Changes calls fn for every row that differs between two sorted tables, ascending by key. It compares only
// the columns that both have, so leaving a column out of a file changes nothing. An empty cell, null and an
// empty text are equal, and so are equal numbers. It stops at the first error and returns it.
func Changes(a, b *Table, fn func(Change) error) error {
	return newComparison(a, b, value.Equal).each(fn)
}

// ExactChanges is like Changes, but numbers with other decimals, such as 1.5 and 1.50, differ.
func ExactChanges(a, b *Table, fn func(Change) error) error {
	return newComparison(a, b, bytes.Equal).each(fn)
}

func (c *comparison) each(fn func(Change) error) error {
	a, b := c.a.t, c.b.t
	for i, j := 0, 0; i < a.Len() || j < b.Len(); {
		if i < a.Len() && j < b.Len() && c.sameEncoding && sameCells(a, i, b, j) {
			i, j = i+1, j+1
			continue
		}
		change, err := c.next(&i, &j)
		if err != nil {
			return err
		}
		if change.Added || change.Removed || len(change.Fields) > 0 {
			if err := fn(change); err != nil {
				return err
			}
		}
	}
	return nil
}

// comparison holds the state for comparing two tables row by row.
type comparison struct {
	a, b         rowEncoder
	common       []string // names of the fields that both tables have, sorted
	sameEncoding bool     // rows with equal cells are equal, so they need no decoding
	equal        func(a, b []byte) bool
}

func newComparison(a, b *Table, equal func(a, b []byte) bool) *comparison {
	c := &comparison{a: rowEncoder{t: a}, b: rowEncoder{t: b}, common: []string{}, equal: equal}
	inB, names := columnNames(b.columns[b.keys:]), columnNames(a.columns[a.keys:])
	for _, name := range names {
		if _, ok := slices.BinarySearch(inB, name); ok {
			c.common = append(c.common, name)
		}
	}
	c.sameEncoding = !a.encoded && !b.encoded && len(c.common) == len(names) && len(names) == len(inB) && a.keys == b.keys &&
		slices.Equal(a.types, b.types) && slices.Equal(a.parsers, b.parsers)
	return c
}

// sameCells reports whether two rows have the same cells.
func sameCells(a *Table, i int, b *Table, j int) bool {
	_, x := arena.TakeLine(a.rows.At(a.rows.Starts[i]))
	_, y := arena.TakeLine(b.rows.At(b.rows.Starts[j]))
	for range a.columns {
		var p, q []byte
		var null, other bool
		p, null, x = arena.TakeCell(x)
		q, other, y = arena.TakeCell(y)
		if null != other || !bytes.Equal(p, q) {
			return false
		}
	}
	return true
}

// next compares row i of a with row j of b and advances both. If their keys differ, it reports the row with
// the lower key as removed or added, and advances only past that row.
func (c *comparison) next(i, j *int) (Change, error) {
	order := 0
	var left, right []value.Field
	var err error
	if *i < c.a.t.Len() {
		if left, err = c.a.fields(*i); err != nil {
			return Change{}, err
		}
	} else {
		order = 1
	}
	if *j < c.b.t.Len() {
		if right, err = c.b.fields(*j); err != nil {
			return Change{}, err
		}
	} else {
		order = -1
	}
	if order == 0 {
		order = bytes.Compare(c.a.tuple, c.b.tuple)
	}
	switch {
	case order < 0:
		*i++
		return Change{Tuple: bytes.Clone(c.a.tuple), Removed: true, Fields: diffFields(left, nil, nil, c.equal)}, nil
	case order > 0:
		*j++
		return Change{Tuple: bytes.Clone(c.b.tuple), Added: true, Fields: diffFields(nil, right, nil, c.equal)}, nil
	}
	*i, *j = *i+1, *j+1
	return Change{Tuple: bytes.Clone(c.a.tuple), Fields: diffFields(left, right, c.common, c.equal)}, nil
}

// fields returns the fields of row i that are not empty.
func (e *rowEncoder) fields(i int) ([]value.Field, error) {
	_, row, err := e.encode(e.t.rows.Starts[i])
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(table.FieldList(row), func(f value.Field) bool {
		text, isText := value.AsText(f.Enc)
		return isText && len(text) == 0 || value.KindOf(f.Enc) == value.KindNull
	}), nil
}

// diffFields returns the fields in which two rows differ. Unless names is nil, it compares only the named
// fields.
func diffFields(a, b []value.Field, names []string, equal func(a, b []byte) bool) []FieldChange {
	var out []FieldChange
	for len(a) > 0 || len(b) > 0 {
		var order int
		switch {
		case len(a) == 0:
			order = 1
		case len(b) == 0:
			order = -1
		default:
			order = strings.Compare(a[0].Name, b[0].Name)
		}
		var c FieldChange
		if order <= 0 {
			c.Name, c.Before, a = a[0].Name, a[0].Enc, a[1:]
		}
		if order >= 0 {
			c.Name, c.After, b = b[0].Name, b[0].Enc, b[1:]
		}
		if _, known := slices.BinarySearch(names, c.Name); (known || names == nil) && !equal(c.Before, c.After) {
			c.Before, c.After = bytes.Clone(c.Before), bytes.Clone(c.After)
			out = append(out, c)
		}
	}
	return out
}
