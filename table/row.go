package table

import (
	"iter"

	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Limits of a row.
const (
	MaxRowBytes   = rowcodec.MaxBytes   // size of an encoded row, in which a long value is only a reference
	ShortRowBytes = rowcodec.ShortBytes // size of an encoded row in edition 0
)

// ErrRowTooLarge is wrapped when a row exceeds a limit.
var ErrRowTooLarge = rowcodec.ErrTooLarge

// Finder speeds up repeated lookups in one row, if they are made in the order of the field names.
type Finder = rowcodec.Finder

// CheckRow returns an error unless row is a valid encoded row within the limits.
func CheckRow(row []byte) error { return rowcodec.Check(row) }

// AppendRow appends the encoded row of fields, which must be strictly ascending by name. It fails with
// ErrRowTooLarge, or if the order is wrong or a value cannot be stored.
func AppendRow(dst []byte, fields []value.Field) ([]byte, error) { return rowcodec.Append(dst, fields) }

// Fields returns the names and encoded values of a row, in order, as slices of row.
func Fields(row []byte) iter.Seq2[[]byte, []byte] { return rowcodec.Fields(row) }

// FieldList returns the fields of a row, in order. Values are slices of row.
func FieldList(row []byte) []value.Field { return rowcodec.List(row) }

// FieldCount returns the number of fields of a row.
func FieldCount(row []byte) int { return rowcodec.Count(row) }

// Lookup returns the encoded value of a field as a slice of row, and reports whether the field exists.
func Lookup(row []byte, name string) ([]byte, bool) { return rowcodec.Lookup(row, name) }

// Version returns the hash by which preconditions refer to a whole row.
func Version(row []byte) [value.HashSize]byte { return rowcodec.Version(row) }
