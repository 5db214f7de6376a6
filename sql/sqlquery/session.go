package sqlquery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"
	"github.com/ncruces/go-sqlite3/vfs"

	"aergo/ops/index"
	"aergo/ops/query"
	"aergo/sql/dialect"
	"aergo/table/value"
)

// limits bound what a script may take.
type limits struct {
	memoryBytes int64  // for SQLite, and as much again for what it sorts and groups
	valueBytes  int    // of a value or a row on its way through SQLite
	steps       int64  // of the functions of contracts in a statement; 0 for the usual ones
	minJoinRows uint64 // replaces minBatchJoinRows unless it is 0
}

const (
	memoryBytes = 512 << 20
	valueBytes  = value.MaxLongBytes + 1<<10
	maxColumns  = 1_900 // of a table in SQLite, which takes 2,000
)

// limitsOf returns the usual limits for a memory bound.
func limitsOf(memoryBytes int64) limits {
	return limits{memoryBytes: memoryBytes, valueBytes: min(valueBytes, int(memoryBytes))}
}

// Session answers queries one at a time, about a state that may change between them. It is an SQLite that
// knows the tables of a repository, and implements dialect.Catalogue. It is for one goroutine.
type Session struct {
	// ReportsStale makes ReportLeftOut report stale results of formulas and unproven reads too.
	ReportsStale bool

	limits
	ctx    context.Context
	source Source
	at     string
	reader *query.Reader
	quotes *query.QuoteLog
	conn   *sqlite3.Conn
	files  string // names its scratch

	tables    map[tableRef]*rowsTable
	modules   map[string]*rowsTable     // by the names that SQLite knows them by
	histories map[string]*dialect.Table // those that SQLite knows

	wide    bool               // integers may have more than 64 bits
	words   map[string]bool    // names in the script, in lower case
	misfits map[string]bool    // tables with such, or with other values that do not fit their columns
	odd     []*exceptionColumn // columns with exceptions
	read    []columnsRead      // by the statement at hand
	again   bool               // an attempt has found out one of these
	failed  error              // of ours, below SQLite

	indexes         index.Finder
	rowByRow        map[string]bool // tables whose rows the statement at hand cannot have added up
	avoidsBatchJoin bool            // the statement at hand has met an irregular value in a batch join
	attempt
}

// attempt is what one attempt at an answer has.
type attempt struct {
	query       *dialect.Query
	narrowed    int                  // tables that Narrow has made
	plans       []*plan              // by the numbers that SQLite knows them by
	cursors     map[*rowsCursor]bool // that are open
	hashBytes   int
	medianBytes int64
	routines    []ContractFunction // by their numbers
	leftSteps   int64              // for these
}

func (l limits) newAttempt() attempt {
	return attempt{cursors: map[*rowsCursor]bool{}, leftSteps: l.steps}
}

// endAttempt frees what an attempt holds, even if SQLite has crashed during it.
func (s *Session) endAttempt() {
	for c := range s.cursors {
		c.stop()
	}
	s.attempt = s.newAttempt()
}

// tableRef is a table as a statement names it.
type tableRef struct {
	name, revision string
	each           bool
}

// NewSession returns a session for a script that has these names, in lower case. ctx bounds all of it.
func NewSession(ctx context.Context, source Source, names map[string]bool) *Session {
	return newSession(ctx, limitsOf(memoryBytes), source, "", names)
}

func newSession(ctx context.Context, most limits, source Source, at string, names map[string]bool) *Session {
	most.steps = cmp.Or(most.steps, StatementSteps)
	most.minJoinRows = cmp.Or(most.minJoinRows, minBatchJoinRows)
	ctx, quotes := query.WithQuoteLog(ctx)
	return &Session{
		ctx: ctx, limits: most, source: source, at: at, reader: source.Reader(), quotes: quotes,
		tables: map[tableRef]*rowsTable{}, modules: map[string]*rowsTable{},
		histories: map[string]*dialect.Table{}, words: names, misfits: map[string]bool{}, rowByRow: map[string]bool{},
		attempt: most.newAttempt(),
	}
}

