package pgcatalog

import (
	"cmp"
	_ "embed" // relations.txt
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

//go:embed relations.txt
var systemText string

// Postgres's OIDs for the kinds of object of which aergo has a single instance, such as its only user,
// tablespace and collation.
const (
	userOID       = 10
	loginOID      = 16384 // of Session.Login
	ownerOID      = 6171  // of ownerRole
	tablespaceOID = 1663
	heapOID       = 2
	btreeOID      = 403
	collationOID  = 100
	utf8OID       = 6
)

// ownerRole owns the schema public. With any other owner or privileges, pg_dump would write statements to
// restore them.
const ownerRole = "pg_database_owner"

// systemRelations returns the tables and views of the catalog itself.
func (c *Catalog) systemRelations() []*relation {
	if c.system != nil {
		return c.system
	}
	for _, paragraph := range strings.Split(systemText, "\n\n")[1:] {
		words := strings.Fields(paragraph)
		schema, name, _ := strings.Cut(words[0], ".")
		r := &relation{schema: system, name: name}
		r.kind, r.yields = strings.CutSuffix(words[2], "?")
		r.oid, _ = strconv.ParseInt(words[1], 10, 64)
		if schema == information.name {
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

// findSystemRelation returns the table of the catalog that a statement names, or nil. As in Postgres, the
// tables of pg_catalog shadow a user's relations, except those that aergo got later than its catalog: a
// user's relation may be older.
func (d *Database) findSystemRelation(schema, name string) *relation {
	if schema != "" || !strings.HasPrefix(name, "pg_") {
		return d.systemRelation(schema, name)
	}
	r := d.systemRelation(system.name, name)
	if r != nil && r.yields && d.hasTableOrView(name) {
		return nil
	}
	return r
}

func (d *Database) hasTableOrView(name string) bool {
	t, err := d.definitions.Table(name)
	d.fail(err)
	views, err := d.definitions.Views()
	d.fail(err)
	return t != nil || slices.ContainsFunc(views, func(v pgschema.View) bool { return v.Name == name })
}

// systemRelation returns a table of the catalog, or nil.
func (c *Catalog) systemRelation(schema, name string) *relation {
	if schema != system.name && schema != information.name {
		return nil
	}
	all := c.systemRelations()
	return lists.First(all, func(r *relation) bool { return r.schema.name == schema && r.name == name })
}

// row is a row of a catalog table, keyed by column name. Missing columns are NULL if they are nullable, and
// otherwise false, 0 or empty.
type row map[string]any

// Relation implements pgquery.Catalog.
func (d *Database) Relation(schema, name string) (*pgquery.Relation, error) {
	if r := d.findSystemRelation(schema, name); r != nil {
		columns := append(queryColumns(r.columns), pgquery.Column{Name: "tableoid", Type: pgtype.OID, Mod: pgtype.NoMod, IsHidden: true})
		columns = append(columns, pgquery.Column{Name: "xmin", Type: pgtype.XID, Mod: pgtype.NoMod, IsHidden: true})
		open := func(req pgquery.Request) pgquery.Search { return d.search(r, req.Terms) }
		return &pgquery.Relation{Columns: columns, OID: r.oid, Open: open}, nil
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
	return &pgquery.Relation{Columns: queryColumns(sequenceColumns()), OID: pgschema.OID(stored), Each: func(yield func([]any) bool) error {
		if at := d.position(s); d.err == nil {
			yield([]any{at.Last, int64(0), at.IsCalled})
		}
		return d.err
	}}, nil
}

func queryColumns(columns []column) []pgquery.Column {
	return lists.Map(columns, func(c column) pgquery.Column { return pgquery.Column{Name: c.name, Type: c.typ, Mod: c.mod} })
}

// rowsOf returns the rows of a catalog table. It caches them for other references to the table in the same
// query.
func (d *Database) rowsOf(r *relation) *builtRows {
	rows, ok := d.rowCache[r]
	if !ok {
		rows = d.sharedRows(r)
		d.rowCache[r] = rows
	}
	return rows
}

func (d *Database) buildRows(r *relation) *builtRows {
	blank, positions := make([]any, len(r.columns)), map[string]int{}
	for i, c := range r.columns {
		positions[c.name] = i
		if c.required {
			blank[i] = zero(c.typ)
		}
	}
	var rows [][]any
	add := func(given row) {
		values := slices.Clone(blank)
		for name, v := range given {
			if at, ok := positions[name]; ok { // similar views share one row, so skip other columns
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
	return &builtRows{values: rows, indexes: make([]columnIndex, len(r.columns))}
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

// toValue converts a value of a row to its representation in package pgtype.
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
