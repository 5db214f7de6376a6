package sqledit

import (
	"slices"
	"time"

	"aergo/format"
	rowkey "aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table/value"
)

// computedColumns holds the columns whose values are computed from a definition in Postgres' dialect: serial
// columns, defaults such as now(), and generated columns. A nil *computedColumns is empty.
type computedColumns struct {
	table   *pgschema.Table
	columns []computedColumn // generated columns come last, because they read the others
}

type computedColumn struct {
	at      int
	compute func(row []pgtype.Value) (pgtype.Value, error)
}

// computedColumnsOf returns the computed columns of t that are not named in given, or nil if there are none.
// Columns with computed defaults are included only if areNew is set, which means that the rows are being
// inserted.
func (x *executor) computedColumnsOf(st *dialect.Statement, t target, given []string, areNew bool) (*computedColumns, error) {
	if t.schema == nil || len(t.schema.Notes) == 0 {
		return nil, nil
	}
	all := &computedColumns{table: pgschema.Of(t.name, t.schema)}
	if all.table == nil {
		return nil, nil
	}

	now := time.UnixMilli(int64(x.source.Reader().Repository().Now()))
	env := &pgtype.Env{Transaction: now, Statement: now, Catalog: pgschema.Open(x.ctx, x.source).Types()}
	if err := all.table.LinkEnums(env.Catalog.Enum); err != nil {
		return nil, err
	}
	var generated []computedColumn
	for at, c := range all.table.Columns {
		isConstant := slices.ContainsFunc(t.defaults, func(f value.Field) bool { return f.Name == c.Name })
		list, expression := &generated, c.Generated
		if expression == "" && areNew && !isConstant {
			list, expression = &all.columns, c.Default
		}
		if expression == "" || slices.Contains(given, c.Name) {
			continue
		}
		compute, err := x.compileColumn(all.table, at, expression, env)
		if err != nil {
			return nil, computeError(st, c.Name, err)
		}
		*list = append(*list, computedColumn{at, compute})
	}

	all.columns = append(all.columns, generated...)
	if all.columns == nil {
		return nil, nil
	}
	return all, nil
}

func computeError(st *dialect.Statement, column string, cause error) error {
	return st.ErrorAt("give "+column+" a value, or use a Postgres client: aergo sql --serve", "cannot compute column %s: %v", column, cause)
}

func (x *executor) compileColumn(
	t *pgschema.Table, at int, expression string, env *pgtype.Env,
) (func(row []pgtype.Value) (pgtype.Value, error), error) {
	var columns []pgquery.Column
	for _, c := range t.Columns {
		columns = append(columns, pgquery.Column{Name: c.Name, Type: c.Type, Mod: c.Mod})
	}
	if name := pgschema.SequenceOf(expression); name != "" {
		definitions := pgschema.Open(x.ctx, x.source)
		s, err := definitions.Sequence(name)
		if err == nil && s.Sequence == nil {
			err = pgquery.MissingRelation("", name, 0)
		}
		return func([]pgtype.Value) (pgtype.Value, error) { return definitions.NextValue(s, x.script) }, err
	}

	e, err := pgparse.ParseExpr(expression)
	if err != nil {
		return nil, err
	}
	return pgquery.CompileExpr(x.ctx, e, columns, columns[at], pgquery.Options{Env: env})
}

// has reports whether a column is computed.
func (c *computedColumns) has(name string) bool {
	return c != nil && slices.ContainsFunc(c.columns, func(each computedColumn) bool { return c.table.Columns[each.at].Name == name })
}

// compute returns the values of the computed columns for a row with the given fields. If a field is repeated,
// the last value wins. A field that does not fit its declared type counts as NULL.
func (c *computedColumns) compute(st *dialect.Statement, fields []value.Field) (computed []value.Field, err error) {
	row := make([]pgtype.Value, len(c.table.Columns))
	for _, f := range fields {
		at := c.table.Column(f.Name)
		if at < 0 {
			continue
		}
		if column := &c.table.Columns[at]; column.Enum != nil {
			row[at], _ = column.Enum.Decode(f.Enc, !column.Type.IsEnum())
		} else {
			row[at], _ = pgtype.Decode(column.Type, f.Enc)
		}
	}
	for _, each := range c.columns {
		column := &c.table.Columns[each.at]
		f := value.Field{Name: column.Name}
		row[each.at], err = each.compute(row)
		if err == nil {
			f.Enc, err = pgtype.EncodeFor(nil, column.Storage, column.Type, row[each.at])
		}
		if err != nil {
			return nil, computeError(st, column.Name, err)
		}
		computed = append(computed, f)
	}
	return computed, nil
}

// completeRow returns the columns and values of a new row with the computed ones added.
func (t target) completeRow(st *dialect.Statement, columns []string, values [][]byte) ([]string, [][]byte, error) {
	fields := slices.Clone(t.defaults)
	for i, name := range columns {
		enc, err := t.convert(st, name, values[i])
		if err != nil && !isNull(values[i]) {
			return nil, nil, err
		}
		fields = append(fields, value.Field{Name: name, Enc: enc})
	}
	computed, err := t.computed.compute(st, fields)
	columns, values = slices.Clip(columns), slices.Clip(values)
	for _, f := range computed {
		columns, values = append(columns, f.Name), append(values, f.Enc)
	}
	return columns, values, err
}

// regenerate returns the generated columns that change when a row gets new values in some fields.
func (x *executor) regenerate(st *dialect.Statement, t target, key []rowkey.Component, changed []value.Field) ([]value.Field, error) {
	fields, _, err := x.script.Row(t.id, key)
	if err != nil {
		return nil, err
	}
	for i := range fields {
		if fields[i].Enc, err = x.source.Reader().ReadValue(x.ctx, fields[i].Enc); err != nil {
			return nil, err
		}
	}
	for i := range min(len(t.key), len(key)) {
		enc, err := format.ValueOf(nil, key[i])
		if err != nil {
			return nil, err
		}
		fields = append(fields, value.Field{Name: t.key[i], Enc: enc})
	}

	computed, err := t.generated.compute(st, slices.Concat(fields, changed))
	return slices.DeleteFunc(computed, func(f value.Field) bool {
		at := slices.IndexFunc(fields, func(old value.Field) bool { return old.Name == f.Name })
		return at < 0 && isNull(f.Enc) || at >= 0 && value.Equal(fields[at].Enc, f.Enc)
	}), err
}
