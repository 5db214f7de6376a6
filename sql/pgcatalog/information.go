package pgcatalog

import (
	"cmp"
	"maps"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// informationRows adds the rows of a view of information_schema. Views that are not listed here are empty.
func (d *Database) informationRows(name string, add func(row)) {
	switch db := d.session.Database; name {
	case "schemata":
		for _, n := range d.namespaces() {
			add(row{"catalog_name": db, "schema_name": n.name, "schema_owner": d.session.User})
		}
	case "character_sets":
		add(row{"character_set_name": "UTF8", "character_repertoire": "UCS", "form_of_use": "UTF8", "default_collate_catalog": db})
	case "tables", "views", "columns", "table_privileges", "column_privileges":
		for _, r := range d.relations() {
			if r.kind == tableKind || r.kind == viewKind {
				d.relationRows(name, r, add)
			}
		}
	case "routines", "parameters":
		for _, f := range d.contractFunctions() {
			d.routineRows(name, f, add)
		}
	case "sequences":
		for _, r := range ofKind(d.userTables(), sequenceKind) {
			if s := r.sequence; r.table == nil || r.table.columns[r.keys[0]-1].identity == pgschema.NoIdentity {
				typ, _, _ := pgtype.ParseType(s.Type)
				add(row{
					"sequence_catalog": db, "sequence_schema": r.schema.name, "sequence_name": r.name, "data_type": s.Type,
					"numeric_precision": 8 * typ.Info().Bytes, "numeric_precision_radix": 2, "numeric_scale": 0,
					"start_value": showInt(s.Start), "minimum_value": showInt(s.Min), "maximum_value": showInt(s.Max),
					"increment": showInt(s.Increment), "cycle_option": yesNo(s.Cycles),
				})
			}
		}
	case "table_constraints", "check_constraints", "referential_constraints", "key_column_usage", "constraint_column_usage":
		for _, r := range d.userTables() {
			for _, c := range r.constraints {
				d.constraintRows(name, c, add)
			}
		}
	}
}

func showInt(n int64) string { return strconv.FormatInt(n, 10) }

func yesNo(is bool) string {
	if is {
		return "YES"
	}
	return "NO"
}

// addTableColumns sets the columns of out that identify the table r, and returns out.
func (d *Database) addTableColumns(r *relation, out row) row {
	out["table_catalog"], out["table_schema"], out["table_name"] = d.session.Database, r.schema.name, r.name
	return out
}

func (d *Database) isWritable(r *relation) bool {
	return !r.schema.isSystem() && r.kind == tableKind && !d.session.ReadOnly
}

func (d *Database) relationRows(view string, r *relation, add func(row)) {
	writable := yesNo(d.isWritable(r))
	switch {
	case view == "tables" && r.kind == tableKind:
		add(d.addTableColumns(r, row{"table_type": "BASE TABLE", "is_insertable_into": writable, "is_typed": "NO"}))
	case (view == "tables" || view == "views") && r.kind == viewKind:
		add(d.addTableColumns(r, row{
			"table_type": "VIEW", "is_insertable_into": "NO", "is_typed": "NO",
			"view_definition": orNull(d.showView(r)), "check_option": "NONE", "is_updatable": "NO",
		}))
	case view == "columns":
		for i, c := range r.columns {
			out := d.addTableColumns(r, d.columnRow(c, i+1))
			out["udt_catalog"], out["is_updatable"] = d.session.Database, writable
			add(out)
		}
	case view == "table_privileges":
		d.privilegeRows(r, "", add, "SELECT", "INSERT", "UPDATE", "DELETE")
	case view == "column_privileges":
		for _, c := range r.columns {
			d.privilegeRows(r, c.name, add, "SELECT", "INSERT", "UPDATE", "REFERENCES")
		}
	}
}

func (d *Database) privilegeRows(r *relation, column string, add func(row), rights ...string) {
	for _, right := range rights {
		if user := d.session.User; right == "SELECT" || d.isWritable(r) {
			add(d.addTableColumns(r, row{
				"grantor": user, "grantee": user, "column_name": column, "privilege_type": right, "is_grantable": "NO", "with_hierarchy": "NO",
			}))
		}
	}
}

func (d *Database) routineRows(view string, f function, add func(row)) {
	db := d.session.Database
	of := func(out row) {
		out["specific_catalog"], out["specific_schema"], out["specific_name"] = db, public.name, f.name+"_"+showInt(f.oid)
		add(out)
	}
	if view == "routines" {
		of(row{
			"routine_catalog": db, "routine_schema": public.name, "routine_name": f.name, "routine_type": "FUNCTION", "routine_body": "EXTERNAL",
			"data_type": f.result.String(), "type_udt_name": f.result.Info().Name,
		})
		return
	}
	for i, p := range f.parameters {
		of(row{"ordinal_position": i + 1, "parameter_mode": "IN", "parameter_name": p.name, "data_type": p.typ.String()})
	}
}

// modifierOffset is the amount that Postgres adds to a type's size to form its modifier.
const modifierOffset = 4

func (d *Database) columnRow(c column, position int) row {
	out := row{
		"column_name": c.name, "ordinal_position": position, "column_default": orNull(d.showDefault(c)), "is_nullable": yesNo(!c.required),
		"data_type": c.typ.String(), "udt_schema": system.name, "udt_name": c.typ.Info().Name, "dtd_identifier": strconv.Itoa(position),
		"is_self_referencing": "NO", "is_identity": "NO", "identity_cycle": "NO", "is_generated": "NEVER",
	}
	if d.enumOf(c.typ) != nil {
		schema, name := d.typeName(c.typ)
		maps.Copy(out, row{"data_type": "USER-DEFINED", "udt_schema": schema.name, "udt_name": name})
	}
	if c.isGenerated {
		maps.Copy(out, row{"is_generated": "ALWAYS", "generation_expression": c.defaultExpr, "column_default": nil})
	}
	if c.identity != pgschema.NoIdentity {
		s := c.sequence.sequence
		maps.Copy(out, row{
			"is_identity": "YES", "identity_generation": strings.ToUpper(string(c.identity)), "identity_start": showInt(s.Start),
			"identity_increment": showInt(s.Increment), "identity_maximum": showInt(s.Max), "identity_minimum": showInt(s.Min),
			"identity_cycle": yesNo(s.Cycles),
		})
	}
	maps.Copy(out, sizeColumns(c))
	return out
}

// sizeColumns returns the columns of information_schema.columns that depend on the type.
func sizeColumns(c column) row {
	size := int(c.mod) - modifierOffset
	switch c.typ {
	case pgtype.Int2, pgtype.Int4, pgtype.Int8:
		return row{"numeric_precision": 8 * c.typ.Info().Bytes, "numeric_precision_radix": 2, "numeric_scale": 0}
	case pgtype.Float4:
		return row{"numeric_precision": 24, "numeric_precision_radix": 2}
	case pgtype.Float8:
		return row{"numeric_precision": 53, "numeric_precision_radix": 2}
	case pgtype.Numeric:
		if size < 0 {
			return row{"numeric_precision_radix": 10}
		}
		return row{"numeric_precision_radix": 10, "numeric_precision": size >> 16, "numeric_scale": size & 0xffff}
	case pgtype.Date:
		return row{"datetime_precision": 0}
	case pgtype.Time, pgtype.Timestamp, pgtype.TimestampZ, pgtype.Interval:
		if c.mod < 0 || c.mod&0xffff == 0xffff {
			return row{"datetime_precision": 6}
		}
		return row{"datetime_precision": int(c.mod & 0xffff)}
	case pgtype.Text, pgtype.Varchar, pgtype.BPChar:
		if size < 0 {
			return row{"character_octet_length": 1 << 30}
		}
		return row{"character_maximum_length": size, "character_octet_length": utf8.UTFMax * size}
	}
	if c.typ.Element() != 0 {
		return row{"data_type": "ARRAY"}
	}
	return nil
}

var constraintTypes = [...]string{'p': "PRIMARY KEY", 'u': "UNIQUE", 'f': "FOREIGN KEY", 'c': "CHECK"}

func (d *Database) constraintRows(view string, c *constraint, add func(row)) {
	db := d.session.Database
	of := func(r *relation, out row) {
		out["constraint_catalog"], out["constraint_schema"], out["constraint_name"] = db, c.table.schema.name, c.Name
		add(d.addTableColumns(r, out))
	}

	switch {
	case view == "table_constraints":
		of(c.table, row{
			"constraint_type": constraintTypes[c.Kind[0]], "is_deferrable": yesNo(c.IsDeferrable), "initially_deferred": yesNo(c.IsDeferred),
			"enforced": "YES",
		})
	case view == "check_constraints" && c.Kind == pgschema.Check:
		of(c.table, row{"check_clause": "((" + c.Check + "))"})
	case view == "referential_constraints" && c.Kind == pgschema.ForeignKey:
		of(c.table, row{
			"unique_constraint_catalog": db, "unique_constraint_schema": c.index.schema.name, "unique_constraint_name": c.index.name,
			"match_option": "NONE", "update_rule": cmp.Or(string(c.OnUpdate), "NO ACTION"), "delete_rule": cmp.Or(string(c.OnDelete), "NO ACTION"),
		})
	case view == "key_column_usage" && c.Kind != pgschema.Check:
		for i, name := range c.table.names(c.keys) {
			out := row{"column_name": name, "ordinal_position": i + 1}
			if c.Kind == pgschema.ForeignKey {
				out["position_in_unique_constraint"] = i + 1
			}
			of(c.table, out)
		}
	case view == "constraint_column_usage":
		used, keys := c.table, c.keys
		if c.Kind == pgschema.ForeignKey {
			used, keys = c.index.table, c.refKeys
		}
		for _, name := range used.names(keys) {
			of(used, row{"column_name": name})
		}
	}
}
