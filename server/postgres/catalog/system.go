package catalog

import (
	"cmp"
	_ "embed" // relations.txt
	"slices"
	"strconv"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

//go:embed relations.txt
var systemText string

// OIDs that Postgres has for what there is only one of here.
const (
	userOID       = 10
	ownerOID      = 6171 // of ownerRole
	tablespaceOID = 1663
	heapOID       = 2
	btreeOID      = 403
	collationOID  = 100
	utf8OID       = 6
)

// ownerRole owns the schema public. pg_dump writes statements for any other owner or rights.
const ownerRole = "pg_database_owner"

// systemRelations returns the tables and views of the catalog itself.
func (c *Catalog) systemRelations() []*relation {
	if c.system != nil {
		return c.system
	}
	for _, paragraph := range strings.Split(systemText, "\n\n")[1:] {
		words := strings.Fields(paragraph)
		schema, name, _ := strings.Cut(words[0], ".")
		r := &relation{schema: system, name: name, kind: words[2]}
		if r.oid, _ = strconv.ParseInt(words[1], 10, 64); schema == information.name {
			r.schema = information
		}

		for _, word := range words[3:] {
			word, mayBeNull := strings.CutSuffix(word, "?")
			name, typ, _ := strings.Cut(word, ":")
			element, isArray := strings.CutPrefix(typ, "_")
			known, _, _ := pgtype.Lookup(element, nil, isArray)
			r.columns = append(r.columns, column{name: name, typ: cmp.Or(known, pgtype.Text), mod: pgtype.NoMod, required: !mayBeNull})
		}
		c.system = append(c.system, r)
	}
	return c.system
}

// systemRelation returns a table of the catalog, or nil. As in Postgres, those of pg_catalog hide the user's
// tables of their names.
func (c *Catalog) systemRelation(schema, name string) *relation {
	if schema == "" && strings.HasPrefix(name, "pg_") {
		schema = system.name
	}
	if schema != system.name && schema != information.name {
		return nil
	}
	all := c.systemRelations()
	if at := slices.IndexFunc(all, func(r *relation) bool { return r.schema.name == schema && r.name == name }); at >= 0 {
		return all[at]
	}
	return nil
}

// row is a row of a table of the catalog, by the names of its columns. Those that it lacks are NULL where
// they may be, and else false, 0 or empty.
type row map[string]any

// Relation implements pgquery.Catalog.
func (d *Database) Relation(schema, name string) (*pgquery.Relation, error) {
	if r := d.systemRelation(schema, name); r != nil {
		columns := append(queryColumns(r.columns), pgquery.Column{Name: "tableoid", Type: pgtype.OID, Mod: pgtype.NoMod, IsHidden: true})
		return &pgquery.Relation{Columns: columns, Rows: func() ([][]any, error) {
			rows := d.rowsOf(r)
			return rows, d.failed
		}}, nil
	}
	if schema == system.name || schema == information.name {
		return nil, pgparse.Unsupported("the table %s of the catalog", name)
	}

	stored := pgschema.StoredName(schema, name)
	if !d.mayBeSequence(stored) {
		return nil, nil
	}
	s, err := d.definitions.Sequence(stored)
	if s.Sequence == nil {
		return nil, err
	}
	return &pgquery.Relation{Columns: queryColumns(sequenceColumns()), Rows: func() ([][]any, error) {
		at := d.position(s)
		return [][]any{{at.Last, int64(0), at.IsCalled}}, d.failed
	}}, nil
}

func queryColumns(columns []column) (all []pgquery.Column) {
	for _, c := range columns {
		all = append(all, pgquery.Column{Name: c.name, Type: c.typ, Mod: c.mod})
	}
	return all
}

// rowsOf returns the rows of a table of the catalog, and keeps them for the other places of the query that
// name it.
func (d *Database) rowsOf(r *relation) [][]any {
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
				values[at] = toValue(v)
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

func zero(t pgtype.Type) any {
	switch category := t.Info().Category; {
	case category == "B":
		return false
	case category == "A":
		return pgtype.Array{}
	case t == pgtype.Float4:
		return float64(0)
	case category == "N" || t == pgtype.XID:
		return int64(0)
	}
	return ""
}

// toValue returns a value of a row as package pgtype holds it.
func toValue(v any) any {
	switch v := v.(type) {
	case int:
		return int64(v)
	case namespace:
		return v.oid
	case pgtype.Mod:
		return int64(v)
	case pgschema.Kind:
		return string(v)
	case pgtype.Type:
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
