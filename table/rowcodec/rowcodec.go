// Package rowcodec encodes and decodes rows, as the state stores them under their keys.
//
// A row is one flat array, [name, value, name, value, ...], with the names in strictly ascending byte order.
// A row may be empty. The package does not check rows against a schema.
package rowcodec

import (
	"bytes"
	"fmt"
	"iter"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/table/value"
)

// MaxBytes is the maximum size of an encoded row, in which a long value counts only as its reference.
const MaxBytes = value.MaxBytes

// ShortBytes is the maximum size of a row that keeps all its values inline: see package largevalue.
const ShortBytes = 63 << 10

// ErrTooLarge is wrapped when a row is above a limit.
var ErrTooLarge = problem.New("table.row-too-large", "row is too large")

// TooLarge returns the error for a row of sizeBytes, which may have only maxBytes. It wraps ErrTooLarge.
func TooLarge(sizeBytes, maxBytes int) error {
	return hint.With(fmt.Errorf("row of %d bytes: %w: at most %d", sizeBytes, ErrTooLarge, maxBytes),
		"shorten the row's values, store long ones as files with aergo file put, or split its columns between two tables")
}

// Check returns an error unless row is an encoded row within the limits.
func Check(row []byte) error {
	if len(row) > MaxBytes {
		return TooLarge(len(row), MaxBytes)
	}
	r := object.ReaderOf(row)
	n := r.Array(MaxBytes)
	if n%2 != 0 {
		r.Fail("row has a name without a value")
	}
	var last []byte
	for i := 0; i < n && r.Err() == nil; i += 2 {
		name := r.TextBytes(value.MaxNameBytes)
		if i > 0 && bytes.Compare(last, name) >= 0 {
			r.Fail("names of a row do not ascend")
		}
		if err := value.CheckName(string(name)); r.Err() == nil && err != nil {
			r.Fail("%v", err)
		}
		last = name
		value.ReadStored(&r)
	}
	if err := r.End(); err != nil {
		return fmt.Errorf("row: %w", err)
	}
	return nil
}

// Append appends the encoded row of fields, which must be strictly ascending by name. It fails with
// ErrTooLarge, or if the order is wrong or a value cannot be stored.
func Append(dst []byte, fields []value.Field) ([]byte, error) {
	start := len(dst)
	dst = object.AppendArray(dst, 2*len(fields))
	for _, f := range fields {
		dst = append(object.AppendText(dst, f.Name), f.Enc...)
	}
	if err := Check(dst[start:]); err != nil {
		return dst[:start], err
	}
	return dst, nil
}

// Fields returns the names and encoded values of a row, in order, as slices of row.
func Fields(row []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, v []byte) bool) {
		c := CursorOf(row)
		for c.Next() && yield(c.Name, c.Value) {
		}
	}
}

// List returns the fields of a row, in order. Values are slices of row.
func List(row []byte) []value.Field {
	fields := make([]value.Field, 0, Count(row))
	for name, v := range Fields(row) {
		fields = append(fields, value.Field{Name: string(name), Enc: v})
	}
	return fields
}

// Count returns the number of fields of a row.
func Count(row []byte) int {
	return CursorOf(row).left
}

// Lookup returns the encoded value of a field as a slice of row, and reports whether the field exists.
func Lookup(row []byte, name string) ([]byte, bool) {
	c := CursorOf(row)
	for c.Next() {
		if string(c.Name) >= name { // the conversion does not allocate
			if string(c.Name) == name {
				return c.Value, true
			}
			break
		}
	}
	return nil, false
}

// Version returns the hash by which preconditions name a row as a whole.
func Version(row []byte) [value.HashSize]byte { return value.Seen(row) }

// Cursor iterates over the fields of a row without validating it, so the row must come from the state or have
// passed Check. On a damaged row the iteration ends early.
type Cursor struct {
	rest []byte
	left int
	// Name and Value are the name and the encoded value of the current field.
	Name, Value []byte
	// Entry is the encoding of the name and the value together.
	Entry []byte
}

// CursorOf returns a cursor before the first field of a row.
func CursorOf(row []byte) Cursor {
	if len(row) == 0 { // a Reader would build an error for an empty row, which is slow
		return Cursor{}
	}
	if n := int(row[0] - 0x80); n < 24 && n < len(row) { // fast path for rows of up to 11 fields
		return Cursor{rest: row[1:], left: n / 2}
	}
	r := object.ReaderOf(row)
	n := r.Array(MaxBytes) / 2
	return Cursor{rest: r.Rest(), left: n}
}

// Next advances to the next field, and reports whether there is one.
func (c *Cursor) Next() bool {
	if c.left == 0 {
		return false
	}
	c.left--
	rest := c.rest
	head, size := shortItemSize(rest)
	if size == 0 {
		head, size = object.ItemSize(rest)
	}
	_, valueSize := shortItemSize(rest[size:])
	if valueSize == 0 {
		_, valueSize = object.ItemSize(rest[size:])
	}
	if size == 0 || valueSize == 0 {
		c.left = 0
		return false
	}

	end := size + valueSize
	c.Entry, c.Name, c.Value, c.rest = rest[:end:end], rest[head:size:size], rest[size:end:end], rest[end:]
	return true
}

// TextOf returns the content of a text that a Cursor has found. Unlike value.AsText, it does not validate the
// text again.
func TextOf(enc []byte) []byte {
	if info := enc[0] & 0x1f; info >= 24 {
		return enc[1+1<<(info-24):]
	}
	return enc[1:]
}

// shortItemSize is like object.ItemSize if b begins with a CBOR text of up to 255 bytes. For any other CBOR
// item it returns zeros. It is small enough to be inlined.
func shortItemSize(b []byte) (head, size int) {
	if len(b) == 0 {
		return 0, 0
	}
	if n := int(b[0] - 0x60); n < 24 && n < len(b) {
		return 1, 1 + n
	}
	if b[0] == 0x78 && len(b) > 1 && 2+int(b[1]) <= len(b) {
		return 2, 2 + int(b[1])
	}
	return 0, 0
}

// VersionOf returns the hash that [Version] computes for a row, as a slice.
func VersionOf(row []byte) []byte {
	h := Version(row)
	return h[:]
}

// ByName returns the encoded values of a row by the names of their fields, as slices of row.
func ByName(row []byte) map[string][]byte {
	fields := map[string][]byte{}
	for name, v := range Fields(row) {
		fields[string(name)] = v
	}
	return fields
}
