// Package pgtype implements the types of PostgreSQL 15: their values, text and binary formats, casts,
// operators, functions and aggregates, the rules for choosing among overloads, and how aergo stores each
// type.
//
// Every operation gives either the same result as Postgres or an error with an SQLSTATE, which is 0A000 for
// unimplemented features. Texts sort by their bytes, as in the collation C.UTF-8, and arrays have one
// dimension. The package knows nothing of statements or tables. Internally, code fails by panicking with a
// *pgparse.Error, which the exported functions recover and return.
package pgtype

import (
	"cmp"
	"slices"
	"strconv"
	"sync"
)

// Type is the OID of a type.
type Type uint32

// The Postgres types that a value can have, numbered by their OIDs.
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
	XID          Type = 28
	OIDVector    Type = 30
	JSON         Type = 114
	NodeTree     Type = 194
	Float4       Type = 700
	Float8       Type = 701
	Unknown      Type = 705 // the type of NULL, a string or a parameter until its context decides
	Inet         Type = 869
	NameArray    Type = 1003
	Int2Array    Type = 1005
	Int4Array    Type = 1007
	TextArray    Type = 1009
	Int8Array    Type = 1016
	OIDArray     Type = 1028
	ACLItem      Type = 1033
	BPChar       Type = 1042
	Varchar      Type = 1043
	Date         Type = 1082
	Time         Type = 1083
	Timestamp    Type = 1114
	TimestampZ   Type = 1184
	Interval     Type = 1186
	Numeric      Type = 1700
	RegProcedure Type = 2202
	RegClass     Type = 2205
	RegType      Type = 2206
	RecordType   Type = 2249
	Void         Type = 2278
	UUID         Type = 2950
	JSONB        Type = 3802
	RegNamespace Type = 4089
	RegRole      Type = 4096
)

// The pseudo-types, which appear only in the signatures of functions.
const (
	Any                Type = 2276 // each argument keeps its own type
	AnyArray           Type = 2277
	AnyElement         Type = 2283 // one type throughout a call
	anyNonArray        Type = 2776
	anyEnum            Type = 3500
	AnyCompatible      Type = 5077 // the common type of the arguments
	AnyCompatibleArray Type = 5078
)

// Info holds the pg_type entry of a type.
type Info struct {
	OID         Type
	Array       Type // the array type with these elements; 0 if there is none
	Name        string
	Standard    string // the name in standard SQL, if different
	Bytes       int    // the size of a value; negative if it varies
	Category    string // as in pg_type.typcategory
	IsPreferred bool   // the type is preferred within its category when overloads tie
}

