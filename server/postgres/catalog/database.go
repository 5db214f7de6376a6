package catalog

import (
	"cmp"
	"context"
	"hash/fnv"
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/format"
	"aergo/format/keyless"
	"aergo/ops/index"
	"aergo/server/postgres/catalogexec"
	"aergo/server/postgres/wiretype"
	"aergo/sql/lexer"
	"aergo/table"
	"aergo/table/value"
)

// relation is a table, a view or an index.
type relation struct {
	oid     int64
	schema  namespace
	name    string
	kind    string // as relkind has it: r, v or i
	columns []column
	rows    int64

	definition string // of a view

	constraints []*constraint // of a table
	indexes     []*relation
	isLinked    bool // it refers to a table, or one refers to it

	table               *relation // of an index
	keys                []int64   // the numbers of its columns there, from 1
	isUnique, isPrimary bool
}

type column struct {
	name          string
	typ           catalogexec.Type
	digits, scale int // of a decimal, if it states them
	required      bool
	initial       string // its default in SQL; may be empty
}

// constraint is the key or a rule of a table.
type constraint struct {
	oid    int64
	name   string
	kind   string // as contype has it: p, u, f or c
	table  *relation
	keys   []int64
	index  *relation // that serves it; of a reference, the key of the other table
	check  string
	refers string // name of a table
}

// database is what one statement sees. It implements catalogexec.Catalog.
type database struct {
	*Catalog
	ctx       context.Context
	functions map[string]catalogexec.Function // nil until one is looked for
	procs     []procedure                     // likewise
	callable  []function                      // likewise
	schemas   map[string]*table.Schema
	made      map[*relation][][]any

	isRead  bool
	tables  []*relation
	objects map[int64]any        // relations and constraints, by their OIDs
	taken   map[string]*relation // names in public; nil is there for that of a constraint without an index
	failed  error                // the first that the session has returned
}

func (c *Catalog) newDatabase(ctx context.Context) *database {
	return &database{Catalog: c, ctx: ctx, schemas: map[string]*table.Schema{}, made: map[*relation][][]any{}}
}

// fail remembers an error of the session, with which the statement ends.
func (d *database) fail(err error) { d.failed = cmp.Or(d.failed, err) }

func (d *database) schemaOf(name string) *table.Schema {
	schema, ok := d.schemas[name]
	if !ok {
		var err error
		schema, err = d.session.Schema(d.ctx, name)
		d.fail(err)
		d.schemas[name] = schema
	}
	return schema
}

// firstOID is the first that Postgres gives to what users make.
const firstOID = 1 << 14

// hashOID returns an OID that follows from some names.
func hashOID(names ...string) int64 {
	h := fnv.New64a()
	for _, name := range names {
		h.Write(append([]byte(name), 0))
	}
	return firstOID + int64(h.Sum64()%(math.MaxInt32/2))
}

// register gives an object its OID. That follows from its name, since tools ask for an OID in one query and
// by it in the next, while tables come and go.
func (d *database) register(object any, names ...string) int64 {
	oid := hashOID(names...)
	for d.objects[oid] != nil {
		oid++
	}
	d.objects[oid] = object
	return oid
}

// userTables returns the tables of the repository, and after them its views.
func (d *database) userTables() []*relation {
	if d.isRead {
		return d.tables
	}
	d.isRead, d.objects, d.taken = true, map[int64]any{}, map[string]*relation{}
	for _, r := range d.systemRelations() {
		d.objects[r.oid] = r
	}

	all, err := d.session.Tables(d.ctx)
	d.fail(err)
	for _, t := range all {
		d.tables = append(d.tables, &relation{schema: public, name: t.Name, kind: "r", rows: int64(t.Rows)})
	}
	d.tables = append(d.tables, d.views()...)
	for _, r := range d.tables {
		r.oid, d.taken[r.name] = d.register(r, r.name), r
	}

	for _, r := range d.tables[:len(all)] {
		d.describe(r)
	}
	for _, r := range d.tables {
		d.linkReferences(r)
	}
	return d.tables
}

