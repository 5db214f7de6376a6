package builtin

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/ops/index"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// FindTable returns the name of the table that a statement means at a revision. Case is ignored, unless that
// is ambiguous. The error wraps query.ErrNoTable if there is no such table.
func (cat *Catalog) FindTable(name, revision string) (string, error) {
	all, err := cat.reader.Tables(cat.ctx, revision)
	if err != nil {
		return "", err
	}

	all = slices.DeleteFunc(all, func(t query.ListedTable) bool { return query.IsHidden(t.Name) || !strings.EqualFold(t.Name, name) })
	if slices.ContainsFunc(all, func(t query.ListedTable) bool { return t.Name == name }) {
		return name, nil
	}
	if len(all) != 1 {
		return "", fmt.Errorf("table %q: %w", name, query.ErrNoTable)
	}
	return all[0].Name, nil
}

// OpenTable returns the table that FindTable finds.
func (cat *Catalog) OpenTable(name, revision string) (*query.TableReader, error) {
	t, err := cat.reader.Table(cat.ctx, name, revision)
	if errors.Is(err, query.ErrNoTable) {
		if other, err := cat.FindTable(name, revision); err == nil {
			return cat.reader.Table(cat.ctx, other, revision)
		}
	}
	return t, err
}

// StoredColumn is a column of a user's table.
type StoredColumn struct {
	Name     string // unique even if case is ignored
	Field    string // the field's name in displayed rows
	ID       string // the field's name in stored rows; empty if the schema does not give it
	Type     value.Type
	Declared value.Type // the type in the schema, which determines the exceptions
	Key      int        // the position in the key; -1 for other columns
}

// Misfit names either the key of a table, or its other columns.
type Misfit struct {
	Table string
	InKey bool
}

// Columns returns the columns of a table. They come from its schema if that declares them, and are otherwise
// inferred from its rows.
func (cat *Catalog) Columns(t *query.TableReader) (columns []StoredColumn, err error) {
	var stated []format.Column
	if !t.Schema.IsOpen() && len(t.Schema.Key) > 0 {
		stated = format.ShownColumns(t.Schema)
	} else if stated, err = cat.InferColumns(t); err != nil {
		return nil, err
	}

	taken := map[string]bool{}
	keys := 0
	for _, c := range stated {
		col := StoredColumn{Name: c.Name, Field: c.Name, Type: c.Type, Key: -1}
		for n := 2; taken[strings.ToLower(col.Name)]; n++ { // SQLite ignores case in names
			col.Name = fmt.Sprintf("%s~%d", c.Name, n)
		}
		taken[strings.ToLower(col.Name)] = true
		if stated, ok := t.Schema.Column(c.Name); ok && !t.Schema.IsOpen() {
			col.ID, col.Declared = stated.Field(), stated.Type
		}
		if c.Key {
			col.Key = keys
			keys++
		} else if col.Declared.HasExceptions() { // inference would read dates and exceptions as text
			col.Type = col.Declared
		}
		if cat.Misfits[Misfit{t.Name, c.Key}] && (c.Key || col.Type == value.TypeInteger || col.Type == value.TypeBool) {
			col.Type = value.TypeAny
		}
		columns = append(columns, col)
	}
	return columns, nil
}

// InferColumns infers the columns of a table by reading all its rows. The key columns come first in the
// result.
func (cat *Catalog) InferColumns(t *query.TableReader) ([]format.Column, error) {
	var keys []value.KindSet
	fields := map[string]*value.KindSet{}
	rows := t.Rows(cat.ctx)
	for ok := rows.Seek(nil, nil); ok; ok = rows.Next() {
		comps, err := key.Decode(rows.Tuple())
		if err != nil {
			return nil, err
		}
		for i, c := range comps {
			if i == len(keys) {
				keys = append(keys, 0)
			}
			keys[i].Add(format.KindOfComponent(c))
		}
		for name, enc := range table.Fields(rows.Data()) {
			f := fields[string(name)]
			if f == nil {
				f = new(value.KindSet)
				fields[string(name)] = f
			}
			f.Add(value.NatureOf(enc))
		}
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	var stated []string
	if t.Schema != nil {
		stated = t.Schema.Key
	}
	var columns []format.Column
	for i := range max(len(keys), len(stated), 1) {
		c := format.Column{Name: "key", Key: true}
		if i < len(keys) {
			c.Type = keys[i].Type()
		}
		if i < len(stated) {
			c.Name = stated[i]
		} else if len(keys) > 1 {
			c.Name = fmt.Sprintf("key%d", i+1)
		}
		columns = append(columns, c)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		columns = append(columns, format.Column{Name: name, Type: fields[name].Type()})
	}
	return columns, nil
}

// eachTable calls fn with each of the user's tables at a revision.
func (cat *Catalog) eachTable(revision string, fn func(*query.TableReader) error) error {
	all, err := cat.source.tables(cat.ctx, revision)
	for _, listed := range all {
		t, err := cat.reader.Table(cat.ctx, listed.Name, revision)
		if err != nil {
			return err
		}
		if err := fn(t); err != nil {
			return err
		}
	}
	return err
}

func (cat *Catalog) tableRows(arguments []string, yield Yield) error {
	all, err := cat.source.tables(cat.ctx, arguments[0])
	if err != nil {
		return err
	}
	for _, t := range all {
		if err := yield(text(t.Name), integer(t.Rows)); err != nil {
			return err
		}
	}
	return cat.viewRows(arguments, func(view ...[]byte) error { return yield(view[0]) })
}

func (cat *Catalog) columnRows(arguments []string, yield Yield) error {
	err := cat.eachTable(arguments[0], func(t *query.TableReader) error {
		columns, err := cat.Columns(t)
		for _, c := range columns {
			if err := yield(text(t.Name), text(c.Name), printed(c.Type), truth(c.Key >= 0)); err != nil {
				return err
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return cat.viewColumnRows(arguments[0], yield)
}

func (cat *Catalog) indexRows(arguments []string, yield Yield) error {
	return cat.eachTable(arguments[0], func(t *query.TableReader) error {
		for _, d := range index.Of(t.Name, t.Schema) {
			columns, _ := json.Marshal(d.Columns) // marshaling strings cannot fail
			if err := yield(text(t.Name), text(d.Name), text(string(columns)), truth(d.Origin == index.Unique), text(d.Origin)); err != nil {
				return err
			}
		}
		return nil
	})
}
