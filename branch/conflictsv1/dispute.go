// Package conflictsv1 keeps the records of cells that merges leave in dispute, and of what somebody has
// decided about them. They lie in the state beside the rows that they are about.
//
// A cell is in open dispute while two sides have changed it and nobody has decided. The state
// has a record of each, under
//
//	KindSystem, "open", the SHA-256 of [key, field]
//
// with the value
//
//	[key, field, [[head, batch, index], ...]]
//
// of the row's state key, the field, empty for the row as a whole, and the transactions that
// were left out there: each with the head whose merge it came by, zeros if it came by none. The cell's value
// does not take those heads into account. Any later edit of the cell removes the record, and so does giving
// the transactions up.
//
// A decision is a change, even if it keeps the old value. So a record of it stays, under
//
//	KindSystem, "said", the SHA-256 of [key, field]
//
// with the value
//
//	[key, field, [[dispute, batch, index], ...]]
//
// where a dispute is the SHA-256 of the record that was removed, with the last transaction that it was about.
// A merge takes over those of its source.
//
// The package refuses to know blocks, and what a merge compares. Edition 0 has no such records.
package conflictsv1

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
)

// Cell names a field of a row by the row's state key, or the row as a whole by an empty field.
type Cell struct{ Key, Field string }

// Row returns the row as a whole.
func (c Cell) Row() Cell { return Cell{Key: c.Key} }

// Compare orders cells by their rows and fields.
func (c Cell) Compare(other Cell) int {
	return cmp.Or(cmp.Compare(c.Key, other.Key), cmp.Compare(c.Field, other.Field))
}

// Dispute is a cell in open dispute.
type Dispute struct {
	Key   []byte // of the row
	Field string // empty for the row as a whole
	Left  []LeftOut
}

// LeftOut is a transaction that a dispute is about.
type LeftOut struct {
	Head  object.Hash // whose merge it came by; zero if it came by none
	Batch object.Hash
	Index uint64
}

// Compare orders transactions by the heads that they came by, and their place in a batch.
func (l LeftOut) Compare(other LeftOut) int {
	return cmp.Or(bytes.Compare(l.Head[:], other.Head[:]), bytes.Compare(l.Batch[:], other.Batch[:]), cmp.Compare(l.Index, other.Index))
}

// At is a transaction that is left out at a cell.
type At struct {
	Cell
	LeftOut
}

// Compare orders them by their cells.
func (a At) Compare(other At) int {
	return cmp.Or(a.Cell.Compare(other.Cell), a.LeftOut.Compare(other.LeftOut))
}

// MaxLeftOut bounds the transactions that a record names: a cell that nobody decides in as many
// merges is in dispute with all of them anyway.
const MaxLeftOut = 512

// maxSaid bounds the disputes that a record of decisions names.
const maxSaid = 64

// Cell returns the cell that the dispute is about.
func (d *Dispute) Cell() Cell { return Cell{string(d.Key), d.Field} }

// AddHeads adds the heads that the cell does not take into account to a set.
func (d *Dispute) AddHeads(to map[object.Hash]bool) {
	for _, left := range d.Left {
		to[left.Head] = true
	}
}

const (
	openPrefix = string(byte(key.KindSystem)) + "open"
	saidPrefix = string(byte(key.KindSystem)) + "said"
)

// stateKey returns the key of the cell's record of a kind.
func (c Cell) stateKey(prefix string) []byte {
	id := object.Sum(c.append(object.AppendArray(nil, 2)))
	return append([]byte(prefix), id[:]...)
}

func (c Cell) append(dst []byte) []byte {
	return object.AppendText(object.AppendBytes(dst, []byte(c.Key)), c.Field)
}

func readCell(r *object.Reader) Cell {
	return Cell{string(r.Bytes(object.MaxStateKeyBytes)), r.Text(object.MaxNameBytes)}
}

func (d *Dispute) encode() []byte {
	b := object.AppendArray(d.Cell().append(object.AppendArray(nil, 3)), len(d.Left))
	for _, l := range d.Left {
		b = l.append(b)
	}
	return b
}

func (l LeftOut) append(dst []byte) []byte {
	dst = object.AppendHash(object.AppendHash(object.AppendArray(dst, 3), l.Head), l.Batch)
	return object.AppendUint(dst, l.Index)
}

func readLeftOut(r *object.Reader) LeftOut {
	r.ArrayOf(3)
	return LeftOut{Head: r.Hash(), Batch: r.Hash(), Index: r.UintMax(object.MaxBatchItems)}
}

