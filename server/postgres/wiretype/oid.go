// Package wiretype names the types of Postgres, and converts aergo's values to and from their text and
// binary wire formats. It knows no messages and no statements. NULL has no wire format: callers handle it.
package wiretype

import (
	"errors"
	"strconv"

	"aergo/internal/hint"
	"aergo/table/value"
)

// OID is the number by which Postgres knows a type.
type OID uint32

// The types. Values of others travel as texts.
const (
	Bool       OID = 16
	Bytea      OID = 17
	Char       OID = 18
	Name       OID = 19
	Int8       OID = 20
	Int2       OID = 21
	Int2Vector OID = 22
	Int4       OID = 23
	Text       OID = 25
	Oid        OID = 26 // the name OID is taken
	JSON       OID = 114
	Float4     OID = 700
	Float8     OID = 701
	Unknown    OID = 705
	BPChar     OID = 1042
	Varchar    OID = 1043
	Date       OID = 1082
	Time       OID = 1083
	Timestamp  OID = 1114
	TimestampZ OID = 1184
	Numeric    OID = 1700
	UUID       OID = 2950
	JSONB      OID = 3802
)

// ErrMisfit is wrapped by errors about values that do not fit a type.
var ErrMisfit = hint.With(errors.New("not a value of type"), "check the value and the type of that parameter")

// facts are what is known of a type.
type facts struct {
	oid, array OID
	name       string
	sizeBytes  int16 // -1 if that differs
	typ        value.Type
}

var types = [...]facts{
	{Int8, 1016, "bigint", 8, value.TypeInteger},
	{Text, 1009, "text", -1, value.TypeText},
	{Numeric, 1231, "numeric", -1, value.TypeDecimal},
	{Bool, 1000, "boolean", 1, value.TypeBool},
	{Date, 1182, "date", 4, value.TypeDate},
	{Time, 1183, "time", 8, value.TypeTime},
	{Timestamp, 1115, "timestamp", 8, value.TypeTimestamp},
	{TimestampZ, 1185, "timestamptz", 8, value.TypeTimestampZ},
	{Bytea, 1001, "bytea", -1, value.TypeBytes},
	{JSON, 199, "json", -1, value.TypeList},
	{JSONB, 3807, "jsonb", -1, value.TypeList},
	{Int2, 1005, "smallint", 2, value.TypeInteger},
	{Int4, 1007, "integer", 4, value.TypeInteger},
	{Oid, 1028, "oid", 4, value.TypeInteger},
	{Float4, 1021, "real", 4, value.TypeDecimal},
	{Float8, 1022, "double precision", 8, value.TypeDecimal},
	{Char, 1002, `"char"`, 1, value.TypeText},
	{Name, 1003, "name", 64, value.TypeText},
	{BPChar, 1014, "character", -1, value.TypeText},
	{Varchar, 1015, "character varying", -1, value.TypeText},
	{UUID, 2951, "uuid", 16, value.TypeText},
	{1033, 1034, "aclitem", 12, value.TypeText},
}

// Of returns the type that clients are told for a type of aergo's. Files and columns of any values are text.
func Of(typ value.Type) OID {
	for i := range types {
		if types[i].typ == typ {
			return types[i].oid
		}
	}
	return Text
}

func (o OID) facts() *facts {
	for i := range types {
		if types[i].oid == o {
			return &types[i]
		}
	}
	return nil
}

// Element returns the element type of an array type, or 0 for other types.
func (o OID) Element() OID {
	for i := range types {
		if types[i].array == o {
			return types[i].oid
		}
	}
	return 0
}

// Type returns the type that values of o have in aergo.
func (o OID) Type() value.Type {
	if f := o.facts(); f != nil {
		return f.typ
	}
	if o.Element() != 0 {
		return value.TypeList
	}
	return value.TypeText
}

// SizeBytes returns the length that all values of the type have, -1 if there is none.
func (o OID) SizeBytes() int16 {
	if f := o.facts(); f != nil {
		return f.sizeBytes
	}
	return -1
}

// String returns the name of the type.
func (o OID) String() string {
	if f := o.facts(); f != nil {
		return f.name
	}
	if e := o.Element(); e != 0 {
		return e.String() + "[]"
	}
	return strconv.FormatUint(uint64(o), 10)
}
