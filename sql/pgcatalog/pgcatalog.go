package pgcatalog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// systemRows adds the rows of a table of pg_catalog. Tables that are not listed here describe features that
// aergo lacks, and are empty.
func (d *Database) systemRows(name string, add func(row)) {
	switch name {
	case "pg_class":
		addRows(d.relations(), add, d.classRow)
	case "pg_attribute", "pg_attrdef":
		for _, r := range d.relations() {
			for i, c := range r.columns {
				if name == "pg_attribute" || c.defaultExpr != "" {
					add(d.attributeRow(r, i))
				}
			}
		}
	case "pg_constraint":
		for _, r := range d.userTables() {
			addRows(r.constraints, add, constraintRow)
		}
	case "pg_index", "pg_indexes", "pg_stat_user_indexes", "pg_stat_all_indexes":
		for _, r := range d.userTables() {
			addRows(r.indexes, add, indexRow)
		}
	case "pg_opclass":
		d.operatorClassRows(add)
	case "pg_tables":
		addRows(ofKind(d.relations(), tableKind), add, d.tableRow)
	case "pg_views":
		addRows(ofKind(d.relations(), viewKind), add, d.tableRow)
	case "pg_stat_user_tables", "pg_stat_all_tables", "pg_statio_all_tables":
		addRows(ofKind(d.userTables(), tableKind), add, d.tableRow)
	case "pg_sequence":
		addRows(ofKind(d.userTables(), sequenceKind), add, d.sequenceRow)
	case "pg_sequences":
		addRows(ofKind(d.userTables(), sequenceKind), add, d.countedSequenceRow)
	case "pg_depend":
		d.dependencyRows(add)
	case "pg_description":
		d.descriptionRows(add)
	case "pg_type":
		for _, t := range pgtype.Types() {
			add(typeRow(t))
			if t.Array != 0 {
				add(typeRow(t.Array.Info()))
			}
		}
		d.enumTypeRows(add)
	case "pg_enum":
		d.labelRows(add)
	case "pg_proc":
		addRows(d.procedures(), add, procedureRow)
		addRows(d.contractFunctions(), add, functionRow)
	default:
		d.serverRows(name, add)
	}
}

