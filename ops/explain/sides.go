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
	"aergo/table/operation"
)

// trackedRow is a row on one side of a conflict, with the last writer of each field.
type trackedRow struct {
	row []byte // nil if the row does not exist
	// by maps a field's name to the last transaction that wrote the field, among the transactions that have
	// been applied to this copy of the row. The empty name means the row as a whole. Fields that are missing
	// from the map were written before these transactions.
	by map[string]exchange.TxID
	// at is the earlier block in which searchBase has found this version of the row. It is nil if the row
	// comes from the block that the batch's author saw when signing (see [object.Mark]).
	at *branch.Block
}

// write replaces the row by the result of a transaction.
func (h *trackedRow) write(after []byte, tx exchange.TxID) {
	for _, f := range query.FieldDifferences(table.FieldList(h.row), table.FieldList(after)) {
		h.by[f.Name] = tx
	}
	if !sameCell(h.row, after, "") {
		h.by[""] = tx
	}
	h.row = after
}

func (h *trackedRow) clone() *trackedRow {
	return &trackedRow{row: h.row, by: maps.Clone(h.by), at: h.at}
}

// cellSearch finds the conflicting cells of the transactions on which one block has given a verdict.
type cellSearch struct {
	ledger          *branch.Ledger
	block           branch.Block
	body            *object.Body
	deep            bool // find all cells, and all three versions of each
	excludedInBlock bool // false if the transactions would only be excluded after the block
	cellMerge       bool // the block is a cell merge, whose transactions do not see each other's writes
}

// addCells adds the conflicting cells, with their writers, to each conflict in open.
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
			if err := ours.addCell(ctx, key, c.Field, d.branchRows[string(key)], &s.block, &c.Ours.By); err != nil {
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

// stateKeys returns the sorted, distinct state keys of the rows that the conflicts' operations touch.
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
func rowsAt(ctx context.Context, l *branch.Ledger, b branch.Block, keys [][]byte) (map[string]*trackedRow, error) {
	values, err := l.State(b).GetAll(ctx, keys, 1)
	rows := make(map[string]*trackedRow, len(keys))
	for i, row := range values {
		rows[string(keys[i])] = &trackedRow{row: row, by: map[string]exchange.TxID{}}
	}
	return rows, err
}

// setBranchRows records for each conflict the branch's rows just before the conflicting transaction. It
// returns the block from whose state the rows were read. The earlier writes of s.block, which gave the
// verdicts, are replayed on top of that state.
func (s *cellSearch) setBranchRows(ctx context.Context, open []*conflictBuilder) (branch.Block, error) {
	from := s.block
	if s.excludedInBlock {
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
	if !s.excludedInBlock || s.cellMerge {
		return from, nil
	}
	if !s.deep && !slices.ContainsFunc(open, func(d *conflictBuilder) bool { return !d.matchesRecorded() }) {
		return from, nil
	}

	// The block is executed again only if it writes one of the rows whose conflicts are being explained.
	wanted := func(key []byte) bool { return rows[string(key)] != nil }
	if err := eachWrite(ctx, s.ledger, s.block, s.body, wanted, func(declaredWrite) error { return errStop }); !errors.Is(err, errStop) {
		return from, err
	}
	return from, s.replay(ctx, open, rows)
}

// captureRows copies the rows that the transaction has operations on.
func (b *conflictBuilder) captureRows(rows map[string]*trackedRow) {
	for i := range b.ops {
		key := string(b.ops[i].Key)
		b.branchRows[key] = rows[key].clone()
	}
}

// matchesRecorded reports whether the branch's row has the content that, according to the block's record of
// the exclusion, the transaction conflicted with.
func (b *conflictBuilder) matchesRecorded() bool {
	if b.Op >= uint64(len(b.ops)) {
		return true
	}
	row := b.branchRows[string(b.ops[b.Op].Key)].row
	switch {
	case b.Field != "":
		current, _ := table.Lookup(row, b.Field)
		return operation.SeenMatches(b.found, current)
	case b.found != nil:
		return isRowHash(b.found, row)
	}
	return (row != nil) == (b.Reason == object.ReasonRowExists)
}

// replay executes again the block that gave the verdicts. For each transaction that the block has excluded,
// it copies the rows as they were just before that transaction.
func (s *cellSearch) replay(ctx context.Context, open []*conflictBuilder, rows map[string]*trackedRow) error {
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

// captureRowsBefore copies the rows as they are before the transaction runs. There is one exception. A merge
// that compares cells makes the comparison before it executes any transaction. For such a merge, the rows
// that were copied earlier are kept, if they match the conflict that the block has recorded.
func (b *conflictBuilder) captureRowsBefore(rows map[string]*trackedRow) {
	if !b.compared || !b.matchesRecorded() {
		b.captureRows(rows)
	}
}

// blockOrder records the order in which a block executes transactions. It maps each batch to its ranges of
// consecutive transactions, with their positions in the block.
type blockOrder map[object.Hash][]positionedRun

type positionedRun struct {
	object.Run
	position int // position of the run's first transaction in the block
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

// position returns the number of transactions that precede id in the block, or -1 if the block does not
// contain id.
func (o blockOrder) position(id exchange.TxID) int {
	for _, r := range o[id.Batch] {
		if id.Index >= r.First && id.Index-r.First < r.Count {
			return r.position + int(id.Index-r.First)
		}
	}
	return -1
}
