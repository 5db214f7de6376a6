package pgcatalog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// Functions implements pgquery.Catalog.
func (d *Database) Functions(name string) []*pgtype.Function {
	if !mayBeFunction(name) {
		return nil
	}
	if d.functions == nil {
		d.functions = d.sequenceFunctions()
	}
	if d.functions[name] == nil && d.functions["version"] == nil {
		maps.Copy(d.functions, d.sessionFunctions())
		maps.Copy(d.functions, d.objectFunctions())
		maps.Copy(d.functions, absentFunctions())
	}
	found := d.functions[name]
	if found == nil {
		return nil
	}

	f := *found
	f.Name = name
	if found.Eval != nil {
		f.Eval = func(c *pgtype.Call, args []any) (any, error) {
			v, err := found.Eval(c, args)
			if d.err != nil { // the result is meaningless after a read error
				return nil, d.err
			}
			return v, err
		}
	}
	all := []*pgtype.Function{&f}
	if len(f.Args) > 0 && f.Args[0] == pgtype.RegClass && f.Eval != nil {
		all = append(all, d.withNameArgument(f))
	}
	if strings.HasPrefix(name, "has_") || name == "pg_has_role" {
		return withOIDs(f)
	}
	return all
}

// mayBeFunction reports whether name could be a catalog function. It lets ordinary statements skip building
// the function table.
func mayBeFunction(name string) bool {
	if name == "current_timestamp" || name == "current_date" {
		return false
	}
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	return slices.ContainsFunc([]string{"pg_", "_pg_", "current_", "has_", "to_reg", "txid_"}, hasPrefix) ||
		strings.HasSuffix(name, "val") || strings.HasSuffix(name, "_description") ||
		slices.Contains([]string{"user", "session_user", "version", "set_config", "format_type", "getdatabaseencoding", "acldefault"}, name)
}

// withNameArgument returns an overload of f that takes the relation's name as text instead of regclass.
func (d *Database) withNameArgument(f pgtype.Function) *pgtype.Function {
	eval := f.Eval
	f.Args = append([]pgtype.Type{pgtype.Text}, f.Args[1:]...)
	f.Eval = func(c *pgtype.Call, args []any) (any, error) {
		oid, err := pgtype.Parse(&pgtype.Env{Catalog: d}, pgtype.RegClass, args[0].(string)) // the text may also be a quoted OID
		if err != nil {
			return nil, err
		}
		return eval(c, append([]any{oid}, args[1:]...))
	}
	return &f
}

// withOIDs returns all overloads of a privilege function. Each argument before the last can be a name or an
// OID.
func withOIDs(f pgtype.Function) (all []*pgtype.Function) {
	for count := 1; count < len(f.Args); count++ {
		for choice := range 1 << count {
			form := f
			form.Optional, form.Args = 0, slices.Repeat([]pgtype.Type{pgtype.Text}, count+1)
			for i := range count {
				if choice>>i&1 == 1 {
					form.Args[i] = pgtype.OID
				}
			}
			all = append(all, &form)
		}
	}
	return all
}

// newFunction returns a function of the catalog. eval returns a value or an error.
func newFunction(result pgtype.Type, eval func(v []any) any, args ...pgtype.Type) *pgtype.Function {
	return &pgtype.Function{Args: args, Result: result, Eval: func(_ *pgtype.Call, v []any) (any, error) {
		answer := eval(v)
		if err, ok := answer.(error); ok {
			return nil, err
		}
		return answer, nil
	}}
}

// optional marks the last count arguments of f as optional, and returns f.
func optional(count int, f *pgtype.Function) *pgtype.Function {
	f.Optional = count
	return f
}

// setFunction returns a function whose rows do not depend on its arguments. rows may be nil.
func setFunction(columns []pgtype.Field, rows func() [][]any, args ...pgtype.Type) *pgtype.Function {
	f := &pgtype.Function{Args: args, Result: pgtype.RecordType, Columns: columns}
	if len(columns) == 1 {
		f.Result = columns[0].Type
	}
	f.Rows = func(_ *pgtype.Call, _ []any, yield func([]any) bool) error {
		if rows != nil {
			slices.Values(rows())(yield)
		}
		return nil
	}
	return f
}

// constantFunction returns a function that always returns answer.
func constantFunction(result pgtype.Type, answer any, args ...pgtype.Type) *pgtype.Function {
	return newFunction(result, func([]any) any { return answer }, args...)
}

// fields returns columns of one type, for the rows of a function.
func fields(t pgtype.Type, names ...string) []pgtype.Field {
	return lists.Map(names, func(name string) pgtype.Field { return pgtype.Field{Name: name, Type: t} })
}

// settings returns the session's settings, and the limits that drivers ask for.
func (d *Database) settings() map[string]string {
	all := map[string]string{"max_index_keys": "32", "max_identifier_length": "63", "max_function_args": "100"}
	maps.Copy(all, d.session.Settings())
	return all
}

