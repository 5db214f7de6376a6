package catalog

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	ev "aergo/server/postgres/catalogexec"
	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// Function implements catalogexec.Catalog.
func (d *database) Function(name string) (ev.Function, bool) {
	if d.functions == nil {
		d.functions = d.sessionFunctions()
		maps.Copy(d.functions, d.objectFunctions())
		maps.Copy(d.functions, absentFunctions())
	}
	f, ok := d.functions[name]
	return f, ok
}

// constantFunction returns a function that has one answer.
func constantFunction(result ev.Type, answer any, args ...ev.Type) ev.Function {
	return ev.Func(result, func([]any) any { return answer }, args...)
}

// fields returns columns of one type, for the rows of a function.
func fields(t ev.Type, names ...string) (all []ev.Column) {
	for _, name := range names {
		all = append(all, ev.Column{Name: name, Type: t})
	}
	return all
}

// settings returns those of the session, and the limits that drivers ask for.
func (d *database) settings() map[string]string {
	all := map[string]string{"max_index_keys": "32", "max_identifier_length": "63", "max_function_args": "100"}
	maps.Copy(all, d.session.Settings())
	return all
}

func (d *database) currentSetting(v []any) any {
	name := v[0].(string)
	if text, ok := d.session.Setting(name); ok {
		return text
	} else if text, ok := d.settings()[strings.ToLower(name)]; ok {
		return text
	} else if len(v) > 1 && v[1] == true {
		return nil
	}
	return pgparse.Errorf(pgparse.CodeUndefinedObject, "unknown setting %s", name)
}

func (d *database) sessionFunctions() map[string]ev.Function {
	user, db := constantFunction(ev.Name, d.session.User), constantFunction(ev.Name, d.session.Database)
	now := constantFunction(ev.TimestampZ, time.Now().UTC().Truncate(time.Microsecond).Format(time.RFC3339Nano))
	return map[string]ev.Function{
		"now": now, "current_timestamp": now,
		"current_user": user, "session_user": user, "current_role": user, "user": user,
		"current_database": db, "current_catalog": db,
		"current_schema":      constantFunction(ev.Name, public.name()),
		"pg_backend_pid":      constantFunction(ev.Int4, int64(d.session.PID)),
		"pg_client_encoding":  constantFunction(ev.Name, "UTF8"),
		"getdatabaseencoding": constantFunction(ev.Name, "UTF8"),
		"current_setting":     ev.Func(ev.Text, d.currentSetting, ev.Text, ev.Bool).WithOptional(1),

		"version": ev.Func(ev.Text, func([]any) any {
			version, _ := d.session.Setting("server_version")
			version, _, _ = strings.Cut(version, " ")
			return "PostgreSQL " + version + " (aergo)"
		}),
		"current_schemas": ev.Func(ev.NameArray, func(v []any) any {
			if v[0] == true {
				return ev.ArrayOf(system.name(), public.name())
			}
			return ev.ArrayOf(public.name())
		}, ev.Bool),
		"set_config": ev.Func(ev.Text, func(v []any) any {
			d.fail(d.session.SetSetting(v[0].(string), v[1].(string), v[2].(bool)))
			return v[1]
		}, ev.Text, ev.Text, ev.Bool),
	}
}

func (d *database) objectFunctions() map[string]ev.Function {
	finding := func(t ev.Type) ev.Function {
		return ev.Func(t, func(v []any) any { return orNull(d.lookUp(t, v[0].(string))) }, ev.Text)
	}
	only := func(oid int64, name, otherwise string) ev.Function {
		return ev.Func(ev.Name, func(v []any) any {
			if v[0] == oid {
				return name
			}
			return otherwise
		}, ev.OID)
	}
	typeName := ev.Func(ev.Text, func(v []any) any {
		oid, ok := v[0].(int64)
		if modifier, _ := v[1].(int64); ok {
			return formatType(ev.Type(oid), modifier)
		}
		return nil
	}, ev.OID, ev.Int4)
	typeName.Lax = true

	all := map[string]ev.Function{
		"obj_description":                    d.functionProperty(func(f function) any { return orNull(f.comment) }),
		"pg_get_function_result":             d.functionProperty(func(f function) any { return f.result.String() }),
		"pg_get_function_arguments":          d.functionProperty(function.arguments),
		"pg_get_function_identity_arguments": d.functionProperty(function.arguments),

		"format_type": typeName,
		"to_regclass": finding(ev.RegClass), "to_regtype": finding(ev.RegType), "to_regnamespace": finding(ev.RegNamespace),

		"pg_get_userbyid":      only(userOID, d.session.User, "unknown"),
		"pg_encoding_to_char":  only(utf8OID, "UTF8", ""),
		"pg_char_to_encoding":  ev.Func(ev.Int4, encodingName, ev.Name),
		"pg_get_expr":          ev.Func(ev.Text, func(v []any) any { return v[0] }, ev.Text, ev.OID, ev.Bool).WithOptional(1),
		"pg_get_constraintdef": ev.Func(ev.Text, d.constraintDefinition, ev.OID, ev.Bool).WithOptional(1),
		"pg_get_indexdef":      ev.Func(ev.Text, d.indexDefinition, ev.OID, ev.Int4, ev.Bool).WithOptional(2),
		"pg_get_viewdef":       ev.Func(ev.Text, d.viewDefinition, ev.RegClass, ev.Any).WithOptional(1),
		"pg_table_is_visible":  ev.Func(ev.Bool, d.isVisible, ev.OID),
		"pg_size_pretty":       ev.Func(ev.Text, prettySize, ev.Numeric),
		"pg_get_keywords":      ev.Func(ev.RecordType, keywords).ReturningSet(fields(ev.Text, "word", "catcode", "catdesc")...),
	}
	for _, kind := range strings.Fields(`type function collation operator opclass opfamily conversion statistics_obj
		ts_config ts_dict ts_parser ts_template`) {
		all["pg_"+kind+"_is_visible"] = constantFunction(ev.Bool, true, ev.OID)
	}
	for _, kind := range strings.Fields("table any_column column schema database function type sequence tablespace language") {
		all["has_"+kind+"_privilege"] = ev.Func(ev.Bool, d.hasPrivilege, ev.Text, ev.Text, ev.Text, ev.Text).WithOptional(2)
	}
	all["pg_has_role"] = constantFunction(ev.Bool, true, ev.Text, ev.Text, ev.Text).WithOptional(1)
	return all
}

