package explain

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/table/execution"
	"aergo/table/value"
)

// writerOf returns the author of a transaction as the writer of a cell.
func writerOf(batch branch.Batch, index uint64) *Writer {
	return &Writer{Author: batch.Author, Time: exchange.TimeOf(batch.TimeMillis), Transaction: exchange.TxID{Batch: batch.ID, Index: index}}
}

// writerSearch finds the writers of cells at a block, in one walk back for all cells.
type writerSearch struct {
	ledger *branch.Ledger
	from   branch.Block
	open   []*openCell
}

// openCell is a cell whose writer has not been found yet. The empty field means the row as a whole.
type openCell struct {
	key   []byte
	field string
	to    **Writer
}

// addCell adds one cell to the search, which will store the cell's last writer in *to. The argument held is
// the cell's row. If held already records the transaction that wrote the cell, addCell sets *to immediately
// instead. In that case the argument block, unless it is nil, is recorded as the writer's block.
func (s *writerSearch) addCell(ctx context.Context, key []byte, field string, held *trackedRow, block *branch.Block, to **Writer) error {
	tx, known := held.by[field]
	if !known {
		s.open = append(s.open, &openCell{key, field, to})
		return nil
	}
	batch, err := s.ledger.Batch(ctx, tx.Batch)
	if err != nil {
		return err
	}
	*to = writerOf(batch, tx.Index)
	if block != nil {
		(*to).Block = block.ID
	}
	return nil
}

// walkBack follows the first parents until it has found the writers of all cells. The writer of a cell that
// was never written stays nil.
func (s *writerSearch) walkBack(ctx context.Context) error {
	at := s.from
	var rows map[string]*trackedRow
	for len(s.open) > 0 && !at.Parent.IsZero() {
		parent, err := s.ledger.Block(ctx, at.Parent)
		if err != nil {
			return err
		}
		if parent.Header.State != at.Header.State {
			keys := s.keys()
			if rows == nil {
				if rows, err = rowsAt(ctx, s.ledger, at, keys); err != nil {
					return err
				}
			}
			before, err := rowsAt(ctx, s.ledger, parent, keys)
			if err != nil {
				return err
			}
			if err := s.matchBlock(ctx, at, before, rows); err != nil {
				return err
			}
			rows = before
		}
		at = parent
	}
	return nil
}

// keys returns the state keys of the cells whose writers have not been found yet, ascending.
func (s *writerSearch) keys() [][]byte {
	keys := lists.Map(s.open, func(q *openCell) []byte { return q.key })
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// matchBlock examines the block at. It finds the cells that this block has changed, among the cells whose
// writer is still unknown, and records who wrote each of them.
func (s *writerSearch) matchBlock(ctx context.Context, at branch.Block, before, after map[string]*trackedRow) error {
	changed := map[string][]*openCell{}
	var left []*openCell
	for _, q := range s.open {
		if sameCell(before[string(q.key)].row, after[string(q.key)].row, q.field) {
			left = append(left, q)
			continue
		}
		*q.to = &Writer{Author: at.Producer, Time: exchange.TimeOf(at.TimeMillis), Block: at.ID}
		changed[string(q.key)] = append(changed[string(q.key)], q)
	}
	s.open = left
	if len(changed) == 0 {
		return nil
	}
	body, err := s.ledger.Body(ctx, at)
	if err != nil {
		return err
	}
	wanted := func(key []byte) bool { return changed[string(key)] != nil }
	return eachWrite(ctx, s.ledger, at, body, wanted, func(t declaredWrite) error {
		for _, q := range changed[string(t.access.Key)] {
			if ChangesField(&t.access, q.field) {
				w := *q.to
				w.Author, w.Time, w.Transaction = t.batch.Author, exchange.TimeOf(t.batch.TimeMillis), exchange.TxID{Batch: t.batch.ID, Index: t.index}
			}
		}
		return nil
	})
}

// sameCell reports whether two rows have the same value in a field, or as a whole if the field is empty.
func sameCell(a, b []byte, field string) bool {
	if field == "" {
		return (a == nil) == (b == nil) && bytes.Equal(a, b)
	}
	return value.Same(cellOf(a, field), cellOf(b, field))
}

// ChangesField reports whether a, a write in a transaction's access list, may change the named field. It is
// always true if the name is empty, which stands for any field.
func ChangesField(a *execution.Access, field string) bool {
	switch {
	case field == "":
		return true
	case a.Part == execution.PartField:
		return a.Field == field
	}
	return a.Part == execution.PartRow && a.Mode == execution.Write
}
