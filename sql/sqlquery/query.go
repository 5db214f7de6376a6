package sqlquery

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
)

var (
	// ErrStatement is wrapped by errors about statements that are invalid or cannot be answered.
	ErrStatement = dialect.ErrStatement
	// ErrLimit is wrapped by errors about queries that exceed a limit.
	ErrLimit = dialect.ErrLimit
)

// Query answers the statements of a script in order. It checks all of them before it runs the first.
func Query(ctx context.Context, source Source, req Request, fn func(Row) error) error {
	return queryWithLimits(ctx, limitsOf(memoryBytes), source, req, fn)
}

func queryWithLimits(ctx context.Context, lim limits, source Source, req Request, fn func(Row) error) error {
	if err := CheckDialect(req.Dialect); err != nil {
		return err
	}
	script, words, err := dialect.Parse(req.SQL)
	if err != nil {
		return err
	}
	if len(req.Params) > 0 {
		return dialect.ErrorAt("", 0, "leave out --dialect aergo", "aergo's dialect takes no parameters")
	}
	s := newSession(ctx, lim, source, req.At, words)
	s.ReportsStale = req.Stale
	defer s.Close()
	if len(script) > 1 {
		for _, st := range script {
			if _, err := s.Describe(st); err != nil {
				return err
			}
		}
	}
	for _, st := range script {
		err := NoteCut(fn, func(fn func(Row) error) error { return s.Answer(st, fn) })
		if err == nil && req.LeftOut {
			err = s.ReportLeftOut(fn)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Answer calls fn with the result of a query. It first assumes that all integers fit in 64 bits and that all
// values fit their column's type, which is fast and nearly always true. If an assumption fails, Answer
// retries the query without it, and skips the rows that fn has already received.
func (s *Session) Answer(st *dialect.Statement, fn func(Row) error) error {
	p := &progress{fn: fn}
	defer clear(s.rowByRow)
	for {
		err := s.tryStatement(st, func(prepared *sqlite3.Stmt, q *dialect.Query) error { return s.run(prepared, q, p) })
		if !s.needsRetry {
			return err
		}
		s.needsRetry = false
	}
}

// Describe returns the columns of the answer to a query without running it.
func (s *Session) Describe(st *dialect.Statement) (columns []Column, err error) {
	err = s.tryStatement(st, func(prepared *sqlite3.Stmt, q *dialect.Query) error {
		for i, kind := range kindsOf(prepared, q) {
			columns = append(columns, Column{Name: prepared.ColumnName(i), Type: TypeOf(kind)})
		}
		return nil
	})
	return columns, err
}

// kindsOf returns the kinds of the result columns. They are all unknown if SQLite finds a different number of
// columns than package dialect.
func kindsOf(prepared *sqlite3.Stmt, q *dialect.Query) []dialect.Kind {
	kinds := make([]dialect.Kind, prepared.ColumnCount())
	if len(q.Columns) == len(kinds) {
		for i, c := range q.Columns {
			kinds[i] = c.Kind
		}
	}
	return kinds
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
	return fmt.Errorf("%w: it needs more than %d MB of memory", ErrLimit, s.memoryBytes>>20)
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
