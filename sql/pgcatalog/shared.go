package pgcatalog

import (
	"slices"
	"strings"
	"sync/atomic"

	"aergo/internal/cache"
	"aergo/ops/plumbing"
	stored "aergo/repo/object"
	"aergo/sql/lexer"
	"aergo/sql/pgschema"
)

// A sharedCatalog is the part of the catalog that follows from one version of the definitions. All statements
// of a viewer use it while that version lasts. It is safe for concurrent use.
type sharedCatalog struct {
	userRelations      // never modified
	version            pgschema.Version
	hasInferredColumns bool        // of a table, which may change with any row
	unsettled          []*relation // the views that may read another revision

	heldOn atomic.Pointer[content] // the last content that is known to have this catalog

	rows cache.Map[builtRows] // by the name of their table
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
	if last, ok := catalogs.Get(who); ok && d.stillHolds(last, now) {
		d.shared = last
		return
	}

	d.describeAll()
	version, err := d.definitions.Version()
	d.fail(err)
	if d.err != nil {
		return
	}
	d.shared = &sharedCatalog{userRelations: d.userRelations, version: version, rows: cache.NewMap[builtRows]()}
	d.shared.heldOn.Store(&now)
	for _, r := range d.tables {
		if r.kind == tableKind && (r.definition.Schema.IsOpen() || len(r.definition.Schema.Key) == 0) {
			d.shared.hasInferredColumns = true
		} else if mayReadRevisions(r.query) {
			d.shared.unsettled = append(d.shared.unsettled, r)
		}
	}
	catalogs.Add(who, d.shared)
}

// stillHolds makes last the source of d.userRelations, and reports whether it describes the content now. If
// no row has changed since the last call, that costs the same with any number of tables.
func (d *Database) stillHolds(last *sharedCatalog, now content) bool {
	d.userRelations = last.userRelations
	if *last.heldOn.Load() == now {
		return !slices.ContainsFunc(last.unsettled, d.isChangedView)
	}
	version, err := d.definitions.Version()
	d.fail(err)
	if d.err != nil || last.hasInferredColumns || !last.version.Is(version) || slices.ContainsFunc(d.tables, d.isChangedView) {
		return false
	}
	last.heldOn.Store(&now)
	return true
}

// mayReadRevisions reports whether a query has AS OF, one of aergo's own tables, or what may be a revision in
// brackets. The test is the same for both dialects, and errs towards true.
func mayReadRevisions(query string) bool {
	before := ""
	for t := range lexer.Postgres.Tokens(query) {
		if t.Word == "of" || before == "(" && t.Kind == lexer.String || strings.Contains(strings.ToLower(t.Text), "aergo") {
			return true
		}
		before = t.Word
	}
	return false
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
func (d *Database) sharedRows(r *relation) *builtRows {
	var now content
	switch r.name {
	case "pg_class", "pg_depend", "pg_description": // these also show the sizes of tables, or contracts
		now = d.content()
	case "pg_attribute", "pg_attrdef", "pg_constraint", "pg_index", "pg_indexes", "pg_opclass", "pg_tables", "pg_sequence",
		"tables", "columns", "table_constraints", "key_column_usage", "constraint_column_usage", "referential_constraints":
	default:
		return d.buildRows(r)
	}

	d.userTables()
	if d.shared == nil {
		return d.buildRows(r)
	}
	if known := d.shared.rows.Load(r.name); known != nil && known.builtOn == now {
		return known
	}
	rows := d.buildRows(r)
	rows.builtOn = now
	if d.err == nil {
		d.shared.rows.Store(r.name, rows)
	}
	return rows
}
