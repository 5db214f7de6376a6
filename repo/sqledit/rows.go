package sqledit

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/keyless"
	"aergo/contract/table/spelling"
	"aergo/contract/value"
	"aergo/repo/edit"
	"aergo/repo/query"
	"aergo/repo/sqlquery"
	"aergo/repo/sqlquery/dialect"
	rowkey "aergo/repo/state/key"
)

// target is a table that a statement changes.
type target struct {
	name     string
	schema   *table.Schema // nil if there is none
	key      []string
	defaults []value.Field // by the names of their columns
}

// target returns the table that a statement names. Capitals do not count in SQL, unless tables differ by them alone.
func (x *executor) target(st *dialect.Statement) (target, error) {
	name, known := x.tables[st.Target()]
	if !known {
		var err error
		if name, err = x.find(st.Target()); err != nil {
			return target{}, err
		}
		x.tables[st.Target()] = name
	}
	schema, err := x.script.Schema(name)
	t := target{name: name, schema: schema, key: []string{"key"}}
	if schema != nil && len(schema.Key) > 0 {
		t.key = schema.Key
	}
	for _, f := range edit.DefaultsOf(name, schema) {
		t.defaults = append(t.defaults, value.Field{Name: schema.Names(f.Name)[0], Enc: f.Enc})
	}
	return t, err
}

func (x *executor) find(name string) (string, error) {
	all, err := x.source.Tables(x.ctx, "")
	if err != nil {
		return "", err
	}
	var same []string
	for _, t := range all {
		if t.Name == name {
			return name, nil
		}
		if strings.EqualFold(t.Name, name) {
			same = append(same, t.Name)
		}
	}
	if len(same) != 1 {
		return "", fmt.Errorf("table %q: %w", name, query.ErrNoTable)
	}
	return same[0], nil
}

// column returns the type that values of a column have to have, and whether that is fixed: a type that was found in the
// data grows with them.
func (t target) column(name string) (typ value.Type, fixed bool) {
	c, ok := t.schema.Column(name)
	return c.Type, ok && !c.Found
}

// kinds returns the kinds of the values in columns.
func (t target) kinds(columns []string) []dialect.Kind {
	kinds := make([]dialect.Kind, len(columns))
	for i, name := range columns {
		typ, _ := t.column(name)
		kinds[i] = sqlquery.KindOf(typ)
	}
	return kinds
}

// fit returns a value as a column takes it: '5' for a number where the column has numbers, and 1 for true.
func (t target) fit(st *dialect.Statement, name string, enc []byte) ([]byte, error) {
	typ, fixed := t.column(name)
	if typ.Fits(enc) {
		return enc, nil
	}
	if n, ok := value.AsUint(enc); ok && n < 2 && typ == value.TypeBool {
		return value.AppendBool(nil, n == 1), nil
	}
	if out, ok := spelling.Fit(enc, typ, 0); ok && typ == value.TypeInteger { // 9.00 is a whole number
		return out, nil
	}
	plain := value.AppendPlain(nil, enc)
	if out, err := value.ParsePlain(nil, typ, plain); err == nil {
		return out, nil
	}
	if !fixed {
		return enc, nil
	}
	return nil, st.ErrorIn(name, "aergo schema "+t.name+" shows the columns", "%s has values of type %s, and '%.40s' is none", name, typ, plain)
}

// keyOf returns the key of a row whose fields in the key are given, nil for one that is missing.
func (t target) keyOf(st *dialect.Statement, values map[string][]byte) ([]rowkey.Component, error) {
	var key []rowkey.Component
	for _, name := range t.key {
		enc := values[name]
		if enc == nil || value.KindOf(enc) == value.KindNull {
			return nil, t.withoutKey(st, name)
		}
		typ, fixed := t.column(name)
		k, ok := format.KeyOf(typ, enc)
		if !ok && !fixed && typ.IsDate() { // the column becomes text
			k, ok = format.KeyOf(value.TypeText, enc)
		}
		if !ok {
			return nil, st.ErrorIn(name, "", "%s has values of type %s, and '%.40s' is none", name, typ, value.AppendPlain(nil, enc))
		}
		key = append(key, k)
	}
	return key, nil
}

// withoutKey is the error about a row that lacks a column of its key. Other databases number such rows; here two branches would
// give one number to different rows.
func (t target) withoutKey(st *dialect.Statement, name string) error {
	help := "the key of " + t.name + " is " + strings.Join(t.key, ", ")
	if typ, _ := t.column(name); typ == value.TypeInteger && len(t.key) == 1 {
		help = "rows get no number by themselves: (SELECT coalesce(max(" + name + "), 0) + 1 FROM " + t.name + ") is the next one"
	}
	return st.ErrorIn(name, help, "a row without a value for %s, which is in the key", name)
}

