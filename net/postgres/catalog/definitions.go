package catalog

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/net/postgres/evaluate"
	"aergo/net/postgres/pgsql"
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
func formatType(t evaluate.Type, modifier int64) string {
	size := modifier - sizeBytes
	switch {
	case t == 0:
		return "-"
	case t.Info().OID == 0:
		return "???"
	case size >= 0 && t == evaluate.Numeric:
		return fmt.Sprintf("numeric(%d,%d)", size>>16, size&0xffff)
	case size >= 0 && (t == evaluate.Varchar || t == evaluate.BPChar):
		return fmt.Sprintf("%s(%d)", t, size)
	}
	return t.String()
}

// list returns the names of some columns for a statement.
func (r *relation) list(keys []int64) string {
	names := r.names(keys)
	for i, name := range names {
		names[i] = pgsql.Identifier(name)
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
		return fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s(%s)", columns, pgsql.Identifier(other.name), other.list(c.index.keys))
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
		words, pgsql.Identifier(r.name), prefix, pgsql.Identifier(r.table.name), r.table.list(r.keys))
}

// Name implements evaluate.Catalog.
func (d *database) Name(t evaluate.Type, oid int64) string {
	switch {
	case oid == 0:
		return "-"
	case t == evaluate.RegType && evaluate.Type(oid).Info().OID != 0:
		return evaluate.Type(oid).String()
	case t == evaluate.RegNamespace && slices.Contains(namespaces[:], namespace(oid)):
		return namespace(oid).name()
	case t == evaluate.RegRole && oid == userOID:
		return pgsql.Identifier(d.session.User)
	case t == evaluate.RegProc || t == evaluate.RegProcedure:
		if at := slices.IndexFunc(d.procedures(), func(p procedure) bool { return p.oid == oid }); at >= 0 {
			return d.procedures()[at].name
		}
	case t == evaluate.RegClass:
		if r := object[relation](d, oid); r != nil && r.schema == information {
			return r.schema.name() + "." + r.name
		} else if r != nil {
			return pgsql.Identifier(r.name)
		}
	}
	return strconv.FormatInt(oid, 10)
}

// OID implements evaluate.Catalog.
func (d *database) OID(t evaluate.Type, text string) (int64, error) {
	switch oid := d.lookUp(t, text); {
	case oid != 0 || text == "-":
		return oid, nil
	case t == evaluate.RegClass:
		return 0, pgsql.Errorf(pgsql.CodeUndefinedTable, "table %s does not exist", text)
	}
	return 0, pgsql.Errorf(pgsql.CodeUndefinedObject, "%s does not exist as a %s", text, t)
}

// lookUp returns the OID of what a text names, 0 if there is no such thing.
func (d *database) lookUp(t evaluate.Type, text string) int64 {
	if t == evaluate.RegType {
		if typ, err := pgsql.ParseType(text); err == nil {
			return int64(evaluate.TypeOf(typ))
		}
		return 0
	}
	names, err := pgsql.ParseName(text)
	if err != nil {
		return 0
	}

	name := names[len(names)-1]
	for _, schema := range namespaces {
		if t == evaluate.RegNamespace && schema.name() == name {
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
func (d *database) member(t evaluate.Type, schema namespace, name string) int64 {
	switch {
	case t == evaluate.RegRole && name == d.session.User:
		return userOID
	case t == evaluate.RegClass && schema != public:
		if r := named(d.systemRelations(), schema, name); r != nil {
			return r.oid
		}
	case t == evaluate.RegClass:
		if d.userTables(); d.taken[name] != nil {
			return d.taken[name].oid
		}
	case t == evaluate.RegProc:
		if at := slices.IndexFunc(d.procedures(), func(p procedure) bool { return p.name == name }); at >= 0 && schema == system {
			return d.procedures()[at].oid
		}
	}
	return 0
}
