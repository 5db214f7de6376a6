package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// Table is the name of a table with the number of its rows.
type Table struct {
	Name string
	Rows uint64
}

// Tables returns the tables at a revision, sorted by name. The cost grows with the number of tables, not of
// rows.
func Tables(ctx context.Context, r *plumbing.Repository, at string) ([]Table, error) {
	reader := NewReader(r)
	s, err := reader.State(ctx, at)
	if err != nil {
		return nil, err
	}
	listed, err := reader.Tables(ctx, at)
	if err != nil {
		return nil, err
	}
	var out []Table
	for _, t := range listed {
		count, err := countRows(ctx, s.Tree, t.ID)
		if err != nil {
			return nil, err
		}
		out = append(out, Table{Name: t.Name, Rows: count})
	}
	return out, nil
}

// ListedTable is a table that has rows or declares columns.
type ListedTable struct {
	ID, Name string
	Schema   *table.Schema // shared with other readers; nil if it is missing, empty or damaged
}

// Tables returns the tables that may be read at a revision, sorted by name.
func (q *Reader) Tables(ctx context.Context, rev string) ([]ListedTable, error) {
	s, err := q.State(ctx, rev)
	if err != nil {
		return nil, err
	}
	all, err := declaredTables(ctx, q.r, s.Tree)
	if err != nil {
		return nil, err
	}
	filled, err := nonEmptyTables(ctx, q.r, s.Tree)
	if err != nil {
		return nil, err
	}
	declared := all
	for _, id := range filled {
		if _, ok := slices.BinarySearchFunc(declared, id, func(t ListedTable, id string) int { return cmp.Compare(t.ID, id) }); !ok {
			all = append(all, ListedTable{ID: id})
		}
	}

	schemas := s.Schemas(ctx).SharedIn(q.r)
	for i, t := range all {
		all[i].Name = t.ID
		if t.Schema == nil || t.Schema.Name != "" {
			all[i].Name = schemas.TableName(t.ID)
		}
	}
	slices.SortFunc(all, func(a, b ListedTable) int { return cmp.Compare(a.Name, b.Name) })
	return all, nil
}

// declaredTables returns the readable tables that declare columns, sorted by ID and without their names.
func declaredTables(ctx context.Context, r *plumbing.Repository, tree state.Tree) ([]ListedTable, error) {
	var all []ListedTable
	parse, c := SchemaParser(r), tree.Cursor(ctx)
	for ok := c.Seek([]byte{byte(rowkey.KindSchema)}); ok && c.Key()[0] == byte(rowkey.KindSchema); ok = c.Next() {
		_, id, _, err := rowkey.Split(c.Key())
		if err != nil {
			return nil, err
		}
		if r.CheckCanRead(id) != nil {
			continue
		}
		schema, err := parse(c.Value())
		readable := schema
		if err != nil {
			if readable, err = table.ParseRepairedSchema(c.Value()); err != nil {
				return nil, err
			}
		}
		if len(readable.Columns)+len(readable.Key) > 0 {
			all = append(all, ListedTable{ID: id, Schema: schema})
		}
	}
	return all, c.Err()
}

// nonEmptyTables returns the tables that have rows. In a partial clone these are the tables that were cloned.
func nonEmptyTables(ctx context.Context, r *plumbing.Repository, tree state.Tree) ([]string, error) {
	if !r.IsFiltered() {
		return tablesWithRows(ctx, tree)
	}
	var names []string
	for _, n := range r.Partial().Tables {
		count, err := countRows(ctx, tree, n)
		if err != nil {
			return nil, err
		}
		if count > 0 {
			names = append(names, n)
		}
	}
	return names, nil
}

// tablesWithRows returns the IDs of the tables that have rows. It reads one key for each.
func tablesWithRows(ctx context.Context, tree state.Tree) ([]string, error) {
	var names []string
	c := tree.Cursor(ctx)
	for ok := c.Seek([]byte{byte(rowkey.KindRow)}); ok && c.Key()[0] == byte(rowkey.KindRow); {
		_, name, _, err := rowkey.Split(c.Key())
		if err != nil {
			return nil, err
		}
		names = append(names, name)
		ok = c.Seek(rowkey.PrefixEnd(rowkey.TablePrefix(name)))
	}
	return names, c.Err()
}

// hasDeclaredColumns reports whether a table has a schema with a column or a key. The schema of a dropped
// table has neither.
func hasDeclaredColumns(ctx context.Context, tree state.Tree, schemaKey []byte) (bool, error) {
	row, ok, err := tree.Get(ctx, schemaKey)
	if err != nil || !ok {
		return false, err
	}
	schema, err := table.ParseRepairedSchema(row)
	return err == nil && len(schema.Columns)+len(schema.Key) > 0, err
}

// CheckTable fails with ErrNoTable if a table has neither a schema nor rows.
func CheckTable(ctx context.Context, tree state.Tree, name string) error {
	if k, err := rowkey.Schema(name); err == nil {
		if stated, err := hasDeclaredColumns(ctx, tree, k); err != nil || stated {
			return err
		}
		if n, err := countRows(ctx, tree, name); err != nil || n > 0 {
			return err
		}
	}
	return fmt.Errorf("table %q: %w", name, ErrNoTable)
}

func countRows(ctx context.Context, tree state.Tree, name string) (uint64, error) {
	prefix := rowkey.TablePrefix(name)
	return tree.CountRange(ctx, prefix, rowkey.PrefixEnd(prefix))
}
