package sqlquery

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/query"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/table/value"
)

const (
	valueBytes = value.MaxLongBytes + 1<<10
	maxColumns = 1_900 // per virtual table; SQLite's limit is 2,000
)

// Session answers queries one at a time, on a state that may change between them. It wraps an SQLite
// connection in which the repository's tables are declared, and implements dialect.Catalogue. It is not safe
// for concurrent use.
type Session struct {
	// reportsStale makes reportLeftOut also report out-of-date formula results, and reads of another ledger's
	// tables that lack a proof.
	reportsStale bool

	Engine
	ctx     context.Context
	catalog *builtin.Catalog
	reader  *query.Reader
	quotes  *query.QuoteLog
	conn    *sqlite3.Conn
	calls   map[string]*sqlite3.Stmt // the statements of Call, by their texts

	tables    map[tableRef]*rowsTable
	modules   int                       // the number of tables declared to SQLite
	histories map[string]*dialect.Table // the history tables declared to SQLite

	bigIntegers      bool            // integers may have more than 64 bits
	words            map[string]bool // names in the script, in lower case
	exceptionColumns []*exceptionColumn
	inViews          Row           // the warnings of the views in Postgres' dialect that the current statement has read
	read             []columnsRead // the columns that the current statement has read
	needsRetry       bool          // the attempt has found an assumption to be false
	failed           error         // the first error that a callback returned to SQLite

	attempt
}

// attempt holds the state of one run of a query. [Session.answer] may run a query several times.
type attempt struct {
	query       *dialect.Query
	plans       []*plan              // indexed by the IdxNum given to SQLite
	cursors     map[*rowsCursor]bool // the open cursors
	hashBytes   int
	medianBytes int64
	routines    []builtin.ContractFunction // indexed by dialect.Routine.Number
	leftSteps   int64                      // the remaining step budget for routines
}

// endAttempt frees the resources of one attempt at running a query, even if SQLite crashed during that
// attempt.
func (s *Session) endAttempt() {
	for c := range s.cursors {
		c.stop()
	}
	s.attempt = attempt{cursors: map[*rowsCursor]bool{}, leftSteps: s.steps}
}

// tableRef is a table as a statement names it.
type tableRef struct {
	name, revision string
	revisionVaries bool
}

// newSession returns a session for a script in which the given lower-case names occur. ctx applies to the
// whole session.
func (e Engine) newSession(ctx context.Context, names map[string]bool) *Session {
	e.steps, e.valueBytes = cmp.Or(e.steps, builtin.StatementSteps), cmp.Or(e.valueBytes, min(valueBytes, int(e.MemoryBytes)))
	s := &Session{
		Engine: e, reader: e.Source.Reader(), tables: map[tableRef]*rowsTable{},
		histories: map[string]*dialect.Table{}, words: names,
	}
	s.ctx, s.quotes = query.WithQuoteLog(ctx)
	s.catalog = builtin.NewCatalog(s.ctx, e.Source, s.reader, e.DescribeView)
	s.endAttempt()
	return s
}

func (s *Session) open() error {
	if s.conn != nil {
		return nil
	}
	conn, err := sqlite3.OpenContext(sqlite3.WithMaxMemory(s.ctx, 2*s.MemoryBytes), ":memory:")
	if err != nil {
		return err
	}
	s.conn = conn
	conn.Limit(sqlite3.LIMIT_LENGTH, s.valueBytes)
	conn.Limit(sqlite3.LIMIT_ATTACHED, 0)
	conn.Limit(sqlite3.LIMIT_WORKER_THREADS, 0)
	conn.Limit(sqlite3.LIMIT_TRIGGER_DEPTH, 0)
	err = conn.Exec("PRAGMA temp_store = MEMORY")
	if err == nil {
		_, err = conn.Config(sqlite3.DBCONFIG_DEFENSIVE, true)
	}
	if err == nil {
		_, err = conn.Config(sqlite3.DBCONFIG_DQS_DML, false) // "x" is always a name, never a string
	}
	if err == nil {
		err = s.register()
	}
	if err == nil {
		err = conn.SetAuthorizer(authorise)
	}
	conn.SetInterrupt(s.ctx)
	return err
}

// Close ends the session.
func (s *Session) Close() {
	if s.conn == nil {
		return
	}
	defer func() { _ = recover() }() // closing may run out of memory too
	for _, st := range s.calls {
		_ = st.Close()
	}
	_ = s.conn.Close()
}

// authorise lets a statement read the declared tables and call functions, and denies everything else.
func authorise(action sqlite3.AuthorizerActionCode, name, function, _, _ string) sqlite3.AuthorizerReturnCode {
	switch action {
	case sqlite3.AUTH_SELECT, sqlite3.AUTH_RECURSIVE:
		return sqlite3.AUTH_OK
	case sqlite3.AUTH_FUNCTION:
		if function != "load_extension" {
			return sqlite3.AUTH_OK
		}
	case sqlite3.AUTH_READ:
		if !strings.HasPrefix(strings.ToLower(name), "sqlite_") {
			return sqlite3.AUTH_OK
		}
	}
	return sqlite3.AUTH_DENY
}

// fail records an error that a callback returns to SQLite, which would keep only its text. It returns err,
// which may be nil.
func (s *Session) fail(err error) error {
	s.failed = cmp.Or(s.failed, err)
	return err
}

// retryWithInferredTypes ends an attempt, and makes the next one derive the types of a table's columns from
// their values.
func (s *Session) retryWithInferredTypes(of builtin.Misfit) error {
	s.needsRetry, s.bigIntegers, s.catalog.Misfits[of] = true, true, true
	clear(s.tables)
	return errRetry
}

// Table implements dialect.Catalogue.
func (s *Session) Table(name, revision string, each bool) (*dialect.Table, error) {
	ref := tableRef{name, s.Source.Revision(revision), each}
	if t := s.tables[ref]; t != nil {
		return t.describe(), nil
	}
	t, err := s.newTable(ref)
	if errors.Is(err, query.ErrNoTable) {
		return s.findView(ref, err)
	}
	if err != nil {
		return nil, err
	}
	t.module = "t" + strconv.Itoa(s.modules)
	s.tables[ref] = t
	s.modules++

	connect := func(db *sqlite3.Conn, _, _, _ string, _ ...string) (*rowsTable, error) {
		return t, db.DeclareVTab(t.declaration())
	}
	return t.describe(), sqlite3.CreateModule(s.conn, t.module, nil, connect) //nolint:staticcheck // its method wants a later Go
}
