package pgschema

import (
	"context"
	"errors"
	"hash/fnv"
	"math"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// Objects that belong to no table are rows of ObjectTable, so they are signed, merged and cloned like all
// data. The key is an ObjectKind and a name.
const (
	ObjectTable = "aergo.objects"
	ObjectField = builtin.ViewField
)

// ObjectKind is the kind of an object that belongs to no table.
type ObjectKind string

// The kinds of database objects. The comment beside each kind shows the definition that is stored for such an
// object.
const (
	SchemaObject    ObjectKind = "schema"    // {}
	DroppedSchema   ObjectKind = "dropped"   // {}, only for public, which needs no row to exist
	ExtensionObject ObjectKind = "extension" // {}
	SequenceObject  ObjectKind = "sequence"  // a Sequence that no column owns
	EnumObject      ObjectKind = "enum"      // the list of labels
	SettingObject   ObjectKind = "setting"   // the value
	CommentObject   ObjectKind = "comment"   // the text; the object's name is the subject's kind, a space and its name
	ViewObject      ObjectKind = "view"      // only as the subject of a comment
)

// Object is a row of ObjectTable.
type Object struct {
	Kind             ObjectKind
	Name, Definition string
}

// Public is the schema of objects with unqualified names.
const Public = "public"

// StoredName returns the name under which a repository stores an object of a schema.
func StoredName(schema, name string) string {
	if schema == "" || schema == Public {
		return name
	}
	return schema + "." + name
}

// firstOID is the first OID that Postgres assigns to user objects.
const firstOID = 1 << 14

// OID derives an OID from a list of names. That of a relation derives from its stored name.
func OID(names ...string) int64 {
	h := fnv.New64a()
	for _, name := range names {
		h.Write(append([]byte(name), 0))
	}
	return firstOID + int64(h.Sum64()%(math.MaxInt32/2))
}

// QuoteStored returns a stored name as an SQL identifier, quoted where necessary.
func QuoteStored(name string) string {
	return strings.Join(lists.Map(strings.SplitN(name, ".", 2), pgparse.Identifier), ".")
}

// Database reads and caches the definitions in one state. It is not safe for concurrent use. All Databases
// of a repository share the tables that they return, which therefore must not be modified.
type Database struct {
	ctx    context.Context
	shared *tableCache
	reader *query.Reader

	branch  string
	tables  map[string]*Table
	all     []*Table       // nil until it is read
	objects []Object       // nil until it is read
	enums   []*pgtype.Enum // nil until it is read
}

// Open returns a Database for the current state, which is the state that source reads under ctx when no
// revision is given. Definitions are read on demand.
func Open(ctx context.Context, source builtin.Source) *Database {
	reader := source.Reader()
	return &Database{ctx: ctx, shared: cacheOf(reader.Repository()), reader: reader, tables: map[string]*Table{}}
}

// Reader returns the [query.Reader] through which d reads the repository's tables.
func (d *Database) Reader() *query.Reader { return d.reader }

// Branch returns the name of the branch that statements change.
func (d *Database) Branch() (string, error) {
	if d.branch == "" {
		head, err := d.reader.Repository().Head(d.ctx)
		if err != nil {
			return "", err
		}
		d.branch = string(head.Branch)
	}
	return d.branch, nil
}

// SetBranch sets the result of Branch. The empty name is the source's current branch.
func (d *Database) SetBranch(name string) { d.branch = name }

// Table returns the named table, or nil if there is none. If the table's schema declares no columns or no
// key, Columns is empty.
func (d *Database) Table(name string) (*Table, error) {
	if t, ok := d.tables[name]; ok {
		return t, nil
	}
	stored, err := d.reader.Table(d.ctx, name, "")
	if errors.Is(err, query.ErrNoTable) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	t, err := d.describe(listingOf(stored))
	if err != nil {
		return nil, err
	}
	d.tables[name] = t
	return t, nil
}

func (d *Database) describe(stored query.ListedTable) (*Table, error) {
	t := d.shared.describe(stored)
	if t == nil {
		return &Table{Name: stored.Name, ID: stored.ID, Schema: stored.Schema}, nil
	}
	if !t.hasEnums {
		return t, nil
	}
	t = t.Clone()
	return t, t.LinkEnums(d.Enum)
}

// TableByID is like Table, but takes the ID of the table.
func (d *Database) TableByID(id string) (*Table, error) {
	state, err := d.reader.State(d.ctx, "")
	if err != nil {
		return nil, err
	}
	t, err := d.Table(state.Schemas(d.ctx).SharedIn(d.reader.Repository()).TableName(id))
	if t == nil || t.ID != id { // another table may have taken the name of a dropped one
		return nil, err
	}
	return t, nil
}

// Tables returns all tables that the caller may read, sorted by name. It omits internal tables such as
// ObjectTable.
func (d *Database) Tables() ([]*Table, error) {
	if d.all != nil {
		return d.all, nil
	}
	listed, err := d.reader.Tables(d.ctx, "")
	if err != nil {
		return nil, err
	}
	all := make([]*Table, 0, len(listed))
	for _, each := range listed {
		if display.IsInternal(each.Name) {
			continue
		}
		t, err := d.describe(each)
		if each.Schema == nil { // Table reports a damaged schema
			t, err = d.Table(each.Name)
		}
		if err != nil {
			return nil, err
		}
		if t != nil {
			all = append(all, t)
		}
	}
	d.all = all
	return all, nil
}

// Naming returns a Database like d, whose Tables may be only those that have a stored name, or an index or a
// sequence with that name.
func (d *Database) Naming(stored string) (*Database, error) {
	now, err := d.reader.State(d.ctx, "")
	if err != nil || d.reader.Repository().IsFiltered() {
		return d, err
	}
	ids, err := d.shared.names.Find(d.ctx, now.Tree, lastWord(stored))
	few := &Database{ctx: d.ctx, shared: d.shared, reader: d.reader, tables: d.tables, all: []*Table{}}
	for ids = append(ids, stored); len(ids) > 0 && err == nil; ids = ids[1:] {
		var t *Table
		if t, err = d.TableByID(ids[0]); t != nil && !display.IsInternal(t.Name) {
			few.all = append(few.all, t)
		}
	}
	return few, err
}

// CountRows returns the number of rows in the table with the given ID.
func (d *Database) CountRows(id string) (uint64, error) {
	now, err := d.reader.State(d.ctx, "")
	if err != nil {
		return 0, err
	}
	prefix := rowkey.TablePrefix(id)
	return now.Tree.CountRange(d.ctx, prefix, rowkey.PrefixEnd(prefix))
}

// Reference is a foreign key together with its table.
type Reference struct {
	From *Table
	*Constraint
	To []int // the referenced columns
}

// ReferencedColumns returns the columns of t that a foreign key refers to, and reports whether they exist.
func (t *Table) ReferencedColumns(c *Constraint) ([]int, bool) {
	if c.Key == nil {
		return t.Key, len(t.Key) == len(c.Columns)
	}
	columns, ok := t.ColumnsByID(c.Key)
	return columns, ok && len(columns) == len(c.Columns)
}

// ReferencesTo returns copies of the foreign keys that refer to t, including self-references.
func (d *Database) ReferencesTo(t *Table) ([]Reference, error) {
	if !t.IsReferenced {
		return nil, nil
	}
	all, err := d.Tables()
	var found []Reference
	for _, from := range all {
		for _, c := range from.Constraints {
			if c.Kind != ForeignKey || c.Table != t.ID {
				continue
			}
			if to, ok := t.ReferencedColumns(c); ok {
				found = append(found, Reference{From: from, Constraint: new(*c), To: to})
			}
		}
	}
	return found, err
}

// Objects returns the objects of a kind, sorted by name.
func (d *Database) Objects(kind ObjectKind) ([]Object, error) {
	if err := d.readObjects(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(d.objects), func(o Object) bool { return o.Kind != kind }), nil
}

// Object returns the definition of an object, or "" if there is none.
func (d *Database) Object(kind ObjectKind, name string) (string, error) {
	all, err := d.Objects(kind)
	for _, o := range all {
		if o.Name == name {
			return o.Definition, nil
		}
	}
	return "", err
}

func (d *Database) readObjects() error {
	if d.objects != nil {
		return nil
	}
	objects := []Object{}
	err := builtin.EachRecord(d.ctx, d.reader, "", ObjectTable, func(key []rowkey.Component, text string) {
		if len(key) == 2 {
			objects = append(objects, Object{Kind: ObjectKind(key[0].String()), Name: key[1].String(), Definition: text})
		}
	})
	if err == nil {
		d.objects = objects
	}
	return err
}

// SplitName reverses StoredName. A dot separates a schema only if that schema exists.
func (d *Database) SplitName(stored string) (schema, name string, err error) {
	schema, name, ok := strings.Cut(stored, ".")
	if !ok {
		return Public, stored, nil
	}
	definition, err := d.Object(SchemaObject, schema)
	if definition == "" {
		return Public, stored, err
	}
	return schema, name, nil
}

// OwnedSequence is a sequence with the column that owns it.
type OwnedSequence struct {
	*Sequence
	Table  *Table // nil if no column owns it
	Column int
}

// Sequences returns copies of all sequences.
func (d *Database) Sequences() ([]OwnedSequence, error) {
	objects, err := d.Objects(SequenceObject)
	if err != nil {
		return nil, err
	}
	var all []OwnedSequence
	for _, o := range objects {
		if s := new(Sequence); decode(o.Definition, s) && s.IsValid() {
			all = append(all, OwnedSequence{Sequence: s})
		}
	}

	tables, err := d.Tables()
	for _, t := range tables {
		all = append(all, t.sequences()...)
	}
	return all, err
}

func (t *Table) sequences() (all []OwnedSequence) {
	for i := range t.Columns {
		if s := t.Columns[i].Sequence; s != nil {
			all = append(all, OwnedSequence{Sequence: new(*s), Table: t, Column: i})
		}
	}
	return all
}

// Sequence returns a copy of the named sequence. The result's Sequence field is nil if there is none.
func (d *Database) Sequence(name string) (OwnedSequence, error) {
	isNamed := func(s OwnedSequence) bool { return s.Name == name }

	// Most sequence names begin with the name of their table. Try that table first, so that an INSERT need
	// not read all schemas.
	for end := strings.LastIndexByte(strings.TrimSuffix(name, "_seq"), '_'); end > 0; end = strings.LastIndexByte(name[:end], '_') {
		if t, _ := d.Table(name[:end]); t != nil {
			if at := slices.IndexFunc(t.sequences(), isNamed); at >= 0 {
				return t.sequences()[at], nil
			}
		}
	}

	all, err := d.Sequences()
	if at := slices.IndexFunc(all, isNamed); at >= 0 {
		return all[at], nil
	}
	return OwnedSequence{}, err
}

// Comment returns the comment of a view or of an object that belongs to no table.
func (d *Database) Comment(kind ObjectKind, name string) (string, error) {
	return d.Object(CommentObject, string(kind)+" "+name)
}

// Version identifies the definitions of a state.
type Version struct {
	tables  []*Table
	objects []Object
	views   []View
}

// Version returns the version of d's definitions.
func (d *Database) Version() (v Version, err error) {
	if v.tables, err = d.Tables(); err != nil {
		return v, err
	}
	if err := d.readObjects(); err != nil {
		return v, err
	}
	v.objects = d.objects
	v.views, err = d.Views()
	return v, err
}

// Is reports whether two versions are known to have the same definitions.
func (v Version) Is(other Version) bool {
	isSame := func(a, b *Table) bool { return a.Schema == b.Schema && a.Name == b.Name && a.ID == b.ID }
	return slices.EqualFunc(v.tables, other.tables, isSame) && slices.Equal(v.objects, other.objects) && slices.Equal(v.views, other.views)
}
