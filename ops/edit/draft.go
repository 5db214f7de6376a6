package edit

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/store"
	"aergo/table"
)

// Base is a block and the transactions that are pending on top of it.
type Base struct {
	Ledger  *branch.Ledger
	Head    branch.Block
	Pending *branch.PendingBatch // nil if there are none
}

// Base returns the script's current state, on which a [Draft] can be built.
func (s *Script) Base() Base {
	s.readOwnWrites()
	return Base{Ledger: s.ledger, Head: s.head, Pending: s.top().pending}
}

// ExpectMore tunes the script for many small rounds of writes. Each round re-executes the transactions since
// the state was last stored, so the script stores the state more often.
func (s *Script) ExpectMore() { s.maxReplay = 16 }

// A Draft is a script that takes no lock and stores nothing: its writes stay in memory, and only its caller
// sees them. It records the requested writes, so that WriteTo can replay them on another script.
type Draft struct {
	*Script
	scratch      *store.Scratch
	rewriteCount int // including rewrites that were rolled back

	defersReferences bool
}

// NewDraft returns a draft on top of the given Base, which it does not modify. ctx applies to all of the
// draft's work.
func NewDraft(ctx context.Context, r *plumbing.Repository, on Base) (*Draft, error) {
	if err := r.CheckCanExecute(); err != nil {
		return nil, err
	}
	scratch, err := store.NewScratch(ctx, on.Ledger.Objects)
	if err != nil {
		return nil, err
	}

	pending := branch.NewPendingBatch(on.Head)
	if on.Pending != nil {
		pending = plumbing.ClonePending(on.Pending)
	}
	s := &Script{
		ctx: ctx, repo: r, change: &plumbing.Change{Repo: r, Ledger: on.Ledger, Writer: scratch}, ledger: on.Ledger, head: on.Head,
		levels: []*level{{pending: pending, out: new(PendingSummary)}},
	}
	s.ExpectMore()
	return &Draft{Script: s, scratch: scratch}, nil
}

// Savepoint returns a savepoint for RollbackTo. The draft records only the writes that follow its first
// savepoint. A table's columns may be changed right after a savepoint, even if rows were changed before that
// savepoint.
func (d *Draft) Savepoint() int {
	t := d.top()
	if len(d.levels) == 1 || t.hasWrites() {
		d.Begin()
		t.author, t.counted = nil, nil // only the top level is written to
	}
	return len(d.levels) - 1
}

// RollbackTo discards all writes after a savepoint. The savepoint remains valid.
func (d *Draft) RollbackTo(savepoint int) {
	d.levels = d.levels[:savepoint]
	d.Begin()
}

// ReleaseAfter releases the savepoints after the given savepoint, and keeps their writes. It stops at a
// savepoint that was followed by a schema change.
func (d *Draft) ReleaseAfter(savepoint int) {
	for n := len(d.levels); n-1 > savepoint && len(d.top().schemas) == 0; n-- {
		t, below := d.levels[n-1], d.levels[n-2]
		t.schemas = below.schemas
		t.rows = append(below.rows, t.rows...)
		t.rewrites = append(below.rewrites, t.rewrites...)
		d.levels = append(d.levels[:n-2], t)
	}
}

// DeferReferences makes the draft accept writes that break references, for the rest of its life. WriteTo then
// writes its rows as one transaction, at whose end the references have to hold again.
func (d *Draft) DeferReferences() {
	runtime, ok := d.ledger.Runtime.(*vm.Runtime)
	if !ok || d.defersReferences {
		return
	}
	own := *d.ledger
	own.Runtime = runtime.WithDeferredReferences()
	d.ledger, d.defersReferences = &own, true
	for _, t := range d.levels {
		t.author = nil
	}
}

// DefersReferences reports whether a call of DeferReferences has postponed the checks of foreign keys.
func (d *Draft) DefersReferences() bool { return d.defersReferences }

// IsEmpty reports whether the draft has recorded no writes.
func (d *Draft) IsEmpty() bool {
	return d.rewriteCount <= maxRewrites && !slices.ContainsFunc(d.levels, (*level).hasWrites)
}

func (t *level) hasWrites() bool { return len(t.rows)+len(t.schemas)+len(t.rewrites) > 0 }

// isSchemaOrCall reports whether a transaction changes columns or calls a contract.
func isSchemaOrCall(specs []table.Spec) bool { return len(specs[0].Key) == 0 }

// IsUnaffected reports whether two states agree on the rows that the draft changes or sets to their current
// values (see [Rewrite]), and on the schemas of their tables. It returns false if the draft changes columns
// or calls a contract, since such writes may depend on any row.
func (d *Draft) IsUnaffected(before, now query.Snapshot) (bool, error) {
	if d.rewriteCount > maxRewrites {
		return false, nil
	}
	for _, t := range d.levels {
		if len(t.schemas) > 0 || slices.ContainsFunc(t.rows, isSchemaOrCall) {
			return false, nil
		}
	}

	keys := rowKeys(d.writes())
	workers := d.repo.Workers.Workers()
	was, err := before.Tree.GetAll(d.ctx, keys, workers)
	if err != nil {
		return false, err
	}
	is, err := now.Tree.GetAll(d.ctx, keys, workers)
	return slices.EqualFunc(was, is, func(a, b []byte) bool { return (a == nil) == (b == nil) && string(a) == string(b) }), err
}

// Close returns the pending transactions of a draft that has no savepoints, and their encoded chunks.
func (d *Draft) Close() (p *branch.PendingBatch, chunks [][]byte, out PendingSummary, err error) {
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