// relations returns all that pg_class has.
func (d *database) relations() []*relation {
	all := slices.Clone(d.systemRelations())
	for _, r := range d.userTables() {
		all = append(append(all, r), r.indexes...)
	}
	return all
}

// object returns what has an OID, nil if that is nothing of the type.
func object[T any](d *database, oid any) *T {
	d.userTables()
	found, _ := d.objects[oid.(int64)].(*T)
	return found
}

// describe reads the columns, the key, the rules and the indexes of a table.
func (d *database) describe(r *relation) {
	schema := d.schemaOf(r.name)
	if schema.IsOpen() || len(schema.Key) == 0 {
		var err error
		r.columns, err = d.inferColumns(r.name)
		d.fail(err)
	} else {
		for _, c := range format.SchemaColumns(schema) {
			r.columns = append(r.columns, column{name: c.Name, typ: catalogexec.Type(wiretype.Of(c.Type))})
		}
	}
	if len(r.columns) == 0 {
		return
	}

	key := &constraint{kind: "p", keys: keyOf(r, schema)}
	for _, n := range key.keys {
		r.columns[n-1].required = true
	}
	if keyless.Is([]string{r.columns[0].name}) {
		r.columns[0].initial = "aergo_new_row()" // tools leave out a column that has a default
	}
	d.addConstraint(r, key, "")

	if set := rule.Of(r.name, schema); set != nil {
		for _, each := range set.Rules {
			d.addRule(r, each, schema)
		}
	}
	for _, each := range index.Of(r.name, schema) {
		keys, ok := r.numbers(each.Columns)
		switch {
		case ok && each.Origin == index.Declared:
			d.addIndex(r, d.uniqueName(each.Name), keys, false)
		case ok && each.Origin == index.References: // that of UNIQUE has come with its constraint
			d.addIndex(r, d.uniqueName(r.name+"_"+strings.Join(each.Columns, "_")+"_idx"), keys, false)
		}
	}
}

// keyOf returns the numbers of the columns of a key, which stand first.
func keyOf(r *relation, schema *table.Schema) []int64 {
	keys := []int64{1}
	for n := 2; n <= len(r.columns); n++ {
		isStated := schema != nil && n <= len(schema.Key)
		if !isStated && (r.columns[0].name != "key1" || r.columns[n-1].name != "key"+strconv.Itoa(n)) {
			break
		}
		keys = append(keys, int64(n))
	}
	return keys
}

// numbers returns the numbers of some columns, and false if one is not there.
func (r *relation) numbers(names []string) (keys []int64, ok bool) {
	for _, name := range names {
		keys = append(keys, int64(1+slices.IndexFunc(r.columns, func(c column) bool { return c.name == name })))
	}
	return keys, !slices.Contains(keys, 0)
}

// names returns the names of columns that have some numbers.
func (r *relation) names(keys []int64) (names []string) {
	for _, n := range keys {
		names = append(names, r.columns[n-1].name)
	}
	return names
}

func (d *database) addRule(r *relation, each *rule.Rule, schema *table.Schema) {
	nameOf := func(id string) string { return schema.Names(id)[0] }
	var columns []string
	for _, id := range each.Columns {
		columns = append(columns, nameOf(id))
	}
	keys, ok := r.numbers(columns)
	if !ok {
		return
	}

	name := each.ID
	if strings.HasPrefix(name, string(each.Kind)+" ") { // nobody has given it one
		name = ""
	}

	switch each.Kind {
	case lang.RuleRequired:
		for _, n := range keys {
			r.columns[n-1].required = true
		}
	case lang.RuleDefault:
		r.columns[keys[0]-1].initial = literal(each.Default, r.columns[keys[0]-1].typ)
	case lang.RuleUnique:
		d.addConstraint(r, &constraint{kind: "u", keys: keys}, name)
	case lang.RuleReferences:
		d.addConstraint(r, &constraint{kind: "f", keys: keys, refers: each.Table}, name)
	case lang.RuleCheck:
		check := each.Check.Renamed(nameOf)
		if len(keys) != 1 || !r.columns[keys[0]-1].takeSize(check) {
			d.addConstraint(r, &constraint{kind: "c", keys: keys, check: check}, name)
		}
	}
}

