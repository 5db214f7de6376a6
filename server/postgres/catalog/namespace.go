package catalog

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
)

// namespace is a schema.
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
	if d.spaces == nil {
		d.spaces = []namespace{system, public, information}
		created, err := d.definitions.Objects(pgschema.SchemaObject)
		d.fail(err)
		for _, o := range created {
			d.spaces = append(d.spaces, namespace{hashOID(o.Name, "."), o.Name})
		}
	}
	return d.spaces
}

// splitName returns the schema and the name of an object, given its name in the repository.
func (d *Database) splitName(stored string) (namespace, string) {
	schema, name, ok := strings.Cut(stored, ".")
	at := slices.IndexFunc(d.namespaces(), func(n namespace) bool { return n.name == schema })
	if !ok || at < 0 || d.spaces[at].isSystem() || d.spaces[at] == public {
		return public, stored
	}
	return d.spaces[at], name
}

// isOnPath reports whether the objects of a schema can be named without it. pg_dump empties the search path,
// and counts on names being written out then.
func (d *Database) isOnPath(n namespace) bool {
	path, isSet := d.session.Setting("search_path")
	return n == system || n == public && (!isSet || strings.Contains(path, public.name))
}

// qualify returns the name of an object as a statement of this session has to write it.
func (d *Database) qualify(n namespace, name string) string {
	if d.isOnPath(n) {
		return pgparse.Identifier(name)
	}
	return n.qualify(name)
}

func (n namespace) qualify(name string) string {
	return pgparse.Identifier(n.name) + "." + pgparse.Identifier(name)
}
