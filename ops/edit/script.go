package edit

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// Script changes the checked out branch in steps, each of which sees those before it. It is for one
// goroutine.
type Script struct {
	ctx    context.Context
	repo   *plumbing.Repository
	change *plumbing.Change
	ledger *branch.Ledger
	head   branch.Block
	now    uint64   // when its calls are signed; 0 before the first one
	levels []*level // the pending transactions, and on top of them copies for transactions that are open

	mostUndone uint64 // transactions that State executes again rather than to keep their result; 0 for the usual number
}

// level is a list of pending transactions, with what was written to it.
type level struct {
	pending *branch.Pending
	out     *Prepared
	author  *specAuthor // nil until something is written
	written int         // since there is an author
	tree    state.Tree
	known   bool // tree is the state of what is pending

	schemas []SchemaChange
	rows    [][]table.Spec // as they were asked for
	counted [][]table.Spec // the same, with what edits of counters have become

	rewrites []Rewrite // only in a Draft
}

// authorRows bounds the rows that an author keeps in memory.
const authorRows = 50_000

// errDryRun takes back what was to change nothing.
var errDryRun = errors.New("dry run")

// RunScript calls fn and makes its writes pending, unless this is a dry run. If fn fails, nothing has
// changed.
func RunScript(ctx context.Context, r *plumbing.Repository, verb string, dryRun bool, fn func(s *Script) error) (Prepared, error) {
	var out Prepared
	err := r.Update(ctx, verb, func(c *plumbing.Change) error {
		return Prepare(ctx, r, c, &out, func(l *branch.Ledger, p *branch.Pending, head branch.Block) error {
			err := fn(&Script{ctx: ctx, repo: r, change: c, ledger: l, head: head, levels: []*level{{pending: p, out: &out}}})
			if err == nil && dryRun {
				err = errDryRun
			}
			return err
		})
	})
	if errors.Is(err, errDryRun) {
		return Prepared{}, nil
	}
	return out, err
}

func (s *Script) top() *level { return s.levels[len(s.levels)-1] }

// State returns the state with all that was written.
func (s *Script) State() (query.Snapshot, error) {
	t := s.top()
	if !t.known {
		s.readOwn()
		if err := s.materialise(t); err != nil {
			return query.Snapshot{}, err
		}
		tree, err := s.ledger.PendingState(s.ctx, t.pending, s.head)
		if err != nil {
			return query.Snapshot{}, err
		}
		t.tree, t.known = tree, true
	}
	return query.Snapshot{Ledger: s.ledger, Tree: t.tree, Next: t.pending.Next(s.head)}, nil
}

// readOwn lets the ledger read what the change has written.
func (s *Script) readOwn() {
	if w := s.change.Writer; w != nil && s.ledger.Objects != store.Reader(w) {
		own := *s.ledger
		own.Objects = w
		s.ledger = &own
	}
}

// materialise keeps the state in the store if the transactions since the last time are many.
func (s *Script) materialise(t *level) error {
	if t.pending.Count()-t.pending.Done.Count <= cmp.Or(s.mostUndone, branch.MaterialiseTransactions) {
		return nil
	}
	_, w, err := s.change.Begin(s.ctx)
	if err != nil {
		return err
	}
	if err := t.pending.CloseChunk(w, t.pending.Open.SizeBytes() > object.ChunkTargetBytes/8); err != nil {
		return err
	}
	t.author = nil // its names may be in the chunk that was closed
	s.readOwn()
	return s.ledger.Materialise(s.ctx, w, t.pending, s.head)
}

// setTime makes the pending transactions run at the time of the script's calls, which is the same for all.
func (s *Script) setTime() {
	if s.now == 0 {
		s.now = s.repo.Now()
	}

	t := s.top()
	before := t.pending.TimeMillis
	if s.ledger.SetTime(t.pending, s.now); t.pending.TimeMillis != before {
		t.author, t.known = nil, false
	}
}

// writer returns the author of the present level.
func (s *Script) writer() (*specAuthor, error) {
	t := s.top()
	if t.author != nil && t.written < authorRows {
		return t.author, nil
	}
	now, err := s.State()
	if err != nil {
		return nil, err
	}
	cached := now.Tree.Cached(state.NewCache(s.ledger.Objects, authorCacheBytes))
	t.author, err = newAuthor(s.ctx, s.change, s.Base(), cached, t.out)
	t.written = 0
	return t.author, err
}

const authorCacheBytes = 32 << 20

// Write adds a transaction. It adds none if the rows would not change.
func (s *Script) Write(specs []table.Spec) error {
	if isCall(specs) {
		s.setTime()
	}
	a, err := s.writer()
	if err != nil {
		return err
	}
	t := s.top()
	t.written += len(specs)
	t.known = false
	if err := a.add(0, specs); err != nil {
		var at *ApplyError
		if errors.As(err, &at) {
			err = at.Err
		}
		return err
	}
	if len(s.levels) > 1 {
		asked := slices.Clone(specs) // one copy serves both, for nobody changes it
		t.rows = append(t.rows, asked)
		t.counted = append(t.counted, a.counter.shown(asked)...)
	}
	a.finish()
	return nil
}

