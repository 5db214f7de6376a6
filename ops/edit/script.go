package edit

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A Script changes the checked-out branch in steps, each of which sees the earlier steps. It is not safe for
// concurrent use.
type Script struct {
	ctx    context.Context
	repo   *plumbing.Repository
	change *plumbing.Change
	ledger *branch.Ledger
	head   branch.Block
	now    uint64   // the time of all its calls; 0 until the first call
	levels []*level // the pending transactions, then one copy for each savepoint of a draft

	isDraft        bool
	isAcknowledged bool
	tie            tie
	spill          *overflow // nil unless it is a draft that may leave memory
	inherited      uint64    // the number of pending transactions whose state the script was given
}

// authorRows is the number of rows that a [specAuthor] may hold in memory. Beyond that, the script replaces
// it by a new specAuthor.
const authorRows = 50_000

// weigh returns how much operations count towards authorRows. A long row counts as several.
func weigh(specs []table.Spec) int { return len(specs) + int(WriteBytes(specs)>>9) }

// errDryRun aborts the change at the end of a dry run.
var errDryRun = errors.New("dry run")

// RunScript calls fn with a script and, unless dryRun is set, makes its writes pending. If fn fails, nothing
// has changed.
func RunScript(ctx context.Context, r *plumbing.Repository, op string, dryRun bool, fn func(s *Script) error) (PendingSummary, error) {
	var out PendingSummary
	err := r.Update(ctx, op, func(c *plumbing.Change) error {
		err := UpdatePending(ctx, r, c, &out, func(l *branch.Ledger, p *branch.PendingBatch, head branch.Block) error {
			return fn(newScript(ctx, c, Base{Ledger: l, Head: head, Pending: p}, &out))
		})
		if err == nil && dryRun {
			return errDryRun
		}
		return err
	})
	if errors.Is(err, errDryRun) {
		return PendingSummary{}, nil
	}
	return out, err
}

// newScript returns a script that adds to on.Pending.
func newScript(ctx context.Context, c *plumbing.Change, on Base, out *PendingSummary) *Script {
	first := &level{pending: on.Pending, state: on.state, changes: &changeLog{isPartial: on.state.nodes == nil}, out: out}
	return &Script{ctx: ctx, repo: c.Repo, change: c, ledger: on.Ledger, head: on.Head, levels: []*level{first}}
}

// SetRepeatable sets [plumbing.Change.Repeatable] for the function of RunScript.
func (s *Script) SetRepeatable(is bool) { s.change.Repeatable = is }

func (s *Script) top() *level { return s.levels[len(s.levels)-1] }

// State returns the state that includes all writes so far.
func (s *Script) State() (query.Snapshot, error) {
	t := s.top()
	if err := s.updateState(t); err != nil {
		return query.Snapshot{}, err
	}
	return t.state.snapshot(s.ledger, t.pending.Next(s.head)), nil
}

// Base returns the script's current state, on which a [Draft] can be built.
func (s *Script) Base() (Base, error) {
	t := s.top()
	err := s.updateState(t)
	return Base{Ledger: s.ledger, Head: s.head, Pending: t.pending, state: t.state, changes: t.changes, tie: &s.tie}, err
}

// setTime makes the pending transactions run at the time s.now, which the first call of setTime reads from
// the clock.
func (s *Script) setTime() {
	if s.now == 0 {
		s.now = s.repo.Now()
	}

	t := s.top()
	before := t.pending.TimeMillis
	s.ledger.SetTime(t.pending, s.now)
	if t.pending.TimeMillis != before {
		t.author = nil
		t.changes.isPartial = true
	}
}

// author returns the [specAuthor] of the script's innermost nesting [level], creating it if needed.
func (s *Script) author() (*specAuthor, error) {
	t := s.top()
	if t.author != nil && t.written < authorRows {
		return t.author, nil
	}
	on, err := s.Base()
	if err != nil {
		return nil, err
	}
	tree := on.state.tree()
	if on.state.cache == nil {
		tree = tree.Cached(state.NewCache(s.ledger.Objects, authorCacheBytes))
	}
	t.author, err = newAuthor(s.ctx, s.change, on, tree, t.out)
	if err != nil {
		return nil, err
	}
	t.written = 0
	return t.author, t.author.writer.resumeRun()
}

