// Package erasure defines the signed records that erase values from a history.
//
// Objects are named by the hash of their bytes, so a value cannot be removed from one. Instead, an object
// without the value is stored in its place. A Record lists these replacements, and the blocks that can no
// longer be executed exactly because they were made with the value. It is stored in the extensions of a
// signed tag, whose message is the reason. In the notation of package object, its encoding is
//
//	[1, [[table, key, field, hash, empty], ...], [[hash, hash], ...], [[hash, hash], ...], [hash, ...]]
//
// After the version come the erased values (see Value; empty is 0 or 1), the replaced states, the replaced
// chunks, access lists and trees, and the blocks. The bytes are cut into pieces of at most 64 KiB, which
// become the extensions 1, 2 and so on.
//
// Package ops/erase decides who may erase, and computes the replacements.
package erasure

import (
	"fmt"
	"slices"
	"strings"

	"aergo/dtt"
	"aergo/repo/object"
)

// Prefix begins the names of the tags that record erasures.
const Prefix = "erased-"

// Value identifies an erased value. Hash is the SHA-256 of its encoding, or the result of [ArgumentHash].
type Value struct {
	Table string
	Key   string // encoded key of the row
	Field string // name of the field in the row
	Hash  object.Hash
	Empty bool // the column holds no text, so the value is removed rather than replaced
}

// ArgumentHash returns the Hash of a [Value] that says: the erased value enc is also replaced where it is an
// argument of the call at the given index of a chunk. Calls that no Value names in this way stay as they are.
func ArgumentHash(chunk object.Hash, index uint64, enc []byte) object.Hash {
	return object.Sum(append(object.AppendUint(object.AppendHash([]byte{0xff}, chunk), index), enc...)) // no value begins with 0xff
}

// Replacement names an object and the object that is stored in its place.
type Replacement struct{ Object, By object.Hash }

// Record describes an erasure.
type Record struct {
	Values []Value
	States []Replacement // state roots
	Chunks []Replacement // chunks, access lists (replaced by NoLists) and transaction trees (by NoTree)
	Blocks []object.Hash // blocks that were made with the values
}

// Replacements returns the replacements of states, and then the others.
func (r *Record) Replacements() []Replacement { return slices.Concat(r.States, r.Chunks) }

// NoLists returns the hash and the encoding of the record that replaces erased access lists.
func NoLists() (object.Hash, []byte) {
	data := (&object.Access{}).Encode()
	return object.Sum(data), data
}

// NoTree returns the hash and the encoding of the record that replaces an erased transaction tree.
func NoTree() (object.Hash, []byte) {
	data := dtt.Serial(0).Append(nil)
	return object.Sum(data), data
}

const (
	version = 1
	// MaxEntries bounds the values, objects and blocks of a record.
	MaxEntries = 12000

	minValueBytes, minPairBytes = 37, 69
)

// layout describes the encoding of the record. A decoder bounds the lists by the size of its input.
func (r *Record) layout(c *object.Coder, sizeBytes int) {
	c.Versioned(5, version)
	for _, v := range c.Elements(&r.Values, sizeBytes/minValueBytes) {
		c.Array(5)
		c.Text(&v.Table, object.MaxNameBytes)
		c.Field(&v.Key, func(b []byte, key string) []byte { return object.AppendBytes(b, []byte(key)) },
			func(r *object.Reader) string { return string(r.Bytes(object.MaxStateKeyBytes)) })
		c.Text(&v.Field, object.MaxNameBytes)
		c.Hash(&v.Hash)
		c.Bool(&v.Empty)
	}
	for _, list := range [...]*[]Replacement{&r.States, &r.Chunks} {
		for _, p := range c.Elements(list, sizeBytes/minPairBytes) {
			c.Array(2)
			c.Hash(&p.Object)
			c.Hash(&p.By)
		}
	}
	c.List(&r.Blocks, sizeBytes/object.HashSize, c.Hash)
}

// Extensions returns the record as extensions of a tag.
func (r *Record) Extensions() []object.Extension {
	b := object.Encode(nil, func(c *object.Coder) { r.layout(c, 0) })
	var out []object.Extension
	for piece := range slices.Chunk(b, object.MaxExtensionBytes) {
		out = append(out, object.Extension{ID: uint64(len(out) + 1), Data: piece})
	}
	return out
}

// Of returns the record in a tag, or nil if the tag is not an erasure.
func Of(t *object.Tag) (*Record, error) {
	if !strings.HasPrefix(t.Name, Prefix) || len(t.Extensions) == 0 {
		return nil, nil
	}
	var data []byte
	for i, e := range t.Extensions {
		if e.ID != uint64(i+1) {
			return nil, nil
		}
		data = append(data, e.Data...)
	}
	r := object.ReaderOf(data)
	out := &Record{}
	out.layout(r.Coder(), len(data))
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("erasure %s: %w", t.Name, err)
	}
	return out, nil
}

// Split divides the record of an erasure into smaller records, each of which fits into one signed tag.
func (r *Record) Split() []Record {
	var out []Record
	for rest := *r; ; {
		var one Record
		capacity := MaxEntries
		one.Values, rest.Values = takeUpTo(rest.Values, &capacity)
		one.States, rest.States = takeUpTo(rest.States, &capacity)
		one.Chunks, rest.Chunks = takeUpTo(rest.Chunks, &capacity)
		one.Blocks, rest.Blocks = takeUpTo(rest.Blocks, &capacity)
		out = append(out, one)
		if rest.isEmpty() {
			return out
		}
	}
}

// IsJoinedWith reports whether two tags are parts of one erasure: they have the same signer, time and reason.
func (e SignedRecord) IsJoinedWith(other SignedRecord) bool {
	return e.Tagger.Key == other.Tagger.Key && e.TimeMillis == other.TimeMillis && e.Message == other.Message
}

// Join is the inverse of Split: it combines the parts of each erasure.
func Join(all []SignedRecord) []SignedRecord {
	var out []SignedRecord
	for _, e := range all {
		at := slices.IndexFunc(out, e.IsJoinedWith)
		if at < 0 {
			out = append(out, e)
			continue
		}
		joined := *out[at].Record
		joined.Values = slices.Concat(joined.Values, e.Record.Values)
		joined.States = slices.Concat(joined.States, e.Record.States)
		joined.Chunks = slices.Concat(joined.Chunks, e.Record.Chunks)
		joined.Blocks = slices.Concat(joined.Blocks, e.Record.Blocks)
		out[at].Record = &joined
	}
	return out
}

func (r *Record) isEmpty() bool {
	return len(r.Values)+len(r.States)+len(r.Chunks)+len(r.Blocks) == 0
}

func takeUpTo[T any](list []T, capacity *int) (some, rest []T) {
	n := min(len(list), *capacity)
	*capacity -= n
	return list[:n], list[n:]
}
