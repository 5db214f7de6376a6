// Package catalog prepares the statements of a Postgres client. It answers queries about pg_catalog or
// information_schema itself, from the tables that the connection may read, with their columns, keys, rules
// and indexes. It translates any other statement into aergo's SQL.
//
// The catalog is that of Postgres 15 with one schema, public, and one role, the user. It is built anew for
// each query, and only as far as the query needs it. It stores nothing in a repository and is read-only. No
// query is recognized by its text.
package catalog

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/ops/query"
	"aergo/server/postgres/catalogexec"
	"aergo/server/postgres/translate"
	"aergo/server/postgres/wiretype"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/sqlquery"
	"aergo/table"
)

// Session is what the catalog knows of a connection. Its functions see what the connection sees: with its
// rights, at its revision, with what it has written.
type Session struct {
	User, Database string
	PID            uint32
	ReadOnly       bool
	// MemoryBytes bounds what a query about the catalog makes on its way. 0 stands for 256 MiB.
	MemoryBytes int64
	// Databases returns those that the user may open. If it is nil, there is only this one.
	Databases func(ctx context.Context) ([]string, error)

	Setting    func(name string) (string, bool)
	Settings   func() map[string]string
	SetSetting func(name, value string, local bool) error

	Tables func(ctx context.Context) ([]query.Table, error)
	Schema func(ctx context.Context, table string) (*table.Schema, error)
	Query  func(ctx context.Context, sql string, fn func(sqlquery.Row) error) error // in aergo's SQL
}

// Catalog serves one connection, in one goroutine.
type Catalog struct {
	session Session
	system  []*relation // nil until a query needs them
}

// New returns the catalog of a connection. It reads nothing yet.
func New(s Session) *Catalog { return &Catalog{session: s} }

// Statement is a prepared statement.
type Statement struct {
	// Own says that Run answers it. Else SQL is the statement in aergo's SQL, with the same parameters.
	Own bool
	SQL string
	// Columns and Params are complete if the statement is Own. Else they have the types that its casts state
	// and 0 for the others, and Columns have no names and may be missing.
	Columns []Column
	Params  []wiretype.OID

	source string // of a statement that is Own; its tree would take fifty times as much
}

// Column is a column of an answer.
type Column struct {
	Name string
	Type wiretype.OID
}

// Prepare parses one statement. Text that is not in the syntax of Postgres may be in aergo's, and is
// returned unchanged. Errors about the statement are of type *pgparse.Error.
func (c *Catalog) Prepare(ctx context.Context, sql string) (*Statement, error) {
	d := c.newDatabase(ctx)
	if batches := lexer.Postgres.Outline(sql, 0).Batches; batches != nil {
		return d.translateBatches(sql, batches)
	}

	parsed, err := pgparse.Parse(sql)
	if hasCode(err, pgparse.CodeSyntax) && !pgparse.LooksLikePostgres(sql) {
		return &Statement{SQL: sql}, nil
	} else if err != nil {
		return nil, err
	}

	if !slices.ContainsFunc(parsed.Tables, d.isSystem) {
		st, err := d.translate(parsed)
		if parsed.Query == nil || parsed.Tables != nil || !hasCode(err, pgparse.CodeUnsupported) {
			return st, err
		}
		// A query without tables may need arrays, or functions of the catalog.
	}
	if parsed.Query == nil {
		return nil, errCatalogInChange()
	}

	q, err := catalogexec.Compile(ctx, parsed, d, c.session.MemoryBytes)
	if err != nil {
		return nil, err
	}
	st := &Statement{Own: true, source: sql}
	for _, column := range q.Columns {
		st.Columns = append(st.Columns, Column{column.Name, wireType(column.Type)})
	}
	for _, t := range q.Params {
		st.Params = append(st.Params, wireType(t))
	}
	return st, nil
}

func errCatalogInChange() error {
	return pgparse.Unsupported("reading the catalog in a statement that changes data")
}

