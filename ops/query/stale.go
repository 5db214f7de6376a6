package query

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo/store"
	"aergo/table/derived"
)

// StaleResults returns the columns of a table at a revision that have stale results of formulas.
func StaleResults(ctx context.Context, r *plumbing.Repository, tableName, at string) ([]derived.Stale, error) {
	t, err := NewReader(r).Table(ctx, tableName, at)
	if err != nil {
		return nil, err
	}
	return t.StaleResults(ctx, func(string) bool { return true })
}

// StaleResults returns the stale results of formulas in the columns that isWanted accepts by name. It reads
// the table's rows only if one of them is derived.
func (t *TableReader) StaleResults(ctx context.Context, isWanted func(column string) bool) (all []derived.Stale, err error) {
	if t.Schema == nil {
		return nil, nil
	}
	record := derived.NewRecord(t.id)
	err = record.Load(ctx, t.tree)
	if plumbing.IsLacking(err) || errors.Is(err, store.ErrNotFound) && t.in.IsFiltered() {
		return nil, nil // a clone of some tables cannot tell
	}
	if err != nil {
		return nil, err
	}

	var rows []derived.Row
	fields := record.Fields()
	for _, c := range t.Schema.Columns {
		if !slices.Contains(fields, c.Field()) || !isWanted(c.Name) {
			continue
		}
		if rows == nil {
			if rows, err = t.derivedRows(ctx); err != nil {
				return nil, err
			}
		}
		s := record.FindStale(rows, c.Field())
		if s.Count > 0 {
			s.Table, s.Column = t.Name, c.Name
			all = append(all, s)
		}
	}
	return all, nil
}

func (t *TableReader) derivedRows(ctx context.Context) (rows []derived.Row, err error) {
	c := t.Rows(ctx)
	for more := c.Seek(nil, nil); more; more = c.Next() {
		rows = append(rows, derived.StoredRow(t.Schema, bytes.Clone(c.Tuple()), c.Stored()))
	}
	return rows, c.Err()
}
