package worktree

import (
	"slices"

	"aergo/contract/table"
	"aergo/contract/value"
	"aergo/repo/imports"
	"aergo/repo/state/key"
)

// transactions returns what gives a table the file's new columns, names and keys, and then changes its rows.
func (e *edits) transactions(tableName string, rows changes) (all [][]table.Spec, err error) {
	define := func(columns ...table.Column) {
		spec := table.Spec{Code: table.Define, Table: tableName}
		for i := range columns {
			spec.Fields = append(spec.Fields, columns[i].Cell())
		}
		if len(columns) > 0 {
			all = append(all, []table.Spec{spec})
		}
	}
	define(e.grownKeys()...)
	for _, r := range e.renamed {
		column, _ := e.schema.Column(r.From)
		column.Rename(r.To)
		define(column)
	}
	var fresh []table.Column
	for _, c := range e.file.rows.Columns() {
		if slices.Contains(e.fresh, c.Name) {
			c.Position = int(e.schema.Next()) + len(fresh)
			fresh = append(fresh, imports.NewColumn(e.schema, e.file.reading.edition, c))
		}
	}
	define(fresh...)

	for _, c := range e.underNewNames(rows) {
		spec := table.Spec{Code: table.Put, Table: tableName, Literal: e.file.reading.once != nil}
		if spec.Key, err = key.Decode(c.Tuple); err != nil {
			return nil, err
		}
		if c.Removed {
			spec.Code, c.Fields = table.Del, nil
		}
		for _, f := range c.Fields {
			if column, _ := e.schema.Column(f.Name); column.Counter && f.Before != nil {
				spec.Saw = append(spec.Saw, value.Field{Name: f.Name, Enc: f.Before})
			}
			if f.After == nil {
				spec.Unset = append(spec.Unset, f.Name)
			} else {
				spec.Fields = append(spec.Fields, value.Field{Name: f.Name, Enc: f.After})
			}
		}
		all = append(all, []table.Spec{spec})
	}
	return all, nil
}

// grownKeys returns the columns of the key that get another type, since a key of the file does not fit.
func (e *edits) grownKeys() (all []table.Column) {
	for i, name := range e.schema.Key {
		column, ok := e.schema.Column(name)
		if to := e.file.rows.Columns()[i].Type; ok && column.Found && column.Type != to {
			column.Type = to
			all = append(all, column)
		}
	}
	return all
}
