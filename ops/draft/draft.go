// Package draft stores the uncommitted edits that users have made in sheets. There is one file per user and
// branch, which is replaced atomically. Reading a file that is damaged or has a newer format version fails.
//
// The package checks neither schemas nor permissions. Package sheet interprets drafts.
package draft

import (
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Draft holds one person's uncommitted edits to the tables of one branch.
type Draft struct {
	Who object.Identity
	// Sent is the batch that a commit has made from the draft. Once the branch contains that batch, the draft
	// is finished.
	Sent   object.Hash
	SentTo ref.Name // the proposal's branch, if the batch was sent as a proposal
	// Rows holds the edited rows in the order in which they were first edited. A commit makes their
	// transactions in the same order.
	Rows []*Row
}

// NewPrefix begins the ID of a row that a draft adds.
const NewPrefix = "new-"

// Row holds the edits to one row.
type Row struct {
	Table   string      // in a file, the ID of the table
	ID      string      // the encoded key in hex, or NewPrefix and any word
	Key     []byte      // for a new row, its encoded key once that is complete
	Deleted object.Hash // for a deleted row, the block in which the author saw it
	Unsent  bool        // the row is not part of the Sent batch, so it stays in the draft
	Cells   []Cell
}

// Cell is an edited value, with the block in which its author saw the previous value.
type Cell struct {
	Field string
	Value []byte
	At    object.Hash
}

// Size returns the number of edited cells, counting a row without cells as one.
func (d *Draft) Size() (n int) {
	return lists.Sum(d.Rows, func(r *Row) int { return max(len(r.Cells), 1) })
}

// SizeBytes is an upper estimate of the draft's size as transactions. Each cell and each deleted row has a
// precondition, which is a hash.
func (d *Draft) SizeBytes() (n int) {
	const rowOverhead, cellOverhead = 48, 44
	for _, r := range d.Rows {
		n += rowOverhead + len(r.Table) + max(len(r.ID)/2, len(r.Key))
		for _, c := range r.Cells {
			n += cellOverhead + len(c.Field) + len(c.Value)
		}
	}
	return n
}

// DropSent removes the draft's rows that a commit has already put into a batch (d.Sent).
func (d *Draft) DropSent() {
	d.Rows = slices.DeleteFunc(d.Rows, func(r *Row) bool { return !r.Unsent })
}

// IsNew reports whether the draft adds the row.
func (r *Row) IsNew() bool { return strings.HasPrefix(r.ID, NewPrefix) }

// Cell returns the edit to a field, and whether there is one.
func (r *Row) Cell(field string) (_ Cell, typed bool) {
	return lists.Find(r.Cells, func(c Cell) bool { return c.Field == field })
}

// Unset discards the edit to a field.
func (r *Row) Unset(field string) {
	r.Cells = slices.DeleteFunc(r.Cells, func(c Cell) bool { return c.Field == field })
}

// version is the version of the draft file format. A file consists of two items in the record encoding, in
// which an unset block hash is an empty byte string:
//
//	[1, name, key, sent, sent to, [[table, id, key, deleted, unsent, [[field, value, at]...]]...]],
//	CRC-32 of the first item
const version = 1

func (d *Draft) encode() []byte {
	b := object.AppendUint(object.AppendArray(make([]byte, 0, 128*d.Size()), 6), version)
	b = object.AppendHash(object.AppendText(b, d.Who.Name), object.Hash(d.Who.Key))
	b = object.AppendText(object.AppendOptionalHash(b, d.Sent), string(d.SentTo))

	b = object.AppendArray(b, len(d.Rows))
	for _, r := range d.Rows {
		b = object.AppendText(object.AppendText(object.AppendArray(b, 6), r.Table), r.ID)
		b = object.AppendOptionalHash(object.AppendBytes(b, r.Key), r.Deleted)
		unsent := uint64(0)
		if r.Unsent {
			unsent = 1
		}

		b = object.AppendArray(object.AppendUint(b, unsent), len(r.Cells))
		for _, c := range r.Cells {
			b = object.AppendText(object.AppendArray(b, 3), c.Field)
			b = object.AppendHash(object.AppendBytes(b, c.Value), c.At)
		}
	}
	return object.AppendUint(b, uint64(crc32.ChecksumIEEE(b)))
}

// decode returns a draft whose values share memory with data.
func decode(data []byte) (*Draft, error) {
	in, limit := object.NewReader(data), len(data)
	in.Array(limit)
	if v := in.Uint(); v > version {
		return nil, fmt.Errorf("%w: it has version %d, but this aergo reads version %d", object.ErrLater, v, version)
	}

	d := &Draft{}
	d.Who.Name, d.Who.Key = in.Text(limit), [32]byte(in.Hash())
	d.Sent, d.SentTo = readOptional(in), ref.Name(in.Text(limit))
	for n := in.Array(limit); n > 0 && in.Err() == nil; n-- {
		in.ArrayOf(6)
		r := &Row{Table: in.Text(limit), ID: in.Text(limit), Key: in.Bytes(limit), Deleted: readOptional(in), Unsent: in.UintMax(1) == 1}
		for n := in.Array(limit); n > 0 && in.Err() == nil; n-- {
			in.ArrayOf(3)
			r.Cells = append(r.Cells, Cell{Field: in.Text(limit), Value: in.Bytes(limit), At: in.Hash()})
		}
		d.Rows = append(d.Rows, r)
	}

	if sum := crc32.ChecksumIEEE(data[:in.Pos()]); in.UintMax(math.MaxUint32) != uint64(sum) {
		in.Fail("its checksum is wrong")
	}
	return d, in.End()
}

func readOptional(in *object.Reader) (h object.Hash) {
	copy(h[:], in.Bytes(len(h)))
	return h
}
