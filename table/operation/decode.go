package operation

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// The payload of a transaction is an array of 1 to MaxOps operations, each an array
//
//	[code, flags, table, key, [field, ...], [value, ...], seen]
//
// table and field are indices into the chunk's dictionary. key is the encoded row key, empty for define. The
// fields are strictly ascending by name, and each has one value. seen holds the preconditions:
//
//	put, define        [] with force, [0] if the author saw no row, else [1, hash, ...] with
//	                   16 bytes for each field, or no bytes if the field was absent
//	replace, del       [] with force, else [version] of 16 bytes
//	others             []

// Decoder reads payloads into operations. It reuses its memory and is not safe for concurrent use.
type Decoder struct {
	dict *Dict
	ops  []Op
	args []Arg
	keys []byte
	last fieldList
}

// fieldList is the decoded list of an operation's field names. The operations of an import or a bulk edit all
// have the same list, so a Decoder caches the most recent list.
type fieldList struct {
	dict      *Dict // nil if the list is not valid
	encoding  []byte
	args      []Arg // the fields, with names but without values
	nameBytes int   // size of the names in a row
}

// NewDecoder returns a decoder of payloads that refer to dict.
func NewDecoder(dict *Dict) *Decoder { return &Decoder{dict: dict} }

// Reset makes d decode payloads that refer to dict. It invalidates the operations decoded so far.
func (d *Decoder) Reset(dict *Dict) { d.dict = dict }

// Decode returns the operations of a payload, valid until the next Decode or Reset. Values, row keys and
// hashes alias payload; state keys alias d's buffer. The encoding is canonical: a Builder encodes the
// operations to the same bytes again. Errors wrap object.ErrMalformed.
func (d *Decoder) Decode(payload []byte) ([]Op, error) {
	d.ops, d.args, d.keys = d.ops[:0], d.args[:0], d.keys[:0]
	r := object.ReaderOf(payload)
	n := r.Array(MaxOps)
	if n == 0 {
		r.Fail("transaction without operations")
	}
	for i := 0; i < n && r.Err() == nil; i++ {
		d.ops = append(d.ops, Op{})
		d.readOp(&r, &d.ops[i])
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("operation %d: %w", max(len(d.ops)-1, 0), err)
	}
	return d.ops, nil
}

// AppendRowKey appends to dst the state key of the row that a payload names, and also returns the state key
// of its table's schema. Unless the payload is a single operation other than Define, nothing is appended and
// schemaKey is nil. It reads no further than the key, so Decode may still reject the payload.
func (d *Dict) AppendRowKey(dst, payload []byte) (keys, schemaKey []byte) {
	r := object.ReaderOf(payload)
	if r.Array(MaxOps) != 1 {
		return dst, nil
	}
	r.ArrayOf(7)
	code := Code(r.UintMax(codeCount - 1))
	r.Uint() // skip the flags
	name := r.Uint()
	tuple := r.Bytes(MaxTupleBytes)
	if r.Err() != nil || code == Define || name >= uint64(len(d.entries)) || d.entries[name].tableErr != nil {
		return dst, nil
	}
	table := &d.entries[name]
	return append(append(dst, table.rowPrefix...), tuple...), table.schemaKey
}

func (d *Decoder) readOp(r *object.Reader, op *Op) {
	r.ArrayOf(7)
	op.Code = Code(r.UintMax(codeCount - 1))
	op.Flags = Flags(r.UintMax(uint64(Create | Exact | Force)))
	if r.Err() == nil && !flagsFit(op.Code, op.Flags) {
		r.Fail("%v with flags %d", op.Code, op.Flags)
	}
	table := d.readName(r)
	op.Tuple = r.Bytes(MaxTupleBytes)
	if r.Err() != nil {
		return
	}
	if table.tableErr != nil {
		r.Fail("%v", table.tableErr)
		return
	}
	op.Table, op.table = table.name, table
	if op.Code == Define {
		op.Key = table.schemaKey
		if len(op.Tuple) != 0 {
			r.Fail("define with a key")
		}
	} else {
		d.setStateKey(r, op, table)
	}
	d.readFields(r, op)
	d.readPreconditions(r, op)
}

// flagsFit reports whether an operation with code c may have the flags f.
func flagsFit(c Code, f Flags) bool {
	if c.IsDelta() {
		return f&Force == 0
	}
	return f&Create == 0 && f != Exact|Force
}

func (d *Decoder) readName(r *object.Reader) *entry {
	i := r.Uint()
	if r.Err() == nil && i >= uint64(len(d.dict.entries)) {
		r.Fail("name %d is not in the dictionary of %d", i, len(d.dict.entries))
	}
	if r.Err() != nil {
		return nil
	}
	return &d.dict.entries[i]
}

func (d *Decoder) setStateKey(r *object.Reader, op *Op, table *entry) {
	if err := checkTuple(op.Tuple); err != nil {
		r.Fail("%v", err)
		return
	}
	from := len(d.keys)
	d.keys = append(append(d.keys, table.rowPrefix...), op.Tuple...)
	op.Key = d.keys[from:len(d.keys):len(d.keys)]
}