func (s *Session) open() error {
	if s.conn != nil {
		return nil
	}
	s.files = fmt.Sprintf("query-%p", s)
	vfs.Register(s.files, &scratchVFS{leftBytes: s.memoryBytes})
	conn, err := sqlite3.OpenContext(sqlite3.WithMaxMemory(s.ctx, s.memoryBytes), "file:query?mode=memory&vfs="+s.files)
	if err != nil {
		return err
	}
	s.conn = conn
	conn.Limit(sqlite3.LIMIT_LENGTH, s.valueBytes)
	conn.Limit(sqlite3.LIMIT_ATTACHED, 0)
	conn.Limit(sqlite3.LIMIT_WORKER_THREADS, 0)
	conn.Limit(sqlite3.LIMIT_TRIGGER_DEPTH, 0)
	for _, c := range []struct {
		option sqlite3.DBConfig
		on     bool
	}{{sqlite3.DBCONFIG_DEFENSIVE, true}, {sqlite3.DBCONFIG_DQS_DML, false}} { // "x" is a name, and never a text
		if err == nil {
			_, err = conn.Config(c.option, c.on)
		}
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
	vfs.Unregister(s.files)
	s.indexes.Close()
	if s.conn == nil {
		return
	}
	defer func() { _ = recover() }() // it may be out of memory for that, too
	_ = s.conn.Close()
}

// authorise lets a statement read what it is shown, and do nothing else.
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

// fail records an error of ours, since SQLite keeps only its text.
func (s *Session) fail(err error) error {
	if s.failed == nil {
		s.failed = err
	}
	return err
}

// retryWithInferredTypes ends an attempt, and makes the next one derive the types of a table's columns from
// their values.
func (s *Session) retryWithInferredTypes(what string) error {
	s.again, s.wide, s.misfits[what] = true, true, true
	clear(s.tables)
	return errAgain
}

// Table implements dialect.Catalogue.
func (s *Session) Table(name, revision string, each bool) (*dialect.Table, error) {
	ref := tableRef{name, s.revision(revision), each}
	if t := s.tables[ref]; t != nil {
		return t.describe(), nil
	}
	t, err := s.newTable(ref)
	if errors.Is(err, query.ErrNoTable) {
		return s.fallBackToView(ref, err)
	}
	if err != nil {
		return nil, err
	}
	t.module = "t" + strconv.Itoa(len(s.modules))
	s.tables[ref], s.modules[t.module] = t, t
	return t.describe(), s.declare(t)
}

// declare makes a table known to SQLite, instead of one that had its name.
func (s *Session) declare(t *rowsTable) error {
	connect := func(db *sqlite3.Conn, _, _, _ string, _ ...string) (*rowsTable, error) {
		return t, db.DeclareVTab(t.declaration())
	}
	return sqlite3.CreateModule(s.conn, t.module, nil, connect) //nolint:staticcheck // its method wants a later Go
}

// Function implements dialect.Catalogue.
func (s *Session) Function(name string) (*dialect.Table, error) {
	if name == "json_each" || name == "json_tree" {
		return jsonTable(name), nil
	}
	if t := s.histories[name]; t != nil {
		return t, nil
	}
	for _, h := range s.allHistories() {
		if h.name == name {
			err := s.declareHistory(h)
			return s.histories[name], err
		}
	}
	return nil, nil
}

// declareHistory makes a table known to SQLite and to Function.
func (s *Session) declareHistory(h *historyTable) error {
	connect := func(db *sqlite3.Conn, _, _, _ string, _ ...string) (*historyTable, error) {
		return h, db.DeclareVTab(h.declaration())
	}
	err := sqlite3.CreateModule(s.conn, h.name, nil, connect) //nolint:staticcheck // as in declare
	if err == nil {
		s.histories[h.name] = &dialect.Table{Name: h.name, Columns: h.columns, Takes: true}
	}
	return err
}

// jsonTable describes SQLite's tables of the elements of JSON.
func jsonTable(name string) *dialect.Table {
	t := &dialect.Table{Name: name, Takes: true}
	for _, c := range [...]string{"key", "value", "type", "atom", "id", "parent", "fullkey", "path"} {
		t.Columns = append(t.Columns, dialect.Column{Name: c})
	}
	return t
}

// Count implements dialect.Catalogue.
func (s *Session) Count(described *dialect.Table, all []dialect.Condition) (n uint64, known bool, err error) {
	t := s.modules[described.Name]
	if t == nil || t.ref.each {
		return 0, false, nil
	}
	from, to, known := t.keysOf(all)
	if !known || t.rows.CheckQuotes(s.ctx, from, to) != nil { // the search reports the refusal
		return 0, false, nil
	}
	n, err = t.rows.Count(s.ctx, from, to)
	return n, err == nil, err
}
