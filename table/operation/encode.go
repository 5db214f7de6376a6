package operation

import (
	"fmt"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Namer returns the index of a name in a chunk's dictionary, and adds the name if it is new.
// *object.ChunkBuilder implements it.
type Namer interface {
	Name(name string) int
}

// ErrTooManyOps is wrapped when a transaction exceeds MaxOps or object.MaxPayloadBytes.
var ErrTooManyOps = problem.New("table.too-many-ops", "transaction is too large")

// Builder encodes operations into payloads. It reuses its memory.
type Builder struct {
	names Namer
	body  []byte
	count int
}

// NewBuilder returns a Builder of transaction payloads. A payload refers to table and field names by their
// indexes in a dictionary, which the argument names assigns.
func NewBuilder(names Namer) *Builder { return &Builder{names: names} }

// Reset begins a new transaction.
func (b *Builder) Reset() { b.body, b.count = b.body[:0], 0 }

// Count returns the number of operations so far.
func (b *Builder) Count() int { return b.count }

// Add appends an operation. If a Decoder would reject the operation, Add appends nothing and returns an
// error, which may wrap value.ErrType, value.ErrLimit or the like.
func (b *Builder) Add(op *Op) error {
	if err := checkOp(op); err != nil {
		return fmt.Errorf("%v: %w", op.Code, err)
	}
	if b.count == MaxOps {
		return fmt.Errorf("more than %d operations: %w", MaxOps, ErrTooManyOps)
	}
	from := len(b.body)
	b.body = b.appendOp(b.body, op)
	if len(b.body)+object.HeadSize(MaxOps) > object.MaxPayloadBytes {
		b.body = b.body[:from]
		return fmt.Errorf("operations above %d bytes: %w", object.MaxPayloadBytes, ErrTooManyOps)
	}
	b.count++
	return nil
}

// AppendPayload appends to dst the encoded array of the operations that have been added to b. This array is
// the payload of a transaction.
func (b *Builder) AppendPayload(dst []byte) []byte {
	return append(object.AppendArray(dst, b.count), b.body...)
}

func (b *Builder) appendOp(dst []byte, op *Op) []byte {
	dst = object.AppendArray(dst, 7)
	dst = object.AppendUint(dst, uint64(op.Code))
	dst = object.AppendUint(dst, uint64(op.Flags))
	dst = object.AppendUint(dst, uint64(b.names.Name(op.Table)))
	dst = object.AppendBytes(dst, op.Tuple)
	dst = object.AppendArray(dst, len(op.Fields))
	for i := range op.Fields {
		dst = object.AppendUint(dst, uint64(b.names.Name(op.Fields[i].Name)))
	}
	dst = object.AppendArray(dst, len(op.Fields))
	for i := range op.Fields {
		v := op.Fields[i].Value
		if len(v) == 0 {
			dst = value.AppendAbsent(dst)
			continue
		}
		if _, ref, long := value.AsLong(v); long {
			b.names.Name(ref.Name())
		}
		if ref, file := value.AsFile(v); file {
			b.names.Name(ref.Name())
		}
		dst = append(dst, v...)
	}
	return appendPreconditions(dst, op)
}

func appendPreconditions(dst []byte, op *Op) []byte {
	switch {
	case op.Flags&Force != 0, op.Code.IsDelta(), op.Code == Insert:
		return object.AppendArray(dst, 0)
	case op.Code.IsWholeRow():
		return object.AppendBytes(object.AppendArray(dst, 1), op.RowSeen)
	case !op.SawRow:
		return object.AppendUint(object.AppendArray(dst, 1), 0)
	}
	dst = object.AppendUint(object.AppendArray(dst, 1+len(op.Fields)), 1)
	for i := range op.Fields {
		dst = object.AppendBytes(dst, op.Fields[i].Seen)
	}
	return dst
}

// checkOp returns an error if op cannot be encoded.
func checkOp(op *Op) error {
	switch {
	case op.Code >= codeCount:
		return fmt.Errorf("no such operation")
	case op.Flags > Create|Exact|Force || !flagsFit(op.Code, op.Flags):
		return fmt.Errorf("flags %d do not fit", op.Flags)
	case op.Code == Del && len(op.Fields) > 0:
		return fmt.Errorf("it has fields")
	case op.Code.IsDelta() && len(op.Fields) == 0:
		return fmt.Errorf("it has no fields")
	case len(op.Fields) > MaxFields:
		return fmt.Errorf("%d fields: %w: at most %d", len(op.Fields), rowcodec.ErrTooLarge, MaxFields)
	}
	if err := key.CheckTable(op.Table); err != nil {
		return err
	}
	if err := checkOpKey(op); err != nil {
		return err
	}
	unforced := op.Flags&Force == 0
	if unforced && (op.Code == Replace || op.Code == Del) && len(op.RowSeen) != value.HashSize {
		return fmt.Errorf("row version of %d bytes, want %d", len(op.RowSeen), value.HashSize)
	}
	sizeBytes := object.HeadSize(uint64(2 * len(op.Fields)))
	for i := range op.Fields {
		arg := &op.Fields[i]
		if i > 0 && op.Fields[i-1].Name >= arg.Name {
			return fmt.Errorf("field %q does not ascend", arg.Name)
		}
		if err := checkArg(op.Code, arg); err != nil {
			return fmt.Errorf("field %q: %w", arg.Name, err)
		}
		sizeBytes += object.HeadSize(uint64(len(arg.Name))) + len(arg.Name) + max(len(arg.Value), 1)
	}
	if sizeBytes > rowcodec.MaxBytes {
		return rowcodec.TooLarge(sizeBytes, rowcodec.MaxBytes)
	}
	return nil
}

func checkOpKey(op *Op) error {
	switch {
	case op.Code == Define && len(op.Tuple) > 0:
		return fmt.Errorf("it has a key")
	case op.Code == Define:
		return nil
	case len(op.Tuple) > MaxTupleBytes:
		return fmt.Errorf("row key of %d bytes: %w: at most %d", len(op.Tuple), key.ErrTooLong, MaxTupleBytes)
	}
	return checkTuple(op.Tuple)
}

func checkArg(c Code, arg *Arg) error {
	if err := value.CheckName(arg.Name); err != nil {
		return err
	}
	if n := len(arg.Seen); n != 0 && n != value.HashSize {
		return fmt.Errorf("hash seen of %d bytes, want %d", n, value.HashSize)
	}
	switch {
	case c == Append || c == Remove:
		return value.CheckElement(arg.Value)
	case value.Absent(arg.Value) && c.IsFieldwise():
		return nil
	}
	err := value.CheckOperand(arg.Value)
	switch {
	case err != nil && value.Check(arg.Value) == nil: // a result, which the state could hold
		return hint.With(fmt.Errorf("a number of more than 77 digits: %w", value.ErrRange), "round the number, or store it as text")
	case err != nil:
		return err
	case value.Absent(arg.Value):
		return fmt.Errorf("it is absent: %w", value.ErrType)
	case c == Incr && !value.IsNumber(arg.Value):
		return fmt.Errorf("increment by %v: %w", value.KindOf(arg.Value), value.ErrType)
	}
	return nil
}

// Template is a fast path for imports. It encodes payloads that each insert one row with the same fields into
// the same table, and looks up the names only once.
type Template struct {
	head, fields []byte
	count        int
	nameBytes    int
}

// NewTemplate returns a [Template] that encodes transactions which insert rows with the given fields into a
// table. The encoded transactions refer to table and field names by the indexes that the argument names
// assigns, so names must not be reset while the template is in use. The fields must be strictly ascending.
func NewTemplate(names Namer, table string, fields []string) (*Template, error) {
	null := value.AppendNull(nil)
	op := Op{Code: Insert, Table: table, Tuple: key.Append(nil, key.Int(0))}
	t := &Template{count: len(fields)}
	for _, f := range fields {
		op.Fields = append(op.Fields, Arg{Name: f, Value: null})
		t.nameBytes += object.HeadSize(uint64(len(f))) + len(f)
	}
	if err := checkOp(&op); err != nil {
		return nil, fmt.Errorf("%v: %w", op.Code, err)
	}
	t.head = object.AppendArray(object.AppendArray(nil, 1), 7)
	t.head = object.AppendUint(object.AppendUint(t.head, uint64(Insert)), 0)
	t.head = object.AppendUint(t.head, uint64(names.Name(table)))
	t.fields = object.AppendArray(nil, len(fields))
	for _, f := range fields {
		t.fields = object.AppendUint(t.fields, uint64(names.Name(f)))
	}
	t.fields = object.AppendArray(t.fields, len(fields))
	return t, nil
}

// AppendPayload appends a payload that inserts one row. tuple is its encoded key, and values is the
// concatenation of one encoded value per field, in order and none absent. Only the sizes are checked; the
// rest is the caller's responsibility.
func (t *Template) AppendPayload(dst, tuple, values []byte) ([]byte, error) {
	if n := t.nameBytes + len(values) + object.HeadSize(uint64(2*t.count)); n > rowcodec.MaxBytes {
		return dst, rowcodec.TooLarge(n, rowcodec.MaxBytes)
	}
	if len(tuple) == 0 || len(tuple) > MaxTupleBytes {
		return dst, fmt.Errorf("row key of %d bytes: %w: at most %d", len(tuple), key.ErrTooLong, MaxTupleBytes)
	}
	dst = append(dst, t.head...)
	dst = object.AppendBytes(dst, tuple)
	dst = append(append(dst, t.fields...), values...)
	return object.AppendArray(dst, 0), nil
}
