// Package pgtable presents the tables of a repository to package pgquery: their rows at any revision, the
// views, aergo's own tables and the functions of contracts.
//
// It reads through the key or an index where it can. It turns each changed row into the table operations that
// put, incr and del make, so merges treat them alike. A stored value that does not fit its column's type is
// NULL, with a notice, unless the query only shows it.
package pgtable

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/ops/index"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/sql/builtin"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table"
	"aergo/table/derived"
)

// Options configures the statements that run on a Database.
type Options struct {
	Env      *pgtype.Env
	Catalogs []pgquery.Catalog // searched before the repository
	// Values holds the values of the statement's parameters, if they are known.
	Values []pgtype.Value
	// Reserve reserves memory for the statement; see the field of the same name in [pgquery.Options].
	Reserve func(moreBytes int64) error
	// IsLocked reports whether another transaction has locked a row. It may be nil.
	IsLocked func(row SelectedRow) bool
	// Indexes, if not nil, keeps indexes open from statement to statement.
	Indexes *index.Finder
	// Locks is nil unless the statement locks what it writes.
	Locks Locker
	// Explain, if not nil, receives the operations for each changed row, and nothing is written.
	Explain func(specs []table.Spec) error
	// ShowsExceptions lets a query return the values that do not fit their columns; see [pgquery.Exception].
	// It must not be set for a statement that writes.
	ShowsExceptions bool
	// Wide, if not nil, has the columns of integers that are read as numeric. A statement that fails at an
	// integer beyond bigint adds its column, and can then be run again.
	Wide map[WideColumn]bool
	// PrefersAergoViews reads a view that records no dialect in aergo's, unless only Postgres' accepts it.
	PrefersAergoViews bool
}

// Database is a repository as one statement sees it. It is not safe for concurrent use.
type Database struct {
	ctx       context.Context
	workspace *sqledit.Workspace
	opts      Options
	reader    *query.Reader
	quotes    *query.QuoteLog
	catalog   *builtin.Catalog  // nil until it is needed
	sqlite    *sqlquery.Session // nil until one of its functions is called
	indexes   index.Finder
	pending   *pendingWork
	unchanged uint64 // the rows that an UPDATE has found and left as they were

	tables         []*storedTable // the tables that the statement has referred to
	relations      int            // the number of times that the statement names a table or view
	isUsed         bool           // the statement has referred to a contract function
	remainingSteps int64          // the step budget for contract functions

	reservedBytes int64
	depth         int          // how often the views around the statement have changed to aergo's dialect
	isFallback    bool         // the statement reads a view that has no dialect, and has failed in aergo's
	inViews       sqlquery.Row // the warnings of views in aergo's dialect
}

// Open returns the database that w gives access to. ctx must be the context of the statement ([sqledit.Step])
// that is currently running in w.
func Open(ctx context.Context, w *sqledit.Workspace, opts Options) *Database {
	ctx, quotes := query.WithQuoteLog(ctx)
	return &Database{
		ctx: ctx, workspace: w, opts: opts, reader: w.Source.Reader(), quotes: quotes,
		remainingSteps: builtin.StatementSteps, pending: &pendingWork{},
	}
}

// Close releases the statement's reserved memory, indexes and session.
func (db *Database) Close() {
	if db.reservedBytes > 0 { // still reserved by plans that never ran, and by expressions
		_ = db.reserve(-db.reservedBytes) // releasing memory cannot fail
	}
	db.indexes.Close()
	if db.sqlite != nil {
		db.sqlite.Close()
	}
}

func (db *Database) finder() *index.Finder { return cmp.Or(db.opts.Indexes, &db.indexes) }

func (db *Database) reserve(moreBytes int64) error {
	if db.opts.Reserve == nil {
		return nil
	}
	err := db.opts.Reserve(moreBytes)
	if err == nil {
		db.reservedBytes += moreBytes
	}
	return err
}

// IsUsed reports whether a statement has referred to anything in the repository.
func (db *Database) IsUsed() bool {
	return db.isUsed || db.catalog != nil || db.sqlite != nil || db.tables != nil
}

func (db *Database) builtins() *builtin.Catalog {
	if db.catalog == nil {
		w := db.workspace
		db.catalog = builtin.NewCatalog(db.ctx, w.Source, db.reader, aergoEngine(w.Source, w.MemoryBytes, db.depth).DescribeView)
	}
	return db.catalog
}

func (db *Database) queryOptions(params []pgtype.Type) pgquery.Options {
	return pgquery.Options{
		Env: db.opts.Env, Catalogs: db.opts.Catalogs, Store: store{db}, Params: params, Values: db.opts.Values,
		MemoryBytes: db.workspace.MemoryBytes, Reserve: db.reserve, ShowsExceptions: db.opts.ShowsExceptions,
	}
}

// Plan is a statement that is ready to run once.
type Plan struct {
	*pgquery.Plan
	db     *Database
	writes bool
}

// Compile resolves the names and types of a statement. params holds the declared type of each parameter, or 0
// if it has none.
func (db *Database) Compile(st *pgparse.Statement, params []pgtype.Type) (*Plan, error) {
	p, err := pgquery.Compile(db.ctx, st, db.queryOptions(params))
	if err != nil {
		return nil, err
	}
	return &Plan{p, db, st.Writes}, nil
}

