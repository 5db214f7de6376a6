// Package catalogexec executes queries about Postgres' catalog, with the types, arrays and functions of
// Postgres.
//
// SQLite, which answers all other queries, has no arrays, no LATERAL and no set-returning functions, and does
// not report the types of results. Tools need all of these, and the catalog is small, so a query is compiled
// to closures over rows in memory, with hash joins for equalities.
//
// The package reads no table of a repository and does no date arithmetic. An unsupported feature is an error
// that names it.
package catalogexec

import (
	"cmp"
	"context"

	"aergo/sql/pgparse"
)

// Catalog is what queries can name. Its errors end the query.
type Catalog interface {
	// Relation returns the columns of a table, and a function that makes its rows.
	Relation(schema, name string) (columns []Column, rows func() [][]any, err error)
	// Function returns a function that this package does not have itself.
	Function(name string) (Function, bool)
	// Name returns how a value of a type such as regclass is shown, and OID the value that is shown so.
	Name(t Type, oid int64) string
	OID(t Type, name string) (int64, error)
}

// Column is a column of a table or of a result.
type Column struct {
	Name   string
	Type   Type
	Fields []Column // of a record
	// IsSystem says that the column can be named but is not part of a star.
	IsSystem bool
}

// Query is a query that is ready to run once.
type Query struct {
	Columns []Column
	Params  []Type // what the query makes of $1, $2 and so on

	in     *compiler
	result *relation
}

const (
	usualBytes   = 256 << 20 // that a query may make, if nobody says
	maxTextBytes = 16 << 20  // of what a function makes of several texts

	maxPatternBytes = 256 << 10 // of a regular expression, whose compiled form is far larger
)

// compiler turns a query into closures, and holds what they share while they run. At the first error both
// panic, for pgparse.Catch.
type compiler struct {
	ctx       context.Context
	catalog   Catalog
	functions map[string]Function

	params []Type
	args   []any

	frames    int      // made so far
	touched   []*frame // by the expressions that are being compiled
	leftBytes int64
	steps     int
}

// Compile checks a query and infers its types. ctx also bounds Run. maxBytes bounds the total that both
// allocate; 0 means 256 MiB.
func Compile(ctx context.Context, st *pgparse.Statement, catalog Catalog, maxBytes int64) (q *Query, err error) {
	defer pgparse.Catch(&err)

	c := &compiler{ctx: ctx, catalog: catalog, functions: functions(), params: make([]Type, st.Params)}
	c.leftBytes = cmp.Or(maxBytes, usualBytes)
	result := c.query(st.Query, &scope{})
	for i, t := range c.params {
		if t == 0 {
			c.params[i] = Text
		}
	}
	return &Query{Columns: defaultColumnsToText(result.columns), Params: c.params, in: c, result: result}, nil
}

// Run returns the rows of the answer. Values are nil, bool, int64, decimal.Number, string, Array and Record.
// An argument may be a string whatever the type of its parameter is.
func (q *Query) Run(args []any) (rows [][]any, err error) {
	defer func() {
		if q.in.ctx.Err() != nil {
			rows, err = nil, q.in.ctx.Err()
		}
	}()
	defer pgparse.Catch(&err)

	if len(args) < len(q.Params) {
		return nil, pgparse.Errorf(pgparse.CodeNoParameter, "there is no parameter $%d", len(args)+1)
	}
	for i, t := range q.Params {
		q.in.args = append(q.in.args, q.in.argument(args[i], t))
	}
	return q.result.rows(), nil
}

// Show returns a value that is not nil as Postgres writes it.
func (q *Query) Show(v any, t Type) string { return q.in.show(v, t) }

// checkCanceled is called in every loop, and ends a query whose context is done.
func (c *compiler) checkCanceled() {
	if c.steps++; c.steps%1024 == 0 && c.ctx.Err() != nil {
		panic(pgparse.Errorf(pgparse.CodeLimit, "the query was canceled")) // Run says why
	}
}

// spend counts bytes against what the query may make.
func (c *compiler) spend(bytes int) {
	c.checkCanceled()
	if c.leftBytes -= int64(bytes); c.leftBytes < 0 {
		panic(tooLarge())
	}
}

func tooLarge() *pgparse.Error {
	return pgparse.Errorf(pgparse.CodeLimit, "the catalog query needs too much memory")
}

// estimateBytes is roughly how many bytes values take.
func estimateBytes(values ...any) int {
	n := 16 * len(values)
	for _, v := range values {
		switch v := v.(type) {
		case string:
			n += len(v)
		case Array:
			n += estimateBytes(v.Elements...)
		case Record:
			n += estimateBytes(v...)
		}
	}
	return n
}

// check ends the query with an error of the catalog's.
func check(err error) {
	if e, ok := err.(*pgparse.Error); ok { //nolint:errorlint // any other keeps its words
		panic(e)
	} else if err != nil {
		panic(pgparse.Errorf(pgparse.CodeInvalidArgument, "%v", err))
	}
}
