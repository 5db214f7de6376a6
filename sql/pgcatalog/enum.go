package pgcatalog

import (
	"maps"
	"strconv"

	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// Enum implements pgtype.Catalog.
func (d *Database) Enum(t pgtype.Type) (*pgtype.Enum, error) { return d.definitions.Enum(t) }

func (d *Database) enums() []*pgtype.Enum {
	all, err := d.definitions.Enums()
	d.fail(err)
	return all
}

// enumOf returns the definition of an enum type or of the elements of an array type, or nil.
func (d *Database) enumOf(t pgtype.Type) *pgtype.Enum {
	if !t.Scalar().IsEnum() {
		return nil
	}
	e, err := d.Enum(t.Scalar())
	d.fail(err)
	return e
}

// typeName returns the schema of a type and its name in pg_type.
func (d *Database) typeName(t pgtype.Type) (namespace, string) {
	e := d.enumOf(t)
	if e == nil {
		return system, t.Info().Name
	}
	schema, name := d.splitName(e.Name)
	if t != e.Type {
		name = "_" + name
	}
	return schema, name
}

// findType returns the type that a text names, or 0.
func (d *Database) findType(text string) pgtype.Type {
	named, err := pgparse.ParseType(text)
	if err != nil {
		return 0
	}
	if named.Schema == "" || named.Schema == system.name {
		if t, _, err := pgtype.Lookup(named.Name, named.Modifiers, named.IsArray); err == nil {
			return t
		}
	}

	stored := pgschema.StoredName(named.Schema, named.Name)
	for _, e := range d.enums() {
		schema, name := d.typeName(e.Type.Array())
		switch {
		case e.Name == stored && !named.IsArray:
			return e.Type
		case e.Name == stored, pgschema.StoredName(schema.name, name) == stored && d.enumOf(pgtype.EnumType(stored)) == nil:
			return e.Type.Array()
		}
	}
	return 0
}

// qualifyTypes qualifies the enum types in an expression or query as the session's search path requires.
func (d *Database) qualifyTypes(text string) string {
	return pgschema.ReplaceTypes(text, func(name string) string {
		if e := d.enumOf(pgtype.EnumType(name)); e != nil {
			return d.qualify(d.splitName(e.Name))
		}
		return ""
	})
}

// enumTypeRows adds the rows that enum types have in pg_type.
func (d *Database) enumTypeRows(add func(row)) {
	for _, e := range d.enums() {
		for _, t := range [...]pgtype.Type{e.Type, e.Type.Array()} {
			out := typeRow(t.Info())
			out["typnamespace"], out["typname"] = d.typeName(t)
			if t == e.Type {
				maps.Copy(out, row{"typtype": "e", "typinput": enumInput.oid, "typreceive": enumReceiver.oid})
			}
			add(out)
		}
	}
}

// labelRows adds the rows of pg_enum.
func (d *Database) labelRows(add func(row)) {
	for _, e := range d.enums() {
		for i, label := range e.Labels {
			add(row{"oid": pgschema.OID(e.Name, "", strconv.Itoa(i)), "enumtypid": e.Type, "enumsortorder": float64(i + 1), "enumlabel": label})
		}
	}
}
