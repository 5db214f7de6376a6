package edit

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/migration"
)

// A Draft is a script that takes no lock and stores nothing: its writes stay in memory or in a temporary
// file, and only its caller sees them. It records the requested writes, so that WriteTo can replay them on
// another script.
type Draft struct {
	*Script
	base         memoryState
	scratch      *store.Scratch // holds chunks and long values
	rewriteCount int            // including rewrites that were rolled back

	defersReferences bool
	cuts             []cut
	record           *migration.Record
	recordedTables   []string
}

// NewDraft returns a draft on top of the given Base, which it does not modify. ctx applies to all of the
// draft's work.
func NewDraft(ctx context.Context, r *plumbing.Repository, on Base) (*Draft, error) {
	return NewSpillingDraft(ctx, r, on, Spilling{})
}

// NewSpillingDraft is like NewDraft, for a draft that may outgrow memory.
func NewSpillingDraft(ctx context.Context, r *plumbing.Repository, on Base, how Spilling) (*Draft, error) {
	if err := r.CheckCanExecute(); err != nil {
		return nil, err
	}
	if err := r.CheckWritable(ctx); err != nil {
		return nil, err
	}
	on, err := on.Load(ctx, r)
	if err != nil {
		return nil, err
	}
	var below store.Reader = on.state.nodes
	var spilled *overflow
	if how.File != nil {
		spilled = &overflow{Spilling: how}
		if spilled.objects, err = spill.NewStore(ctx, below, how.File, 0); err != nil {
			return nil, err
		}
		below = spilled.objects
	}
	scratch, err := store.NewScratch(ctx, below)
	if err != nil {
		return nil, err
	}
	if spilled != nil {
		spilled.chunks = scratch
	}
	nodes, err := store.NewScratch(ctx, scratch)
	if err != nil {
		return nil, err
	}

	on.Ledger = WithWriter(on.Ledger, scratch)
	s := newScript(ctx, &plumbing.Change{Repo: r, Ledger: on.Ledger, Writer: scratch}, on, new(PendingSummary))
	s.isDraft, s.spill = true, spilled
	s.top().restart(on.Head, memoryState{root: on.state.root, stored: on.state.stored, nodes: nodes, cache: on.state.cache})
	return &Draft{Script: s, base: on.state, scratch: scratch}, nil
}

// Savepoint returns a savepoint for RollbackTo. The draft records only the writes that follow its first
// savepoint. A table's columns may be changed right after a savepoint, even if rows were changed before that
// savepoint.
func (d *Draft) Savepoint() int {
	t := d.top()
	if len(d.levels) == 1 || t.hasWrites() {
		if d.HasSpilled() {
			_ = d.updateState(t) // only frees memory; the next read meets any error again
		}
		d.begin()
		t.author = nil // only the top level is written to
	}
	return len(d.levels) - 1
}

// RollbackTo discards all writes after a savepoint. The savepoint remains valid.
func (d *Draft) RollbackTo(savepoint int) {
	d.levels = d.levels[:savepoint]
	d.begin()
}

// ReleaseAfter releases the savepoints after the given savepoint, and keeps their writes. It stops at a
// savepoint that was followed by a schema change.
func (d *Draft) ReleaseAfter(savepoint int) {
	for n := len(d.levels); n-1 > savepoint && len(d.top().schemas) == 0; n-- {
		t, below := d.levels[n-1], d.levels[n-2]
		t.schemas = below.schemas
		t.hasReports = t.hasReports || below.hasReports
		rows := below.rows
		rows.join(&t.rows)
		t.rows = rows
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

// isSchemaOrCall reports whether a transaction changes columns or calls a contract.
func isSchemaOrCall(specs []table.Spec) bool { return len(specs[0].Key) == 0 }

// Close returns the pending transactions of a draft, and their encoded chunks. They are all of its writes
// if it has no savepoints.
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

// PutValues writes the long values of a closed draft to w, together with its chunks.
func (d *Draft) PutValues(w store.Writer) error { return d.scratch.Flush(w) }

// A Mark is a point in a draft. Unlike a savepoint, it costs next to nothing.
type Mark struct {
	levels, rewriteCount int
	top                  level
}

// Mark returns the current point. It is valid until the draft is rebased, or an earlier savepoint is used.
func (d *Draft) Mark() (Mark, error) {
	err := d.updateState(d.top())
	return Mark{levels: len(d.levels), rewriteCount: d.rewriteCount, top: *d.top()}, err
}

// Rewind discards all writes after a mark.
func (d *Draft) Rewind(to Mark) {
	to.top.restart(d.head, to.top.state)
	d.levels = append(d.levels[:to.levels-1], &to.top)
	d.rewriteCount = to.rewriteCount
}

// TablesSince returns the sorted names that the tables which were written or defined after a mark had then.
func (d *Draft) TablesSince(m Mark) []string {
	names := map[string]bool{}
	steps, rows := len(m.top.schemas), m.top.rows.count
	for _, t := range d.levels[m.levels-1:] {
		for _, step := range t.schemas[steps:] {
			names[step.Table] = true
		}
		for _, name := range t.rows.tablesFrom(rows) {
			names[name] = true
		}
		steps, rows = 0, 0
	}

	var sorted []string
	schemas := m.top.state.snapshot(d.ledger, branch.NextBlock{}).Schemas(d.ctx)
	for name := range names {
		sorted = append(sorted, schemas.TableName(name))
	}
	slices.Sort(sorted)
	return sorted
}