// checkTuple returns an error unless tuple is a valid row key. Most keys are texts, or end in a small
// integer, which it recognizes by the tags of package key without decoding them.
func checkTuple(tuple []byte) error {
	const tagText, tagZero, maxInt = 0x02, 0x14, 8
	if len(tuple) == 0 {
		return fmt.Errorf("row key has no components")
	}
	rest := tuple
	for len(rest) > 0 && rest[0] == tagText {
		end := bytes.IndexByte(rest, 0)
		if end < 0 || !utf8.Valid(rest[1:end]) {
			break
		}
		rest = rest[end+1:] // after an escaped NUL this begins with 0xff, which is no tag
	}
	if len(rest) == 0 {
		return nil
	}
	if n := int(rest[0]) - tagZero; n >= 0 && n <= maxInt && len(rest) == 1+n && (n == 0 || rest[1] != 0) {
		return nil
	}
	_, err := key.Decode(tuple)
	return err
}

func (d *Decoder) readFields(r *object.Reader, op *Op) {
	names := &d.last
	if names.dict != d.dict || !r.SkipKnown(names.encoding) {
		d.readNames(r)
	}
	n := len(names.args)
	switch {
	case op.Code == Del && n > 0:
		r.Fail("del with fields")
	case op.Code.IsDelta() && n == 0:
		r.Fail("%v without fields", op.Code)
	}
	r.ArrayOf(n)
	if r.Err() != nil {
		return
	}

	from := len(d.args)
	d.args = append(d.args, names.args...)
	op.Fields = d.args[from : from+n : from+n]
	sizeBytes := object.HeadSize(uint64(2*n)) + names.nameBytes
	for i := 0; i < n && r.Err() == nil; i++ {
		v := readValue(r, op.Code)
		if kind := value.KindOf(v); kind == value.KindLong || kind == value.KindFile {
			d.dict.checkLong(r, v)
		}
		op.Fields[i].Value = v
		sizeBytes += len(v)
	}
	if most := d.dict.rules.RowBytes; sizeBytes > most {
		r.Fail("row of %d bytes is above the limit of %d", sizeBytes, most)
	}
}

// readNames reads a list of field names into d.last.
func (d *Decoder) readNames(r *object.Reader) {
	names := &d.last
	*names = fieldList{encoding: names.encoding[:0], args: names.args[:0]}
	rest, from := r.Rest(), r.Pos()
	n := r.Array(d.dict.rules.Fields)
	for i := 0; i < n && r.Err() == nil; i++ {
		e := d.readName(r)
		if e == nil {
			return
		}
		if e.fieldErr != nil {
			r.Fail("%v", e.fieldErr)
		}
		if i > 0 && names.args[i-1].Name >= e.name {
			r.Fail("fields do not ascend")
		}
		names.args = append(names.args, Arg{Name: e.name, entry: e})
		names.nameBytes += len(e.text)
	}
	if r.Err() == nil {
		names.dict = d.dict
		names.encoding = append(names.encoding, rest[:r.Pos()-from]...)
	}
}

// readValue reads an operand of an operation with code c.
func readValue(r *object.Reader, c Code) []byte {
	if c == Append || c == Remove {
		return value.ReadElement(r)
	}
	v := value.ReadOperand(r)
	if r.Err() == nil && !c.IsFieldwise() && value.Absent(v) {
		r.Fail("absent value in %v", c)
	}
	return v
}

func (d *Decoder) readPreconditions(r *object.Reader, op *Op) {
	n := r.Array(1 + len(op.Fields))
	if r.Err() != nil {
		return
	}
	want := 0
	switch {
	case op.Flags&Force != 0:
	case op.Code.IsFieldwise() && n > 0:
		op.SawRow = r.UintMax(1) == 1
		want = 1
		if op.SawRow {
			want += len(op.Fields)
		}
	case op.Code.IsFieldwise(), op.Code == Replace, op.Code == Del:
		want = 1
	}
	if r.Err() == nil && n != want {
		r.Fail("%d hashes seen, want %d", n, want)
	}
	if r.Err() != nil {
		return
	}
	if want > 0 && op.Code.IsWholeRow() {
		op.RowSeen = readHash(r, false)
	}
	if op.SawRow {
		for i := range op.Fields {
			op.Fields[i].Seen = readHash(r, true)
		}
	}
}

func readHash(r *object.Reader, mayBeEmpty bool) []byte {
	h := r.Bytes(value.HashSize)
	if r.Err() == nil && len(h) != value.HashSize && !(mayBeEmpty && len(h) == 0) {
		r.Fail("hash seen of %d bytes", len(h))
	}
	if len(h) == 0 {
		return nil
	}
	return h
}

// SeenMatches reports whether a field's current value satisfies the precondition seen, which is the hash of
// the value that the author saw, or empty if the field was absent.
func SeenMatches(seen, current []byte) bool {
	if value.Absent(current) || len(seen) == 0 {
		return value.Absent(current) && len(seen) == 0
	}
	h := value.Seen(current)
	return bytes.Equal(seen, h[:])
}

// SeenHash returns the hash by which preconditions and exclusions refer to a value, or nil if the value is
// absent.
func SeenHash(enc []byte) []byte {
	if value.Absent(enc) {
		return nil
	}
	h := value.Seen(enc)
	return bytes.Clone(h[:])
}
