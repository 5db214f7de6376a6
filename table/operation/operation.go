// Package operation defines the row operations that make up a transaction, and their binary encoding.
//
// It does not execute them: package table checks their preconditions and computes their effects.
package operation

import (
	"fmt"
	"slices"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// Code is the kind of an operation.
type Code uint8

// The operations. Numbers are part of the format.
const (
	Put     Code = 0 // set the listed fields, creating the row if it is absent
	Insert  Code = 1 // create the row, which must be absent
	Replace Code = 2 // replace all fields of the row
	Del     Code = 3 // delete the row
	Incr    Code = 4 // add a number to each listed field
	Append  Code = 5 // add an element to the list in each listed field, as to a set
	Remove  Code = 6 // remove an element from the list in each listed field
	Define  Code = 7 // like Put, on the table's schema row

	codeCount = 8
)

var codeNames = [codeCount]string{"put", "insert", "replace", "del", "incr", "append", "remove", "define"}

func (c Code) String() string {
	if c < codeCount {
		return codeNames[c]
	}
	return fmt.Sprintf("operation %d", uint8(c))
}

// ParseCode returns the code with the given name, such as "put".
func ParseCode(name string) (Code, error) {
	if i := slices.Index(codeNames[:], name); i >= 0 {
		return Code(i), nil
	}
	return 0, hint.With(fmt.Errorf("no operation is called %.40q: want put, insert, replace, del, incr, append, remove or define", name),
		"use one of these names; aergo apply --help shows the format of changes")
}

// IsDelta reports whether c changes fields relative to their current values, without a precondition.
func (c Code) IsDelta() bool { return c == Incr || c == Append || c == Remove }

// IsWholeRow reports whether c writes or deletes the row as a whole.
func (c Code) IsWholeRow() bool { return c == Insert || c == Replace || c == Del }

// IsFieldwise reports whether c sets individual fields, each with its own precondition.
func (c Code) IsFieldwise() bool { return c == Put || c == Define }

// Flags modify the preconditions of an operation.
type Flags uint8

// The flags of an operation. Their numeric values are part of the storage format.
const (
	// Create lets Incr, Append and Remove create a missing row.
	Create Flags = 1
	// Exact makes the operation fail, instead of becoming a no-op, if another transaction has already made
	// the same change. An exact Append requires the element to be absent, an exact Remove to be present.
	Exact Flags = 2
	// Force drops the preconditions of Put, Define, Insert, Replace and Del.
	Force Flags = 4
)

// Limits of a transaction.
const (
	MaxOps = 1 << 16
	// MaxTupleBytes is the length of the longest encoded row key.
	MaxTupleBytes = key.MaxTupleBytes
	// MaxFields is the maximum number of fields in an operation.
	MaxFields = 16 << 10
)

// Op is one table operation.
type Op struct {
	Code  Code
	Flags Flags
	Table string
	// Tuple is the row's key as package key encodes it; empty with Define.
	Tuple []byte
	// Key is the state key of the row. The decoder fills it in; a Builder does not read it.
	Key []byte
	// Fields is strictly ascending by name. It is empty for Del, and not empty for Incr, Append and Remove.
	Fields []Arg
	// SawRow, for Put and Define without Force, records whether the row existed when the author saw it.
	SawRow bool
	// RowSeen, for Replace and Del without Force, is the rowcodec.Version of the row that the author saw.
	RowSeen []byte

	table *entry // the table's dictionary entry; nil unless decoded
}

// Arg is one field of an operation.
type Arg struct {
	Name string
	// Value is the encoded operand. For Put and Define it may be the absent value, which unsets the field.
	// For Append and Remove it is a list element.
	Value []byte
	// Seen, for Put and Define, is the value.Seen hash of the value that the author saw, or nil if the field
	// was absent.
	Seen []byte

	entry *entry // the name's dictionary entry; nil unless decoded
}

// AppendName appends the encoded name.
func (a *Arg) AppendName(dst []byte) []byte {
	if a.entry != nil {
		return append(dst, a.entry.text...)
	}
	return object.AppendText(dst, a.Name)
}

// TypeUnit returns the name under which an access list refers to the field's type rather than its value (see
// execution.Access.Field). Declaring an access under this name makes Incr conflict with Append and Remove on
// the same field, although all three are deltas.
func (a *Arg) TypeUnit() string {
	if a.entry != nil {
		return a.entry.typeUnit
	}
	return a.Name + typeSuffix
}

const typeSuffix = "\x01type"

// SchemaKey returns the state key of the schema of the operation's table.
func (op *Op) SchemaKey() []byte {
	if op.table != nil {
		return op.table.schemaKey
	}
	k, err := key.Schema(op.Table)
	if err != nil {
		return nil
	}
	return k
}

// Name returns the name at index i of the dictionary, or false if i is out of range.
func (d *Dict) Name(i uint64) (string, bool) {
	if i >= uint64(len(d.entries)) {
		return "", false
	}
	return d.entries[i].name, true
}

// Rules returns the [Rules] that apply when the payload of a transaction is decoded with d.
func (d *Dict) Rules() Rules { return d.rules }

// Dict is the dictionary of names of a chunk, prepared for decoding. It is immutable and may be shared.
type Dict struct {
	entries []entry
	rules   Rules
	long    map[object.BlobRef]bool // the long values that the dictionary names
	files   map[object.FileRef]bool
}

// entry is a name from the name dictionary of a chunk of transactions, prepared for use as the name of either
// a table or a field.
type entry struct {
	name      string
	text      []byte // the name, encoded as a text
	typeUnit  string
	fieldErr  error // non-nil if the name is invalid for a field
	tableErr  error // non-nil if the name is invalid for a table
	rowPrefix []byte
	schemaKey []byte
}

// NewDict prepares the names of a chunk for decoding by the newest rules. An invalid name causes an error
// only when an operation uses it.
func NewDict(names []string) *Dict { return NewDictWithRules(names, Newest()) }

// NewDictWithRules is like NewDict, but decodes by the given rules.
func NewDictWithRules(names []string, rules Rules) *Dict {
	d := &Dict{entries: make([]entry, len(names)), rules: rules}
	for i, name := range names {
		e := &d.entries[i]
		if ref, ok := object.ParseBlobName(name); ok && rules.Long {
			lists.Put(&d.long, ref, true)
		}
		if ref, ok := object.ParseFileName(name); ok && rules.Long {
			lists.Put(&d.files, ref, true)
		}
		e.name = name
		e.tableErr = key.CheckTable(name)
		if e.tableErr == nil {
			e.rowPrefix = key.TablePrefix(name)
			e.schemaKey, e.tableErr = key.Schema(name)
		}
		e.fieldErr = value.CheckName(name)
		if e.fieldErr == nil {
			e.text = object.AppendText(nil, name)
			e.typeUnit = name + typeSuffix
		}
	}
	return d
}