// translateBatches translates a long INSERT. It translates an INSERT for each batch of rows, and joins the
// rows again, so that it never holds the tree of the whole statement.
func (d *database) translateBatches(sql string, batches []lexer.Span) (*Statement, error) {
	var st *Statement
	var text strings.Builder
	text.Grow(len(sql))
	head := sql[:batches[0].From]
	for i, batch := range batches {
		if i == len(batches)-1 {
			batch.To = len(sql) // with ON CONFLICT and RETURNING
		}
		part := head + sql[batch.From:batch.To]
		parsed, err := pgparse.Parse(part)
		switch {
		case hasCode(err, pgparse.CodeSyntax) && !pgparse.LooksLikePostgres(part):
			return &Statement{SQL: sql}, nil
		case err != nil:
			return nil, err
		case slices.ContainsFunc(parsed.Tables, d.isSystem):
			return nil, errCatalogInChange()
		}
		if st, err = d.translate(parsed); err != nil {
			return nil, err
		}

		rowsAt := 0
		if i > 0 {
			rowsAt = lexer.SQLite.Outline(st.SQL, 0).RowsAt
			text.WriteByte(',')
		}
		if text.Len()+len(st.SQL)-rowsAt > pgparse.MaxBytes {
			err := pgparse.Errorf(pgparse.CodeLimit, "the statement exceeds %d MiB after translation to aergo's SQL", pgparse.MaxBytes>>20)
			return nil, err.WithHint("insert fewer rows at a time, or use COPY")
		}
		text.WriteString(st.SQL[rowsAt:])
	}
	st.SQL = text.String()
	return st, nil
}

func hasCode(err error, code string) bool {
	var e *pgparse.Error
	return errors.As(err, &e) && e.Code == code
}

// isSystem reports whether a table is meant to be one of the catalog. As in Postgres, these hide the user's
// tables of their names.
func (d *database) isSystem(s *pgparse.Source) bool {
	if s.Schema != "" {
		return s.Schema == system.name() || s.Schema == information.name()
	}
	return strings.HasPrefix(s.Name, "pg_") &&
		(findRelation(d.systemRelations(), system, s.Name) != nil || d.member(catalogexec.RegClass, public, s.Name) == 0)
}

func (d *database) translate(parsed *pgparse.Statement) (*Statement, error) {
	with := translate.Context{
		Schema:    d.schemaOf,
		IsForeign: func(name string) bool { _, ok := d.Function(name); return ok },
	}
	if parsed.Query == nil || parsed.Tables != nil {
		with.User = d.session.User
	}
	out, err := translate.Statement(parsed, with)
	if err != nil {
		return nil, err
	}

	st := &Statement{SQL: out.SQL}
	for _, t := range out.Columns {
		st.Columns = append(st.Columns, Column{Type: castWireType(t)})
	}
	for _, t := range out.Params {
		st.Params = append(st.Params, castWireType(t))
	}
	return st, nil
}

// Run answers a statement that is Own. Parameters and values are encoded (see table/value); a text is
// parsed as the type of its parameter. Values are valid until fn returns.
func (c *Catalog) Run(ctx context.Context, st *Statement, params [][]byte, fn func(values [][]byte) error) error {
	parsed, err := pgparse.Parse(st.source)
	if err != nil {
		return err
	}
	d := c.newDatabase(ctx)
	q, err := catalogexec.Compile(ctx, parsed, d, c.session.MemoryBytes)
	if err != nil {
		return err
	}

	args := make([]any, len(params))
	for i, enc := range params {
		args[i] = decodeValue(enc)
	}
	rows, err := q.Run(args)

	var answer [][][]byte
	if err == nil {
		answer, err = encodeRows(q, rows)
	}
	if d.failed != nil { // what the query has made of missing tables says nothing
		return d.failed
	}
	for i := 0; i < len(answer) && err == nil; i++ {
		err = fn(answer[i])
	}
	return err
}
