package pgcatalog

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
)

// namespace is a schema in the sense of Postgres, such as public.
type namespace struct {
	oid  int64
	name string
}

// The schemas that every database has.
var (
	system      = namespace{11, "pg_catalog"}
	public      = namespace{2200, pgschema.Public}
	information = namespace{13000, "information_schema"}
)

func (n namespace) isSystem() bool { return n == system || n == information }

func (d *Database) namespaces() []namespace {
	if d.namespaceCache == nil {
		d.namespaceCache = []namespace{system, public, information}
		created, err := d.definitions.Objects(pgschema.SchemaObject)
		d.fail(err)
		for _, o := range created {
			d.namespaceCache = append(d.namespaceCache, namespace{pgschema.OID(o.Name, "."), o.Name})
		}
	}
	return d.namespaceCache
}

// splitName returns the schema and the name of an object, given its name in the repository.
func (d *Database) splitName(stored string) (namespace, string) {
	schema, name, ok := strings.Cut(stored, ".")
	at := slices.IndexFunc(d.namespaces(), func(n namespace) bool { return n.name == schema })
	if !ok || at < 0 || d.namespaceCache[at].isSystem() || d.namespaceCache[at] == public {
		return public, stored
	}
	return d.namespaceCache[at], name
}

// isOnPath reports whether the objects of a schema can be named without qualification. pg_dump empties the
// search path, and relies on getting qualified names.
func (d *Database) isOnPath(n namespace) bool {
	path, isSet := d.session.Setting("search_path")
	return n == system || n == public && (!isSet || strings.Contains(path, public.name))
}

// qualify returns an object's name, qualified with its schema unless the schema is on the session's search
// path.
func (d *Database) qualify(n namespace, name string) string {
	if d.isOnPath(n) {
		return pgparse.Identifier(name)
	}
	return n.qualify(name)
}

func (n namespace) qualify(name string) string {
	return pgparse.Identifier(n.name) + "." + pgparse.Identifier(name)
}
