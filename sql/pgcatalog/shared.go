package pgcatalog

import (
	"slices"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	stored "aergo/repo/object"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// A sharedCatalog is the part of the catalog that follows from one version of the definitions. All statements
// of a viewer use it while that version lasts. It is safe for concurrent use.
type sharedCatalog struct {
	userRelations      // never modified
	version            pgschema.Version
	builtOn            content
	hasInferredColumns bool // of a table, which may change with any row

	rows cache.Map[builtRows] // by the name of their table
}

type builtRows struct {
	values  [][]pgtype.Value
	builtOn content
}

// content identifies all rows of a state.
type content struct{ root, erasures stored.Hash }

// A viewer holds all that a sharedCatalog takes from a session.
type viewer struct {
	user, database             string
	isReadOnly, isPublicOnPath bool
}

// catalogCache holds the last catalog of each recent viewer of a repository.
type catalogCache struct {
	cache.LRU[viewer, *sharedCatalog]
}

const cachedViewers = 4

func (d *Database) content() content {
	reader := d.definitions.Reader()
	now, err := reader.State(d.ctx, "")
	d.fail(err)
	return content{now.Tree.Root(), reader.Repository().ContentVersion()}
}

// load sets d.userRelations and, unless reading fails, d.shared.
func (d *Database) load() {
	catalogs := plumbing.Shared(d.definitions.Reader().Repository(), func(*plumbing.Repository) *catalogCache {
		return &catalogCache{cache.NewLRU[viewer, *sharedCatalog](cachedViewers)}
	})
	who, now := viewer{d.session.User, d.session.Database, d.session.ReadOnly, d.isOnPath(public)}, d.content()
	version, err := d.definitions.Version()
	d.fail(err)
	if last, ok := catalogs.Get(who); ok && last.version.Is(version) && (!last.hasInferredColumns || last.builtOn == now) {
		d.userRelations = last.userRelations
		if !slices.ContainsFunc(d.tables, d.isChangedView) {
			d.shared = last
			return
		}
	}

	d.describeAll()
	if d.err != nil {
		return
	}
	isInferred := func(r *relation) bool {
		return r.kind == tableKind && (r.definition.Schema.IsOpen() || len(r.definition.Schema.Key) == 0)
	}
	d.shared = &sharedCatalog{d.userRelations, version, now, slices.ContainsFunc(d.tables, isInferred), cache.NewMap[builtRows]()}
	catalogs.Add(who, d.shared)
}

// isChangedView reports whether r is a view that has other columns now. That needs no new definition, since a
// view may call contracts, and read other branches.
func (d *Database) isChangedView(r *relation) bool {
	if r.kind != viewKind {
		return false
	}
	columns, _ := d.inferColumns(r.stored) // as in describeAll
	return !slices.Equal(columns, r.columns)
}

// sharedRows returns the rows of a catalog table. Those of the large tables are built only once.
func (d *Database) sharedRows(r *relation) [][]pgtype.Value {
	var now content
	switch r.name {
	case "pg_class", "pg_depend", "pg_description": // these also show the sizes of tables, or contracts
		now = d.content()
	case "pg_attribute", "pg_attrdef", "pg_constraint", "pg_index", "pg_indexes", "pg_opclass", "pg_tables",
		"tables", "columns", "table_constraints", "key_column_usage", "constraint_column_usage", "referential_constraints":
	default:
		return d.buildRows(r)
	}

	d.userTables()
	if d.shared == nil {
		return d.buildRows(r)
	}
	if known := d.shared.rows.Load(r.name); known != nil && known.builtOn == now {
		return known.values
	}
	values := d.buildRows(r)
	if d.err == nil {
		d.shared.rows.Store(r.name, &builtRows{values, now})
	}
	return values
}
