package pgdefine

import (
	"slices"
	"strings"

	"aergo/internal/lists"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/table"
	"aergo/table/value"
)

// writeRecord sets a text in a row of one of aergo's own tables, or deletes the row if the text is empty.
func (r *runner) writeRecord(tableName, field, text string, key ...rowkey.Component) {
	_, exists, err := r.w.Script.Find(tableName, key)
	check(err)
	fields := []value.Field{{Name: field, Enc: value.AppendText(nil, text)}}
	switch {
	case text != "":
		check(r.w.Write(table.Spec{Code: table.Put, Table: tableName, Key: key, Fields: fields}))
	case exists:
		check(r.w.Write(table.Spec{Code: table.Del, Table: tableName, Key: key}))
	}
}

func (r *runner) writeObject(kind pgschema.ObjectKind, name, definition string) {
	r.writeRecord(pgschema.ObjectTable, pgschema.ObjectField, definition, rowkey.Text(string(kind)), rowkey.Text(name))
}

// writeView gives a view another query in the same dialect, or removes it if query is empty.
func (r *runner) writeView(name, query string) {
	v := pgschema.View{Name: name, Query: query}
	if query != "" {
		v.Dialect = r.view(name).Dialect
	}
	r.storeView(v)
}

func (r *runner) storeView(v pgschema.View) {
	r.writeRecord(builtin.ViewTable, builtin.ViewField, builtin.StoredView(v).Definition(), rowkey.Text(v.Name))
}

func (r *runner) setComment(kind pgschema.ObjectKind, name, text string) {
	r.writeObject(pgschema.CommentObject, string(kind)+" "+name, text)
}

func (r *runner) moveComment(kind pgschema.ObjectKind, from, to string) {
	r.setComment(kind, to, must(r.definitions().Comment(kind, from)))
	r.setComment(kind, from, "")
}

// hasObject reports whether a schema or an extension exists.
func (r *runner) hasObject(kind pgschema.ObjectKind, name string) bool {
	switch {
	case kind == pgschema.SchemaObject && name == pgschema.Public:
		return must(r.definitions().Object(pgschema.DroppedSchema, name)) == ""
	case kind == pgschema.SchemaObject && name == "information_schema", kind == pgschema.ExtensionObject && name == "plpgsql":
		return true
	}
	return must(r.definitions().Object(kind, name)) != ""
}

func objectCode(kind pgschema.ObjectKind, ofSchema, ofOther string) string {
	if kind == pgschema.SchemaObject {
		return ofSchema
	}
	return ofOther
}

// createObject creates a schema or an extension. Creating an extension only records its name. That is safe
// for the accepted extensions, which add only index types and functions, since a call of a missing function
// fails anyway.
func (r *runner) createObject(c *pgparse.CreateObject) {
	kind, name := pgschema.ObjectKind(c.Kind), c.Name.Name
	switch {
	case r.hasObject(kind, name):
		r.failOrSkip(c.IfNotExists, objectCode(kind, codeDuplicateSchema, codeDuplicateObject), "%s %q already exists", kind, name)
		return
	case kind == pgschema.SchemaObject && name == pgschema.Public:
		r.writeObject(pgschema.DroppedSchema, name, "")
		return
	case kind == pgschema.ExtensionObject && !slices.Contains([]string{"pgcrypto", "uuid-ossp", "pg_trgm", "btree_gin", "btree_gist"}, name):
		check(pgparse.Unsupported("the extension %s", name))
	case kind == pgschema.SchemaObject && (name == "aergo" || strings.HasPrefix(name, "pg_") || strings.Contains(name, ".")):
		fail(codeReservedName, "unacceptable schema name %q", name)
	}
	r.writeObject(kind, name, "{}")
}

