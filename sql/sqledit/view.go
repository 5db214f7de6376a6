package sqledit

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/sql/sqlquery"
	"aergo/table"
	"aergo/table/value"
)

// createView stores the query of a view, after checking that the query is valid in the current state.
func (x *executor) createView(st *dialect.Statement, effect *Effect) error {
	d := st.Definition()
	if err := checkViewName(st); err != nil {
		return err
	}
	if name, err := sqlquery.FindTable(x.ctx, x.source, d.Table, ""); err == nil {
		return st.ErrorAt("give the view another name", "there is a table %s already", name).Because(dialect.NameTaken)
	} else if !errors.Is(err, query.ErrNoTable) {
		return err
	}

	had, err := x.queries.ViewName(d.Table)
	switch {
	case err != nil:
		return err
	case had != "" && !d.Replaces && d.Tolerant:
		return nil
	case had != "" && !d.Replaces:
		return st.ErrorAt("use CREATE OR REPLACE VIEW to change its query", "there is a view %s already", had).Because(dialect.NameTaken)
	}

	columns, err := x.queries.Describe(st.ViewQuery())
	if err != nil {
		return err
	}
	for i, c := range columns {
		if slices.ContainsFunc(columns[:i], func(other sqlquery.Column) bool { return strings.EqualFold(other.Name, c.Name) }) {
			return st.ErrorAt("rename one of them with AS", "column %s appears twice", c.Name)
		}
	}

	effect.Table, effect.Rows = cmp.Or(had, d.Table), 1
	view := sqlquery.StoredView{Query: d.Query, Dialect: sqlquery.AergoDialect}
	return x.writeView(table.Put, effect.Table, value.Field{Name: sqlquery.ViewField, Enc: value.AppendText(nil, view.Definition())})
}

// checkViewName rejects a name that is reserved for aergo or would not be valid for a table.
func checkViewName(st *dialect.Statement) error {
	name := strings.ToLower(st.Target())
	if strings.HasPrefix(name, "aergo_") || strings.HasPrefix(name, "aergo.") || name == "json_each" || name == "json_tree" {
		return st.ErrorAt("give the view another name", "the name %s is reserved for aergo's own tables", st.Target())
	}
	return rowkey.CheckTable(st.Target())
}

// dropView deletes a view. Other views that read it fail from then on.
func (x *executor) dropView(st *dialect.Statement, effect *Effect) error {
	name, err := x.queries.ViewName(st.Target())
	switch {
	case err != nil || name == "" && st.Definition().Tolerant:
		return err
	case name == "":
		return st.ErrorAt("SELECT * FROM aergo_views lists the views", "there is no view %s", st.Target()).Because(dialect.NoView)
	}
	effect.Table, effect.Rows = name, 1
	return x.writeView(table.Del, name)
}

func (x *executor) writeView(code table.Code, name string, fields ...value.Field) error {
	key := []rowkey.Component{rowkey.Text(name)}
	return x.write(target{name: sqlquery.ViewTable}, key, table.Spec{Code: code, Table: sqlquery.ViewTable, Key: key, Fields: fields})
}

// refuseView returns missing, the error for a table that does not exist, or a clearer error if the name
// belongs to a view.
func (x *executor) refuseView(st *dialect.Statement, missing error) error {
	name, err := x.queries.ViewName(st.Target())
	switch {
	case err != nil || name == "":
		return cmp.Or(err, missing)
	case st.Verb().ChangesRows():
		return st.ErrorAt("change the rows of its tables; SELECT * FROM aergo_views shows its query",
			"%s is a view, which has no rows of its own", name)
	}
	return st.ErrorAt("CREATE OR REPLACE VIEW changes it, and DROP VIEW drops it", "%s is a view, not a table", name)
}
