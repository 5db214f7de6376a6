package catalogexec

import (
	"cmp"
	"slices"

	"aergo/sql/pgparse"
)

// Type is the OID of a type of Postgres.
type Type uint32

// The types that have a meaning here.
const (
	Bool         Type = 16
	Bytea        Type = 17
	Char         Type = 18
	Name         Type = 19
	Int8         Type = 20
	Int2         Type = 21
	Int2Vector   Type = 22
	Int4         Type = 23
	RegProc      Type = 24
	Text         Type = 25
	OID          Type = 26
	OIDVector    Type = 30
	JSON         Type = 114
	Float4       Type = 700
	Float8       Type = 701
	Unknown      Type = 705 // of NULL, a string or a parameter, until something says which type it has
	NameArray    Type = 1003
	TextArray    Type = 1009
	BPChar       Type = 1042
	Varchar      Type = 1043
	Date         Type = 1082
	Time         Type = 1083
	Timestamp    Type = 1114
	TimestampZ   Type = 1184
	Numeric      Type = 1700
	RegProcedure Type = 2202
	RegClass     Type = 2205
	RegType      Type = 2206
	RecordType   Type = 2249
	JSONB        Type = 3802
	RegNamespace Type = 4089
	RegRole      Type = 4096
)

// Types for the arguments and results of functions.
const (
	Any        Type = 2276 // a value as it is
	AnyArray   Type = 2277
	AnyElement Type = 2283 // of the function's first argument, which is an array
	shown      Type = 1    // any value, as the text that shows it
	inJSON     Type = 2    // any value, as JSON
)

// class is how the values of a type are held.
type class uint8

const (
	opaque   class = iota // a string that nothing is done with
	booleans              // bool
	integers              // int64
	objects               // int64, shown by its name
	numbers               // decimal.Number
	texts                 // string
	jsons                 // string
	arrays                // Array
	records               // Record
)

// TypeInfo is what pg_type says about a type.
type TypeInfo struct {
	OID      Type
	Array    Type // whose elements have this type; 0 if there is none
	Name     string
	Standard string // its name in standard SQL, if that differs
	Bytes    int    // of a value, -1 if that varies
	Category string // as typcategory has it
	class    class
}

var builtin = [...]TypeInfo{
	{Bool, 1000, "bool", "boolean", 1, "B", booleans},
	{Bytea, 1001, "bytea", "", -1, "U", opaque},
	{Char, 1002, "char", `"char"`, 1, "Z", texts},
	{Name, NameArray, "name", "", 64, "S", texts},
	{Int8, 1016, "int8", "bigint", 8, "N", integers},
	{Int2, 1005, "int2", "smallint", 2, "N", integers},
	{Int2Vector, 1006, "int2vector", "", -1, "A", arrays},
	{Int4, 1007, "int4", "integer", 4, "N", integers},
	{RegProc, 1008, "regproc", "", 4, "N", objects},
	{Text, TextArray, "text", "", -1, "S", texts},
	{OID, 1028, "oid", "", 4, "N", integers},
	{28, 1011, "xid", "", 4, "U", integers},
	{OIDVector, 1013, "oidvector", "", -1, "A", arrays},
	{JSON, 199, "json", "", -1, "U", jsons},
	{142, 143, "xml", "", -1, "U", opaque},
	{194, 0, "pg_node_tree", "", -1, "Z", texts},
	{Float4, 1021, "float4", "real", 4, "N", numbers},
	{Float8, 1022, "float8", "double precision", 8, "N", numbers},
	{Unknown, 0, "unknown", "", -2, "X", texts},
	{790, 791, "money", "", 8, "N", opaque},
	{869, 1041, "inet", "", -1, "I", opaque},
	{1033, 1034, "aclitem", "", 12, "U", texts},
	{BPChar, 1014, "bpchar", "character", -1, "S", texts},
	{Varchar, 1015, "varchar", "character varying", -1, "S", texts},
	{Date, 1182, "date", "", 4, "D", opaque},
	{Time, 1183, "time", "time without time zone", 8, "D", opaque},
	{Timestamp, 1115, "timestamp", "timestamp without time zone", 8, "D", opaque},
	{TimestampZ, 1185, "timestamptz", "timestamp with time zone", 8, "D", opaque},
	{1186, 1187, "interval", "", 16, "T", opaque},
	{1266, 1270, "timetz", "time with time zone", 12, "D", opaque},
	{1560, 1561, "bit", "", -1, "V", opaque},
	{1562, 1563, "varbit", "bit varying", -1, "V", opaque},
	{Numeric, 1231, "numeric", "", -1, "N", numbers},
	{RegProcedure, 2207, "regprocedure", "", 4, "N", objects},
	{RegClass, 2210, "regclass", "", 4, "N", objects},
	{RegType, 2211, "regtype", "", 4, "N", objects},
	{RecordType, 2287, "record", "", -1, "P", records},
	{2278, 0, "void", "", 4, "P", opaque},
	{2279, 0, "trigger", "", 4, "P", opaque},
	{2950, 2951, "uuid", "", 16, "U", opaque},
	{3220, 3221, "pg_lsn", "", 8, "U", opaque},
	{JSONB, 3807, "jsonb", "", -1, "U", jsons},
	{RegNamespace, 4090, "regnamespace", "", 4, "N", objects},
	{RegRole, 4097, "regrole", "", 4, "N", objects},
}