// inKey returns the values of columns that are in the key.
func (t target) inKey(columns []string, values [][]byte) map[string][]byte {
	key := map[string][]byte{}
	for i, name := range columns {
		if slices.Contains(t.key, name) {
			key[name] = values[i]
		}
	}
	return key
}

// isNull says whether a value is what SQL calls NULL.
func isNull(enc []byte) bool { return value.Absent(enc) || value.KindOf(enc) == value.KindNull }

func sorted(fields []value.Field) []value.Field {
	fields = slices.Clone(fields)
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return fields
}

// named returns the columns that a statement names, as the table writes them.
func (t target) named(st *dialect.Statement, names []string) ([]string, error) {
	out := slices.Clone(names)
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, st.ErrorIn(name, "", "column %s stands twice", name)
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
			return nil, st.ErrorIn(name, "ALTER TABLE "+t.name+" ADD "+name+" TYPE makes one", "%s has no column %s", t.name, name)
		}
	}
	return out, nil
}

// all returns the columns of the table as SELECT * shows them.
func (t target) all(st *dialect.Statement) ([]string, error) {
	if t.schema.IsOpen() {
		return nil, st.ErrorAt("INSERT INTO "+t.name+" (COLUMN, ...)", "%s states no columns: name those that the values are for", t.name)
	}
	columns := format.SchemaColumns(t.schema)
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	if !slices.IsSortedFunc(columns, func(a, b format.Column) int { return a.Position - b.Position }) {
		return nil, st.ErrorAt("INSERT INTO "+t.name+" ("+strings.Join(names, ", ")+")", "the key of %s stands behind other columns: name the columns that the values are for", t.name)
	}
	return names, nil
}

// insert adds rows.
func (x *executor) insert(st *dialect.Statement, effect *Effect) error {
	t, err := x.target(st)
	if err != nil {
		return err
	}
	effect.Table = t.name
	columns := st.Columns()
	if len(columns) == 0 {
		columns, err = t.all(st)
	} else {
		columns, err = t.named(st, columns)
	}
	if err != nil {
		return err
	}
	sets, err := t.named(st, st.Sets())
	if err != nil {
		return err
	}
	if on, err := t.named(st, st.ConflictColumns()); err != nil || len(on) > 0 && !slices.Equal(slices.Sorted(slices.Values(on)), slices.Sorted(slices.Values(t.key))) {
		return errors.Join(err, st.ErrorAt("", "rows of %s are told apart by %s alone", t.name, strings.Join(t.key, ", ")))
	}
	for _, name := range t.key {
		if !slices.Contains(columns, name) && (!keyless.Is(t.key) || st.Conflict() == dialect.ConflictUpdates) {
			return t.withoutKey(st, name)
		}
	}
	st.Into(t.kinds(columns))
	if st.Conflict() == dialect.ConflictUpdates {
		u := &upsert{x: x, st: st, t: t, columns: columns, sets: sets, effect: effect, met: map[string]bool{}}
		return u.run()
	}
	return x.queries.Answer(st.Inserted(columns, t.key), func(row sqlquery.Row) error {
		if row.Columns == nil {
			effect.Rows++
			return x.add(st, t, columns, row.Values, effect)
		}
		if len(row.Columns) != len(columns) {
			return st.ErrorAt("", "%d values for %d columns", len(row.Columns), len(columns))
		}
		return nil
	})
}

// add adds a row with values for columns. Others get their defaults, also in a row that takes the place of another one; what is
// NULL in the statement stays so.
func (x *executor) add(st *dialect.Statement, t target, columns []string, values [][]byte, effect *Effect) error {
	spec := table.Spec{Code: table.Insert, Table: t.name, Whole: true}
	for i, name := range columns {
		if slices.Contains(t.key, name) || isNull(values[i]) {
			continue
		}
		enc, err := t.fit(st, name, values[i])
		if err != nil {
			return err
		}
		spec.Fields = append(spec.Fields, value.Field{Name: name, Enc: slices.Clone(enc)})
	}
	for _, f := range t.defaults {
		if !slices.Contains(columns, f.Name) {
			spec.Fields = append(spec.Fields, f)
		}
	}
	var err error
	if given := t.inKey(columns, values); keyless.Is(t.key) && (len(given) == 0 || isNull(given[keyless.Column])) {
		spec.Key, err = x.newKey(t)
	} else {
		spec.Key, err = t.keyOf(st, given)
	}
	if err != nil {
		return err
	}
	switch st.Conflict() {
	case dialect.ConflictReplaces:
		spec.Code = table.Replace
	case dialect.ConflictIgnores:
		if there, err := x.script.Has(t.name, spec.Key); err != nil || there {
			effect.Unchanged++
			return err
		}
	}
	return x.write(t, spec.Key, spec)
}

// write adds a transaction about a row.
func (x *executor) write(t target, key []rowkey.Component, specs ...table.Spec) error {
	if err := x.count(specs); err != nil {
		return err
	}
	err := x.script.Write(specs)
	if err == nil {
		return nil
	}
	return &rowError{text: fmt.Sprintf("row %s of %s: %v", format.FormatKey(key), t.name, plainly(err)), err: err}
}

