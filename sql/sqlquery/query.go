package sqlquery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/internal/lists"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
)

var (
	// ErrStatement is wrapped by errors about statements that are invalid or cannot be answered.
	ErrStatement = dialect.ErrStatement
	// ErrLimit is wrapped by errors about queries that exceed a limit.
	ErrLimit = dialect.ErrLimit
)

// Engine answers queries in aergo's dialect.
type Engine struct {
	Source      builtin.Source
	MemoryBytes int64 // for SQLite, with the same amount again for sorting and grouping
	// PostgresView returns the rows of a view as evaluated in Postgres' dialect. It adds the warnings about
	// the rows that are read to warnings.
	PostgresView func(ctx context.Context, v builtin.StoredView, revision string, warnings *Row) (*builtin.Table, error)

	valueBytes int   // the maximum size of a value or a row in SQLite; 0 for the default
	steps      int64 // the step budget for contract functions per statement; 0 for the default
}

// Query answers the statements of a script in order. It checks all of them before it runs the first.
func (e Engine) Query(ctx context.Context, req Request, fn func(Row) error) error {
	script, words, err := dialect.Parse(req.SQL)
	switch {
	case err != nil:
		return err
	case e.Source.Scope != nil && len(script) != 1:
		return dialect.ErrorAt(req.SQL, 0, "send a single SELECT", "there are %d statements", len(script))
	case len(req.Params) > 0:
		return dialect.ErrorAt("", 0, "leave out --dialect aergo", "aergo's dialect takes no parameters")
	}
	s := e.newSession(ctx, words)
	s.reportsStale = req.Stale
	defer s.Close()
	if len(script) > 1 {
		for _, st := range script {
			if err := s.tryStatement(st, func(*sqlite3.Stmt, *dialect.Query) error { return nil }); err != nil {
				return err
			}
		}
	}
	for _, st := range script {
		err := NoteCut(fn, func(fn func(Row) error) error { return s.answer(st, fn) })
		if err == nil && req.LeftOut {
			err = s.reportLeftOut(fn)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// ReadView answers one query of a stored view. The last row has the warnings about left out and stale values,
// also if fn has stopped the query.
func (e Engine) ReadView(ctx context.Context, sql string, fn func(Row) error) error {
	script, words, err := dialect.Parse(sql)
	if err != nil {
		return err
	}
	s := e.newSession(ctx, words)
	s.reportsStale = true
	defer s.Close()

	stopped := s.answer(script[0], fn)
	warnings, err := s.takeWarnings()
	return cmp.Or(stopped, err, fn(warnings))
}

// answer calls fn with the result of a query. It first assumes that all integers fit in 64 bits and that all
// values fit their column's type, which is fast and nearly always true. If an assumption fails, answer
// retries the query without it, and skips the rows that fn has already received.
func (s *Session) answer(st *dialect.Statement, fn func(Row) error) error {
	p := &progress{fn: fn}
	for {
		err := s.tryStatement(st, func(prepared *sqlite3.Stmt, q *dialect.Query) error { return s.run(prepared, q, p) })
		if !s.needsRetry {
			return err
		}
		s.needsRetry = false
	}
}

// kindsOf returns the kinds of the result columns. They are all unknown if SQLite finds a different number of
// columns than package dialect.
func kindsOf(prepared *sqlite3.Stmt, q *dialect.Query) []dialect.Kind {
	if len(q.Columns) != prepared.ColumnCount() {
		return make([]dialect.Kind, prepared.ColumnCount())
	}
	return lists.Map(q.Columns, func(c dialect.Column) dialect.Kind { return c.Kind })
}

// tryStatement makes one attempt at a statement: it prepares it, and calls use with it.
func (s *Session) tryStatement(st *dialect.Statement, use func(*sqlite3.Stmt, *dialect.Query) error) (err error) {
	var prepared *sqlite3.Stmt
	defer s.endAttempt()
	defer func() {
		if r := recover(); r != nil {
			err = s.recoverPanic(prepared, r)
		}
	}()
	if err := s.open(); err != nil {
		return err
	}
	q, err := st.Write(s, s.bigIntegers)
	if err != nil {
		return err
	}

	s.query, s.failed = q, nil
	if prepared, _, err = s.conn.Prepare(q.Text); err != nil {
		return s.translateError(q, err)
	}
	err = use(prepared, q)
	_ = prepared.Close() // only repeats the error of Step
	return err
}

// recoverPanic converts a panic during a statement to an error, and closes the SQLite connection, which has
// usually run out of memory.
func (s *Session) recoverPanic(st *sqlite3.Stmt, cause any) error {
	func() {
		defer func() { _ = recover() }()
		_ = st.Close()
	}()
	s.Close()
	s.conn = nil
	if text := fmt.Sprint(cause); !strings.Contains(text, "out of memory") {
		return fmt.Errorf("sqlite: %s", text)
	}
	return fmt.Errorf("%w: it needs more than %d MB of memory", ErrLimit, s.MemoryBytes>>20)
}

// errRetry ends an attempt at a query. Session.needsRetry is set along with it.
var errRetry = errors.New("exceptions or integers of more than 64 bits")

// run passes the rows of a statement on to the caller.
func (s *Session) run(st *sqlite3.Stmt, q *dialect.Query, p *progress) error {
	kinds := kindsOf(st, q)
	if p.columns == nil {
		for i, kind := range kinds {
			p.columns = append(p.columns, Column{Name: st.ColumnName(i), Type: typeOf(kind)})
		}
	}

	err := s.readRows(st, q, kinds, p)
	if errors.Is(err, errDifferentRows) {
		return q.ErrorAt(0, "add ORDER BY", "found %v after some rows had already been returned", errRetry)
	}
	return err
}

// readRows steps through the rows of a statement, whose columns have the given kinds, and passes them to p.
func (s *Session) readRows(st *sqlite3.Stmt, q *dialect.Query, kinds []dialect.Kind, p *progress) error {
	p.begin(q.HasSeveralTables())
	var cells []byte
	ends := make([]int, len(kinds))
	for st.Step() {
		cells = cells[:0]
		for i, kind := range kinds {
			cells = appendCell(cells, st, i, kind)
			ends[i] = len(cells)
		}
		if err := p.add(cells, ends); err != nil {
			return err
		}
	}

	if err := st.Err(); err != nil {
		return s.translateError(q, err)
	}
	return p.end()
}
