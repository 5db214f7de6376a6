package explain

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/contract/table"
	"aergo/repo/exchange"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/query"
)

// heldRow is a row on one side of a conflict.
type heldRow struct {
	row []byte // nil if it does not exist
	// by has the transaction that has written a field last, by the field's name; the empty name stands for the row as
	// a whole. It only has transactions that were replayed: other fields were written earlier.
	by map[string]exchange.TxID
	// at is the block in which searchBase has found the row; nil for the block that the batch marks.
	at *branch.Block
}

// write replaces the row by the result of a transaction.
func (h *heldRow) write(after []byte, tx exchange.TxID) {
	for _, f := range query.FieldDifferences(table.FieldList(h.row), table.FieldList(after)) {
		h.by[f.Name] = tx
	}
	if (h.row == nil) != (after == nil) || !bytes.Equal(h.row, after) {
		h.by[""] = tx
	}
	h.row = after
}

func (h *heldRow) clone() *heldRow { return &heldRow{row: h.row, by: maps.Clone(h.by), at: h.at} }

// search finds the cells of conflicts that one block has decided.
type search struct {
	repo   *plumbing.Repository
	ledger *branch.Ledger
	block  branch.Block
	body   *object.Body
	deep   bool // find all cells, and all three versions of each
	within bool // the block has excluded the transactions; otherwise they would be excluded after it
	byLaw  bool // the block is a merge in which no transaction has met what an earlier one has left
}

// explain adds the cells to conflicts.
func (s *search) explain(ctx context.Context, open []*disagreement) error {
	from, err := s.ours(ctx, open)
	if err != nil {
		return err
	}
	if s.deep {
		if err := s.bases(ctx, open); err != nil {
			return err
		}
	}
	ours := &writerSearch{ledger: s.ledger, from: from}
	for _, d := range open {
		if err := d.addCells(d.places(s.deep)); err != nil {
			return err
		}
		for i := range d.Cells {
			c := &d.Cells[i]
			key := d.ops[c.Op].Key
			c.Theirs.By = &Writer{Author: d.Author, Time: d.Written, Transaction: d.Transaction}
			if err := ours.ask(ctx, key, c.Field, d.held[string(key)], &s.block, &c.Ours.By); err != nil {
				return err
			}
		}
	}
	if err := ours.trace(ctx); err != nil && !plumbing.IsLacking(err) {
		return err
	}
	if !s.deep {
		return nil
	}
	return s.baseWriters(ctx, open)
}

// keysOf returns the state keys of all rows with operations, ascending.
func keysOf(open []*disagreement) [][]byte {
	set := map[string]bool{}
	for _, d := range open {
		for i := range d.ops {
			set[string(d.ops[i].Key)] = true
		}
	}
	keys := make([][]byte, 0, len(set))
	for k := range set {
		keys = append(keys, []byte(k))
	}
	slices.SortFunc(keys, bytes.Compare)
	return keys
}

// rowsAt returns rows of a block's state, by state key. The keys must be ascending.
func rowsAt(ctx context.Context, l *branch.Ledger, b branch.Block, keys [][]byte) (map[string]*heldRow, error) {
	rows := make(map[string]*heldRow, len(keys))
	err := l.State(b).GetMany(ctx, keys, 1, func(i int, row []byte, ok bool) error {
		h := &heldRow{by: map[string]exchange.TxID{}}
		if ok {
			h.row = row
		}
		rows[string(keys[i])] = h
		return nil
	})
	return rows, err
}

// ours sets the rows of the branch before each transaction. It returns the block whose state they come from, except for
// writes of the deciding block itself.
func (s *search) ours(ctx context.Context, open []*disagreement) (branch.Block, error) {
	from := s.block
	if s.within {
		var err error
		if from, err = s.ledger.Block(ctx, s.block.Parent); err != nil {
			return from, err
		}
	}
	keys := keysOf(open)
	rows, err := rowsAt(ctx, s.ledger, from, keys)
	if err != nil {
		return from, err
	}
	for _, d := range open {
		d.hold(rows)
	}
	if !s.within || s.byLaw {
		return from, nil
	}
	if !s.deep && !slices.ContainsFunc(open, func(d *disagreement) bool { return !d.asFound() }) {
		return from, nil
	}
	wanted := make(map[string]bool, len(keys))
	for _, key := range keys {
		wanted[string(key)] = true
	}
	written := false
	err = eachWrite(ctx, s.ledger, s.block, s.body, func(key []byte) bool { return wanted[string(key)] }, func(declaredWrite) error {
		written = true
		return errStop
	})
	if errors.Is(err, errStop) {
		err = nil
	}
	if err != nil || !written {
		return from, err
	}
	return from, s.replay(ctx, open, rows)
}

// hold copies the rows that the transaction has operations on.
func (d *disagreement) hold(rows map[string]*heldRow) {
	for i := range d.ops {
		key := string(d.ops[i].Key)
		d.held[key] = rows[key].clone()
	}
}

// asFound says whether the held row has the conflicting content that the block states.
func (d *disagreement) asFound() bool {
	if d.Op >= uint64(len(d.ops)) {
		return true
	}
	row := d.held[string(d.ops[d.Op].Key)].row
	switch {
	case d.Field != "":
		current, _ := table.Lookup(row, d.Field)
		return sees(d.found, current)
	case d.found != nil:
		return seesRow(d.found, row)
	}
	return (row != nil) == (d.Reason == object.ReasonRowExists)
}

// replay executes the deciding block again, and copies the rows before each transaction that the block has excluded.
func (s *search) replay(ctx context.Context, open []*disagreement, rows map[string]*heldRow) error {
	order := newBlockOrder(s.body)
	waiting := slices.Clone(open)
	slices.SortFunc(waiting, func(a, b *disagreement) int {
		return order.of(a.Transaction).compare(order.of(b.Transaction))
	})
	err := s.ledger.Trace(ctx, s.block, func(t branch.Traced) error {
		id := exchange.TxID{Batch: t.Batch.ID, Index: t.Index}
		now := order.of(id)
		for len(waiting) > 0 && order.of(waiting[0].Transaction).compare(now) < 0 {
			waiting[0].holdBefore(rows)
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
		d.holdBefore(rows)
	}
	return nil
}

// holdBefore copies the rows as they are before the transaction. A merge that compares cells does so before it executes
// any transaction, so that the rows held already may be the right ones.
func (d *disagreement) holdBefore(rows map[string]*heldRow) {
	if !d.compared || !d.asFound() {
		d.hold(rows)
	}
}

// blockOrder is the order in which a block executes transactions: its runs, by batch.
type blockOrder map[object.Hash][]numberedRun

type numberedRun struct {
	number int // in the block
	first  uint64
	count  uint64
}

// position is the position of a transaction in a block.
type position struct {
	run   int
	index uint64
}

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.run, q.run), cmp.Compare(p.index, q.index))
}

func newBlockOrder(body *object.Body) blockOrder {
	o, n := blockOrder{}, 0
	for i := range body.Entries {
		e := &body.Entries[i]
		for _, run := range e.Runs {
			o[e.Batch] = append(o[e.Batch], numberedRun{n, run.First, run.Count})
			n++
		}
	}
	return o
}

// of returns the position of a transaction. Transactions that the block does not hold come first.
func (o blockOrder) of(id exchange.TxID) position {
	for _, r := range o[id.Batch] {
		if id.Index >= r.first && id.Index-r.first < r.count {
			return position{r.number, id.Index}
		}
	}
	return position{-1, id.Index}
}
