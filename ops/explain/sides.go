package explain

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
)

// heldRow is a row on one side of a conflict.
type heldRow struct {
	row []byte // nil if it does not exist
	// by has the transaction that has written a field last, by the field's name; the empty name stands for
	// the row as a whole. It only has transactions that were replayed: other fields were written earlier.
	by map[string]exchange.TxID
	// at is the block in which searchBase has found the row; nil for the block that the batch marks.
	at *branch.Block
}

// write replaces the row by the result of a transaction.
func (h *heldRow) write(after []byte, tx exchange.TxID) {
	for _, f := range query.FieldDifferences(table.FieldList(h.row), table.FieldList(after)) {
		h.by[f.Name] = tx
	}
	if !sameCell(h.row, after, "") {
		h.by[""] = tx
	}
	h.row = after
}

func (h *heldRow) clone() *heldRow { return &heldRow{row: h.row, by: maps.Clone(h.by), at: h.at} }

// cellSearch finds the cells of conflicts that one block has decided.
type cellSearch struct {
	ledger    *branch.Ledger
	block     branch.Block
	body      *object.Body
	deep      bool // find all cells, and all three versions of each
	within    bool // the block has excluded the transactions; otherwise they would be excluded after it
	cellMerge bool // the block is a merge in which no transaction has met what an earlier one has left
}

// addCells adds the cells to conflicts.
func (s *cellSearch) addCells(ctx context.Context, open []*conflictBuilder) error {
	from, err := s.setBranchRows(ctx, open)
	if err != nil {
		return err
	}
	if s.deep {
		if err := s.setBases(ctx, open); err != nil {
			return err
		}
	}
	ours := &writerSearch{ledger: s.ledger, from: from}
	for _, d := range open {
		if err := d.addCells(d.conflictLocations(s.deep)); err != nil {
			return err
		}
		for i := range d.Cells {
			c := &d.Cells[i]
			key := d.ops[c.Op].Key
			c.Theirs.By = writerOf(d.batch, d.Transaction.Index)
			if err := ours.addCell(ctx, key, c.Field, d.held[string(key)], &s.block, &c.Ours.By); err != nil {
				return err
			}
		}
	}
	if err := ours.walkBack(ctx); err != nil && !plumbing.IsLacking(err) {
		return err
	}
	if !s.deep {
		return nil
	}
	return s.setBaseWriters(ctx, open)
}

// stateKeys returns the state keys of all rows with operations, ascending.
func stateKeys(open []*conflictBuilder) (keys [][]byte) {
	for _, d := range open {
		for i := range d.ops {
			keys = append(keys, d.ops[i].Key)
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// rowsAt returns rows of a block's state, by state key. The keys must be ascending.
func rowsAt(ctx context.Context, l *branch.Ledger, b branch.Block, keys [][]byte) (map[string]*heldRow, error) {
	values, err := l.State(b).GetAll(ctx, keys, 1)
	rows := make(map[string]*heldRow, len(keys))
	for i, row := range values {
		rows[string(keys[i])] = &heldRow{row: row, by: map[string]exchange.TxID{}}
	}
	return rows, err
}

// setBranchRows sets the rows of the branch before each transaction. It returns the block whose state they
// come from, except for writes of the deciding block itself.
func (s *cellSearch) setBranchRows(ctx context.Context, open []*conflictBuilder) (branch.Block, error) {
	from := s.block
	if s.within {
		var err error
		if from, err = s.ledger.Block(ctx, s.block.Parent); err != nil {
			return from, err
		}
	}
	rows, err := rowsAt(ctx, s.ledger, from, stateKeys(open))
	if err != nil {
		return from, err
	}
	for _, d := range open {
		d.captureRows(rows)
	}
	if !s.within || s.cellMerge {
		return from, nil
	}
	if !s.deep && !slices.ContainsFunc(open, func(d *conflictBuilder) bool { return !d.matchesRecorded() }) {
		return from, nil
	}

	// The block is executed again only if it writes one of the rows.
	wanted := func(key []byte) bool { return rows[string(key)] != nil }
	if err := eachWrite(ctx, s.ledger, s.block, s.body, wanted, func(declaredWrite) error { return errStop }); !errors.Is(err, errStop) {
		return from, err
	}
	return from, s.replay(ctx, open, rows)
}

// captureRows copies the rows that the transaction has operations on.
func (b *conflictBuilder) captureRows(rows map[string]*heldRow) {
	for i := range b.ops {
		key := string(b.ops[i].Key)
		b.held[key] = rows[key].clone()
	}
}

// matchesRecorded reports whether the held row has the conflicting content that the block states.
func (b *conflictBuilder) matchesRecorded() bool {
	if b.Op >= uint64(len(b.ops)) {
		return true
	}
	row := b.held[string(b.ops[b.Op].Key)].row
	switch {
	case b.Field != "":
		current, _ := table.Lookup(row, b.Field)
		return isValueHash(b.found, current)
	case b.found != nil:
		return isRowHash(b.found, row)
	}
	return (row != nil) == (b.Reason == object.ReasonRowExists)
}

// replay executes the deciding block again, and copies the rows before each transaction that the block has
// excluded.
func (s *cellSearch) replay(ctx context.Context, open []*conflictBuilder, rows map[string]*heldRow) error {
	order := newBlockOrder(s.body)
	waiting := slices.Clone(open)
	slices.SortFunc(waiting, func(a, b *conflictBuilder) int {
		return cmp.Compare(order.position(a.Transaction), order.position(b.Transaction))
	})

	err := s.ledger.Trace(ctx, s.block, func(t branch.TxTrace) error {
		id := exchange.TxID{Batch: t.Batch.ID, Index: t.Index}
		now := order.position(id)
		for len(waiting) > 0 && order.position(waiting[0].Transaction) < now {
			waiting[0].captureRowsBefore(rows)
			waiting = waiting[1:]
		}
		if len(waiting) == 0 {
			return errStop
		}
		for i := range t.Effects {
			if h := rows[string(t.Effects[i].Key)]; h != nil {
				h.write(t.After[i], id)
			}
		}
		return nil
	})
	if err != nil && !errors.Is(err, errStop) {
		return err
	}
	for _, d := range waiting {
		d.captureRowsBefore(rows)
	}
	return nil
}

// captureRowsBefore copies the rows as they are before the transaction. A merge that compares cells does so
// before it executes any transaction, so that the rows held already may be the right ones.
func (b *conflictBuilder) captureRowsBefore(rows map[string]*heldRow) {
	if !b.compared || !b.matchesRecorded() {
		b.captureRows(rows)
	}
}

// blockOrder is the order in which a block executes transactions: its runs, by batch.
type blockOrder map[object.Hash][]positionedRun

type positionedRun struct {
	object.Run
	position int // of its first transaction in the block
}

func newBlockOrder(body *object.Body) blockOrder {
	o, position := blockOrder{}, 0
	for i := range body.Entries {
		e := &body.Entries[i]
		for _, run := range e.Runs {
			o[e.Batch] = append(o[e.Batch], positionedRun{run, position})
			position += int(run.Count)
		}
	}
	return o
}

// position returns how many transactions of the block come before one, and -1 if the block does not hold it.
func (o blockOrder) position(id exchange.TxID) int {
	for _, r := range o[id.Batch] {
		if id.Index >= r.First && id.Index-r.First < r.Count {
			return r.position + int(id.Index-r.First)
		}
	}
	return -1
}
