package pgtype

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
	"aergo/sql/pgtype/pgjson"
)

// Value is a value of some Type, which the caller knows. It is never changed. Its Go type is:
//
//	nil                  NULL
//	bool, []byte         boolean, bytea
//	int64                integers, oid, xid and the reg* types
//	float64              real and double precision
//	numeric.Number       numeric
//	datetime.Date, ...   date, time, both timestamps, interval
//	*pgjson.Node         jsonb
//	netip.Prefix         inet
//	Label                enum types
//	Array, Record        arrays and vectors, rows
//	string               all others; a uuid is in its canonical form
type Value = any

const (
	// MaxTextBytes bounds a text that a function builds.
	MaxTextBytes = 16 << 20
	// MaxArrayElements bounds an array.
	MaxArrayElements = 1 << 20

	codeUndefinedFunction = "42883"
	codeNullNotAllowed    = "22004"
)

// Array is an array with one dimension.
type Array struct {
	Lower    int64 // the subscript of the first element: usually 1, and 0 in a vector
	Elements []Value
}

// Record is a Postgres value that holds a whole row. Records of the same row type share one Fields slice.
type Record struct {
	Fields []Field
	Values []Value
}

// Field is a column of a Record.
type Field struct {
	Name string
	Type Type
}

// Env holds the session state on which values and functions depend.
type Env struct {
	Zone                   *time.Location // nil for UTC
	Transaction, Statement time.Time      // the start times of the transaction and the statement
	Catalog                Catalog        // may be nil
	IsISOInterval          bool           // IntervalStyle is iso_8601
	IsDayFirst             bool           // DateStyle is DMY
	IsYearFirst            bool           // DateStyle is YMD
	Random                 *rand.ChaCha8  // for random and gen_random_uuid; nil for a nondeterministic source
}

func (e *Env) randomBits() uint64 {
	if e == nil || e.Random == nil {
		return rand.Uint64()
	}
	return e.Random.Uint64()
}

// Catalog names the objects that values of the reg* types refer to, and defines the enum types.
type Catalog interface {
	Name(t Type, oid int64) string
	Find(t Type, name string) (int64, error)
	// Enum returns the definition of an enum type, or nil if there is none.
	Enum(t Type) (*Enum, error)
}

// zoneOf returns the zone in which values of a type are shown, which is nil unless it is timestamptz.
func (e *Env) zoneOf(t Type) *time.Location {
	switch {
	case t != TimestampZ:
		return nil
	case e == nil || e.Zone == nil:
		return time.UTC
	}
	return e.Zone
}

func (e *Env) session() datetime.Session {
	s := datetime.Session{Zone: e.zoneOf(TimestampZ), IsDayFirst: e != nil && e.IsDayFirst, IsYearFirst: e != nil && e.IsYearFirst}
	if e != nil && !e.Transaction.IsZero() {
		s.Now = datetime.FromGo(e.Transaction)
	} else {
		s.Now = datetime.FromGo(time.Now())
	}
	return s
}

// LoadZone returns a time zone as SET TIME ZONE names it.
func LoadZone(name string) (zone *time.Location, err error) {
	defer pgparse.Catch(&err)
	return datetime.FindSessionZone(name), nil
}

func invalidArgument(format string, args ...any) error {
	return pgparse.Errorf(pgparse.CodeInvalidArgument, format, args...)
}

func checkTextBytes[N int | int64](n N) {
	if n > MaxTextBytes {
		panic(pgparse.Errorf(pgparse.CodeLimit, "a value is longer than %d MiB", MaxTextBytes>>20))
	}
}

func checkElements(n int) {
	if n > MaxArrayElements {
		panic(pgparse.Errorf(pgparse.CodeLimit, "an array has more than %d elements", MaxArrayElements))
	}
}

// ArrayOf returns the array of some elements.
func ArrayOf[T any](elements ...T) Array {
	return Array{Lower: 1, Elements: lists.Map(elements, func(e T) Value { return e })}
}

func (a Array) upper() int64 { return a.Lower + int64(len(a.Elements)) - 1 }

// At returns the element with a subscript, or NULL if there is none.
func (a Array) At(i int64) Value {
	if i < a.Lower || i > a.upper() {
		return nil
	}
	return a.Elements[i-a.Lower]
}

// Slice returns the elements with subscripts from low to high.
func (a Array) Slice(low, high int64) Array {
	low, high = max(low, a.Lower), min(high, a.upper())
	if low > high {
		return Array{Lower: 1}
	}
	return Array{Lower: 1, Elements: slices.Clip(a.Elements[low-a.Lower : high-a.Lower+1])}
}

// Comparer returns the comparison function for values of a type. NULL sorts last.
func Comparer(t Type) (func(a, b Value) int, error) {
	if t == JSON || t.Element() == JSON {
		return nil, pgparse.Errorf(codeUndefinedFunction, "could not identify an equality operator for type %s", t).
			WithHint("cast the value to jsonb")
	}
	return func(a, b Value) int { return compare(t, a, b) }, nil
}