func (r *runner) comment(c *pgparse.Comment) {
	switch kind := pgschema.ObjectKind(c.Kind); c.Kind {
	case "schema", "extension":
		if !r.hasObject(kind, c.Name.Name) {
			fail(objectCode(kind, codeNoSchema, pgparse.CodeUndefinedObject), "%s %q does not exist", kind, c.Name.Name)
		}
		r.setComment(kind, c.Name.Name, c.Text)
	case typeKind:
		r.setComment(pgschema.EnumObject, r.findEnum(c.Name, false).Name, c.Text)
	case viewKind, sequenceKind:
		r.setComment(kind, r.find(c.Kind, c.Name, false), c.Text)
	case indexKind:
		e := r.edit(r.relation(r.find(indexKind, c.Name, false)).table.Name)
		e.note(pgschema.NoteName(pgschema.RemarkNote, c.Name.Name), c.Text)
		e.save()
	default:
		e := r.edit(r.find(tableKind, c.Name, false))
		switch {
		case c.Kind == tableKind:
			e.note(pgschema.CommentNote, c.Text)
		case c.Kind == "column":
			e.columnNote(pgschema.CommentNote, &e.t.Columns[columnsOf(e.t, c.Part)[0]], c.Text)
		case e.t.Constraint(c.Part) == nil:
			fail(pgparse.CodeUndefinedObject, "constraint %q for table %q does not exist", c.Part, e.t.Name)
		default:
			e.note(pgschema.NoteName(pgschema.RemarkNote, c.Part), c.Text)
		}
		e.save()
	}
}

// qualify returns a stored name as an SQL identifier, qualified by its schema unless that is public.
func (r *runner) qualify(stored string) string {
	n := r.splitName(stored)
	if n.Schema == pgschema.Public {
		return pgparse.Identifier(n.Name)
	}
	return pgparse.Identifier(n.Schema) + "." + pgparse.Identifier(n.Name)
}

// describedView is a view with the columns that it had before a change.
type describedView struct {
	pgschema.View
	columns []pgquery.Column // nil if the view did not compile
}

func (r *runner) viewColumns(name string) (columns []pgquery.Column) {
	r.withRows(func(db *pgtable.Database) {
		if plan, err := db.CompileSQL("SELECT * FROM " + lexer.Quote(name)); err == nil {
			columns = plan.Columns
		}
	})
	return columns
}

func (r *runner) view(name string) pgschema.View {
	all := must(r.definitions().Views())
	return all[slices.IndexFunc(all, func(v pgschema.View) bool { return v.Name == name })]
}

// viewsOn returns the views that read a table or a view directly.
func (r *runner) viewsOn(name string) (found []describedView) {
	for _, v := range must(r.definitions().Views()) {
		if v.Name != name && slices.Contains(v.Tables(), name) {
			found = append(found, describedView{v, r.viewColumns(v.Name)})
		}
	}
	return found
}

func sameColumns(a, b []pgquery.Column) bool {
	return slices.EqualFunc(a, b, func(a, b pgquery.Column) bool { return a.Name == b.Name && a.Type == b.Type })
}

// hasChanged reports whether the columns of a view differ from v.columns, or the view no longer compiles.
func (r *runner) hasChanged(v describedView) bool {
	return v.columns != nil && !sameColumns(v.columns, r.viewColumns(v.Name))
}

func nameList(columns []pgquery.Column) string {
	names := lists.Map(columns, func(c pgquery.Column) string { return pgparse.Identifier(c.Name) })
	return strings.Join(names, ", ")
}

func (r *runner) createView(c *pgparse.CreateView) {
	name, query := storedName(c.Name), c.Source
	replaces := c.Replaces && r.relation(name).kind == viewKind
	if !replaces && !r.checkNameIsFree(c.Name, c.IfNotExists) {
		return
	}
	var columns []pgquery.Column
	r.withRows(func(db *pgtable.Database) {
		columns = renameColumns(must(db.Compile(&pgparse.Statement{Query: c.Query}, nil)).Columns, c.Columns)
	})
	if c.Columns != nil {
		query = "WITH aergo_view(" + nameList(columns) + ") AS (" + query + ") SELECT * FROM aergo_view"
	}
	if replaces {
		if had := r.viewColumns(name); len(had) > len(columns) || !sameColumns(had, columns[:len(had)]) {
			fail(codeBadTable, "cannot drop or change the columns of view %q", c.Name.Name)
		}
	}
	r.storeView(pgschema.View{Name: name, Query: query, Dialect: builtin.PostgresDialect})
}

func (r *runner) dropView(name string, cascades bool) {
	r.writeView(name, "")
	r.setComment(pgschema.ViewObject, name, "")
	r.dropViewsOn(viewKind, name, cascades)
}

func (r *runner) dropViewsOn(kind, name string, cascades bool) {
	for _, v := range r.viewsOn(name) {
		refuseDependents(cascades, kind+" "+name, "view "+v.Name)
		r.dropView(v.Name, true)
	}
}
