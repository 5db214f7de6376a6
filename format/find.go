package format

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"sort"

	"aergo/format/arena"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Find returns the number of the row with the encoded key tuple, and whether the row exists. The table must
// be sorted.
func (t *Table) Find(tuple []byte) (i int, ok bool) {
	var buf []byte
	return sort.Find(t.Len(), func(i int) int {
		line, rest := arena.TakeLine(t.rows.At(t.rows.Starts[i]))
		buf, _, _ = t.appendTuple(buf[:0], line, rest) // cannot fail: Sort has encoded every key
		return bytes.Compare(tuple, buf)
	})
}

// Keys yields the encoded keys in ascending order. Each key is valid until the next is yielded. The table
// must be sorted.
func (t *Table) Keys(yield func(tuple []byte) bool) {
	var buf []byte
	for i, start := range t.rows.Starts {
		line, rest := arena.TakeLine(t.rows.At(start))
		buf, _, _ = t.appendTuple(buf[:0], line, rest)
		if !yield(buf) { // cannot fail: Sort has encoded every key
			return
		}
		t.rows.ReleaseBehind(i)
	}
}

// RowStarts yields the number and the offset of each row, from the top of the text that t was read from.
func (t *Table) RowStarts(text []byte, lineEnd byte) iter.Seq2[int, int] {
	return func(yield func(row, at int) bool) {
		line, at := 1, 0
		for i, row := range t.InputOrder() {
			for wanted := t.Line(row); line < wanted; line++ {
				at += bytes.IndexByte(text[at:], lineEnd) + 1
			}
			if !yield(row, at) {
				return
			}
			t.rows.ReleaseBehind(i)
		}
	}
}

// InputOrder returns the numbers of the rows in the order of the input, whether the table is sorted or not.
// The caller must not change the result.
func (t *Table) InputOrder() []int {
	if t.inputOrder == nil {
		return t.findInputOrder()
	}
	return t.inputOrder()
}

func (t *Table) findInputOrder() []int {
	order := make([]int, t.Len())
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(t.rows.Starts[a], t.rows.Starts[b]) })
	return order
}

// DuplicateKeyError returns the error for rows i and j, whose keys are equal but written differently. It is
// an *Error that wraps ErrDuplicate and points at the later row in the input.
func (t *Table) DuplicateKeyError(i, j int) error {
	if t.Line(i) > t.Line(j) {
		i, j = j, i
	}
	name := func(row int) (key string) {
		_ = t.EachIn(row, row+1, func(_ int, tuple, _ []byte) error { key = describeKey(tuple); return nil })
		return key
	}
	return &Error{Line: t.Line(j), Err: NewError(ErrDuplicate, "key %s is already on line %d, written as %s", name(j), t.Line(i), name(i))}
}

// KeyOf converts a field's value to a key component of type t. It returns false if the value cannot be such a
// component.
func KeyOf(t value.Type, enc []byte) (key.Component, bool) {
	if value.Absent(enc) || value.KindOf(enc) == value.KindNull {
		return key.Component{}, false
	}
	c, err := keytext.ComponentFromJSON(t, enc)
	return c, err == nil
}
