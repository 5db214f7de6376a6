package table

import (
	"iter"

	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Limits of a row.
const (
	MaxRowBytes   = rowcodec.MaxBytes // of an encoded row, in which long values have their names alone
	ShortRowBytes = rowcodec.ShortBytes
)

// ErrRowTooLarge is wrapped when a row is above a limit.
var ErrRowTooLarge = rowcodec.ErrTooLarge

// Finder looks up fields of rows, those of one row in the order of their names.
type Finder = rowcodec.Finder

// CheckRow says whether row is an encoded row within the limits.
func CheckRow(row []byte) error { return rowcodec.Check(row) }

// AppendRow appends the encoded row of fields, which ascend by name. It fails with
// ErrRowTooLarge, or if names do not ascend or values are no stored values.
func AppendRow(dst []byte, fields []value.Field) ([]byte, error) { return rowcodec.Append(dst, fields) }

// Fields returns the names and encoded values of a row, in order, as slices of row.
func Fields(row []byte) iter.Seq2[[]byte, []byte] { return rowcodec.Fields(row) }

// FieldList returns the fields of a row, in order. Values are slices of row.
func FieldList(row []byte) []value.Field { return rowcodec.List(row) }

// FieldCount returns the number of fields of a row.
func FieldCount(row []byte) int { return rowcodec.Count(row) }

// Lookup returns the encoded value of a field, a slice of row, and whether it is there.
func Lookup(row []byte, name string) ([]byte, bool) { return rowcodec.Lookup(row, name) }

// Version returns the hash by which preconditions name a row as a whole.
func Version(row []byte) [value.HashSize]byte { return rowcodec.Version(row) }
