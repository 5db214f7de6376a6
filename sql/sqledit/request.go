package sqledit

import (
	"aergo/ops/edit"
	"aergo/sql/param"
)

// Request is a script to run.
type Request struct {
	SQL string
	At  string // the revision for tables without AS OF; only for queries
	// Dialect is "postgres", which is the default, or "aergo", which has only queries.
	Dialect string `json:",omitempty"`
	// Params holds the values of $1 and :id in SQL. Every parameter must be used.
	Params []param.Param `json:",omitempty"`
	// Before runs before SQL, and its results and effects are not reported. It lets a caller continue an open
	// transaction.
	Before string
	DryRun bool // discard all changes; a transaction may be left open
	// RowByRow makes a transaction of each row that is changed outside BEGIN, and not of each statement. A
	// merge may then apply a statement in part.
	RowByRow bool `json:",omitempty"`
	// LeftOut requests an extra row after each statement that has skipped values which do not fit their
	// column's type; see sqlquery.Row.
	LeftOut bool `json:",omitempty"`
	Stale   bool `json:",omitempty"` // as in sqlquery.Request
}

// Result describes the changes that a script has made.
type Result struct {
	edit.PendingSummary
	Effects []Effect `json:",omitempty"` // one per statement that is not a query, in order
}

// Effect describes the changes that a statement has made.
type Effect struct {
	Statement string   // its first words, such as UPDATE or CREATE TABLE
	Table     string   // the name of the table or view
	Rows      uint64   // the number of rows processed
	Unchanged uint64   // how many of Rows were left unchanged
	Notices   []string `json:",omitempty"` // of a definition, such as that IF EXISTS found nothing
}