func decode(data []byte) (Dispute, error) {
	r := object.NewReader(data)
	r.ArrayOf(3)
	c := readCell(r)
	d := Dispute{Key: []byte(c.Key), Field: c.Field}
	for n := r.Array(len(data)); n > 0 && r.Err() == nil; n-- {
		d.Left = append(d.Left, readLeftOut(r))
	}
	err := r.End()
	if err == nil && len(d.Left) == 0 {
		err = object.ErrMalformed
	}
	if err != nil {
		return d, fmt.Errorf("dispute: %w", err)
	}
	return d, nil
}

// behind returns the first key after all those with a prefix.
func behind(prefix string) []byte {
	last := len(prefix) - 1
	return append([]byte(prefix[:last]), prefix[last]+1)
}

// List returns the cells that are in open dispute in a state, in the order of their rows and fields.
func List(ctx context.Context, tree state.Tree) ([]Dispute, error) {
	var out []Dispute
	err := tree.Range(ctx, []byte(openPrefix), behind(openPrefix), func(_, value []byte) error {
		d, err := decode(value)
		out = append(out, d)
		return err
	})
	slices.SortFunc(out, func(a, b Dispute) int { return a.Cell().Compare(b.Cell()) })
	return out, err
}

// Removal returns the edits that take all records out of a state, in the order of keys.
func Removal(ctx context.Context, tree state.Tree) (edits []state.Edit, err error) {
	for _, prefix := range []string{openPrefix, saidPrefix} {
		err := tree.Range(ctx, []byte(prefix), behind(prefix), func(k, _ []byte) error {
			edits = append(edits, state.Edit{Key: bytes.Clone(k), Delete: true})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return edits, nil
}

// said is a record of decisions.
type said struct {
	cell Cell
	// disputes are those decided, ascending: each with its hash for a head, and the last transaction that it
	// was about.
	disputes []LeftOut
}

func (s *said) encode() []byte {
	b := object.AppendArray(s.cell.append(object.AppendArray(nil, 3)), len(s.disputes))
	for _, d := range s.disputes {
		b = d.append(b)
	}
	return b
}

func decodeSaid(data []byte) (said, error) {
	r := object.NewReader(data)
	r.ArrayOf(3)
	s := said{cell: readCell(r)}
	for n := r.Array(len(data)); n > 0 && r.Err() == nil; n-- {
		s.disputes = append(s.disputes, readLeftOut(r))
	}
	if err := r.End(); err != nil {
		return s, fmt.Errorf("decision: %w", err)
	}
	return s, nil
}

// Known is what some states record about the disputes of one cell.
type Known struct {
	Said []LeftOut // the disputes that have been decided, ascending, each with its hash for a head
	Open []LeftOut // what it is in open dispute about
}

// Look returns what some states record about a cell, together.
func Look(ctx context.Context, c Cell, trees ...state.Tree) (Known, error) {
	var k Known
	for _, tree := range trees {
		data, ok, err := tree.Get(ctx, c.stateKey(saidPrefix))
		if err == nil && ok {
			var s said
			s, err = decodeSaid(data)
			k.Said = append(k.Said, s.disputes...)
		}
		if err != nil {
			return k, err
		}
		if data, ok, err = tree.Get(ctx, c.stateKey(openPrefix)); err == nil && ok {
			var d Dispute
			d, err = decode(data)
			k.Open = append(k.Open, d.Left...)
		}
		if err != nil {
			return k, err
		}
	}
	slices.SortFunc(k.Said, LeftOut.Compare)
	k.Said = slices.Compact(k.Said)
	return k, nil
}

// HasMore says whether this has decisions that the other one lacks.
func (k Known) HasMore(than Known) bool {
	return slices.ContainsFunc(k.Said, func(d LeftOut) bool { return !slices.Contains(than.Said, d) })
}

// SaidSince returns the cells about which a state records other decisions than an earlier one.
func SaidSince(ctx context.Context, earlier, tree state.Tree) ([]Cell, error) {
	var out []Cell
	within := state.Span{From: []byte(saidPrefix), To: behind(saidPrefix)}
	err := state.DiffWithin(ctx, earlier, tree, within, func(_, _, now []byte) error {
		if now == nil {
			return nil
		}
		s, err := decodeSaid(now)
		out = append(out, s.cell)
		return err
	})
	return out, err
}