// allSettings returns pg_settings as a function.
func (d *Database) allSettings() *pgtype.Function {
	r := d.systemRelation(system.name, "pg_settings")
	columns := lists.Map(r.columns, func(c column) pgtype.Field { return pgtype.Field{Name: c.name, Type: c.typ} })
	return setFunction(columns, func() [][]pgtype.Value {
		return lists.Map(d.rowsOf(r).values, func(values []pgtype.Value) []pgtype.Value { return values[:len(columns)] })
	})
}

func (d *Database) currentSetting(v []any) any {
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

func (d *Database) sessionFunctions() map[string]*pgtype.Function {
	user, db := constantFunction(pgtype.Name, d.session.User), constantFunction(pgtype.Name, d.session.Database)
	setConfig := newFunction(pgtype.Text, func(v []any) any {
		if !d.workspace.IsReplay {
			d.fail(d.session.SetSetting(v[0].(string), v[1].(string), v[2].(bool)))
		}
		return v[1]
	}, pgtype.Text, pgtype.Text, pgtype.Bool)
	setConfig.IsVolatile = true

	return map[string]*pgtype.Function{
		"current_user": user, "session_user": user, "current_role": user, "user": user,
		"current_database": db, "current_catalog": db,
		"current_schema":      constantFunction(pgtype.Name, public.name),
		"pg_backend_pid":      constantFunction(pgtype.Int4, int64(d.session.PID)),
		"pg_client_encoding":  constantFunction(pgtype.Name, "UTF8"),
		"getdatabaseencoding": constantFunction(pgtype.Name, "UTF8"),
		"current_setting":     optional(1, newFunction(pgtype.Text, d.currentSetting, pgtype.Text, pgtype.Bool)),

		"version": newFunction(pgtype.Text, func([]any) any {
			version, _ := d.session.Setting("server_version")
			version, _, _ = strings.Cut(version, " ")
			return "PostgreSQL " + version + " (aergo)"
		}),
		"current_schemas": newFunction(pgtype.NameArray, func(v []any) any {
			if v[0] == true {
				return pgtype.ArrayOf(system.name, public.name)
			}
			return pgtype.ArrayOf(public.name)
		}, pgtype.Bool),
		"set_config":           setConfig,
		"pg_show_all_settings": d.allSettings(),
		"txid_current": {Result: pgtype.Int8, Eval: func(c *pgtype.Call, _ []pgtype.Value) (pgtype.Value, error) {
			return c.Env.Transaction.UnixMicro(), nil
		}},
	}
}

func (d *Database) objectFunctions() map[string]*pgtype.Function {
	finding := func(t pgtype.Type) *pgtype.Function {
		return newFunction(t, func(v []any) any { return orNull(d.lookUp(t, v[0].(string))) }, pgtype.Text)
	}
	roleName := newFunction(pgtype.Name, func(v []any) any { return cmp.Or(d.roleName(v[0].(int64)), "unknown") }, pgtype.OID)
	encoding := newFunction(pgtype.Name, func(v []any) any { return map[any]string{int64(utf8OID): "UTF8"}[v[0]] }, pgtype.OID)
	typeName := newFunction(pgtype.Text, func(v []any) any {
		oid, ok := v[0].(int64)
		modifier, hasModifier := v[1].(int64)
		switch {
		case !ok:
			return nil
		case !hasModifier:
			return d.Name(pgtype.RegType, oid)
		}
		return d.formatType(pgtype.Type(oid), pgtype.Mod(modifier))
	}, pgtype.OID, pgtype.Int4)
	typeName.TakesNull = true

	description := newFunction(pgtype.Text, func(v []any) any { return d.description(v[0], 0) }, pgtype.OID, pgtype.Name)
	columnDescription := func(v []any) any { return d.description(v[0], v[1].(int64)) }
	first := func(v []any) any { return v[0] }

	all := map[string]*pgtype.Function{
		"obj_description":                    optional(1, description),
		"col_description":                    newFunction(pgtype.Text, columnDescription, pgtype.OID, pgtype.Int4),
		"pg_get_function_result":             d.functionProperty(func(f function) any { return f.result.String() }),
		"pg_get_function_arguments":          d.functionProperty(function.arguments),
		"pg_get_function_identity_arguments": d.functionProperty(function.arguments),

		"format_type": typeName,
		"to_regclass": finding(pgtype.RegClass), "to_regtype": finding(pgtype.RegType), "to_regnamespace": finding(pgtype.RegNamespace),

		"pg_get_userbyid":      roleName,
		"pg_encoding_to_char":  encoding,
		"pg_char_to_encoding":  newFunction(pgtype.Int4, encodingName, pgtype.Name),
		"pg_get_expr":          optional(1, newFunction(pgtype.Text, first, pgtype.NodeTree, pgtype.OID, pgtype.Bool)),
		"pg_get_constraintdef": optional(1, newFunction(pgtype.Text, d.constraintDefinition, pgtype.OID, pgtype.Bool)),
		"pg_get_indexdef":      optional(2, newFunction(pgtype.Text, d.indexDefinition, pgtype.OID, pgtype.Int4, pgtype.Bool)),
		"pg_get_viewdef":       optional(1, newFunction(pgtype.Text, d.viewDefinition, pgtype.RegClass, pgtype.Bool)),
		"pg_table_is_visible":  newFunction(pgtype.Bool, d.isVisible, pgtype.OID),
		"pg_type_is_visible":   newFunction(pgtype.Bool, d.isTypeVisible, pgtype.OID),
		"pg_get_keywords":      setFunction(fields(pgtype.Text, "word", "catcode", "catdesc"), keywords),
	}
	for _, kind := range strings.Fields(`function collation operator opclass opfamily conversion statistics_obj
		ts_config ts_dict ts_parser ts_template`) {
		all["pg_"+kind+"_is_visible"] = constantFunction(pgtype.Bool, true, pgtype.OID)
	}
	for _, kind := range strings.Fields("table any_column column schema database function type sequence tablespace language") {
		all["has_"+kind+"_privilege"] = optional(2, newFunction(pgtype.Bool, d.hasPrivilege, pgtype.Text, pgtype.Text, pgtype.Text, pgtype.Text))
	}
	all["pg_has_role"] = optional(1, constantFunction(pgtype.Bool, true, pgtype.Text, pgtype.Text, pgtype.Text))
	return all
}

// absentFunctions returns stubs for the functions about features that aergo lacks, such as file sizes,
// partitions and triggers.
func absentFunctions() map[string]*pgtype.Function {
	all := map[string]*pgtype.Function{
		"pg_is_in_recovery":          constantFunction(pgtype.Bool, false),
		"pg_my_temp_schema":          constantFunction(pgtype.OID, int64(0)),
		"pg_is_other_temp_schema":    constantFunction(pgtype.Bool, false, pgtype.OID),
		"pg_relation_is_publishable": constantFunction(pgtype.Bool, false, pgtype.RegClass),
		"pg_tablespace_location":     constantFunction(pgtype.Text, "", pgtype.OID),
		"acldefault":                 constantFunction(pgtype.ACLItem.Array(), pgtype.ArrayOf[any](), pgtype.Char, pgtype.OID),
		"pg_partition_ancestors":     setFunction(fields(pgtype.RegClass, "relid"), nil, pgtype.RegClass),
		"pg_options_to_table":        setFunction(fields(pgtype.Text, "option_name", "option_value"), nil, pgtype.TextArray),
		"pg_available_extensions":    setFunction(fields(pgtype.Text, "name", "default_version", "comment"), nil),
		"pg_partition_tree": setFunction(
			slices.Concat(fields(pgtype.RegClass, "relid", "parentrelid"), fields(pgtype.Bool, "isleaf"), fields(pgtype.Int4, "level")),
			nil, pgtype.RegClass),
	}
	for _, name := range strings.Fields(`shobj_description
		pg_get_partkeydef pg_get_partition_constraintdef pg_get_triggerdef pg_get_ruledef
		pg_get_statisticsobjdef pg_get_statisticsobjdef_columns pg_get_function_sqlbody pg_get_functiondef`) {
		all[name] = optional(1, constantFunction(pgtype.Text, nil, pgtype.Any, pgtype.Any))
	}
	for _, of := range strings.Fields("table relation total_relation indexes database tablespace") {
		all["pg_"+of+"_size"] = optional(1, constantFunction(pgtype.Int8, nil, pgtype.Any, pgtype.Any))
	}
	return all
}

func (d *Database) constraintDefinition(v []any) any {
	if c := object[constraint](d, v[0]); c != nil {
		return d.showConstraint(c, len(v) > 1 && v[1] == true)
	}
	return nil
}

// indexDefinition implements pg_get_indexdef, for a whole index or for one numbered column.
func (d *Database) indexDefinition(v []any) any {
	r := object[relation](d, v[0])
	switch {
	case r == nil || r.kind != indexKind:
		return nil
	case len(v) == 3 && v[1] == int64(0) && v[2] == true:
		return d.qualifyTypes(r.showIndex(d.qualify(r.schema, r.table.name)))
	case len(v) == 1 || v[1] == int64(0):
		return d.qualifyTypes(r.showIndex(r.schema.qualify(r.table.name)))
	}
	switch n := v[1].(int64); {
	case n > 0 && n <= int64(len(r.keys)):
		return r.index.Elements[n-1].Value
	case n > 0 && n <= int64(len(r.columns)):
		return pgparse.Identifier(r.columns[n-1].name)
	}
	return ""
}

func (d *Database) viewDefinition(v []any) any {
	if r := object[relation](d, v[0]); r != nil {
		return orNull(d.showView(r))
	}
	return nil
}

func (d *Database) isVisible(v []any) any {
	if r := object[relation](d, v[0]); r != nil {
		return d.isOnPath(r.schema)
	}
	return nil
}

func (d *Database) isTypeVisible(v []any) any {
	schema, _ := d.typeName(pgtype.Type(v[0].(int64)))
	return d.isOnPath(schema)
}

// hasPrivilege implements has_table_privilege and similar functions. The last argument lists privileges, any
// one of which is enough. Every object in the catalog is readable.
func (d *Database) hasPrivilege(v []any) any {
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
