package value

import (
	"fmt"
	"slices"

	"aergo/internal/hint"
)

// Type is the type of a table's column.
type Type uint8

// The column types. Schemas store their names, not their numbers.
const (
	TypeAny Type = iota
	TypeBool
	TypeInteger
	TypeDecimal
	TypeText
	TypeBytes
	TypeList
	TypeFile
	TypeDate // this and the next three types hold texts: see date.go
	TypeTime
	TypeTimestamp
	TypeTimestampZ
	typeCount = iota
)

var typeNames = [typeCount]string{
	"any", "bool", "integer", "decimal", "text", "bytes", "list", "file", "date", "time", "timestamp", "timestamptz",
}

func (t Type) String() string {
	if t < typeCount {
		return typeNames[t]
	}
	return fmt.Sprintf("type %d", uint8(t))
}

// ParseType returns the type with the given name.
func ParseType(name string) (Type, error) {
	if i := slices.Index(typeNames[:], name); i >= 0 {
		return Type(i), nil
	}
	return 0, hint.With(
		fmt.Errorf("type %.40q: %w: want any, bool, integer, decimal, text, date, time, timestamp, timestamptz, bytes, list or file",
			name, ErrSyntax),
		"use one of these types; any accepts every value")
}

// IsNumber reports whether the type is integer or decimal.
func (t Type) IsNumber() bool { return t == TypeInteger || t == TypeDecimal }

// IsDate reports whether the type is date, time, timestamp or timestamptz.
func (t Type) IsDate() bool { return t >= TypeDate && t <= TypeTimestampZ }

// HasExceptions reports whether a column of the type can hold exceptions, which is true for numbers, bools
// and dates.
func (t Type) HasExceptions() bool { return t == TypeBool || t.IsNumber() || t.IsDate() }

// IsException reports whether an encoded value is an exception in a column of type t: a text that does not
// fit, such as n/a among prices.
func (t Type) IsException(enc []byte) bool {
	return t.HasExceptions() && NatureOf(enc) == KindText && !t.Fits(enc)
}

// Join returns the narrowest type for a column that holds values of both types. Numbers, bools and dates fit
// a text column, where they are shown as texts.
func (t Type) Join(u Type) Type {
	t, u = min(t, u), max(t, u)
	switch {
	case t == u:
		return t
	case t == TypeInteger && u == TypeDecimal:
		return TypeDecimal
	case t == TypeDate && u == TypeTimestamp:
		return TypeTimestamp
	case (t == TypeText || t.HasExceptions()) && (u == TypeText || u.HasExceptions()):
		return TypeText
	}
	return TypeAny
}

// Fits reports whether a column of type t may hold an encoded value. Null and absent fit every type, an
// integer fits decimal, a date fits timestamp, and everything fits any. Dates fit only in their canonical
// form.
func (t Type) Fits(enc []byte) bool {
	k := NatureOf(enc)
	switch {
	case k == KindInvalid:
		return false
	case t == TypeAny || k == KindNull || k == KindAbsent:
		return true
	}
	switch t {
	case TypeBool:
		return k == KindBool
	case TypeInteger:
		return k == KindInteger
	case TypeDecimal:
		return k == KindInteger || k == KindDecimal
	case TypeText:
		return k == KindText
	case TypeBytes:
		return k == KindBytes
	case TypeList:
		return k == KindList
	case TypeFile:
		return k == KindFile
	case TypeDate, TypeTime, TypeTimestamp, TypeTimestampZ:
		return fitsDate(t, enc)
	}
	return false
}