// CompileSQL parses and compiles a statement without parameters.
func (db *Database) CompileSQL(sql string) (*Plan, error) {
	st, err := pgparse.Parse(sql)
	if err != nil {
		return nil, err
	}
	return db.Compile(st, nil)
}

// Run is like pgquery.Plan.Run. If the statement changes or locks rows, the Script field of the database's
// workspace must be set.
func (p *Plan) Run(params []pgtype.Value, fn func(row []pgtype.Value) error) (count uint64, err error) {
	count, err = p.Plan.Run(params, fn)
	if err == nil && p.writes {
		err = p.db.quotes.Refuse()
	}
	if err != nil {
		return 0, err
	}
	return count, p.db.finish()
}

// CompileExpr calls [pgquery.CompileExpr] with the database's context and options.
func (db *Database) CompileExpr(
	e *pgparse.Expr, columns []pgquery.Column, as pgquery.Column,
) (func(row []pgtype.Value) (pgtype.Value, error), error) {
	return pgquery.CompileExpr(db.ctx, e, columns, as, db.queryOptions(nil))
}

// Insert adds rows that have values for some columns of a table, or for all visible ones if columns is nil.
// The values have the types of their columns.
func (db *Database) Insert(tableName string, columns []string, rows [][]pgtype.Value) (count uint64, err error) {
	name, isTemporary := strings.CutPrefix(tableName, pgparse.TemporarySchema+".")
	if err := pgquery.Insert(db.ctx, &pgparse.Source{Name: name, IsTemporary: isTemporary}, columns, rows, db.queryOptions(nil)); err != nil {
		return 0, err
	}
	return uint64(len(rows)), db.finish()
}

// Definition returns the definition of the table that name refers to in queries, or nil if there is none.
func (db *Database) Definition(name string) (*pgschema.Table, error) {
	t, err := db.findTable(name, "")
	if t == nil {
		return nil, err
	}
	return t.Clone(), nil
}

// LeftOut returns the exceptions that the statement has read as NULL, which are stored values that do not fit
// their column's type. It also returns the out-of-date formula results in the columns that the statement has
// read.
func (db *Database) LeftOut() (exceptions []table.Exceptions, stale []derived.Stale, err error) {
	exceptions, stale = db.inViews.LeftOut, db.inViews.Stale
	for _, t := range db.tables {
		exceptions = append(exceptions, t.exceptions...)
		if t.read == nil {
			continue
		}
		found, err := t.rows.StaleResults(db.ctx, func(column string) bool { return slices.Contains(t.read, column) })
		if err != nil {
			return nil, nil, err
		}
		stale = append(stale, found...)
	}
	return exceptions, stale, nil
}

// Unchanged returns the number of rows that the statement has set to the values that they had.
func (db *Database) Unchanged() uint64 { return db.unchanged }

// Quotes returns a log of the statement's unproven reads. Such a read is of a table quoted from another
// ledger, and its result is not proven to match that ledger. See [query.UnprovenRead].
func (db *Database) Quotes() *query.QuoteLog { return db.quotes }

// store implements pgquery.Store.
type store struct{ *Database }

// Relation implements pgquery.Store.
func (s store) Relation(schema, name, revision string) (*pgquery.Relation, error) {
	s.relations++
	name = pgschema.StoredName(schema, name)
	t, err := s.findTable(name, revision)
	switch {
	case errors.Is(err, plumbing.ErrOtherTable) && strings.HasPrefix(name, "aergo_"):
		return nil, nil // a partial clone has the built-in tables too
	case err != nil:
		return nil, err
	case t != nil:
		return &pgquery.Relation{Columns: t.columns, Table: t, OID: oidAt(t.Name, revision)}, nil
	}
	return s.findView(name, revision)
}

// oidAt returns the OID of a table or a view, or 0 at another revision, where its columns may not be those of
// the catalog.
func oidAt(name, revision string) int64 {
	if revision != "" {
		return 0
	}
	return pgschema.OID(name)
}

// findTable returns a table, or nil if there is none. The name of a table that was not defined in Postgres'
// dialect also matches case-insensitively.
func (db *Database) findTable(name, revision string) (*storedTable, error) {
	for _, t := range db.tables {
		if t.Name == name && t.revision == revision {
			return t, nil
		}
	}

	rows, err := db.workspace.Table(db.ctx, db.reader, name, revision)
	if errors.Is(err, query.ErrNoTable) {
		return db.findTableIgnoringCase(name, revision)
	}
	if err != nil {
		return nil, err
	}
	t, err := db.newTable(name, revision, rows)
	if err != nil {
		return nil, err
	}
	db.tables = append(db.tables, t)
	return t, nil
}

func (db *Database) findTableIgnoringCase(name, revision string) (*storedTable, error) {
	other, err := db.builtins().FindTable(name, revision)
	if errors.Is(err, query.ErrNoTable) || other == name {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	t, err := db.findTable(other, revision)
	if t == nil || slices.ContainsFunc(t.columns, func(c pgquery.Column) bool { return !c.IgnoresCase }) {
		return nil, err
	}
	return t, nil
}
