package catalog

import (
	_ "embed" // relations.txt
	"slices"
	"strconv"
	"strings"

	"aergo/server/postgres/catalogexec"
	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

//go:embed relations.txt
var systemText string

// namespace is the OID of a schema.
type namespace int64

const (
	system      namespace = 11
	public      namespace = 2200
	information namespace = 13000
)

var namespaces = [...]namespace{system, public, information}

func (n namespace) name() string {
	switch n {
	case system:
		return "pg_catalog"
	case information:
		return "information_schema"
	}
	return "public"
}

// OIDs that Postgres has for what there is only one of here.
const (
	userOID       = 10
	tablespaceOID = 1663
	heapOID       = 2
	btreeOID      = 403
	collationOID  = 100
	utf8OID       = 6
)

// systemRelations returns the tables and views of the catalog itself.
func (c *Catalog) systemRelations() []*relation {
	if c.system != nil {
		return c.system
	}
	for _, paragraph := range strings.Split(systemText, "\n\n")[1:] {
		words := strings.Fields(paragraph)
		schema, name, _ := strings.Cut(words[0], ".")
		r := &relation{schema: system, name: name, kind: words[2]}
		if r.oid, _ = strconv.ParseInt(words[1], 10, 64); schema == information.name() {
			r.schema = information
		}

		for _, word := range words[3:] {
			word, mayBeNull := strings.CutSuffix(word, "?")
			name, typ, _ := strings.Cut(word, ":")
			r.columns = append(r.columns, column{name: name, typ: catalogexec.TypeOf(&pgparse.Type{Name: typ}), required: !mayBeNull})
		}
		c.system = append(c.system, r)
	}
	return c.system
}

// findRelation returns the relation of a name in a schema, nil if there is none.
func findRelation(all []*relation, schema namespace, name string) *relation {
	if at := slices.IndexFunc(all, func(r *relation) bool { return r.schema == schema && r.name == name }); at >= 0 {
		return all[at]
	}
	return nil
}

// row is a row of a table of the catalog, by the names of its columns. Those that it lacks are NULL where
// they may be, and else false, 0 or empty.
type row map[string]any

// Relation implements catalogexec.Catalog.
func (d *database) Relation(schema, name string) ([]catalogexec.Column, func() [][]any, error) {
	r := findRelation(d.systemRelations(), system, name)
	switch {
	case schema == information.name():
		r = findRelation(d.systemRelations(), information, name)
	case schema != system.name() && (schema != "" || r == nil && !strings.HasPrefix(name, "pg_")):
		return nil, nil, pgparse.Unsupported("the table %s in a query about the catalog", name)
	}
	if r == nil {
		return nil, nil, pgparse.Unsupported("the table %s of the catalog", name)
	}

	columns := make([]catalogexec.Column, 0, len(r.columns)+1)
	for _, c := range r.columns {
		columns = append(columns, catalogexec.Column{Name: c.name, Type: c.typ})
	}
	columns = append(columns, catalogexec.Column{Name: "tableoid", Type: catalogexec.OID, IsSystem: true})
	return columns, func() [][]any { return d.rowsOf(r) }, nil
}

// rowsOf returns the rows of a table of the catalog, and keeps them for the other places of the query that
// name it.
func (d *database) rowsOf(r *relation) [][]any {
	if rows, ok := d.made[r]; ok {
		return rows
	}

	blank, places := append(make([]any, len(r.columns)), r.oid), map[string]int{}
	for i, c := range r.columns {
		if places[c.name] = i; c.required {
			blank[i] = zero(c.typ)
		}
	}
	var rows [][]any
	add := func(given row) {
		values := slices.Clone(blank)
		for name, v := range given {
			if at, ok := places[name]; ok { // similar views share their rows
				values[at] = toExecValue(v)
			}
		}
		rows = append(rows, values)
	}

	if r.schema == information {
		d.informationRows(r.name, add)
	} else {
		d.systemRows(r.name, add)
	}
	d.made[r] = rows
	return rows
}

func zero(t catalogexec.Type) any {
	switch category := t.Info().Category; {
	case category == "B":
		return false
	case category == "A":
		return catalogexec.Array{}
	case t == catalogexec.Float4:
		return decimal.Int(0)
	case category == "N" || category == "U":
		return int64(0)
	}
	return ""
}

// toExecValue returns a value of a row as package catalogexec holds it.
func toExecValue(v any) any {
	switch v := v.(type) {
	case int:
		return int64(v)
	case namespace:
		return int64(v)
	case catalogexec.Type:
		return int64(v)
	}
	return v
}

// orNull returns nil for the zero of a type, and any other value as it is.
func orNull[T comparable](v T) any {
	var none T
	if v == none {
		return nil
	}
	return v
}