// Types returns all types except array types.
func Types() []TypeInfo { return slices.Clone(builtin[:]) }

// Info returns what is known of a type. Its OID is 0 if there is no such type.
func (t Type) Info() TypeInfo {
	for i := range builtin {
		switch b := &builtin[i]; {
		case b.OID == t:
			return *b
		case b.Array == t && t != 0:
			return TypeInfo{t, 0, "_" + b.Name, b.OID.String() + "[]", -1, "A", arrays}
		}
	}
	return TypeInfo{}
}

// String returns the name of a type in standard SQL.
func (t Type) String() string {
	info := t.Info()
	return cmp.Or(info.Standard, info.Name)
}

// TypeOf returns the type that a statement names, 0 if there is none.
func TypeOf(named *pgparse.Type) Type {
	for i := range builtin {
		switch b := &builtin[i]; {
		case b.Name == named.Name && !named.IsArray:
			return b.OID
		case b.Name == named.Name, len(named.Name) > 1 && named.Name[0] == '_' && named.Name[1:] == b.Name:
			return b.Array
		}
	}
	return 0
}

// Element returns the element type of an array type, or 0 for other types.
func (t Type) Element() Type {
	switch t {
	case 0:
		return 0
	case Int2Vector:
		return Int2
	case OIDVector:
		return OID
	}
	for i := range builtin {
		if builtin[i].Array == t {
			return builtin[i].OID
		}
	}
	return 0
}

// arrayOf returns the type of arrays of a type.
func arrayOf(t Type) Type {
	if t == Unknown {
		return TextArray
	}
	if array := t.Info().Array; array != 0 {
		return array
	}
	panic(pgparse.Unsupported("arrays of %s", t))
}

func (t Type) class() class {
	for i := range builtin {
		if builtin[i].OID == t {
			return builtin[i].class
		} else if builtin[i].Array == t && t != 0 {
			return arrays
		}
	}
	return opaque
}

// IsObject reports whether values of a type are OIDs that are shown by the names of their objects.
func (t Type) IsObject() bool { return t.class() == objects }

func (t Type) isInteger() bool { return t.class() == integers || t.class() == objects }

// commonType returns the type that values of two types become where they meet.
func commonType(a, b Type) Type {
	rank := func(t Type) int {
		if t.IsObject() {
			t = RegClass
		}
		return slices.Index([]Type{Int2, Int4, Int8, OID, RegClass, Numeric, Float4, Float8}, t)
	}

	switch x, y := a.class(), b.class(); {
	case a == b || b == Unknown:
		return a
	case a == Unknown:
		return b
	case x == texts && y == texts:
		return Text
	case x == arrays && y == arrays:
		return arrayOf(commonType(a.Element(), b.Element()))
	case (a.isInteger() || x == numbers) && (b.isInteger() || y == numbers):
		if rank(a) >= rank(b) {
			return a
		}
		return b
	}
	panic(pgparse.Errorf(pgparse.CodeTypeMismatch, "the types %s and %s do not match", a, b))
}

// defaultColumnsToText returns columns in which text stands for the types that nothing has decided.
func defaultColumnsToText(columns []Column) []Column {
	columns = slices.Clone(columns)
	for i := range columns {
		if columns[i].Type == Unknown {
			columns[i].Type = Text
		}
	}
	return columns
}