// absentFunctions are those about what aergo lacks: comments on tables, sizes of files, partitions, triggers
// and the like.
func absentFunctions() map[string]ev.Function {
	all := map[string]ev.Function{
		"pg_is_in_recovery":          constantFunction(ev.Bool, false),
		"pg_my_temp_schema":          constantFunction(ev.OID, int64(0)),
		"pg_is_other_temp_schema":    constantFunction(ev.Bool, false, ev.OID),
		"pg_relation_is_publishable": constantFunction(ev.Bool, false, ev.RegClass),
		"pg_advisory_unlock_all":     constantFunction(ev.Text, ""),
		"pg_tablespace_location":     constantFunction(ev.Text, "", ev.OID),
		"pg_partition_ancestors":     constantFunction(ev.RegClass, nil, ev.RegClass).ReturningSet(),
		"pg_options_to_table": constantFunction(ev.RecordType, nil,
			ev.TextArray).ReturningSet(fields(ev.Text, "option_name", "option_value")...),
		"pg_available_extensions": constantFunction(ev.RecordType, nil).ReturningSet(fields(ev.Text, "name", "default_version", "comment")...),
		"pg_partition_tree": constantFunction(ev.RecordType, nil, ev.RegClass).
			ReturningSet(slices.Concat(fields(ev.RegClass, "relid", "parentrelid"), fields(ev.Bool, "isleaf"), fields(ev.Int4, "level"))...),
	}
	for _, name := range strings.Fields(`col_description shobj_description pg_get_serial_sequence
		pg_get_partkeydef pg_get_partition_constraintdef pg_get_triggerdef pg_get_ruledef
		pg_get_statisticsobjdef pg_get_statisticsobjdef_columns pg_get_function_sqlbody pg_get_functiondef`) {
		all[name] = constantFunction(ev.Text, nil, ev.Any, ev.Any).WithOptional(1)
	}
	for _, of := range strings.Fields("table relation total_relation indexes database tablespace") {
		all["pg_"+of+"_size"] = constantFunction(ev.Int8, nil, ev.Any, ev.Any).WithOptional(1)
	}
	return all
}

func (d *database) constraintDefinition(v []any) any {
	if c := object[constraint](d, v[0]); c != nil {
		return c.definition()
	}
	return nil
}

// indexDefinition is pg_get_indexdef: of a whole index, or of the column with a number.
func (d *database) indexDefinition(v []any) any {
	r := object[relation](d, v[0])
	switch {
	case r == nil || r.kind != "i":
		return nil
	case len(v) == 3 && v[1] == int64(0) && v[2] == true:
		return r.indexDefinition("")
	case len(v) == 1 || v[1] == int64(0):
		return r.indexDefinition("public.")
	}
	if n := v[1].(int64); n > 0 && n <= int64(len(r.keys)) {
		return r.table.list(r.keys[n-1 : n])
	}
	return ""
}

func (d *database) viewDefinition(v []any) any {
	if r := object[relation](d, v[0]); r != nil {
		return orNull(r.definition)
	}
	return nil
}

func (d *database) isVisible(v []any) any {
	if r := object[relation](d, v[0]); r != nil {
		return r.schema != information
	}
	return nil
}

// hasPrivilege answers has_table_privilege and the like, whose last argument lists rights of which one is
// enough. What is in the catalog may be read.
func (d *database) hasPrivilege(v []any) any {
	for right := range strings.SplitSeq(strings.ToLower(v[len(v)-1].(string)), ",") {
		switch strings.TrimSpace(right) {
		case "select", "usage", "connect", "execute":
			return true
		case "insert", "update", "delete", "references", "create":
			if !d.session.ReadOnly {
				return true
			}
		}
	}
	return false
}

func encodingName(v []any) any {
	if strings.EqualFold(v[0].(string), "UTF8") {
		return int64(utf8OID)
	}
	return int64(-1)
}

func prettySize(v []any) any {
	n, fits := v[0].(decimal.Number).Int64()
	if !fits || n < 0 {
		return pgparse.Unsupported("a size that is not a number of bytes")
	}
	units := []string{"bytes", "kB", "MB", "GB", "TB", "PB"}
	for ; n >= 10<<10 && len(units) > 1; units = units[1:] {
		n = (n>>9 + 1) >> 1
	}
	return strconv.FormatInt(n, 10) + " " + units[0]
}
