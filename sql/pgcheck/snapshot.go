package pgcheck

import (
	"context"
	"errors"
	"time"

	"aergo/branch"
	"aergo/ops/query"
	"aergo/repo/state"
	"aergo/sql/builtin"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/table"
)

// A snapshot reads the definitions and rows of one state.
type snapshot struct {
	ctx         context.Context // resolves the empty revision to tree
	tree        state.Tree
	definitions *pgschema.Database
	env         *pgtype.Env
	engine      *pgtable.Database
	tables      map[string]*relation // by ID
	hasErasures bool
}

// memoryBytes bounds the expressions of a snapshot.
const memoryBytes = 128 << 20

func open(ctx context.Context, source builtin.Source, l *branch.Ledger, tree state.Tree) *snapshot {
	ctx = query.WithCurrentState(ctx, func() (query.Snapshot, error) { return query.Snapshot{Ledger: l, Tree: tree}, nil })
	s := &snapshot{ctx: ctx, tree: tree, definitions: pgschema.Open(ctx, source), tables: map[string]*relation{}}
	r := s.definitions.Reader().Repository()
	s.hasErasures = r.Erasures().Len() > 0

	now := time.UnixMilli(int64(r.Now()))
	s.env = &pgtype.Env{Transaction: now, Statement: now, Catalog: s.definitions.Types()}
	opts := pgtable.Options{Env: s.env, Catalogs: []pgquery.Catalog{sequences{s.definitions}}}
	s.engine = pgtable.Open(ctx, &sqledit.Workspace{Source: source, MemoryBytes: memoryBytes}, opts)
	return s
}

func (s *snapshot) close() { s.engine.Close() }

// table returns the table with an ID, or nil if it has no valid schema with columns and notes.
func (s *snapshot) table(id string) (*relation, error) {
	if t, ok := s.tables[id]; ok {
		return t, nil
	}
	t, err := s.definitions.TableByID(id)
	if errors.As(err, new(*table.SchemaError)) { // aergo fsck reports it
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s.tables[id] = nil
	if t != nil && t.Columns != nil && len(t.Schema.Notes) > 0 {
		s.tables[id] = newRelation(s, t)
	}
	return s.tables[id], nil
}
