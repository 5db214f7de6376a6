package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// formatType returns the SQL name of a type, with its modifier.
func (d *Database) formatType(t pgtype.Type, mod pgtype.Mod) string {
	switch {
	case t == 0:
		return "-"
	case t.Info().OID == 0, t.Scalar().IsEnum() && d.enumOf(t) == nil:
		return "???"
	case t.IsEnum():
		return d.qualify(d.typeName(t))
	case t.Scalar().IsEnum():
		return d.qualify(d.typeName(t.Scalar())) + "[]"
	}
	return t.Format(mod)
}

// columnList returns the names of the numbered columns as a comma-separated list of SQL identifiers.
func (r *relation) columnList(keys []int64) string {
	return strings.Join(lists.Map(r.names(keys), pgparse.Identifier), ", ")
}

// showConstraint implements pg_get_constraintdef.
func (d *Database) showConstraint(c *constraint, isPretty bool) string {
	var text string
	switch columns := c.table.columnList(c.keys); c.Kind {
	case pgschema.Check:
		if isPretty {
			return "CHECK (" + d.respell(c.table, c.Check) + ")"
		}
		return "CHECK ((" + d.respell(c.table, c.Check) + "))"
	case pgschema.PrimaryKey:
		text = "PRIMARY KEY (" + columns + ")"
	case pgschema.Unique:
		text = "UNIQUE (" + columns + ")" + c.index.showIncluded()
	case pgschema.ForeignKey:
		other := c.index.table
		text = fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s(%s)", columns, d.qualify(other.schema, other.name), other.columnList(c.refKeys))
	}
	return text + c.Actions()
}

// showIndex returns the statement that would make an index on a table of the given name.
func (r *relation) showIndex(tableName string) string {
	words := "CREATE INDEX"
	if r.index.IsUnique {
		words = "CREATE UNIQUE INDEX"
	}
	text := fmt.Sprintf("%s %s ON %s USING %s (%s)",
		words, pgparse.Identifier(r.name), tableName, cmp.Or(r.index.Method, "btree"), r.index.ElementList()) + r.showIncluded()
	if r.index.Where != "" {
		text += " WHERE (" + r.index.Where + ")"
	}
	return text
}

func (r *relation) showIncluded() string {
	if len(r.included) == 0 {
		return ""
	}
	return " INCLUDE (" + r.table.columnList(r.included) + ")"
}

// showDefault returns the default of a column. A sequence name in it is qualified as the session's search
// path requires.
func (d *Database) showDefault(c column) string {
	if r := d.byStoredName[pgschema.SequenceOf(c.defaultExpr)]; r != nil {
		return "nextval(" + lexer.Literal(d.qualify(r.schema, r.name)) + "::regclass)"
	}
	return d.qualifyTypes(c.defaultExpr)
}

// showView implements pg_get_viewdef.
func (d *Database) showView(r *relation) string {
	if r.kind != viewKind || r.query == "" {
		return ""
	}
	return " " + pgschema.View{Query: d.respell(r, r.query)}.ReplaceTables(func(name string) string {
		if other := d.byStoredName[name]; other != nil && !d.isOnPath(other.schema) {
			return other.schema.qualify(other.name)
		}
		return ""
	}) + ";"
}

// Name implements pgtype.Catalog.
func (d *Database) Name(t pgtype.Type, oid int64) string {
	switch {
	case oid == 0:
		return "-"
	case t == pgtype.RegType && pgtype.Type(oid).Info().OID != 0:
		return d.formatType(pgtype.Type(oid), pgtype.NoMod)
	case t == pgtype.RegNamespace:
		if at := slices.IndexFunc(d.namespaces(), func(n namespace) bool { return n.oid == oid }); at >= 0 {
			return pgparse.Identifier(d.namespaceCache[at].name)
		}
	case t == pgtype.RegRole && d.roleName(oid) != "":
		return pgparse.Identifier(d.roleName(oid))
	case t == pgtype.RegProc || t == pgtype.RegProcedure:
		if at := slices.IndexFunc(d.procedures(), func(p procedure) bool { return p.oid == oid }); at >= 0 {
			return d.procedures()[at].name
		}
	case t == pgtype.RegClass:
		if r := object[relation](d, oid); r != nil {
			return d.qualify(r.schema, r.name)
		}
	}
	return strconv.FormatInt(oid, 10)
}

// Find implements pgtype.Catalog.
func (d *Database) Find(t pgtype.Type, text string) (int64, error) {
	switch oid := d.lookUp(t, text); {
	case d.err != nil:
		return 0, d.err
	case oid != 0 || text == "-":
		return oid, nil
	case t == pgtype.RegClass:
		return 0, pgparse.Errorf(pgparse.CodeUndefinedTable, "relation %q does not exist", strings.ReplaceAll(text, `"`, ""))
	case t == pgtype.RegType:
		return 0, pgparse.Errorf(pgparse.CodeUndefinedObject, "type %q does not exist", text)
	}
	return 0, pgparse.Errorf(pgparse.CodeUndefinedObject, "%s does not exist as a %s", text, t)
}

// lookUp returns the OID of the object of type t that text names, or 0 if there is none.
func (d *Database) lookUp(t pgtype.Type, text string) int64 {
	switch t {
	case pgtype.RegType:
		return int64(d.findType(text))
	case pgtype.RegProcedure:
		text, _, _ = strings.Cut(text, "(") // no function of this catalog is overloaded
	}
	names, err := pgparse.SplitName(text)
	if err != nil {
		return 0
	}

	schema, name := "", names[len(names)-1]
	if len(names) > 1 {
		schema = names[len(names)-2]
	}
	switch t {
	case pgtype.RegNamespace:
		if at := slices.IndexFunc(d.namespaces(), func(n namespace) bool { return n.name == name }); at >= 0 {
			return d.namespaceCache[at].oid
		}
	case pgtype.RegRole:
		if name == d.session.User {
			return userOID
		}
	case pgtype.RegProc, pgtype.RegProcedure:
		if at := slices.IndexFunc(d.procedures(), func(p procedure) bool { return p.name == name }); at >= 0 {
			return d.procs[at].oid
		}
	case pgtype.RegClass:
		return d.findRelationOID(schema, name)
	}
	return 0
}

func (d *Database) findRelationOID(schema, name string) int64 {
	if r := d.findSystemRelation(schema, name); r != nil {
		return r.oid
	}
	stored := pgschema.StoredName(schema, name)

	// Look up a likely sequence name directly, so that an INSERT that uses a sequence does not have to load
	// the descriptions of all tables.
	if !d.isLoaded && strings.HasSuffix(name, "_seq") {
		s, err := d.definitions.Sequence(stored)
		d.fail(err)
		if s.Sequence != nil {
			d.sequences[pgschema.OID(stored)] = s
			return pgschema.OID(stored)
		}
	}
	d.userTables()
	if r := d.byStoredName[stored]; r != nil {
		return r.oid
	}
	return 0
}
