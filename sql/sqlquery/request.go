package sqlquery

import (
	"slices"

	"aergo/ops/query"
	"aergo/sql/dialect"
	"aergo/sql/param"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/value"
)

// MaxBytes bounds the size of a script.
const MaxBytes = dialect.MaxScriptBytes

// Request holds SQL statements to run, with their parameters and options.
type Request struct {
	SQL string // statements with semicolons between them
	At  string // the revision for tables without AS OF; empty includes uncommitted changes
	// Dialect is "postgres" or "aergo". The default is "postgres".
	Dialect string `json:",omitempty"`
	// Params holds the values of $1 and :id in the script. Every parameter must be used.
	Params []param.Param `json:",omitempty"`
	// LeftOut requests a final row after each result that has skipped values which do not fit their column's
	// type; see Row.LeftOut.
	LeftOut bool `json:",omitempty"`
	// Stale extends LeftOut. If both are set, a result also ends with an extra row of notices if the
	// statement has read out-of-date formula results, or has read another ledger's tables without a proof;
	// see Row.Stale and Row.Unproven.
	Stale bool `json:",omitempty"`
}

// Column is a column of an answer.
type Column struct {
	Name string
	Type value.Type // TypeAny if the type is not known in advance
}

// Row is a row of an answer. The first row of each statement has the columns and no values. A statement
// that fails before its first result returns no row at all.
type Row struct {
	Columns []Column
	Values  [][]byte // encoded as in table/value, including null and records; valid until the next row
	// LeftOut lists the values that a statement has skipped because they do not fit their column's type. A
	// row with this field has no Values, and is sent only if the request asks for it.
	LeftOut []table.Exceptions `json:",omitempty"`
	// Stale lists the columns that the statement has read and that hold out-of-date formula results. It is
	// sent in the same result row as LeftOut.
	Stale []derived.Stale `json:",omitempty"`
	// Unproven lists the statement's reads of tables that are quoted from another ledger, if no proof shows
	// that the rows read match that ledger. A contract function could not have made these reads. The list is
	// sent in the same result row as LeftOut.
	Unproven []query.UnprovenRead `json:",omitempty"`
}

// HasWarnings reports whether r carries warnings about the query's result, in its fields LeftOut, Stale or
// Unproven.
func (r Row) HasWarnings() bool { return len(r.LeftOut)+len(r.Stale)+len(r.Unproven) > 0 }

// AddWarnings adds the fields LeftOut and Stale of other to r, except for columns that r has already.
func (r *Row) AddWarnings(other Row) {
	for _, e := range other.LeftOut {
		if !slices.ContainsFunc(r.LeftOut, func(o table.Exceptions) bool { return o.Table == e.Table && o.Column == e.Column }) {
			r.LeftOut = append(r.LeftOut, e)
		}
	}
	for _, e := range other.Stale {
		if !slices.ContainsFunc(r.Stale, func(o derived.Stale) bool { return o.Table == e.Table && o.Column == e.Column }) {
			r.Stale = append(r.Stale, e)
		}
	}
}