// serverRows is like systemRows for the catalog tables that do not depend on the repository's tables.
func (d *Database) serverRows(name string, add func(row)) {
	switch user := d.session.User; name {
	case "pg_namespace":
		for _, n := range d.namespaces() {
			out := row{"oid": n, "nspname": n.name, "nspowner": userOID}
			if n == public {
				out["nspowner"], out["nspacl"] = ownerOID, pgtype.ArrayOf(ownerRole+"=UC/"+ownerRole, "=U/"+ownerRole)
			}
			add(out)
		}
	case "pg_database":
		addRows(d.databases(), add, databaseRow)
	case "pg_roles":
		roles := []int64{userOID, ownerOID}
		if cmp.Or(d.session.Login, user) != user { // tools look up their rights under that name
			roles = append(roles, loginOID)
		}
		for _, oid := range roles {
			add(row{
				"oid": oid, "rolname": d.roleName(oid), "rolcanlogin": oid != ownerOID, "rolinherit": true, "rolconnlimit": -1, "rolsuper": false,
				"rolcreaterole": false, "rolcreatedb": false, "rolreplication": false, "rolbypassrls": false,
			})
		}
	case "pg_user":
		add(row{"usesysid": userOID, "usename": user, "usecreatedb": false, "usesuper": false, "userepl": false, "usebypassrls": false})
	case "pg_stat_activity":
		if d.session.Activities != nil {
			addRows(d.session.Activities(), add, d.activityRow)
		}
	case "pg_stat_gssapi":
		add(row{"pid": int64(d.session.PID), "gss_authenticated": false, "encrypted": false})
	case "pg_settings":
		all := d.settings()
		for _, name := range slices.Sorted(maps.Keys(all)) {
			add(row{"name": name, "setting": all[name], "vartype": "string", "context": "user", "pending_restart": false})
		}
	case "pg_extension":
		created, err := d.definitions.Objects(pgschema.ExtensionObject)
		d.fail(err)
		add(row{"oid": procedureLanguageOID, "extname": "plpgsql", "extowner": userOID, "extnamespace": system, "extversion": "1.0"})
		for _, o := range created {
			add(row{"oid": pgschema.OID(o.Name, "+"), "extname": o.Name, "extowner": userOID, "extnamespace": public, "extversion": "1.0"})
		}
	case "pg_am":
		add(row{"oid": heapOID, "amname": "heap", "amtype": "t"})
		for _, method := range [...]string{"btree", "hash", "gist", "gin", "spgist", "brin"} {
			add(row{"oid": methodOID(method), "amname": method, "amtype": "i"})
		}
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

// OIDs of the languages of functions.
const (
	internalOID  = 12
	contractsOID = 14

	procedureLanguageOID = 13500 // the extension plpgsql, which every Postgres database has
)

// roleName returns the name of a role, or "" if there is none with that OID.
func (d *Database) roleName(oid int64) string {
	return map[int64]string{userOID: d.session.User, loginOID: d.session.Login, ownerOID: ownerRole}[oid]
}

func addRows[T any](all []T, add func(row), rowOf func(T) row) {
	for _, one := range all {
		add(rowOf(one))
	}
}

func ofKind(all []*relation, kind string) []*relation {
	return slices.DeleteFunc(slices.Clone(all), func(r *relation) bool { return r.kind != kind })
}

func (d *Database) databases() []string {
	var all []string
	if d.session.Databases != nil {
		var err error
		all, err = d.session.Databases(d.ctx)
		d.fail(err)
	}
	if !slices.Contains(all, d.session.Database) { // a database name with a revision is not in the list
		all = append(slices.Clone(all), d.session.Database)
	}
	return all
}

func databaseRow(name string) row {
	return row{
		"oid": pgschema.OID("", name), "datname": name, "datdba": userOID, "encoding": utf8OID, "datlocprovider": "c",
		"datallowconn": true, "datconnlimit": -1, "dattablespace": tablespaceOID, "datcollate": "C", "datctype": "C",
	}
}

func (d *Database) classRow(r *relation) row {
	out := row{
		"oid": r.oid, "relname": r.name, "relnamespace": r.schema, "relowner": userOID, "relkind": r.kind,
		"reltuples": float64(d.countRows(r)), "relhasindex": r.indexes != nil, "relnatts": len(r.columns), "relpersistence": "p",
		"relispopulated": true, "relreplident": "n",
	}
	if r.kind == tableKind {
		out["relam"], out["relreplident"] = heapOID, "d"
	} else if r.kind == indexKind {
		out["relam"] = methodOID(r.index.Method)
	}

	checks := lists.Count(r.constraints, func(c *constraint) bool { return c.Kind == pgschema.Check })
	out["relchecks"], out["relhastriggers"] = checks, r.isLinked // psql looks for references only where there are triggers
	return out
}

// tableRow returns a row for pg_tables, pg_views and the statistics views.
func (d *Database) tableRow(r *relation) row {
	return row{
		"schemaname": r.schema.name, "tablename": r.name, "tableowner": d.session.User, "hasindexes": r.indexes != nil,
		"hasrules": false, "hastriggers": r.isLinked, "rowsecurity": false,
		"viewname": r.name, "viewowner": d.session.User, "definition": orNull(d.showView(r)),
		"relid": r.oid, "relname": r.name, "n_live_tup": d.countRows(r), "n_dead_tup": 0,
	}
}

// attributeRow returns a row for pg_attribute and pg_attrdef.
func (d *Database) attributeRow(r *relation, at int) row {
	c, info := r.columns[at], r.columns[at].typ.Info()
	out := row{
		"attrelid": r.oid, "attname": c.name, "atttypid": c.typ, "attstattarget": -1, "attlen": info.Bytes, "attnum": at + 1,
		"attcacheoff": -1, "atttypmod": c.mod, "attbyval": isByValue(info), "attalign": "i", "attstorage": storage(info),
		"attnotnull": c.required, "atthasdef": c.defaultExpr != "", "attislocal": true, "attcollation": collation(info),
	}
	if c.defaultExpr != "" {
		maps.Copy(out, row{"oid": r.defaultOID(c), "adrelid": r.oid, "adnum": at + 1, "adbin": d.showDefault(c)})
	}
	if c.isGenerated {
		out["attgenerated"] = "s"
	}
	if c.typ.Element() != 0 {
		out["attndims"] = 1
	}
	switch c.identity {
	case pgschema.IdentityAlways:
		out["attidentity"] = "a"
	case pgschema.IdentityByDefault:
		out["attidentity"] = "d"
	}
	return out
}

func isByValue(t pgtype.Info) bool { return t.Bytes > 0 && t.Bytes <= 8 }

func storage(t pgtype.Info) string {
	switch {
	case t.OID == pgtype.Numeric:
		return "m"
	case t.Bytes == -1:
		return "x"
	}
	return "p"
}

func collation(t pgtype.Info) int64 {
	if t.Category == "S" {
		return collationOID
	}
	return 0
}

func constraintRow(c *constraint) row {
	out := row{
		"oid": c.oid, "conname": c.Name, "connamespace": c.table.schema, "contype": c.Kind, "convalidated": true, "conrelid": c.table.oid,
		"confupdtype": " ", "confdeltype": " ", "confmatchtype": " ", "conislocal": true, "connoinherit": c.Kind != pgschema.Check,
		"conkey": pgtype.ArrayOf(c.keys...), "condeferrable": c.IsDeferrable, "condeferred": c.IsDeferred,
	}
	if c.Check != "" {
		out["conbin"] = "(" + c.Check + ")"
	}
	if c.index != nil {
		out["conindid"] = c.index.oid
	}
	if c.Kind == pgschema.ForeignKey {
		maps.Copy(out, row{
			"confrelid": c.index.table.oid, "confkey": pgtype.ArrayOf(c.refKeys...),
			"confupdtype": actionCode(c.OnUpdate), "confdeltype": actionCode(c.OnDelete), "confmatchtype": "s",
		})
	}
	return out
}

func actionCode(a pgschema.Action) string {
	codes := map[pgschema.Action]string{pgschema.Restrict: "r", pgschema.Cascade: "c", pgschema.SetNull: "n", pgschema.SetDefault: "d"}
	return cmp.Or(codes[a], "a")
}

// methodOID returns the OID that Postgres has for the method of an index.
func methodOID(method string) int64 {
	return cmp.Or(map[string]int64{"hash": 405, "gist": 783, "gin": 2742, "spgist": 4000, "brin": 3580}[method], btreeOID)
}

// operatorClass is the operator class of an index column. It has no effect, but tools copy its name into the
// definitions that they write.
type operatorClass struct {
	name, method string
	isDefault    bool
}

func (c operatorClass) oid() int64 { return pgschema.OID(c.method, c.name, "ops") }

func (r *relation) operatorClass(at int) operatorClass {
	t := r.columns[at].typ
	c := operatorClass{name: t.Info().Name + "_ops", method: r.index.Method, isDefault: true}
	if t == pgtype.Varchar {
		c.name = "text_ops"
	} else if t.Element() != 0 {
		c.name = "array_ops"
	}
	stated, _, _ := strings.Cut(r.index.Elements[at].Options, " ")
	if strings.HasSuffix(stated, "_ops") && stated != c.name {
		c.name, c.isDefault = stated, false
	}
	return c
}

// operatorClassRows adds a row for each operator class that an index uses.
func (d *Database) operatorClassRows(add func(row)) {
	isAdded := map[int64]bool{}
	for _, r := range ofKind(d.relations(), indexKind) {
		for at := range r.keys {
			c := r.operatorClass(at)
			if !isAdded[c.oid()] {
				isAdded[c.oid()] = true
				add(row{
					"oid": c.oid(), "opcmethod": methodOID(c.method), "opcname": c.name, "opcnamespace": system, "opcowner": userOID,
					"opcdefault": c.isDefault,
				})
			}
		}
	}
}

// orderFlags returns the sort order of an index element, encoded as in pg_index.indoption.
func orderFlags(e pgschema.IndexElement) (flags int64) {
	const descending, nullsFirst = 1, 2
	if strings.Contains(e.Options, "DESC") {
		flags = descending | nullsFirst
	}
	if strings.Contains(e.Options, "NULLS") {
		flags ^= nullsFirst
	}
	return flags
}

// indexRow returns a row for pg_index, pg_indexes and the statistics views.
func indexRow(r *relation) row {
	vector := func(of func(at int) int64) pgtype.Array {
		var v pgtype.Array
		for at := range r.keys {
			v.Elements = append(v.Elements, of(at))
		}
		return v
	}
	var expressions []string
	for at, e := range r.index.Elements {
		if r.keys[at] == 0 {
			expressions = append(expressions, e.Value)
		}
	}
	var predicate any
	if r.index.Where != "" {
		predicate = "(" + r.index.Where + ")"
	}
	return row{
		"indexprs": orNull(strings.Join(expressions, ", ")), "indpred": predicate,
		"indexrelid": r.oid, "indrelid": r.table.oid, "indnatts": len(r.columns), "indnkeyatts": len(r.keys),
		"indisunique": r.index.IsUnique, "indisprimary": r.isPrimary,
		"indimmediate": true, "indisvalid": true, "indisready": true, "indislive": true,
		"indkey":       pgtype.Array{Elements: pgtype.ArrayOf(slices.Concat(r.keys, r.included)...).Elements},
		"indcollation": vector(func(at int) int64 { return collation(r.columns[at].typ.Info()) }),
		"indclass":     vector(func(at int) int64 { return r.operatorClass(at).oid() }),
		"indoption":    vector(func(at int) int64 { return orderFlags(r.index.Elements[at]) }),

		"relid": r.table.oid, "relname": r.table.name, "indexrelname": r.name,
		"schemaname": r.schema.name, "tablename": r.table.name, "indexname": r.name, "indexdef": r.showIndex(r.schema.qualify(r.table.name)),
	}
}

func typeRow(t pgtype.Info) row {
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

// The input functions that all enum types share.
var (
	enumInput    = procedure{3506, "enum_in"}
	enumReceiver = procedure{3532, "enum_recv"}
)

// inputOf and receiverOf return a type's text and binary input functions. Drivers recognize array types by
// these functions.
func inputOf(t pgtype.Info) procedure {
	if t.Name[0] == '_' {
		return procedure{750, "array_in"}
	}
	return procedure{5000 + int64(t.OID), t.Name + "in"}
}

func receiverOf(t pgtype.Info) procedure {
	if t.Name[0] == '_' {
		return procedure{2400, "array_recv"}
	}
	return procedure{10000 + int64(t.OID), t.Name + "recv"}
}

func (d *Database) procedures() []procedure {
	if d.procs == nil {
		d.procs = []procedure{enumInput, enumReceiver}
		for _, t := range append(pgtype.Types(), pgtype.TextArray.Info()) {
			d.procs = append(d.procs, inputOf(t), receiverOf(t))
		}
	}
	return d.procs
}

func procedureRow(p procedure) row {
	return row{
		"oid": p.oid, "proname": p.name, "pronamespace": system, "proowner": userOID, "prolang": internalOID, "prokind": "f",
		"provolatile": "i", "proparallel": "s", "prorettype": pgtype.Unknown, "prosrc": p.name,
	}
}

func keywords() [][]any {
	return lists.Map(pgparse.Reserved(), func(word string) []any { return []any{word, "R", "reserved"} })
}
