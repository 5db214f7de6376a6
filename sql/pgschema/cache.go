package pgschema

import (
	"slices"
	"strings"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/ops/query"
)

// tableCache holds the results of Of, by the schemas that the readers of a repository share.
type tableCache struct {
	tables cache.Bounded[query.ListedTable, *Table]
}

const cachedColumns = 1 << 15

func cacheOf(r *plumbing.Repository) *tableCache {
	return plumbing.Shared(r, func(*plumbing.Repository) *tableCache {
		return &tableCache{cache.NewBounded[query.ListedTable, *Table](cachedColumns)}
	})
}

// describe is like Of, and decodes the notes of a schema only once. The result must not be modified.
func (c *tableCache) describe(stored query.ListedTable) *Table {
	if t, ok := c.tables.Get(stored); ok {
		return t
	}
	t := Of(stored.Name, stored.Schema)
	if t == nil {
		return nil
	}
	t.ID = stored.ID
	for _, column := range t.Columns {
		t.hasEnums = t.hasEnums || column.Enum != nil
		isOwn := column.Sequence != nil && column.Default == NextValueCall(column.Sequence.Name)
		t.MayShareSequence = t.MayShareSequence || !isOwn && strings.Contains(strings.ToLower(column.Default), "nextval")
	}
	c.tables.Add(stored, t, len(t.Columns))
	return t
}

func listingOf(stored *query.TableReader) query.ListedTable {
	return query.ListedTable{ID: stored.ID(), Name: stored.Name, Schema: stored.Schema}
}

// Read is like Of, for a table of a repository. Only LinkEnums may modify the result.
func Read(stored *query.TableReader) *Table {
	t := cacheOf(stored.Repository()).describe(listingOf(stored))
	if t == nil || !t.hasEnums {
		return t
	}
	return t.Clone()
}

// Clone returns a copy of t that a definition can modify.
func (t *Table) Clone() *Table {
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