func compare(t Type, a, b Value) int {
	if a == nil || b == nil {
		return compareBools(a == nil, b == nil)
	}
	switch a := a.(type) {
	case int64:
		return cmp.Compare(a, b.(int64))
	case string:
		return strings.Compare(t.significant(a), t.significant(b.(string)))
	case bool:
		return compareBools(a, b.(bool))
	case float64:
		return cmp.Compare(-b.(float64), -a) // negated, so that NaN is the largest
	case numeric.Number:
		return a.Cmp(b.(numeric.Number))
	case []byte:
		return bytes.Compare(a, b.([]byte))
	case datetime.Date:
		return cmp.Compare(a, b.(datetime.Date))
	case datetime.Time:
		return cmp.Compare(a, b.(datetime.Time))
	case datetime.Timestamp:
		return cmp.Compare(a, b.(datetime.Timestamp))
	case datetime.Interval:
		return a.Cmp(b.(datetime.Interval))
	case Label:
		return cmp.Compare(a.Rank, b.(Label).Rank)
	case netip.Prefix:
		return compareInets(a, b.(netip.Prefix))
	case *pgjson.Node:
		return pgjson.Compare(a, b.(*pgjson.Node))
	case Array:
		b, element := b.(Array), t.Element()
		order := slices.CompareFunc(a.Elements, b.Elements, func(a, b Value) int { return compare(element, a, b) })
		if order != 0 || len(a.Elements) == 0 {
			return order
		}
		return cmp.Compare(a.Lower, b.Lower)
	}
	return compareRecords(a.(Record), b.(Record))
}

// compareRecords compares records field by field. It panics with a *pgparse.Error if their field types
// differ, which is known only at run time.
func compareRecords(a, b Record) int {
	if !slices.EqualFunc(a.Fields, b.Fields, func(a, b Field) bool { return a.Type == b.Type }) {
		panic(pgparse.Errorf(pgparse.CodeTypeMismatch, "cannot compare rows with dissimilar column types"))
	}
	for i, field := range a.Fields {
		if order := compare(field.Type, a.Values[i], b.Values[i]); order != 0 {
			return order
		}
	}
	return 0
}

// significant returns the part of a text that counts in comparisons: the padding of a char(n) does not.
func (t Type) significant(text string) string {
	if t == BPChar {
		return strings.TrimRight(text, " ")
	}
	return text
}

func compareBools(a, b bool) int { return int(boolToInt(a) - boolToInt(b)) }

func boolToInt(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// AppendKey appends a hash key for v. Two values of a type have the same key if and only if they are equal or
// both NULL. No key is a prefix of another, so keys can be concatenated.
func AppendKey(dst []byte, t Type, v Value) []byte {
	if v == nil {
		return append(dst, 0)
	}
	dst = append(dst, 1)
	switch v := v.(type) {
	case int64:
		return binary.AppendVarint(dst, v)
	case string:
		v = t.significant(v)
		return append(binary.AppendVarint(dst, int64(len(v))), v...)
	case float64:
		if math.IsNaN(v) {
			v = math.NaN()
		} else if v == 0 {
			v = 0 // normalize -0
		}
		return binary.BigEndian.AppendUint64(dst, math.Float64bits(v))
	case numeric.Number:
		dst = v.Append(dst)
		if v.Scale() > 0 {
			dst = bytes.TrimSuffix(bytes.TrimRight(dst, "0"), []byte("."))
		}
		return append(dst, ';')
	case []byte:
		return append(binary.AppendVarint(dst, int64(len(v))), v...)
	case datetime.Interval:
		days, micros := v.Span()
		return binary.AppendVarint(binary.AppendVarint(dst, days), micros)
	case Label:
		return append(binary.AppendVarint(dst, int64(len(v.Text))), v.Text...)
	case *pgjson.Node:
		return v.AppendKey(dst)
	case Array:
		for _, element := range v.Elements {
			dst = AppendKey(dst, t.Element(), element)
		}
		return binary.AppendVarint(append(dst, 2), v.Lower*boolToInt(len(v.Elements) > 0))
	case Record:
		for i, field := range v.Fields {
			dst = AppendKey(dst, field.Type, v.Values[i])
		}
		return append(dst, 2)
	}
	return appendBinary(dst, nil, t, v)
}

// Size returns the approximate memory size of a value, in bytes.
func Size(v Value) int {
	var parts []Value
	size := 48
	switch v := v.(type) {
	case string:
		return 32 + len(v)
	case []byte:
		return 40 + len(v)
	case numeric.Number:
		return v.Size()
	case *pgjson.Node:
		return v.Size()
	case Array:
		parts = v.Elements
	case Record:
		parts = v.Values
	default:
		return 24
	}
	for _, part := range parts {
		size += Size(part)
	}
	return size
}
