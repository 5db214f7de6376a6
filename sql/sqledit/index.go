package sqledit

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"aergo/ops/edit"
	"aergo/ops/index"
	"aergo/ops/query"
	"aergo/sql/dialect"
	"aergo/sql/sqlquery"
	"aergo/table"
	"aergo/table/value"
)

// createIndex declares an index. A unique index is stored as a rule with the index's name.
func (x *executor) createIndex(st *dialect.Statement, effect *Effect) error {
	d := st.Definition()
	t, err := x.findTarget(st)
	if err != nil {
		return err
	}
	want := d.Index
	want.Columns = slices.Clone(want.Columns)
	for i, name := range want.Columns {
		want.Columns[i] = canonicalColumnName(t.schema, name)
	}

	had := index.Of(t.name, t.schema)
	if want.Name == "" {
		want.Name = freeName(t.name, want.Columns, had)
	}
	if slices.ContainsFunc(had, hasName(want.Name)) {
		if d.Tolerant {
			return nil
		}
		return st.ErrorAt("use CREATE INDEX IF NOT EXISTS to keep it; SELECT * FROM aergo_indexes shows it",
			"%s already has an index %s", t.name, want.Name)
	}

	req := edit.SchemaChange{Table: t.name, Indexes: []table.Index{{Name: want.Name, Columns: want.Columns}}}
	if want.Unique {
		if t.schema != nil && slices.ContainsFunc(t.schema.Rules, func(f value.Field) bool { return f.Name == want.Name }) {
			return st.ErrorAt("give the index another name", "%s already has a rule %s", t.name, want.Name)
		}
		req = edit.SchemaChange{Table: t.name, Rules: []edit.Rule{{Kind: string(index.Unique), Name: want.Name, Columns: want.Columns}}}
	}
	effect.Table, effect.Index = t.name, want.Name
	return x.changeSchema(st, req, effect)
}

// canonicalColumnName returns the name of a column as its table spells it, ignoring case.
func canonicalColumnName(s *table.Schema, name string) string {
	if _, ok := s.Column(name); ok || s == nil {
		return name
	}
	if i := slices.IndexFunc(s.Columns, func(c table.Column) bool { return strings.EqualFold(c.Name, name) }); i >= 0 {
		return s.Columns[i].Name
	}
	return name
}

// freeName returns the name that Postgres would give an index, so two branches that make the same index
// agree on it.
func freeName(tableName string, columns []string, had []index.Definition) string {
	first := tableName + "_" + strings.Join(columns, "_") + "_idx"
	name := first
	for n := 1; slices.ContainsFunc(had, hasName(name)); n++ {
		name = first + strconv.Itoa(n)
	}
	return name
}

func hasName(name string) func(index.Definition) bool {
	return func(d index.Definition) bool { return strings.EqualFold(d.Name, name) }
}

// dropIndex drops the named index, or its rule if the index is unique. It fails if several tables have an
// index with that name.
func (x *executor) dropIndex(st *dialect.Statement, effect *Effect) error {
	d := st.Definition()
	name := d.Index.Name
	found, err := x.indexesNamed(name, d.Table)
	switch {
	case err != nil || found == nil && d.Tolerant:
		return err
	case found == nil:
		return st.ErrorAt("SELECT * FROM aergo_indexes lists the indexes", "there is no index %s", name)
	case found[0].Table != found[len(found)-1].Table:
		return st.ErrorAt("DROP INDEX "+name+" ON "+found[0].Table+" drops one of them", "several tables have an index %s", name)
	}

	it := found[0]
	req := edit.SchemaChange{Table: it.Table}
	switch it.Origin {
	case index.Declared:
		req.DropIndexes = []string{it.Name}
	case index.Unique:
		req.DropRules = []string{it.Name}
	default:
		return st.ErrorAt("aergo schema "+it.Table+" --drop-rule removes both", "index %s belongs to a reference", name)
	}
	effect.Table, effect.Index = it.Table, it.Name
	return x.changeSchema(st, req, effect)
}

// indexesNamed returns the indexes with the given name. It searches the table tableName, or all tables if
// tableName is empty.
func (x *executor) indexesNamed(name, tableName string) (found []index.Definition, err error) {
	all, err := x.source.Tables(x.ctx, "")
	if err != nil {
		return nil, err
	}
	for _, t := range all {
		if tableName != "" && !strings.EqualFold(t.Name, tableName) {
			continue
		}
		schema, err := x.script.Schema(t.Name)
		if err != nil {
			return nil, err
		}
		for _, d := range index.Of(t.Name, schema) {
			if hasName(name)(d) {
				found = append(found, d)
			}
		}
	}
	return found, nil
}

// prepareIndexes builds the indexes that a script has created, so that the first query need not. It runs
// after the script has released the lock. Errors are ignored, because the first query tries again.
func prepareIndexes(ctx context.Context, source sqlquery.Source, effects []Effect) {
	var finder index.Finder
	defer finder.Close()
	var reader *query.Reader

	for _, e := range effects {
		if e.Statement != dialect.CreateIndex.String() || e.Index == "" {
			continue
		}
		if reader == nil {
			reader = source.Reader()
		}
		t, err := reader.Table(ctx, e.Table, "")
		if err != nil {
			continue
		}
		all := index.Of(t.Name, t.Schema)
		if i := slices.IndexFunc(all, hasName(e.Index)); i >= 0 {
			_ = finder.In(t, &all[i]).Prepare(ctx)
		}
	}
}
