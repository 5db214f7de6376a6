package explain

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/operation"
)

// setBases reconstructs, for each conflict, the rows that the transaction's author saw.
func (s *cellSearch) setBases(ctx context.Context, open []*conflictBuilder) error {
	byBatch := map[object.Hash][]*conflictBuilder{}
	for _, d := range open {
		if len(d.ops) > 0 {
			byBatch[d.Transaction.Batch] = append(byBatch[d.Transaction.Batch], d)
		}
	}
	for _, list := range byBatch {
		slices.SortFunc(list, func(a, b *conflictBuilder) int { return cmp.Compare(a.Transaction.Index, b.Transaction.Index) })
		err := s.setBatchBases(ctx, list[0].batch, list)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return err // a missing object was never fetched, and is no error
		}
	}
	return nil
}

// setBatchBases reconstructs the rows that the author of a batch saw. It starts from the block that the batch
// names as seen by its author (its [object.Mark]), and applies the batch's earlier transactions. If a
// resulting row does not match a transaction's preconditions, it searches the block's ancestors.
func (s *cellSearch) setBatchBases(ctx context.Context, batch branch.Batch, list []*conflictBuilder) error {
	l := s.ledger
	mark, err := l.Block(ctx, batch.Mark.Block)
	if err != nil {
		return err
	}
	earlier, err := earlierDependencies(ctx, l, batch, list)
	if err != nil {
		return err
	}
	rows, err := rowsAt(ctx, l, mark, stateKeys(list))
	if err != nil {
		return err
	}
	overlay := branch.NewOverlay(ctx, l.Runtime, l.State(mark))
	for _, d := range list {
		for len(earlier) > 0 && earlier[0].index < d.Transaction.Index {
			t := earlier[0]
			earlier = earlier[1:]
			if _, _, err := overlay.Try(t.tx, l.Runtime.Prepare(t.chunk.Names)); err != nil {
				return err
			}
			for _, key := range t.keys {
				h := rows[string(key)]
				if h == nil {
					continue
				}
				row, ok, err := overlay.Row(key)
				if err != nil {
					return err
				}
				if !ok {
					row = nil
				}
				h.write(row, exchange.TxID{Batch: batch.ID, Index: t.index})
			}
		}
		for i := range d.ops {
			key := string(d.ops[i].Key)
			d.authorRows[key] = rows[key].clone()
		}
		if err := s.searchBase(ctx, d, mark); err != nil {
			return err
		}
	}
	return nil
}

// earlierTx is a transaction of a batch, with the keys of the rows that it may write.
type earlierTx struct {
	index uint64
	tx    *object.Transaction
	chunk *object.Chunk
	keys  [][]byte
}

// earlierDependencies returns, in order, the transactions of a batch that the transactions in list depend on:
// earlier writes to the same rows and, transitively, the writes that these depend on.
func earlierDependencies(ctx context.Context, l *branch.Ledger, batch branch.Batch, list []*conflictBuilder) ([]earlierTx, error) {
	relevant := map[string]bool{}
	var out []earlierTx
	last, next := list[len(list)-1].Transaction.Index, len(list)-1
	for c, start := len(batch.Chunks)-1, batch.Count; c >= 0; c-- {
		start -= batch.Chunks[c].Count
		if start > last {
			continue
		}
		chunk, err := l.Chunk(ctx, batch, c)
		if err != nil {
			return nil, err
		}
		dict := l.Runtime.Prepare(chunk.Names)
		for i := len(chunk.Transactions) - 1; i >= 0; i-- {
			index := start + uint64(i)
			if index > last {
				continue
			}
			t := earlierTx{index: index, tx: &chunk.Transactions[i], chunk: chunk}
			var all [][]byte
			needed := false
			l.Runtime.Declare(t.tx, dict, nil, func(a execution.Access) {
				all = append(all, slices.Clone(a.Key))
				if a.Mode != execution.Read {
					t.keys = append(t.keys, all[len(all)-1])
					needed = needed || relevant[string(a.Key)]
				}
			})
			if needed {
				out = append(out, t)
			}
			if listed := next >= 0 && list[next].Transaction.Index == index; needed || listed {
				for _, key := range all {
					relevant[string(key)] = true
				}
				if listed {
					next--
				}
			}
		}
	}
	slices.Reverse(out)
	return out, nil
}

// maxBaseBlocks limits how many blocks searchBase goes back from the block that a batch names as seen by its
// author. The author may have seen an older row than that block has, since transactions stay pending while
// their branch moves on.
const maxBaseBlocks = 1 << 10

// searchBase looks for the versions of rows that a transaction's author saw. mark is the block that the
// transaction's batch names as seen. For each row that does not match the transaction's preconditions in that
// block, it searches the block's ancestors for a version that does, and stores it in d.authorRows. A row
// without a match is left unchanged.
func (s *cellSearch) searchBase(ctx context.Context, d *conflictBuilder, mark branch.Block) error {
	var open []*table.Op
	for i := range d.ops {
		if op := &d.ops[i]; d.first[string(op.Key)] == i && !matchesPreconditions(op, d.authorRows[string(op.Key)].row) {
			open = append(open, op)
		}
	}
	b := mark
	for n := 0; n < maxBaseBlocks && len(open) > 0 && !b.Parent.IsZero(); n++ {
		parent, err := s.ledger.Block(ctx, b.Parent)
		if err != nil {
			return err
		}
		if parent.Header.State != b.Header.State {
			for i := len(open) - 1; i >= 0; i-- {
				row, ok, err := s.ledger.State(parent).Get(ctx, open[i].Key)
				if err != nil {
					return err
				}
				if ok && matchesPreconditions(open[i], row) {
					d.authorRows[string(open[i].Key)] = &trackedRow{row: row, by: map[string]exchange.TxID{}, at: &parent}
					open = slices.Delete(open, i, i+1)
				}
			}
		}
		b = parent
	}
	return nil
}

// matchesPreconditions reports whether row matches the hashes in op, and so may be the row that op's author
// saw.
func matchesPreconditions(op *table.Op, row []byte) bool {
	switch {
	case op.Flags&table.Force != 0:
		return true
	case op.Code == table.Replace, op.Code == table.Del:
		return isRowHash(op.RowSeen, row)
	case op.Code != table.Put && op.Code != table.Define, !op.SawRow:
		return true
	}
	return row != nil && !slices.ContainsFunc(op.Fields, func(arg table.Arg) bool {
		current, _ := table.Lookup(row, arg.Name)
		return !operation.SeenMatches(arg.Seen, current)
	})
}

// setBaseWriters finds out who wrote each cell's base value, the value that the transaction's author saw, if
// that value is known.
func (s *cellSearch) setBaseWriters(ctx context.Context, open []*conflictBuilder) error {
	from := map[object.Hash]*writerSearch{}
	for _, d := range open {
		for i := range d.Cells {
			c := &d.Cells[i]
			if !c.Base.Known || !c.Base.Exists {
				continue
			}
			key := d.ops[c.Op].Key
			held := d.authorRows[string(key)]
			at := d.batch.Mark.Block
			if held.at != nil {
				at = held.at.ID
			}
			if from[at] == nil {
				b, err := s.ledger.Block(ctx, at)
				if err != nil {
					return err
				}
				from[at] = &writerSearch{ledger: s.ledger, from: b}
			}
			if err := from[at].addCell(ctx, key, c.Field, held, nil, &c.Base.By); err != nil {
				return err
			}
		}
	}
	for _, b := range from {
		if err := b.walkBack(ctx); err != nil && !errors.Is(err, store.ErrNotFound) {
			return err
		}
	}
	return nil
}
