package sqlquery

import (
	"context"
	"errors"
	"maps"
	"math"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/sql/lexer"
)

// findView is called for a table that does not exist. It returns the view with the same name. If there
// is no such view, it returns the error that the caller has passed as missing.
func (s *Session) findView(ref tableRef, missing error) (*dialect.Table, error) {
	v, err := s.catalog.View(ref.name, ref.revision)
	switch {
	case err != nil:
		return nil, err
	case v.Name == "":
		return nil, missing
	}

	t := &dialect.Table{Name: v.Name, View: v.Query, Takes: ref.revisionVaries}
	switch v.Dialect {
	case builtin.PostgresDialect:
		t.View, err = s.declarePostgresView(v, ref.revision)
		return t, err
	case "":
		t.Fallback = func() (string, error) {
			text, err := s.declarePostgresView(v, ref.revision)
			if errors.As(err, new(*dialect.Error)) { // the error in the reader's dialect says more
				return "", nil
			}
			return text, err
		}
	}
	if _, names, err := dialect.Parse(v.Query); err == nil {
		maps.Copy(s.words, names)
	}
	return t, nil
}

// declarePostgresView declares a table for a view evaluated in Postgres' dialect, and returns a query for its
// rows.
func (s *Session) declarePostgresView(v builtin.StoredView, revision string) (string, error) {
	b, err := s.PostgresView(s.ctx, v, revision, &s.inViews)
	if err != nil {
		return "", err
	}

	h := &historyTable{Table: b, name: "aergo_view_" + strconv.Itoa(len(s.histories))}
	// With a LIMIT, SQLite materializes the rows for a join instead of reading them repeatedly.
	return "SELECT * FROM " + h.name + " LIMIT " + strconv.FormatInt(math.MaxInt64, 10), s.declareHistory(h)
}

// DescribeView is a [builtin.ViewDescriber].
func (e Engine) DescribeView(ctx context.Context, name, revision string) (columns []builtin.Column, err error) {
	script, words, err := dialect.Parse("SELECT * FROM " + lexer.Quote(name))
	if err != nil {
		return nil, err
	}
	e.Source.At = e.Source.Revision(revision)
	s := e.newSession(ctx, words)
	defer s.Close()

	err = s.tryStatement(script[0], func(prepared *sqlite3.Stmt, q *dialect.Query) error {
		for i, kind := range kindsOf(prepared, q) {
			if kind == dialect.Float {
				kind = dialect.Number
			}
			columns = append(columns, builtin.Column{Name: prepared.ColumnName(i), Type: typeOf(kind)})
		}
		return nil
	})
	if errors.As(err, new(*dialect.Error)) {
		return nil, nil
	}
	return columns, err
}
