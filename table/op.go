package table

import (
	"aergo/repo/object"
	"aergo/table/operation"
	"aergo/table/roweffect"
)

type (
	// Code is the kind of an operation.
	Code = operation.Code
	// Flags modify the preconditions of an operation.
	Flags = operation.Flags
	// Op is one table operation.
	Op = operation.Op
	// Arg is one field of an operation.
	Arg = operation.Arg
	// Dict holds the names that the transactions in one chunk of a batch refer to by index, prepared for
	// decoding.
	Dict = operation.Dict
	// Decoder reads payloads into operations.
	Decoder = operation.Decoder
	// Namer returns the index of a name in a chunk's dictionary.
	Namer = operation.Namer
	// Builder encodes operations into the payload of a transaction.
	Builder = operation.Builder
	// Template encodes payloads that each insert one row with the same fields into the same table.
	Template = operation.Template
)

// The operation codes: see package operation.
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

// The flags: see package operation.
const (
	Create = operation.Create
	Exact  = operation.Exact
	Force  = operation.Force
)

// Limits of a transaction.
const (
	MaxOps    = operation.MaxOps
	MaxFields = operation.MaxFields
)

var (
	// ErrTooManyOps is wrapped when a transaction exceeds MaxOps or object.MaxPayloadBytes.
	ErrTooManyOps = operation.ErrTooManyOps
	// ErrNoRow is wrapped when an operation or effect needs a row that does not exist.
	ErrNoRow = roweffect.ErrNoRow
)

// ParseCode returns the code with the given name, such as "put".
func ParseCode(name string) (Code, error) { return operation.ParseCode(name) }

// NewDict returns the [Dict] for decoding the transactions of a chunk, a stored part of a batch. names is the
// chunk's list of the names that its transactions refer to.
func NewDict(names []string) *Dict { return operation.NewDict(names) }

// NewDecoder returns a decoder for payloads that refer to table and field names by their indices in dict.
func NewDecoder(dict *Dict) *Decoder { return operation.NewDecoder(dict) }

// A ChunkDecoder decodes the transactions of one chunk after another. The zero value is ready for use.
type ChunkDecoder struct {
	chunk   *object.Chunk
	decoder *Decoder
}

// Decode returns the operations of a transaction of a chunk, which are valid until the next call. A contract
// call has none.
func (d *ChunkDecoder) Decode(tx *object.Transaction, in *object.Chunk) ([]Op, error) {
	if tx.Kind != object.TransactionOperations {
		return nil, nil
	}
	if in != d.chunk {
		d.chunk, d.decoder = in, NewDecoder(NewDict(in.Names))
	}
	return d.decoder.Decode(tx.Payload)
}

// NewBuilder returns a builder of payloads that refer to table and field names by their indices in names.
func NewBuilder(names Namer) *Builder { return operation.NewBuilder(names) }

// NewTemplate returns a template whose payloads refer to table and field names by their indices in names.
func NewTemplate(names Namer, table string, fields []string) (*Template, error) {
	return operation.NewTemplate(names, table, fields)
}
