package sqlquery

import (
	"context"

	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/repo/ref"
	"aergo/sql/dialect"
	"aergo/sql/param"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/value"
)

// Source is what queries need from a repository. Revisions are written as in package repo; the empty one
// includes pending changes.
type Source interface {
	Reader() *query.Reader
	Tables(ctx context.Context, at string) ([]query.Table, error)
	SearchLog(ctx context.Context, req query.LogRequest, fn func(query.Block) error) error
	Diff(ctx context.Context, from, to, tableName string, fn func(query.Difference) error) error
	History(ctx context.Context, tableName, key, at string, fn func(query.Change) error) error
	Blame(ctx context.Context, tableName, key, at string) ([]query.FieldBlame, error)
	Excluded(ctx context.Context, rev string, fn func(exchange.Exclusion) error) error
	OpenCells(ctx context.Context, req explain.OpenCellsRequest, fn func(exchange.OpenCell) error) error
	Branches(ctx context.Context) (all []ref.Branch, current ref.Name, err error)
	Tags(ctx context.Context) ([]ref.Tag, error)
	// PostgresView returns the rows that a view has by the rules of Postgres, or nil if it is invalid there.
	PostgresView(ctx context.Context, req ViewRequest) (*Builtin, error)
}

// ViewRequest names a view to read.
type ViewRequest struct {
	Source         Source // of its tables, with the limits of the query that reads it
	Name, Revision string
	MemoryBytes    int64
}

// MaxBytes bounds the size of a script.
const MaxBytes = dialect.MaxScriptBytes

// Request is a script to answer.
type Request struct {
	SQL string // statements with semicolons between them
	At  string // revision of the tables that state none; the empty one includes what is pending
	// Params are the values of :id, $1 and ? in the script. Each has to be used.
	Params []param.Param `json:",omitempty"`
	// LeftOut asks for a last row after each answer that has left out exceptions: see Row.LeftOut.
	LeftOut bool `json:",omitempty"`
	// Stale, with LeftOut, also asks for that row if the answer has read stale results or unproven
	// quotes: see Row.Stale and Row.Unproven.
	Stale bool `json:",omitempty"`
}

// Column is a column of an answer.
type Column struct {
	Name string
	Type value.Type // any if that is not known beforehand
}

// Row is a row of an answer. The first row of each statement has the columns and no values. A statement
// that fails before its first result returns no row at all.
type Row struct {
	Columns []Column
	Values  [][]byte // encoded (see table/value), null and records among them; valid until the next row
	// LeftOut lists the exceptions that a statement has left out. Such a row has no values, and comes
	// only if the request asks for it.
	LeftOut []table.Exceptions `json:",omitempty"`
	// Stale lists, in the same row, the columns that the statement has read and that have stale results of
	// formulas.
	Stale []derived.Stale `json:",omitempty"`
	// Unproven lists, in the same row, the quoted tables that the statement has read as no function could.
	Unproven []query.UnprovenRead `json:",omitempty"`
}

// HasWarnings reports whether r is the row with LeftOut, Stale and Unproven.
func (r Row) HasWarnings() bool { return len(r.LeftOut)+len(r.Stale)+len(r.Unproven) > 0 }
