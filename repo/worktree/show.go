package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/form"
	"aergo/contract/table/format"
	"aergo/contract/table/long"
	"aergo/contract/value"
	"aergo/repo"
)

// schemaAt returns the columns of a table that a file can show, at a revision or else with what is pending.
func (t *Tree) schemaAt(ctx context.Context, name, rev string) (*table.Schema, error) {
	schema, err := t.door.Schema(ctx, name, rev)
	if err == nil && (schema == nil || len(schema.Key) == 0 || len(schema.Columns) == 0) {
		err = fmt.Errorf("table %s: %w", name, ErrKey)
	}
	return schema, err
}

// show writes a table as a new file of a format would have it, at a revision or else with what is pending.
func (t *Tree) show(ctx context.Context, name, rev, as string) (data []byte, schema *table.Schema, rows uint64, err error) {
	return t.showIn(ctx, name, rev, as, form.Form{})
}

// showIn is show for a file in a form.
func (t *Tree) showIn(ctx context.Context, name, rev, as string, f form.Form) (data []byte, schema *table.Schema, rows uint64, err error) {
	if schema, err = t.schemaAt(ctx, name, rev); err != nil {
		return nil, nil, 0, err
	}
	written := cmp.Or(as, csvName)
	if as == linesName {
		written = jsonName // whose rows stand on a line each
	}

	columns, whole := format.SchemaColumns(schema), func(row []byte) []byte { return row }
	if written != csvName && written != tsvName {
		whole = withAll(columns)
	}
	each := func(fn func(tuple, row []byte) error) error {
		rows = 0
		return t.door.Rows(ctx, name, rev, repo.WholeRows(ctx, t.door, func(row repo.Row) error {
			rows++
			return fn(row.Tuple, whole(row.Data))
		}))
	}
	var out bytes.Buffer
	w, err := f.NewWriter(written, &out, format.Output{Table: name, Rows: each, Columns: func() ([]format.Column, error) { return columns, nil }}, schema)
	if err != nil {
		return nil, nil, 0, err
	}
	err = errors.Join(each(w.WriteRow), w.Close())

	if data = out.Bytes(); as == linesName {
		data = bytes.ReplaceAll(bytes.TrimSuffix(bytes.TrimPrefix(data, []byte("[\n")), []byte("]\n")), []byte(",\n"), []byte("\n"))
		data = bytes.TrimPrefix(data, []byte("[")) // of no rows
	}
	return data, schema, rows, err
}

// withAll returns a function that gives rows null for the fields that they do not have: a file shows all
// columns.
func withAll(columns []format.Column) func(row []byte) []byte {
	var names []string
	for _, c := range columns {
		if !c.Key {
			names = append(names, c.Name)
		}
	}
	slices.Sort(names)
	return func(row []byte) []byte {
		fields := table.FieldList(row)
		if len(fields) == len(names) {
			return row
		}
		all := make([]value.Field, 0, len(names))
		for _, name := range names {
			f := value.Field{Name: name, Enc: value.AppendNull(nil)}
			if len(fields) > 0 && fields[0].Name == name {
				f, fields = fields[0], fields[1:]
			}
			all = append(all, f)
		}
		return long.AppendGiven(nil, all)
	}
}