// takeSize takes the digits of a column from the check that DECIMAL(12,2) becomes, and says whether it is
// that one.
func (c *column) takeSize(check string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(check, "round("), ", ")
	rest, isRounded := strings.CutPrefix(check, "round("+name+", ")
	digits, zeros, isBounded := strings.Cut(rest, ") = "+name+" AND abs("+name+") < 1")
	scale, err := strconv.Atoi(digits)
	if c.typ != catalogexec.Numeric || !isRounded || !isBounded || err != nil || strings.Trim(zeros, "0") != "" {
		return false
	}
	c.digits, c.scale = scale+len(zeros), scale
	return true
}

// literal returns a value in SQL, as Postgres shows a default.
func literal(enc []byte, t catalogexec.Type) string {
	text := string(value.AppendPlain(nil, enc))
	if _, isBool := value.AsBool(enc); isBool || value.IsNumber(enc) {
		return text
	} else if value.KindOf(enc) == value.KindNull || value.Absent(enc) {
		return ""
	}
	return lexer.Literal(text) + "::" + t.String()
}

// addConstraint adds a constraint to a table, with its index. Without a name it gets the one that Postgres
// would give it.
func (d *database) addConstraint(r *relation, c *constraint, name string) {
	switch columns := strings.Join(r.names(c.keys), "_"); {
	case name != "":
	case c.kind == "p":
		name = r.name + "_pkey"
	case c.kind == "u":
		name = r.name + "_" + columns + "_key"
	case c.kind == "f":
		name = r.name + "_" + columns + "_fkey"
	case len(c.keys) == 1:
		name = r.name + "_" + columns + "_check"
	default:
		name = r.name + "_check"
	}

	c.table, c.name = r, d.uniqueName(name)
	if c.kind == "p" || c.kind == "u" {
		c.index = d.addIndex(r, c.name, c.keys, true)
		c.index.isPrimary = c.kind == "p"
	}
	c.oid = d.register(c, r.name, c.name)
	r.constraints = append(r.constraints, c)
}

// uniqueName takes a name, with a number after it if something has it already.
func (d *database) uniqueName(wanted string) string {
	for n, name := 1, wanted; ; n, name = n+1, wanted+strconv.Itoa(n) {
		if _, isTaken := d.taken[name]; !isTaken {
			d.taken[name] = nil
			return name
		}
	}
}

func (d *database) addIndex(r *relation, name string, keys []int64, isUnique bool) *relation {
	added := &relation{schema: public, name: name, kind: "i", rows: r.rows, table: r, keys: keys, isUnique: isUnique}
	for _, n := range keys {
		c := r.columns[n-1]
		c.required, c.initial = false, ""
		added.columns = append(added.columns, c)
	}
	added.oid, d.taken[name] = d.register(added, name), added
	r.indexes = append(r.indexes, added)
	return added
}

// linkReferences gives the references of a table the keys that they refer to. It drops those to tables that
// cannot be seen.
func (d *database) linkReferences(r *relation) {
	r.constraints = slices.DeleteFunc(r.constraints, func(c *constraint) bool {
		if c.kind != "f" {
			return false
		}
		if other := d.taken[c.refers]; other != nil && other.indexes != nil && len(other.indexes[0].keys) == len(c.keys) {
			c.index, r.isLinked, other.isLinked = other.indexes[0], true, true
			return false
		}
		delete(d.objects, c.oid)
		return true
	})
}
