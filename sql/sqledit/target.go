package sqledit

import (
	"errors"
	"slices"
	"strings"

	"aergo/format"
	"aergo/ops/edit"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/sql/sqlquery"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// target is a table that a statement changes.
type target struct {
	name, id string
	schema   *table.Schema // nil if the table has no schema
	key      []string
	defaults []value.Field // the constant defaults, named by column

	computed  *computedColumns // for the rows that the statement inserts
	generated *computedColumns // for the rows that the statement updates
	update    *string          // for table.Spec.Update, until a row has taken it; may be nil
}

// findTarget returns the table that a statement names. Case is ignored, unless two tables differ by it alone.
func (x *executor) findTarget(st *dialect.Statement) (target, error) {
	name, known := x.tables[st.Target()]
	if !known {
		var err error
		if name, err = sqlquery.FindTable(x.ctx, x.source, st.Target(), ""); errors.Is(err, query.ErrNoTable) {
			return target{}, x.refuseView(st, err)
		} else if err != nil {
			return target{}, err
		}
		x.tables[st.Target()] = name
	}
	schemas, err := x.script.Schemas()
	if err != nil {
		return target{}, err
	}
	id, err := schemas.TableID(name)
	if err != nil {
		return target{}, err
	}
	schema, err := schemas.Of(id)
	t := target{name: name, id: id, schema: schema, key: []string{"key"}}
	if schema != nil && len(schema.Key) > 0 {
		t.key = schema.Key
	}
	for _, f := range edit.DefaultsOf(name, schema) {
		t.defaults = append(t.defaults, value.Field{Name: schema.NameOf(f.Name), Enc: f.Enc})
	}
	return t, err
}

// column returns the type of a column, and whether that type is fixed. A type that was inferred from the data
// is not fixed, and widens to fit new values.
func (t target) column(name string) (typ value.Type, fixed bool) {
	c, ok := t.schema.Column(name)
	return c.Type, ok && !c.Found
}

// kinds returns the type ([dialect.Kind]) of the values in each of the named columns.
func (t target) kinds(columns []string) []dialect.Kind {
	kinds := make([]dialect.Kind, len(columns))
	for i, name := range columns {
		typ, _ := t.column(name)
		kinds[i] = sqlquery.KindOf(typ)
	}
	return kinds
}

// convert converts a value for a column: '5' to a number where the column has numbers, and 1 to true.
func (t target) convert(st *dialect.Statement, name string, enc []byte) ([]byte, error) {
	typ, fixed := t.column(name)
	if typ.Fits(enc) {
		return enc, nil
	}
	if n, ok := value.AsUint(enc); ok && n < 2 && typ == value.TypeBool {
		return value.AppendBool(nil, n == 1), nil
	}
	if out, ok := normalize.Fit(enc, typ, 0); ok && typ == value.TypeInteger { // 9.00 is a whole number
		return out, nil
	}
	plain := value.AppendPlain(nil, enc)
	if out, err := value.ParsePlain(nil, typ, plain); err == nil {
		return out, nil
	}
	if !fixed {
		return enc, nil
	}
	return nil, st.ErrorIn(name, "aergo schema "+t.name+" shows the columns",
		"%s has values of type %s, and '%.40s' is not one", name, typ, plain).Because(dialect.BadValue)
}

// keyOf returns the key of a row from the values of its key columns.
func (t target) keyOf(st *dialect.Statement, values map[string][]byte) ([]rowkey.Component, error) {
	var key []rowkey.Component
	for _, name := range t.key {
		enc := values[name]
		if enc == nil || value.KindOf(enc) == value.KindNull {
			return nil, t.errMissingKey(st, name)
		}
		typ, fixed := t.column(name)
		k, ok := format.KeyOf(typ, enc)
		if !ok && !fixed && typ.IsDate() { // the column becomes text
			k, ok = format.KeyOf(value.TypeText, enc)
		}
		if !ok {
			return nil, st.ErrorIn(name, "", "%s has values of type %s, and '%.40s' is not one", name, typ, value.AppendPlain(nil, enc)).
				Because(dialect.BadValue)
		}
		key = append(key, k)
	}
	return key, nil
}

// errMissingKey returns the error for a row that lacks a key column. Other databases would number such rows
// automatically, but here two branches would give the same number to different rows.
func (t target) errMissingKey(st *dialect.Statement, name string) error {
	help := "the key of " + t.name + " is " + strings.Join(t.key, ", ")
	if typ, _ := t.column(name); typ == value.TypeInteger && len(t.key) == 1 {
		help = "rows are not numbered automatically; get the next number with (SELECT coalesce(max(" + name + "), 0) + 1 FROM " + t.name +
			"), but two branches would give it to different rows"
	}
	return st.ErrorIn(name, help, "a row has no value for key column %s", name).Because(dialect.NoKey)
}

// keyValues returns the values of columns that are in the key.
func (t target) keyValues(columns []string, values [][]byte) map[string][]byte {
	key := map[string][]byte{}
	for i, name := range columns {
		if slices.Contains(t.key, name) {
			key[name] = values[i]
		}
	}
	return key
}

// isNull reports whether an encoded value is null or absent, both of which are NULL in SQL.
func isNull(enc []byte) bool { return value.Absent(enc) || value.KindOf(enc) == value.KindNull }

func sortFields(fields []value.Field) []value.Field {
	fields = slices.Clone(fields)
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return fields
}

// resolveColumns returns the column names that a statement lists, spelled as in the table's schema.
func (t target) resolveColumns(st *dialect.Statement, names []string) ([]string, error) {
	out := slices.Clone(names)
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, st.ErrorIn(name, "", "column %s appears twice", name)
		}
		if slices.Contains(t.key, name) {
			continue
		}
		if _, ok := t.schema.Column(name); ok {
			continue
		}
		var all []string
		if t.schema != nil {
			for _, c := range t.schema.Columns {
				all = append(all, c.Name)
			}
		}
		all = append(all, t.key...)
		if at := slices.IndexFunc(all, func(c string) bool { return strings.EqualFold(c, name) }); at >= 0 {
			out[i] = all[at]
		} else if !t.schema.IsOpen() {
			return nil, st.ErrorIn(name, "ALTER TABLE "+t.name+" ADD "+name+" TYPE adds it", "%s has no column %s", t.name, name).
				Because(dialect.NoColumn)
		}
	}
	return out, nil
}

// allColumns returns the columns of the table as SELECT * shows them.
func (t target) allColumns(st *dialect.Statement) ([]string, error) {
	if t.schema.IsOpen() {
		return nil, st.ErrorAt("INSERT INTO "+t.name+" (COLUMN, ...)", "%s has no fixed columns: list the ones that you insert", t.name)
	}
	columns := format.ShownColumns(t.schema)
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	if !slices.IsSortedFunc(columns, func(a, b format.Column) int { return a.Position - b.Position }) {
		return nil, st.ErrorAt("INSERT INTO "+t.name+" ("+strings.Join(names, ", ")+")",
			"the key of %s comes after other columns: list the columns that you insert", t.name)
	}
	return names, nil
}
