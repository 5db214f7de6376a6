package pgcatalog

import (
	"slices"
	"strconv"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// The kinds of relations, as in pg_class.relkind.
const (
	tableKind    = "r"
	viewKind     = "v"
	indexKind    = "i"
	sequenceKind = "S"
)

// relation is a table, a view, an index or a sequence.
type relation struct {
	oid     int64
	schema  namespace
	name    string
	stored  string // the name in the repository
	kind    string
	columns []column
	comment string

	query string // of a view

	yields bool // a table of the catalog, which a user's relation of the same name hides

	definition  *pgschema.Table // of a table
	constraints []*constraint
	indexes     []*relation
	isLinked    bool // a foreign key leads to or from the table

	table     *relation // of an index, or of a sequence that a column owns
	keys      []int64   // column numbers in table, from 1; 0 for an expression
	included  []int64   // likewise, after INCLUDE
	index     pgschema.IndexRecord
	isPrimary bool

	sequence *pgschema.Sequence
}

type column struct {
	name        string
	typ         pgtype.Type
	mod         pgtype.Mod
	required    bool
	defaultExpr string // the default or the generation expression; may be empty
	comment     string

	isGenerated bool
	identity    pgschema.Identity
	sequence    *relation // the sequence that the column owns
}

// constraint is a constraint of a table.
type constraint struct {
	*pgschema.Constraint
	oid     int64
	table   *relation
	keys    []int64
	index   *relation // the backing index; for a foreign key, the referenced table's
	refKeys []int64   // for a foreign key, the referenced columns
}

// register assigns an OID to an object. The OID is derived from the object's names, so that it is stable:
// tools fetch an OID in one query and use it in the next, while tables are created and dropped.
func (d *Database) register(object any, names ...string) int64 {
	oid := pgschema.OID(names...)
	for d.objects[oid] != nil {
		oid++
	}
	d.objects[oid] = object
	return oid
}

// addRelation gives a relation its schema, its name and its OID. It appends a number to a name that is
// already taken, which can happen after a merge.
func (d *Database) addRelation(wanted string, r *relation) *relation {
	r.stored = wanted
	for n := 1; d.byStoredName[r.stored] != nil; n++ {
		r.stored = wanted + strconv.Itoa(n)
	}
	r.schema, r.name = d.splitName(r.stored)
	r.oid = d.register(r, r.stored)
	d.byStoredName[r.stored] = r
	return r
}

// userTables returns the tables, views and sequences of the repository.
func (d *Database) userTables() []*relation {
	if !d.isLoaded {
		d.isLoaded = true
		d.load()
	}
	return d.tables
}

// describeAll builds d.userRelations. It omits aergo's own tables, which migration tools would offer to drop.
func (d *Database) describeAll() {
	d.userRelations = userRelations{objects: map[int64]any{}, byStoredName: map[string]*relation{}}
	for _, r := range d.systemRelations() {
		d.objects[r.oid] = r
	}
	listed, err := d.definitions.Tables()
	d.fail(err)
	for _, t := range listed {
		d.tables = append(d.tables, d.addRelation(t.Name, &relation{kind: tableKind, definition: t}))
	}

	tables := d.tables
	d.addViews()
	for _, r := range tables {
		d.describeColumns(r)
	}
	d.addSequences()
	byID := map[string]*relation{}
	for _, r := range tables {
		d.describeConstraints(r)
		byID[r.definition.ID] = r
	}
	for _, r := range tables {
		d.linkReferences(r, byID)
	}
	for _, r := range ofKind(d.tables, viewKind) {
		r.columns, _ = d.inferColumns(r.stored) // a view of a dropped table has no columns
	}
}

// countRows returns the number of rows that the statistics show for r.
func (d *Database) countRows(r *relation) int64 {
	switch {
	case r.kind == sequenceKind:
		return 1
	case r.kind == indexKind:
		return d.countRows(r.table)
	case r.definition == nil:
		return 0
	}
	count, err := d.definitions.CountRows(r.definition.ID)
	d.fail(err)
	return int64(count)
}

// relations returns all relations in pg_class.
func (d *Database) relations() []*relation {
	all := slices.Clone(d.systemRelations())
	for _, r := range d.userTables() {
		all = append(append(all, r), r.indexes...)
	}
	return all
}

// object returns the object with the given OID, or nil if there is no such object of type T.
func object[T any](d *Database, oid any) *T {
	d.userTables()
	found, _ := d.objects[oid.(int64)].(*T)
	return found
}

func (d *Database) addViews() {
	views, err := d.definitions.Views()
	d.fail(err)
	for _, v := range views {
		r := &relation{kind: viewKind, query: v.Query, comment: d.commentOf(pgschema.ViewObject, v.Name)}
		d.tables = append(d.tables, d.addRelation(v.Name, r))
	}
}

func (d *Database) commentOf(kind pgschema.ObjectKind, name string) string {
	text, err := d.definitions.Comment(kind, name)
	d.fail(err)
	return text
}

func (d *Database) addSequences() {
	all, err := d.definitions.Sequences()
	d.fail(err)
	for _, s := range all {
		r := &relation{kind: sequenceKind, sequence: s.Sequence, columns: sequenceColumns()}
		r.comment = d.commentOf(pgschema.SequenceObject, s.Name)
		if s.Table != nil && d.byStoredName[s.Table.Name] != nil {
			r.table = d.byStoredName[s.Table.Name]
			r.keys = r.table.numbers([]int{s.Column})
			r.table.columns[r.keys[0]-1].sequence = r
		}
		d.tables = append(d.tables, d.addRelation(s.Name, r))
	}
}

func (d *Database) describeColumns(r *relation) {
	if r.definition.Columns == nil {
		d.describeOpenTable(r)
	}
	r.comment = r.definition.Comment
	for _, c := range r.definition.Columns {
		if c.IsHidden {
			continue
		}
		shown := column{name: c.Name, typ: c.Type, mod: c.Mod, required: c.NotNull, comment: c.Comment, identity: c.Identity}
		switch {
		case c.Generated != "":
			shown.defaultExpr, shown.isGenerated = "("+c.Generated+")", true
		case c.Identity == pgschema.NoIdentity:
			shown.defaultExpr = c.Default
		}
		r.columns = append(r.columns, shown)
	}
}

// describeOpenTable infers the columns of a table without declared columns from its rows.
func (d *Database) describeOpenTable(r *relation) {
	db := d.openTables()
	defer db.Close()
	described, err := db.Definition(r.stored)
	d.fail(err)
	if described != nil {
		described.ID = r.definition.ID
		r.definition = described
	}
}

// numbers maps column indexes in a table's definition to the catalog's column numbers. A column that the
// catalog does not show maps to 0.
func (r *relation) numbers(columns []int) (keys []int64) {
	for _, at := range columns {
		matches := func(c column) bool { return at >= 0 && c.name == r.definition.Columns[at].Name }
		keys = append(keys, int64(1+slices.IndexFunc(r.columns, matches)))
	}
	return keys
}

// names returns the names of the columns with the given numbers.
func (r *relation) names(keys []int64) []string {
	return lists.Map(keys, func(n int64) string { return r.columns[n-1].name })
}

func (d *Database) describeConstraints(r *relation) {
	for _, each := range r.definition.Constraints {
		c := &constraint{Constraint: each, table: r, keys: r.numbers(each.Columns)}
		if slices.Contains(c.keys, 0) {
			continue
		}
		if r.schema != public && each.Name == pgschema.ConstraintName(r.stored, each.Kind, r.names(c.keys), isNeverTaken) {
			renamed := *each
			renamed.Name = each.Name[len(r.schema.name)+1:]
			c.Constraint = &renamed
		}

		if c.IsUnique() {
			record := pgschema.IndexRecord{IsUnique: true, Included: c.Included}
			for _, name := range r.names(c.keys) {
				record.Elements = append(record.Elements, pgschema.IndexElement{Value: pgparse.Identifier(name)})
			}
			c.index = d.addIndex(r, c.Name, c.keys, record)
			c.index.isPrimary = c.Kind == pgschema.PrimaryKey
		}
		if c.IsIndex {
			c.index.comment = c.Comment
			continue
		}
		c.oid = d.register(c, r.stored, c.Name)
		r.constraints = append(r.constraints, c)
	}
	for _, x := range r.definition.Indexes {
		d.addIndex(r, x.Name, r.numbers(x.Columns), x.IndexRecord).comment = x.Comment
	}
}

func isNeverTaken(string) bool { return false }

func (d *Database) addIndex(r *relation, name string, keys []int64, record pgschema.IndexRecord) *relation {
	added := &relation{kind: indexKind, table: r, keys: keys, index: record}
	if columns, ok := r.definition.ColumnsByID(record.Included); ok {
		added.included = slices.DeleteFunc(r.numbers(columns), func(n int64) bool { return n == 0 })
	}
	for _, n := range slices.Concat(keys, added.included) {
		c := column{name: "expr", typ: pgtype.Text, mod: pgtype.NoMod}
		if n > 0 {
			c.name, c.typ, c.mod = r.columns[n-1].name, r.columns[n-1].typ, r.columns[n-1].mod
		}
		added.columns = append(added.columns, c)
	}
	r.indexes = append(r.indexes, added)
	return d.addRelation(pgschema.StoredName(r.schema.name, name), added)
}

// linkReferences resolves the referenced columns of a table's foreign keys. It drops foreign keys to tables
// that are not visible.
func (d *Database) linkReferences(r *relation, byID map[string]*relation) {
	r.constraints = slices.DeleteFunc(r.constraints, func(c *constraint) bool {
		if c.Kind != pgschema.ForeignKey {
			return false
		}
		other := byID[c.Table]
		if other != nil && c.link(other) {
			return false
		}
		delete(d.objects, c.oid)
		return true
	})
}

// link resolves a foreign key against the referenced table, and reports whether that table has a unique index
// on the referenced columns.
func (c *constraint) link(other *relation) bool {
	to, ok := other.definition.ReferencedColumns(c.Constraint)
	if !ok {
		return false
	}
	c.refKeys = other.numbers(to)
	for _, x := range other.indexes {
		if x.index.IsUnique && slices.Equal(slices.Sorted(slices.Values(x.keys)), slices.Sorted(slices.Values(c.refKeys))) {
			c.index, c.table.isLinked, other.isLinked = x, true, true
			return true
		}
	}
	return false
}
