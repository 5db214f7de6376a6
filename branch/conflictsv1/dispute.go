// Package conflictsv1 stores the open conflicts of edition 1, and is frozen: validators must reproduce its
// records exactly. Edition 0 has no such records, and later editions use package conflicts.
//
// A cell is in dispute if two sides have changed it and no user has decided between them. The state then has
// a record with the key and value
//
//	KindSystem, "open", SHA-256 of [key, field]
//	[key, field, [[head, batch, index], ...]]
//
// key is the row's state key, and field is empty for the whole row. The list has the transactions that were
// left out, each with the head of the merge that brought it, or zeros. The cell's value does not reflect
// those heads. Editing the cell, or giving the transactions up, removes the record.
//
// A decision is a change even if it keeps the old value, so it leaves a record of its own:
//
//	KindSystem, "said", SHA-256 of [key, field]
//	[key, field, [[dispute, batch, index], ...]]
//
// dispute is the SHA-256 of the removed record, and batch and index name its last transaction. A merge adopts
// the decisions of its source.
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

// Row returns the Cell that stands for the whole row of c: the same key with an empty field.
func (c Cell) Row() Cell { return Cell{Key: c.Key} }

// Compare orders cells by their rows and fields.
func (c Cell) Compare(other Cell) int {
	return cmp.Or(cmp.Compare(c.Key, other.Key), cmp.Compare(c.Field, other.Field))
}

// Dispute is a cell with an unresolved conflict, and the transactions that were excluded because of that
// conflict.
type Dispute struct {
	Key   []byte // state key of the row
	Field string // empty for the row as a whole
	Left  []ExcludedTx
}

// ExcludedTx is a transaction that was excluded because of a dispute.
type ExcludedTx struct {
	Head  object.Hash // source head of the merge that brought the transaction, or zero
	Batch object.Hash
	Index uint64
}

// Compare orders transactions by head, batch and index.
func (l ExcludedTx) Compare(other ExcludedTx) int {
	return cmp.Or(bytes.Compare(l.Head[:], other.Head[:]), bytes.Compare(l.Batch[:], other.Batch[:]), cmp.Compare(l.Index, other.Index))
}

// CellTx pairs an excluded transaction with a cell that caused its exclusion.
type CellTx struct {
	Cell
	ExcludedTx
}

// Compare orders by cell, and then by transaction.
func (a CellTx) Compare(other CellTx) int {
	return cmp.Or(a.Cell.Compare(other.Cell), a.ExcludedTx.Compare(other.ExcludedTx))
}

// MaxLeftOut bounds the number of transactions in the record of a dispute. Further transactions are not
// recorded.
const MaxLeftOut = 512

// maxDecisions is the maximum number of resolved conflicts (disputes) that one stored record lists.
const maxDecisions = 64

// Cell returns the cell that the dispute is about.
func (d *Dispute) Cell() Cell { return Cell{string(d.Key), d.Field} }

// AddHeads adds to the set to, for each transaction that the conflict has excluded, the source head of the
// merge that excluded it. The value of the conflicting cell does not include the changes of these heads.
func (d *Dispute) AddHeads(to map[object.Hash]bool) {
	for _, left := range d.Left {
		to[left.Head] = true
	}
}

const (
	openPrefix     = string(byte(key.KindSystem)) + "open"
	decisionPrefix = string(byte(key.KindSystem)) + "said"
)

// stateKey returns the key of the cell's record under prefix, which is openPrefix or decisionPrefix.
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

func (l ExcludedTx) append(dst []byte) []byte {
	dst = object.AppendHash(object.AppendHash(object.AppendArray(dst, 3), l.Head), l.Batch)
	return object.AppendUint(dst, l.Index)
}

func readExcludedTx(r *object.Reader) ExcludedTx {
	r.ArrayOf(3)
	return ExcludedTx{Head: r.Hash(), Batch: r.Hash(), Index: r.UintMax(object.MaxBatchItems)}
}

