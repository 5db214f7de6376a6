package edit

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/store"
	"aergo/table"
)

// Base is a block with the transactions that are pending on top of it.
type Base struct {
	Ledger  *branch.Ledger
	Head    branch.Block
	Pending *branch.Pending // nil for none
}

// Base returns the script's present state, for a draft to build on.
func (s *Script) Base() Base {
	s.readOwn()
	return Base{Ledger: s.ledger, Head: s.head, Pending: s.top().pending}
}

// ExpectMore says that many small scripts or steps follow. Each one re-executes the transactions since the
// state was last stored, so the script stores it more often.
func (s *Script) ExpectMore() { s.mostUndone = 16 }

// Draft is a script that takes no lock and stores nothing: what it writes stays in memory, and only its
// caller sees it. It remembers what it was asked for, so that this can be written to another script later.
type Draft struct {
	*Script
	scratch      *store.Scratch
	rewriteCount int // including those that were taken back
}

// NewDraft returns a draft on a base, which it leaves as it is. ctx bounds all of its work.
func NewDraft(ctx context.Context, r *plumbing.Repository, on Base) (*Draft, error) {
	if err := r.MayExecute(); err != nil {
		return nil, err
	}
	scratch, err := store.NewScratch(ctx, on.Ledger.Objects)
	if err != nil {
		return nil, err
	}

	pending := branch.NewPending(on.Head)
	if on.Pending != nil {
		pending = plumbing.ClonePending(on.Pending)
	}
	s := &Script{
		ctx: ctx, repo: r, change: &plumbing.Change{Repo: r, Ledger: on.Ledger, Writer: scratch}, ledger: on.Ledger, head: on.Head,
		levels: []*level{{pending: pending, out: new(Prepared)}},
	}
	s.ExpectMore()
	return &Draft{Script: s, scratch: scratch}, nil
}

// Mark returns a place to which Return can go back. Only writes after the first mark are remembered. Columns
// can change right after a mark, even if rows have changed before it.
func (d *Draft) Mark() int {
	t := d.top()
	if len(d.levels) == 1 || t.hasWrites() {
		d.Begin()
		t.author, t.counted = nil, nil // a level below the top is not written to again
	}
	return len(d.levels) - 1
}

// Return takes back all writes after a mark. The mark stays.
func (d *Draft) Return(mark int) {
	d.levels = d.levels[:mark]
	d.Begin()
}

// Forget releases the marks after the given one, and keeps what was written.
func (d *Draft) Forget(behind int) {
	for n := len(d.levels); n-1 > behind && len(d.top().schemas) == 0; n-- {
		t, below := d.levels[n-1], d.levels[n-2]
		t.schemas, t.rows = below.schemas, append(below.rows, t.rows...)
		t.rewrites = append(below.rewrites, t.rewrites...)
		d.levels = append(d.levels[:n-2], t)
	}
}

// IsEmpty says whether nothing is remembered.
func (d *Draft) IsEmpty() bool {
	return d.rewriteCount <= maxRewrites && !slices.ContainsFunc(d.levels, (*level).hasWrites)
}

func (t *level) hasWrites() bool { return len(t.rows)+len(t.schemas)+len(t.rewrites) > 0 }

// isNotOfRows reports whether a transaction changes columns or calls a contract.
func isNotOfRows(specs []table.Spec) bool { return len(specs[0].Key) == 0 }

// FindsSame reports whether two states agree on the rows that the draft changes or rewrites, and on the
// columns of their tables. It is false if the draft changes columns, since that depends on all rows.
func (d *Draft) FindsSame(before, now query.Snapshot) (bool, error) {
	if d.rewriteCount > maxRewrites {
		return false, nil
	}
	for _, t := range d.levels {
		if len(t.schemas) > 0 || slices.ContainsFunc(t.rows, isNotOfRows) {
			return false, nil
		}
	}

	keys, workers := rowKeys(d.writes()), d.repo.Workers.Workers()
	was, err := before.Tree.GetAll(d.ctx, keys, workers)
	if err != nil {
		return false, err
	}
	is, err := now.Tree.GetAll(d.ctx, keys, workers)
	return slices.EqualFunc(was, is, func(a, b []byte) bool { return (a == nil) == (b == nil) && string(a) == string(b) }), err
}

// WriteTo writes what is remembered to a script. If asOne, the rows between two changes of columns are one
// transaction; split says that they were too many for that, and are written as they were asked for.
func (d *Draft) WriteTo(s *Script, asOne bool) (split bool, err error) {
	var rows [][]table.Spec
	flush := func() error {
		defer func() { rows = nil }()
		if asOne && len(rows) > 1 && !slices.ContainsFunc(rows, func(specs []table.Spec) bool { return specs[0].Call != nil }) {
			if err := writeAsOne(s, rows); !errors.Is(err, table.ErrTooManyOps) {
				return err
			}
			split = true
		}
		for _, specs := range rows {
			if err := s.Write(specs); err != nil {
				return err
			}
		}
		return nil
	}

	for _, t := range d.levels {
		for _, req := range t.schemas {
			if err := flush(); err != nil {
				return false, err
			}
			if _, err := s.ChangeSchema(req); err != nil {
				return false, err
			}
		}
		rows = append(rows, t.rows...)
	}
	err = flush()
	return split, err
}

// writeAsOne writes several transactions as one. Where they are plainly too many it does not try, which would
// copy all of them.
func writeAsOne(s *Script, all [][]table.Spec) error {
	if len(all) > table.MaxOps {
		return table.ErrTooManyOps
	}
	return s.Write(slices.Concat(all...))
}

// Close returns the transactions of a draft without marks, with their chunks encoded.
func (d *Draft) Close() (p *branch.Pending, chunks [][]byte, out Prepared, err error) {
	t := d.top()
	if err := t.pending.CloseChunk(d.scratch, true); err != nil {
		return nil, nil, out, err
	}
	for _, chunk := range t.pending.Closed {
		data, err := d.scratch.Get(d.ctx, chunk.Hash)
		if err != nil {
			return nil, nil, out, err
		}
		chunks = append(chunks, data)
	}
	return t.pending, chunks, *t.out, nil
}
