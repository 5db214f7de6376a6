package table

import (
	"aergo/table/operation"
	"aergo/table/roweffect"
)

type (
	// Code says what an operation does.
	Code = operation.Code
	// Flags change how an operation is taken.
	Flags = operation.Flags
	// Op is one table operation.
	Op = operation.Op
	// Arg is one field of an operation.
	Arg = operation.Arg
	// Dict is the dictionary of names of a chunk, prepared for decoding.
	Dict = operation.Dict
	// Decoder reads payloads into operations.
	Decoder = operation.Decoder
	// Namer gives names their indices in a chunk's dictionary.
	Namer = operation.Namer
	// Builder encodes operations into payloads.
	Builder = operation.Builder
	// Template encodes many payloads of one insert each into the same fields of the same table.
	Template = operation.Template
)

// The operations, as package operation has them.
const (
	Put     = operation.Put
	Insert  = operation.Insert
	Replace = operation.Replace
	Del     = operation.Del
	Incr    = operation.Incr
	Append  = operation.Append
	Remove  = operation.Remove
	Define  = operation.Define
)

// The flags, as package operation has them.
const (
	Create = operation.Create
	Exact  = operation.Exact
	Force  = operation.Force
)

// Limits of a transaction.
const (
	MaxOps        = operation.MaxOps
	MaxTupleBytes = operation.MaxTupleBytes
	MaxFields     = operation.MaxFields
)

var (
	// ErrTooManyOps is wrapped when a transaction is above MaxOps or object.MaxPayloadBytes.
	ErrTooManyOps = operation.ErrTooManyOps
	// ErrNoRow is wrapped when an effect changes the fields of a row that is not there.
	ErrNoRow = roweffect.ErrNoRow
)

// ParseCode returns the operation of a name.
func ParseCode(name string) (Code, error) { return operation.ParseCode(name) }

// NewDict prepares the names of a chunk.
func NewDict(names []string) *Dict { return operation.NewDict(names) }

// NewDecoder returns a decoder of payloads that refer to dict.
func NewDecoder(dict *Dict) *Decoder { return operation.NewDecoder(dict) }

// NewBuilder returns a builder of payloads that refer to names.
func NewBuilder(names Namer) *Builder { return operation.NewBuilder(names) }

// NewTemplate returns a template whose payloads refer to names.
func NewTemplate(names Namer, table string, fields []string) (*Template, error) {
	return operation.NewTemplate(names, table, fields)
}
