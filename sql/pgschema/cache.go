package pgschema

import (
	"cmp"
	"slices"
	"strings"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	"aergo/ops/query"
)

// tableCache holds the results of Of, by the schemas that the readers of a repository share.
type tableCache struct {
	tables cache.Bounded[query.ListedTable, *Table]
	names  query.NameIndex
}

const cachedColumns = 1 << 15

func cacheOf(r *plumbing.Repository) *tableCache {
	return plumbing.Shared(r, func(r *plumbing.Repository) *tableCache {
		c := &tableCache{tables: cache.NewBounded[query.ListedTable, *Table](cachedColumns)}
		c.names.NamesOf = func(id string, row []byte) []string { return c.namesOf(r, id, row) }
		return c
	})
}

// namesOf returns the last words of the names of a table, its indexes and its sequences. Some derive from the
// table's name, which is its ID unless it holds the one that its schema states.
func (c *tableCache) namesOf(r *plumbing.Repository, id string, row []byte) (names []string) {
	schema, err := query.SchemaParser(r)(row)
	if err != nil { // a statement on that table reports the damage
		return nil
	}
	for _, name := range []string{id, cmp.Or(schema.Name, id)} {
		names = append(names, lastWord(name))
		if t := c.describe(query.ListedTable{ID: id, Name: name, Schema: schema}); t != nil {
			for index := range t.IndexNames {
				names = append(names, lastWord(index))
			}
			for _, s := range t.sequences() {
				names = append(names, lastWord(s.Name))
			}
		}
	}
	return names
}

// lastWord returns the part of a name that is the same with and without its schema.
func lastWord(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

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
