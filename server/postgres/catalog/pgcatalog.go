package catalog

import (
	"maps"
	"slices"

	"aergo/server/postgres/catalogexec"
	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// systemRows adds the rows of a table of pg_catalog. Those that it does not name are about what aergo lacks,
// and empty.
func (d *database) systemRows(name string, add func(row)) {
	switch name {
	case "pg_class":
		addRows(d.relations(), add, classRow)
	case "pg_attribute", "pg_attrdef":
		for _, r := range d.relations() {
			for i, c := range r.columns {
				if name == "pg_attribute" || c.initial != "" {
					add(attributeRow(r, i))
				}
			}
		}
	case "pg_constraint":
		for _, r := range d.userTables() {
			addRows(r.constraints, add, constraintRow)
		}
	case "pg_index", "pg_indexes":
		for _, r := range d.userTables() {
			addRows(r.indexes, add, indexRow)
		}
	case "pg_tables":
		addRows(ofKind(d.relations(), "r"), add, d.tableRow)
	case "pg_views":
		addRows(ofKind(d.relations(), "v"), add, d.tableRow)
	case "pg_stat_user_tables", "pg_stat_all_tables":
		addRows(ofKind(d.userTables(), "r"), add, d.tableRow)
	case "pg_type":
		for _, t := range catalogexec.Types() {
			if add(typeRow(t)); t.Array != 0 {
				add(typeRow(t.Array.Info()))
			}
		}
	case "pg_proc":
		addRows(d.procedures(), add, procedureRow)
		addRows(d.contractFunctions(), add, functionRow)
	default:
		d.serverRows(name, add)
	}
}

// serverRows is systemRows for the tables that do not depend on those of the repository.
func (d *database) serverRows(name string, add func(row)) {
	switch user := d.session.User; name {
	case "pg_namespace":
		for _, n := range namespaces {
			add(row{"oid": n, "nspname": n.name(), "nspowner": userOID})
		}
	case "pg_database":
		addRows(d.databases(), add, databaseRow)
	case "pg_roles":
		add(row{
			"oid": userOID, "rolname": user, "rolcanlogin": true, "rolinherit": true, "rolconnlimit": -1, "rolsuper": false,
			"rolcreaterole": false, "rolcreatedb": false, "rolreplication": false, "rolbypassrls": false,
		})
	case "pg_user":
		add(row{"usesysid": userOID, "usename": user, "usecreatedb": false, "usesuper": false, "userepl": false, "usebypassrls": false})
	case "pg_settings":
		all := d.settings()
		for _, name := range slices.Sorted(maps.Keys(all)) {
			add(row{"name": name, "setting": all[name], "vartype": "string", "context": "user", "pending_restart": false})
		}
	case "pg_am":
		add(row{"oid": heapOID, "amname": "heap", "amtype": "t"})
		add(row{"oid": btreeOID, "amname": "btree", "amtype": "i"})
	case "pg_opclass":
		add(row{"oid": classOID, "opcmethod": btreeOID, "opcname": "aergo_ops", "opcnamespace": system, "opcowner": userOID, "opcdefault": true})
	case "pg_tablespace":
		add(row{"oid": tablespaceOID, "spcname": "pg_default", "spcowner": userOID})
	case "pg_language":
		add(row{"oid": internalOID, "lanname": "internal", "lanowner": userOID})
		add(row{"oid": contractsOID, "lanname": "aergosql", "lanowner": userOID})
	case "pg_collation":
		add(row{
			"oid": collationOID, "collname": "default", "collnamespace": system, "collowner": userOID, "collprovider": "d",
			"collisdeterministic": true, "collencoding": -1,
		})
	}
}

// OIDs of the one class of operators that indexes have, and of the languages of functions.
const (
	classOID     = 3126
	internalOID  = 12
	contractsOID = 14
)

func addRows[T any](all []T, add func(row), rowOf func(T) row) {
	for _, one := range all {
		add(rowOf(one))
	}
}

func ofKind(all []*relation, kind string) []*relation {
	return slices.DeleteFunc(slices.Clone(all), func(r *relation) bool { return r.kind != kind })
}

func (d *database) databases() []string {
	var all []string
	if d.session.Databases != nil {
		var err error
		all, err = d.session.Databases(d.ctx)
		d.fail(err)
	}
	if !slices.Contains(all, d.session.Database) { // a revision is not listed
		all = append(slices.Clone(all), d.session.Database)
	}
	return all
}

func databaseRow(name string) row {
	return row{
		"oid": hashOID("", name), "datname": name, "datdba": userOID, "encoding": utf8OID, "datlocprovider": "c",
		"datallowconn": true, "datconnlimit": -1, "dattablespace": tablespaceOID, "datcollate": "C", "datctype": "C",
	}
}

func classRow(r *relation) row {
	out := row{
		"oid": r.oid, "relname": r.name, "relnamespace": r.schema, "relowner": userOID, "relkind": r.kind,
		"reltuples": decimal.Int(r.rows), "relhasindex": r.indexes != nil, "relnatts": len(r.columns), "relpersistence": "p",
		"relispopulated": true, "relreplident": "n",
	}
	if r.kind == "r" {
		out["relam"], out["relreplident"] = heapOID, "d"
	} else if r.kind == "i" {
		out["relam"] = btreeOID
	}

	checks := 0
	for _, c := range r.constraints {
		if c.kind == "c" {
			checks++
		}
	}
	out["relchecks"], out["relhastriggers"] = checks, r.isLinked // psql looks for references only where there are triggers
	return out
}

// tableRow is a row of pg_tables, of pg_views or of the statistics.
func (d *database) tableRow(r *relation) row {
	return row{
		"schemaname": r.schema.name(), "tablename": r.name, "tableowner": d.session.User, "hasindexes": r.indexes != nil,
		"hasrules": false, "hastriggers": r.isLinked, "rowsecurity": false,
		"viewname": r.name, "viewowner": d.session.User, "definition": orNull(r.definition),
		"relid": r.oid, "relname": r.name, "n_live_tup": r.rows, "n_dead_tup": 0,
	}
}

// attributeRow is a row of pg_attribute or of pg_attrdef.
func attributeRow(r *relation, at int) row {
	c, info := r.columns[at], r.columns[at].typ.Info()
	out := row{
		"attrelid": r.oid, "attname": c.name, "atttypid": c.typ, "attstattarget": -1, "attlen": info.Bytes, "attnum": at + 1,
		"attcacheoff": -1, "atttypmod": c.modifier(), "attbyval": isByValue(info), "attalign": "i", "attstorage": storage(info),
		"attnotnull": c.required, "atthasdef": c.initial != "", "attislocal": true, "attcollation": collation(info),
	}
	if c.initial != "" {
		maps.Copy(out, row{"oid": hashOID(r.name, c.name, ""), "adrelid": r.oid, "adnum": at + 1, "adbin": c.initial})
	}
	return out
}

func isByValue(t catalogexec.TypeInfo) bool { return t.Bytes > 0 && t.Bytes <= 8 }

func storage(t catalogexec.TypeInfo) string {
	switch {
	case t.OID == catalogexec.Numeric:
		return "m"
	case t.Bytes == -1:
		return "x"
	}
	return "p"
}

func collation(t catalogexec.TypeInfo) int64 {
	if t.Category == "S" {
		return collationOID
	}
	return 0
}

func constraintRow(c *constraint) row {
	out := row{
		"oid": c.oid, "conname": c.name, "connamespace": public, "contype": c.kind, "convalidated": true, "conrelid": c.table.oid,
		"confupdtype": " ", "confdeltype": " ", "confmatchtype": " ", "conislocal": true, "connoinherit": c.kind != "c",
		"conkey": catalogexec.ArrayOf(c.keys...), "conbin": orNull(c.check),
	}
	if c.index != nil {
		out["conindid"] = c.index.oid
	}
	if c.kind == "f" {
		maps.Copy(out, row{
			"confrelid": c.index.table.oid, "confkey": catalogexec.ArrayOf(c.index.keys...),
			"confupdtype": "a", "confdeltype": "a", "confmatchtype": "s",
		})
	}
	return out
}

// indexRow is a row of pg_index or of pg_indexes.
func indexRow(r *relation) row {
	vector := func(of func(at int) int64) catalogexec.Array {
		var v catalogexec.Array
		for at := range r.keys {
			v.Elements = append(v.Elements, of(at))
		}
		return v
	}
	return row{
		"indexrelid": r.oid, "indrelid": r.table.oid, "indnatts": len(r.keys), "indnkeyatts": len(r.keys),
		"indisunique": r.isUnique, "indisprimary": r.isPrimary,
		"indimmediate": true, "indisvalid": true, "indisready": true, "indislive": true,
		"indkey":       vector(func(at int) int64 { return r.keys[at] }),
		"indcollation": vector(func(at int) int64 { return collation(r.columns[at].typ.Info()) }),
		"indclass":     vector(func(int) int64 { return classOID }),
		"indoption":    vector(func(int) int64 { return 0 }),

		"schemaname": public.name(), "tablename": r.table.name, "indexname": r.name, "indexdef": r.indexDefinition("public."),
	}
}

func typeRow(t catalogexec.TypeInfo) row {
	out := row{
		"oid": t.OID, "typname": t.Name, "typnamespace": system, "typowner": userOID, "typlen": t.Bytes, "typbyval": isByValue(t),
		"typtype": "b", "typcategory": t.Category, "typisdefined": true, "typdelim": ",", "typelem": t.OID.Element(),
		"typarray": t.Array, "typinput": inputOf(t).oid, "typreceive": receiverOf(t).oid, "typalign": "i",
		"typstorage": storage(t), "typtypmod": -1, "typcollation": collation(t),
	}
	if t.Category == "P" || t.Category == "X" {
		out["typtype"] = "p"
	}
	return out
}

// procedure is a function in pg_proc.
type procedure struct {
	oid  int64
	name string
}

// inputOf and receiverOf return the functions that read the values of a type. Drivers know arrays by them.
func inputOf(t catalogexec.TypeInfo) procedure {
	if t.Name[0] == '_' {
		return procedure{750, "array_in"}
	}
	return procedure{5000 + int64(t.OID), t.Name + "in"}
}

func receiverOf(t catalogexec.TypeInfo) procedure {
	if t.Name[0] == '_' {
		return procedure{2400, "array_recv"}
	}
	return procedure{10000 + int64(t.OID), t.Name + "recv"}
}

func (d *database) procedures() []procedure {
	if d.procs == nil {
		for _, t := range append(catalogexec.Types(), catalogexec.TextArray.Info()) {
			d.procs = append(d.procs, inputOf(t), receiverOf(t))
		}
	}
	return d.procs
}

func procedureRow(p procedure) row {
	return row{
		"oid": p.oid, "proname": p.name, "pronamespace": system, "proowner": userOID, "prolang": internalOID, "prokind": "f",
		"provolatile": "i", "proparallel": "s", "prorettype": catalogexec.Unknown, "prosrc": p.name,
	}
}

func keywords([]any) any {
	var all []any
	for _, word := range pgparse.Reserved() {
		all = append(all, catalogexec.Record{word, "R", "reserved"})
	}
	return all
}