// rowError is what is wrong with a row.
type rowError struct {
	text string
	err  error
}

func (e *rowError) Error() string { return e.text }
func (e *rowError) Unwrap() error { return e.err }

// plainly returns an error without the operation that a statement has become.
func plainly(err error) error {
	if errors.Is(err, table.ErrRowExists) {
		return table.ErrRowExists
	}
	return err
}

// update changes or deletes rows.
func (x *executor) update(st *dialect.Statement, effect *Effect) error {
	t, err := x.target(st)
	if err != nil {
		return err
	}
	effect.Table = t.name
	sets, err := t.named(st, st.Sets())
	if err != nil {
		return err
	}
	var seen map[string]bool // rows that were found, where they can be found twice
	if st.IsJoined() {
		seen = map[string]bool{}
	}
	return x.queries.Answer(st.Found(), func(row sqlquery.Row) error {
		if row.Columns != nil {
			return nil
		}
		if seen != nil {
			if seen[string(row.Values[0])] {
				return st.ErrorAt("GROUP BY makes one row of several", "FROM has several rows for one of %s", t.name)
			}
			seen[string(row.Values[0])] = true
		}
		effect.Rows++
		if st.Verb() == dialect.Update {
			return x.set(st, t, sets, row.Values, effect)
		}
		key, err := decodeKey(row.Values[0])
		if err != nil {
			return err
		}
		return x.write(t, key, table.Spec{Code: table.Del, Table: t.name, Key: key})
	})
}

func decodeKey(enc []byte) ([]rowkey.Component, error) {
	tuple, _ := value.AsBytes(enc)
	return rowkey.Decode(slices.Clone(tuple))
}

// set sets columns of a row; found is a row of dialect.Statement.Found.
func (x *executor) set(st *dialect.Statement, t target, sets []string, found [][]byte, effect *Effect) error {
	key, specs, err := x.changesOf(st, t, sets, found)
	if err != nil {
		return err
	}
	if len(specs) == 0 {
		effect.Unchanged++
		return nil
	}
	return x.write(t, key, specs...)
}

// changesOf returns the key of a row that was found, and the operations that set columns of it. What adds to a number becomes an
// incr, which holds beside those of other branches.
func (x *executor) changesOf(st *dialect.Statement, t target, sets []string, found [][]byte) ([]rowkey.Component, []table.Spec, error) {
	key, err := decodeKey(found[0])
	if err != nil {
		return nil, nil, err
	}
	put, incr := table.Spec{Code: table.Put, Table: t.name, Key: key}, table.Spec{Code: table.Incr, Table: t.name, Key: key}
	moves := map[string][]byte{}
	for i, name := range sets {
		current, next, added := found[dialect.FoundSet(i, dialect.FoundCurrent)], found[dialect.FoundSet(i, dialect.FoundNext)], found[dialect.FoundSet(i, dialect.FoundAdded)]
		if isNull(current) && isNull(next) || value.Equal(current, next) {
			continue
		}
		if slices.Contains(t.key, name) {
			moves[name] = slices.Clone(next)
			continue
		}
		if !isNull(next) {
			if next, err = t.fit(st, name, next); err != nil {
				return nil, nil, err
			}
		}
		if typ, _ := t.column(name); value.IsNumber(current) && value.IsNumber(added) && typ != value.TypeText {
			incr.Fields = append(incr.Fields, value.Field{Name: name, Enc: slices.Clone(added)})
			continue
		}
		put.Fields = append(put.Fields, value.Field{Name: name, Enc: slices.Clone(next)})
	}
	var specs []table.Spec
	for _, s := range []table.Spec{put, incr} {
		if len(s.Fields) > 0 {
			specs = append(specs, s)
		}
	}
	if len(moves) > 0 {
		specs, err = x.move(st, t, key, moves, specs)
	}
	return key, specs, err
}

// move returns the operations that give a row another key, and do others to it behind that.
func (x *executor) move(st *dialect.Statement, t target, key []rowkey.Component, values map[string][]byte, then []table.Spec) ([]table.Spec, error) {
	fields, _, err := x.script.Row(t.name, key)
	if err != nil {
		return nil, err
	}
	for i, name := range t.key {
		if _, changes := values[name]; !changes && i < len(key) {
			if values[name], err = format.ValueOf(nil, key[i]); err != nil {
				return nil, err
			}
		}
	}
	to, err := t.keyOf(st, values)
	if err != nil {
		return nil, err
	}
	for i := range then {
		then[i].Key = to
	}
	return append([]table.Spec{{Code: table.Del, Table: t.name, Key: key}, {Code: table.Insert, Table: t.name, Key: to, Fields: fields, Whole: true}}, then...), nil
}
