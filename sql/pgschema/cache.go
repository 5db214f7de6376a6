package pgschema

import (
	"slices"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
)

// tableCache holds the results of Of, by the schemas that the readers of a repository share.
type tableCache struct {
	tables cache.LRU[*table.Schema, *Table]
}

const cachedTables = 128

// Read is like Of, and decodes the notes of a schema only once.
func Read(stored *query.TableReader) *Table {
	c := plumbing.Shared(stored.Repository(), func(*plumbing.Repository) *tableCache {
		return &tableCache{cache.NewLRU[*table.Schema, *Table](cachedTables)}
	})
	t, ok := c.tables.Get(stored.Schema)
	if !ok || t.Name != stored.Name {
		t = Of(stored.Name, stored.Schema)
		if t == nil {
			return nil
		}
		c.tables.Add(stored.Schema, t)
	}
	return t.clone()
}

// clone returns a copy of t that a definition can modify.
func (t *Table) clone() *Table {
	out := *t
	out.Columns, out.Key, out.Constraints, out.Indexes = slices.Clone(t.Columns), slices.Clone(t.Key), nil, nil
	for i, c := range out.Columns {
		if c.Sequence != nil {
			out.Columns[i].Sequence = new(*c.Sequence)
		}
	}
	for _, shared := range t.Constraints {
		c := *shared
		c.Columns, c.Key = slices.Clone(c.Columns), slices.Clone(c.Key)
		out.Constraints = append(out.Constraints, &c)
	}
	for _, shared := range t.Indexes {
		x := *shared
		x.Columns, x.Elements = slices.Clone(x.Columns), slices.Clone(x.Elements)
		out.Indexes = append(out.Indexes, &x)
	}
	return &out
}