const authorCacheBytes = 32 << 20

// Write adds a transaction, unless it would change nothing.
func (s *Script) Write(specs []table.Spec) error {
	if isCall(specs) {
		s.setTime()
	}
	if err := s.add(specs); err != nil {
		return err
	}

	t := s.top()
	t.hasReports = t.hasReports || len(t.out.Grown)+len(t.out.Exceptions) > 0
	if !s.IsOpen() {
		return nil
	}
	return t.rows.add(slices.Clone(specs), s.spill)
}

// add is like Write, but does not record the transaction for a replay.
func (s *Script) add(specs []table.Spec) error {
	a, err := s.author()
	if err != nil {
		return err
	}

	s.top().written += weigh(specs)
	err = a.add(0, specs)
	if at, ok := errors.AsType[*ApplyError](err); ok {
		return at.Err
	}
	if err != nil {
		return err
	}
	a.finish()
	return nil
}

// Schema returns the current schema of a table, or nil if it has none.
func (s *Script) Schema(tableName string) (*table.Schema, error) {
	a, err := s.author()
	if err != nil {
		return nil, err
	}
	return a.normalizer.schemas.Named(tableName)
}

// Schemas returns the current schemas, which also map between the tables' names and IDs. Find and Row
// expect a table's ID rather than its name.
func (s *Script) Schemas() (*query.Schemas, error) {
	a, err := s.author()
	if err != nil {
		return nil, err
	}
	return a.normalizer.schemas, nil
}

// Find looks up a row under any spelling of key. It returns the key as the row spells it, and whether the row
// exists.
func (s *Script) Find(tableName string, key []rowkey.Component) ([]rowkey.Component, bool, error) {
	a, err := s.author()
	if err != nil {
		return nil, false, err
	}
	a.writer.rows.flush()
	return a.normalizer.keys.Find(tableName, key)
}

// Row returns the fields of a row under their column names, and whether the row exists.
func (s *Script) Row(tableName string, key []rowkey.Component) ([]value.Field, bool, error) {
	a, err := s.author()
	if err != nil {
		return nil, false, err
	}
	k, err := rowkey.Row(tableName, key...)
	if err != nil {
		return nil, false, err
	}
	row, exists, err := a.writer.rows.flush().Row(k)
	if err != nil || !exists {
		return nil, false, err
	}
	schema, err := a.normalizer.schemas.Of(tableName)
	return table.FieldList(schema.Show(row)), true, err
}

// ErrRowsFirst means that a schema cannot change in a transaction that has already changed rows.
var ErrRowsFirst = errors.New("the transaction has already changed rows")

// ChangeSchema changes the schema of a table, and describes the values that were discarded.
func (s *Script) ChangeSchema(req SchemaChange) (lost []string, err error) {
	return s.applySchemaStep(newSchemaStep(req))
}

func (s *Script) applySchemaStep(req schemaStep) (lost []string, err error) {
	t := s.top()
	if t.rows.count > 0 { // a level changes schemas before rows, which is equivalent only for a new table
		known, err := s.Schema(req.Table)
		if err != nil {
			return nil, err
		}
		isOld := func(specs []table.Spec) bool {
			return slices.ContainsFunc(specs, func(spec table.Spec) bool { return spec.Table == req.Table })
		}
		if known != nil || t.rows.parts != nil || slices.ContainsFunc(t.rows.tail, isOld) {
			return nil, ErrRowsFirst
		}
	}
	if req.puts != nil {
		t.schemas = append(t.schemas, req)
		return nil, s.writeConverted(req.puts)
	}
	on, err := s.Base()
	if err != nil {
		return nil, err
	}
	var out SchemaChangeResult
	on.script = s
	err = changeSchema(s.ctx, s.change, on, on.state.tree(), req, &out)
	t.author = nil
	t.schemas = append(t.schemas, req)
	return out.Lost, err
}

// begin starts a level, whose writes a draft can roll back.
func (s *Script) begin() { s.levels = append(s.levels, s.top().nest()) }

// IsOpen reports whether a level has begun.
func (s *Script) IsOpen() bool { return len(s.levels) > 1 }
