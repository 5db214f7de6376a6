package catalog

import (
	"maps"
	"strconv"

	"aergo/server/postgres/catalogexec"
)

// informationRows adds the rows of a view of information_schema. Those that it does not name are empty.
func (d *database) informationRows(name string, add func(row)) {
	switch db := d.session.Database; name {
	case "schemata":
		for _, n := range namespaces {
			add(row{"catalog_name": db, "schema_name": n.name(), "schema_owner": d.session.User})
		}
	case "character_sets":
		add(row{"character_set_name": "UTF8", "character_repertoire": "UCS", "form_of_use": "UTF8", "default_collate_catalog": db})
	case "tables", "views", "columns", "table_privileges":
		for _, r := range d.relations() {
			if r.kind != "i" {
				d.relationRows(name, r, add)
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

func yesNo(is bool) string {
	if is {
		return "YES"
	}
	return "NO"
}

// addTableColumns adds to a row the table that it is about.
func (d *database) addTableColumns(r *relation, out row) row {
	out["table_catalog"], out["table_schema"], out["table_name"] = d.session.Database, r.schema.name(), r.name
	return out
}

func (d *database) isWritable(r *relation) bool {
	return r.schema == public && r.kind == "r" && !d.session.ReadOnly
}

func (d *database) relationRows(view string, r *relation, add func(row)) {
	writable := yesNo(d.isWritable(r))
	switch {
	case view == "tables" && r.kind == "r":
		add(d.addTableColumns(r, row{"table_type": "BASE TABLE", "is_insertable_into": writable, "is_typed": "NO"}))
	case (view == "tables" || view == "views") && r.kind == "v":
		add(d.addTableColumns(r, row{
			"table_type": "VIEW", "is_insertable_into": "NO", "is_typed": "NO",
			"view_definition": orNull(r.definition), "check_option": "NONE", "is_updatable": "NO",
		}))
	case view == "columns":
		for i, c := range r.columns {
			out := d.addTableColumns(r, columnRow(c, i+1))
			out["udt_catalog"], out["is_updatable"] = d.session.Database, writable
			add(out)
		}
	case view == "table_privileges":
		for _, right := range [...]string{"SELECT", "INSERT", "UPDATE", "DELETE"} {
			if user := d.session.User; right == "SELECT" || d.isWritable(r) {
				add(d.addTableColumns(r, row{"grantor": user, "grantee": user, "privilege_type": right, "is_grantable": "NO", "with_hierarchy": "NO"}))
			}
		}
	}
}

func columnRow(c column, position int) row {
	out := row{
		"column_name": c.name, "ordinal_position": position, "column_default": orNull(c.initial), "is_nullable": yesNo(!c.required),
		"data_type": c.typ.String(), "udt_schema": system.name(), "udt_name": c.typ.Info().Name, "dtd_identifier": strconv.Itoa(position),
		"is_self_referencing": "NO", "is_identity": "NO", "identity_cycle": "NO", "is_generated": "NEVER",
	}
	switch c.typ {
	case catalogexec.Int2, catalogexec.Int4, catalogexec.Int8:
		maps.Copy(out, row{"numeric_precision": 8 * c.typ.Info().Bytes, "numeric_precision_radix": 2, "numeric_scale": 0})
	case catalogexec.Numeric:
		if out["numeric_precision_radix"] = 10; c.digits > 0 {
			out["numeric_precision"], out["numeric_scale"] = c.digits, c.scale
		}
	case catalogexec.Date:
		out["datetime_precision"] = 0
	case catalogexec.Time, catalogexec.Timestamp, catalogexec.TimestampZ:
		out["datetime_precision"] = 6
	case catalogexec.Text:
		out["character_octet_length"] = 1 << 30
	default:
		if c.typ.Element() != 0 {
			out["data_type"] = "ARRAY"
		}
	}
	return out
}

var constraintTypes = [...]string{'p': "PRIMARY KEY", 'u': "UNIQUE", 'f': "FOREIGN KEY", 'c': "CHECK"}

func (d *database) constraintRows(view string, c *constraint, add func(row)) {
	db := d.session.Database
	of := func(r *relation, out row) {
		out["constraint_catalog"], out["constraint_schema"], out["constraint_name"] = db, public.name(), c.name
		add(d.addTableColumns(r, out))
	}

	switch {
	case view == "table_constraints":
		of(c.table, row{"constraint_type": constraintTypes[c.kind[0]], "is_deferrable": "NO", "initially_deferred": "NO", "enforced": "YES"})
	case view == "check_constraints" && c.kind == "c":
		of(c.table, row{"check_clause": "(" + c.check + ")"})
	case view == "referential_constraints" && c.kind == "f":
		of(c.table, row{
			"unique_constraint_catalog": db, "unique_constraint_schema": public.name(), "unique_constraint_name": c.index.name,
			"match_option": "NONE", "update_rule": "NO ACTION", "delete_rule": "NO ACTION",
		})
	case view == "key_column_usage" && c.kind != "c":
		for i, name := range c.table.names(c.keys) {
			out := row{"column_name": name, "ordinal_position": i + 1}
			if c.kind == "f" {
				out["position_in_unique_constraint"] = i + 1
			}
			of(c.table, out)
		}
	case view == "constraint_column_usage":
		used, keys := c.table, c.keys
		if c.kind == "f" {
			used, keys = c.index.table, c.index.keys
		}
		for _, name := range used.names(keys) {
			of(used, row{"column_name": name})
		}
	}
}
