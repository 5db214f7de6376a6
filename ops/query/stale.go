package query

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/derived"
)

// StaleResults returns the columns of a table whose formula results are stale at a revision.
func (v Service) StaleResults(ctx context.Context, tableName, at string) ([]derived.Stale, error) {
	t, err := NewReader(v.repo).Table(ctx, tableName, at)
	if err != nil {
		return nil, err
	}
	return t.StaleResults(ctx, func(string) bool { return true })
}

// staleCache holds the latest result of StaleResults for each table, so that a server scans a table once per
// state instead of once per query.
type staleCache struct {
	byTable cache.Map[staleEntry]
}

// staleEntry caches, for one table in one state, which fields are calculated by spreadsheet formulas and
// which of their results are outdated. The map stale is nil until a query reads one of these fields.
type staleEntry struct {
	state  object.Hash
	fields []string
	stale  map[string]derived.Stale
}

// StaleResults returns, for the columns whose names isWanted accepts, the stored results of spreadsheet
// formulas that are out of date. It reads the table's rows only if one of these columns is calculated by
// formulas.
func (t *TableReader) StaleResults(ctx context.Context, isWanted func(column string) bool) (all []derived.Stale, err error) {
	if t.Schema == nil {
		return nil, nil
	}
	wanted := slices.DeleteFunc(slices.Clone(t.Schema.Columns), func(c table.Column) bool { return !isWanted(c.Name) })
	needsRows := func(fields []string) bool {
		return slices.ContainsFunc(wanted, func(c table.Column) bool { return slices.Contains(fields, c.Field()) })
	}

	cached := plumbing.Shared(t.repo, func(*plumbing.Repository) *staleCache { return &staleCache{cache.NewMap[staleEntry]()} })
	answer := *cmp.Or(cached.byTable.Load(t.id), &staleEntry{})
	if answer.state != t.tree.Root() || answer.stale == nil && needsRows(answer.fields) {
		if answer, err = t.findStale(ctx, needsRows); err != nil {
			return nil, err
		}
		cached.byTable.Store(t.id, new(answer))
	}
	for _, c := range wanted {
		s := answer.stale[c.Field()]
		if s.Count > 0 {
			s.Table, s.Column = t.Name, c.Name
			all = append(all, s)
		}
	}
	return all, nil
}

func (t *TableReader) findStale(ctx context.Context, needsRows func(fields []string) bool) (staleEntry, error) {
	answer, record := staleEntry{state: t.tree.Root()}, derived.NewRecord(t.id)
	err := record.Load(ctx, t.tree)
	if plumbing.IsLacking(err) || errors.Is(err, store.ErrNotFound) && t.repo.IsFiltered() {
		return staleEntry{}, nil // a filtered clone may lack the record of derived fields
	}
	answer.fields = record.Fields()
	if err != nil || !needsRows(answer.fields) {
		return answer, err
	}

	rows, err := t.derivedRows(ctx)
	answer.stale = map[string]derived.Stale{}
	for _, field := range answer.fields {
		answer.stale[field] = record.FindStale(rows, field)
	}
	return answer, err
}

func (t *TableReader) derivedRows(ctx context.Context) (rows []derived.Row, err error) {
	c := t.Rows(ctx)
	for more := c.Seek(nil, nil); more; more = c.Next() {
		rows = append(rows, derived.StoredRow(t.Schema, bytes.Clone(c.Tuple()), c.Stored()))
	}
	return rows, c.Err()
}