// Schema returns the schema of a table as it is by now; nil if the table has none.
func (s *Script) Schema(tableName string) (*table.Schema, error) {
	a, err := s.writer()
	if err != nil {
		return nil, err
	}
	return a.speller.schemas.Of(tableName)
}

// Find says whether a table has a row of a key, however the key is written, and returns the key as that row
// has it.
func (s *Script) Find(tableName string, key []rowkey.Component) ([]rowkey.Component, bool, error) {
	a, err := s.writer()
	if err != nil {
		return nil, false, err
	}
	return a.speller.keys.Find(tableName, key)
}

// Row returns the fields of a row as the table's columns show them, and false if there is none.
func (s *Script) Row(tableName string, key []rowkey.Component) ([]value.Field, bool, error) {
	a, err := s.writer()
	if err != nil {
		return nil, false, err
	}
	k, err := rowkey.Row(tableName, key...)
	if err != nil {
		return nil, false, err
	}
	row, exists, err := a.write.overlay.Row(k)
	if err != nil || !exists {
		return nil, false, err
	}
	schema, err := a.speller.schemas.Of(tableName)
	return table.FieldList(schema.Show(row)), true, err
}

// ErrRowsFirst says that columns of a table cannot change in a transaction that has changed rows.
var ErrRowsFirst = errors.New("the transaction has changed rows already")

// ChangeSchema changes the columns of a table. It describes the values that were discarded.
func (s *Script) ChangeSchema(req SchemaChange) (lost []string, err error) {
	t := s.top()
	if len(t.rows) > 0 { // Commit does it before them, which comes to the same for a table that is new
		known, err := s.Schema(req.Table)
		if err != nil {
			return nil, err
		}
		isOld := func(specs []table.Spec) bool {
			return slices.ContainsFunc(specs, func(spec table.Spec) bool { return spec.Table == req.Table })
		}
		if known != nil || slices.ContainsFunc(t.rows, isOld) {
			return nil, ErrRowsFirst
		}
	}
	now, err := s.State()
	if err != nil {
		return nil, err
	}
	var out SchemaChanged
	err = changeSchema(s.ctx, s.change, s.Base(), now.Tree, req, &out)
	t.author, t.known = nil, false
	t.schemas = append(t.schemas, req)
	return out.Lost, err
}

// Refers says whether rows of a table refer to those of another one.
func (s *Script) Refers(tableName, other string) (bool, error) {
	schema, err := s.Schema(tableName)
	if err != nil || schema == nil {
		return false, err
	}
	return slices.ContainsFunc(schema.Rules, func(f value.Field) bool {
		r, err := rule.Parse(f)
		return err == nil && r.Kind == lang.RuleReferences && r.Table == other
	}), nil
}

// DropColumns drops all columns of a table, including its key: if it has no rows, the table is then gone. No
// other table may refer to it.
func (s *Script) DropColumns(tableName string) error {
	schema, err := s.Schema(tableName)
	if err != nil {
		return err
	}
	spec := table.Spec{Code: table.Define, Table: tableName}
	gone := schema
	if editions.Of(s.ledger.Edition).ColumnMetadata { // merges want to know which columns there were
		gone = &table.Schema{Key: schema.Key, Rules: schema.Rules, Indexes: schema.Indexes}
		for _, c := range schema.Columns {
			c.Dropped = true
			spec.Fields = append(spec.Fields, c.Cell())
		}
	}
	for _, f := range gone.Fields() {
		spec.Unset = append(spec.Unset, f.Name)
	}
	return s.Write([]table.Spec{spec})
}

// Begin begins a transaction: what follows happens as one, when Commit comes, or not at all.
func (s *Script) Begin() {
	t := s.top()
	s.levels = append(s.levels, &level{pending: plumbing.ClonePending(t.pending), out: new(Prepared), tree: t.tree, known: t.known})
}

// IsOpen says whether a transaction has begun and not ended.
func (s *Script) IsOpen() bool { return len(s.levels) > 1 }

// Rollback ends a transaction, takes it back, and returns what was written in it.
func (s *Script) Rollback() [][]table.Spec {
	t := s.top()
	s.levels = s.levels[:len(s.levels)-1]
	return t.counted
}

// Commit ends a transaction. Columns change before its rows do.
func (s *Script) Commit() error {
	t := s.top()
	s.levels = s.levels[:len(s.levels)-1]
	for _, req := range t.schemas {
		if _, err := s.ChangeSchema(req); err != nil {
			return err
		}
	}
	if len(t.rows) == 0 {
		return nil
	}
	return s.Write(slices.Concat(t.rows...))
}