func decode(data []byte) (Dispute, error) {
	r := object.NewReader(data)
	r.ArrayOf(3)
	c := readCell(r)
	d := Dispute{Key: []byte(c.Key), Field: c.Field}
	for n := r.Array(len(data)); n > 0 && r.Err() == nil; n-- {
		d.Left = append(d.Left, readExcludedTx(r))
	}
	err := r.End()
	if err == nil && len(d.Left) == 0 {
		err = object.ErrMalformed
	}
	if err != nil {
		return d, fmt.Errorf("record of a conflict: %w", err)
	}
	return d, nil
}

// prefixEnd returns the first key after all keys with the given prefix.
func prefixEnd(prefix string) []byte {
	last := len(prefix) - 1
	return append([]byte(prefix[:last]), prefix[last]+1)
}

// List returns the cells that are in open dispute in a state, in the order of their rows and fields.
func List(ctx context.Context, tree state.Tree) ([]Dispute, error) {
	var out []Dispute
	err := tree.Range(ctx, []byte(openPrefix), prefixEnd(openPrefix), func(_, value []byte) error {
		d, err := decode(value)
		out = append(out, d)
		return err
	})
	slices.SortFunc(out, func(a, b Dispute) int { return a.Cell().Compare(b.Cell()) })
	return out, err
}

// Removal returns the edits that delete all of this package's records from a state, in key order.
func Removal(ctx context.Context, tree state.Tree) (edits []state.Edit, err error) {
	for _, prefix := range []string{openPrefix, decisionPrefix} {
		err := tree.Range(ctx, []byte(prefix), prefixEnd(prefix), func(k, _ []byte) error {
			edits = append(edits, state.Edit{Key: bytes.Clone(k), Delete: true})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return edits, nil
}

// decisionRecord lists the resolved conflicts of a cell.
type decisionRecord struct {
	cell Cell
	// disputes lists the cell's resolved conflicts in ascending order. In each element, Head is the hash of
	// the conflict's record, and Batch and Index name the conflict's last transaction.
	disputes []ExcludedTx
}

func (s *decisionRecord) encode() []byte {
	b := object.AppendArray(s.cell.append(object.AppendArray(nil, 3)), len(s.disputes))
	for _, d := range s.disputes {
		b = d.append(b)
	}
	return b
}

func decodeDecisions(data []byte) (decisionRecord, error) {
	r := object.NewReader(data)
	r.ArrayOf(3)
	s := decisionRecord{cell: readCell(r)}
	for n := r.Array(len(data)); n > 0 && r.Err() == nil; n-- {
		s.disputes = append(s.disputes, readExcludedTx(r))
	}
	if err := r.End(); err != nil {
		return s, fmt.Errorf("record of a resolution: %w", err)
	}
	return s, nil
}

// CellRecords holds the records of one cell, combined over several states.
type CellRecords struct {
	Said []ExcludedTx // decided disputes, ascending; Head is the hash of the dispute's record
	Open []ExcludedTx // transactions in open disputes
}

// Lookup returns the records of open and resolved conflicts about the cell c, combined from all the given
// states.
func Lookup(ctx context.Context, c Cell, trees ...state.Tree) (CellRecords, error) {
	var k CellRecords
	for _, tree := range trees {
		data, ok, err := tree.Get(ctx, c.stateKey(decisionPrefix))
		if err == nil && ok {
			var s decisionRecord
			s, err = decodeDecisions(data)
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
	slices.SortFunc(k.Said, ExcludedTx.Compare)
	k.Said = slices.Compact(k.Said)
	return k, nil
}

// HasMore reports whether k records a resolution of the cell's conflict that other lacks.
func (k CellRecords) HasMore(other CellRecords) bool {
	return slices.ContainsFunc(k.Said, func(d ExcludedTx) bool { return !slices.Contains(other.Said, d) })
}

// DecidedSince returns the cells whose decision record in tree is new or changed since the state earlier.
func DecidedSince(ctx context.Context, earlier, tree state.Tree) ([]Cell, error) {
	var out []Cell
	within := state.Span{From: []byte(decisionPrefix), To: prefixEnd(decisionPrefix)}
	err := state.DiffWithin(ctx, earlier, tree, within, func(_, _, now []byte) error {
		if now == nil {
			return nil
		}
		s, err := decodeDecisions(now)
		out = append(out, s.cell)
		return err
	})
	return out, err
}
