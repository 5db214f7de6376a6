package catalog

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/server/postgres/catalogexec"
	"aergo/sql/pgparse"
)

// sizeBytes is what Postgres adds to the size of a type in its modifier.
const sizeBytes = 4

// modifier returns the size of a column as atttypmod has it.
func (c column) modifier() int {
	if c.digits == 0 {
		return -1
	}
	return c.digits<<16 + c.scale + sizeBytes
}

// formatType returns a type with its size, as a statement would name it.
func formatType(t catalogexec.Type, modifier int64) string {
	size := modifier - sizeBytes
	switch {
	case t == 0:
		return "-"
	case t.Info().OID == 0:
		return "???"
	case size >= 0 && t == catalogexec.Numeric:
		return fmt.Sprintf("numeric(%d,%d)", size>>16, size&0xffff)
	case size >= 0 && (t == catalogexec.Varchar || t == catalogexec.BPChar):
		return fmt.Sprintf("%s(%d)", t, size)
	}
	return t.String()
}

// list returns the names of some columns for a statement.
func (r *relation) list(keys []int64) string {
	names := r.names(keys)
	for i, name := range names {
		names[i] = pgparse.Identifier(name)
	}
	return strings.Join(names, ", ")
}

func (c *constraint) definition() string {
	switch columns := c.table.list(c.keys); c.kind {
	case "p":
		return "PRIMARY KEY (" + columns + ")"
	case "u":
		return "UNIQUE (" + columns + ")"
	case "f":
		other := c.index.table
		return fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s(%s)", columns, pgparse.Identifier(other.name), other.list(c.index.keys))
	}
	return "CHECK (" + c.check + ")"
}

// indexDefinition returns the statement that would make an index. Before its table stands a prefix.
func (r *relation) indexDefinition(prefix string) string {
	words := "CREATE INDEX"
	if r.isUnique {
		words = "CREATE UNIQUE INDEX"
	}
	return fmt.Sprintf("%s %s ON %s%s USING btree (%s)",
		words, pgparse.Identifier(r.name), prefix, pgparse.Identifier(r.table.name), r.table.list(r.keys))
}

// Name implements catalogexec.Catalog.
func (d *database) Name(t catalogexec.Type, oid int64) string {
	switch {
	case oid == 0:
		return "-"
	case t == catalogexec.RegType && catalogexec.Type(oid).Info().OID != 0:
		return catalogexec.Type(oid).String()
	case t == catalogexec.RegNamespace && slices.Contains(namespaces[:], namespace(oid)):
		return namespace(oid).name()
	case t == catalogexec.RegRole && oid == userOID:
		return pgparse.Identifier(d.session.User)
	case t == catalogexec.RegProc || t == catalogexec.RegProcedure:
		if at := slices.IndexFunc(d.procedures(), func(p procedure) bool { return p.oid == oid }); at >= 0 {
			return d.procedures()[at].name
		}
	case t == catalogexec.RegClass:
		if r := object[relation](d, oid); r != nil && r.schema == information {
			return r.schema.name() + "." + r.name
		} else if r != nil {
			return pgparse.Identifier(r.name)
		}
	}
	return strconv.FormatInt(oid, 10)
}

// OID implements catalogexec.Catalog.
func (d *database) OID(t catalogexec.Type, text string) (int64, error) {
	switch oid := d.lookUp(t, text); {
	case oid != 0 || text == "-":
		return oid, nil
	case t == catalogexec.RegClass:
		return 0, pgparse.Errorf(pgparse.CodeUndefinedTable, "table %s does not exist", text)
	}
	return 0, pgparse.Errorf(pgparse.CodeUndefinedObject, "%s does not exist as a %s", text, t)
}

// lookUp returns the OID of what a text names, 0 if there is no such thing.
func (d *database) lookUp(t catalogexec.Type, text string) int64 {
	if t == catalogexec.RegType {
		if typ, err := pgparse.ParseType(text); err == nil {
			return int64(catalogexec.TypeOf(typ))
		}
		return 0
	}
	names, err := pgparse.ParseName(text)
	if err != nil {
		return 0
	}

	name := names[len(names)-1]
	for _, schema := range namespaces {
		if t == catalogexec.RegNamespace && schema.name() == name {
			return int64(schema)
		}
		if len(names) == 1 && schema == information || len(names) > 1 && names[len(names)-2] != schema.name() {
			continue
		}
		if oid := d.member(t, schema, name); oid != 0 {
			return oid
		}
	}
	return 0
}

// member returns the OID of what has a name in a schema, 0 if there is no such thing.
func (d *database) member(t catalogexec.Type, schema namespace, name string) int64 {
	switch {
	case t == catalogexec.RegRole && name == d.session.User:
		return userOID
	case t == catalogexec.RegClass && schema != public:
		if r := findRelation(d.systemRelations(), schema, name); r != nil {
			return r.oid
		}
	case t == catalogexec.RegClass:
		if d.userTables(); d.taken[name] != nil {
			return d.taken[name].oid
		}
	case t == catalogexec.RegProc:
		if at := slices.IndexFunc(d.procedures(), func(p procedure) bool { return p.name == name }); at >= 0 && schema == system {
			return d.procedures()[at].oid
		}
	}
	return 0
}