var builtin = [...]Info{
	{Bool, 1000, "bool", "boolean", 1, "B", true},
	{Bytea, 1001, "bytea", "", -1, "U", false},
	{Char, 1002, "char", `"char"`, 1, "Z", false},
	{Name, NameArray, "name", "", 64, "S", false},
	{Int8, Int8Array, "int8", "bigint", 8, "N", false},
	{Int2, Int2Array, "int2", "smallint", 2, "N", false},
	{Int2Vector, 1006, "int2vector", "", -1, "A", false},
	{Int4, Int4Array, "int4", "integer", 4, "N", false},
	{RegProc, 1008, "regproc", "", 4, "N", false},
	{Text, TextArray, "text", "", -1, "S", true},
	{OID, OIDArray, "oid", "", 4, "N", true},
	{XID, 1011, "xid", "", 4, "U", false},
	{OIDVector, 1013, "oidvector", "", -1, "A", false},
	{JSON, 199, "json", "", -1, "U", false},
	{142, 143, "xml", "", -1, "U", false},
	{NodeTree, 0, "pg_node_tree", "", -1, "Z", false},
	{Float4, 1021, "float4", "real", 4, "N", false},
	{Float8, 1022, "float8", "double precision", 8, "N", true},
	{Unknown, 0, "unknown", "", -2, "X", false},
	{790, 791, "money", "", 8, "N", false},
	{Inet, 1041, "inet", "", -1, "I", true},
	{ACLItem, 1034, "aclitem", "", 12, "U", false},
	{BPChar, 1014, "bpchar", "character", -1, "S", false},
	{Varchar, 1015, "varchar", "character varying", -1, "S", false},
	{Date, 1182, "date", "", 4, "D", false},
	{Time, 1183, "time", "time without time zone", 8, "D", false},
	{Timestamp, 1115, "timestamp", "timestamp without time zone", 8, "D", false},
	{TimestampZ, 1185, "timestamptz", "timestamp with time zone", 8, "D", true},
	{Interval, 1187, "interval", "", 16, "T", true},
	{1266, 1270, "timetz", "time with time zone", 12, "D", false},
	{1560, 1561, "bit", "", -1, "V", false},
	{1562, 1563, "varbit", "bit varying", -1, "V", true},
	{Numeric, 1231, "numeric", "", -1, "N", false},
	{RegProcedure, 2207, "regprocedure", "", 4, "N", false},
	{RegClass, 2210, "regclass", "", 4, "N", false},
	{RegType, 2211, "regtype", "", 4, "N", false},
	{RecordType, 2287, "record", "", -1, "P", false},
	{Void, 0, "void", "", 4, "P", false},
	{2279, 0, "trigger", "", 4, "P", false},
	{UUID, 2951, "uuid", "", 16, "U", false},
	{3220, 3221, "pg_lsn", "", 8, "U", false},
	{JSONB, 3807, "jsonb", "", -1, "U", false},
	{RegNamespace, 4090, "regnamespace", "", 4, "N", false},
	{RegRole, 4097, "regrole", "", 4, "N", false},
}

// typeEntry describes a type, and its element type if it is an array.
type typeEntry struct {
	Info
	element Type
}

// lazy holds a table that is built at its first use, so that a command which needs none starts quickly.
type lazy[T any] struct {
	once  sync.Once
	table T
}

func (l *lazy[T]) get(build func() T) T {
	l.once.Do(func() { l.table = build() })
	return l.table
}

var typeIndex = lazy[map[Type]typeEntry]{}

func typeEntries() map[Type]typeEntry { return typeIndex.get(indexTypes) }

func indexTypes() map[Type]typeEntry {
	all := map[Type]typeEntry{}
	for _, b := range builtin {
		all[b.OID] = typeEntry{b, map[Type]Type{Int2Vector: Int2, OIDVector: OID}[b.OID]}
		if b.Array != 0 {
			all[b.Array] = typeEntry{Info{b.Array, 0, "_" + b.Name, cmp.Or(b.Standard, b.Name) + "[]", -1, "A", false}, b.OID}
		}
	}
	return all
}

// Types returns all types except array types.
func Types() []Info { return slices.Clone(builtin[:]) }

// Info returns the description of a type. Its OID is 0 if there is no such type.
func (t Type) Info() Info { return t.entry().Info }

// String returns the name of a type in standard SQL.
func (t Type) String() string {
	info := t.Info()
	return cmp.Or(info.Standard, info.Name, strconv.Itoa(int(t)))
}

// Element returns the element type of an array type, or 0 for other types.
func (t Type) Element() Type { return t.entry().element }

// Array returns the type of arrays of t, or 0 if there is none.
func (t Type) Array() Type { return t.Info().Array }

// IsObject reports whether values of a type are OIDs that are shown by the names of their objects.
func (t Type) IsObject() bool {
	return t == RegProc || t == RegProcedure || t == RegClass || t == RegType || t == RegNamespace || t == RegRole
}

func (t Type) isInteger() bool { return t == Int2 || t == Int4 || t == Int8 }
func (t Type) isFloat() bool   { return t == Float4 || t == Float8 }
func (t Type) isString() bool  { return t == Text || t == Varchar || t == BPChar || t == Name }
func (t Type) isVector() bool  { return t == Int2Vector || t == OIDVector }
