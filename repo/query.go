package repo

import (
	"context"
	"slices"

	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/sql/builtin"
	"aergo/sql/pgscript"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table/derived"
)

type (
	// Batch describes a batch: either all its transactions, or only the transactions that one block includes.
	Batch = query.Batch
	// Block describes a block.
	Block = query.Block
	// Distance counts the blocks between the checked-out branch and a remote's branch of the same name.
	Distance = query.Distance
	// LogRequest selects blocks of a chain.
	LogRequest = query.LogRequest
	// Order describes a signed instruction by which someone who may write to a branch brings other people's
	// transactions into it.
	Order = query.Order
	// Difference is a row that differs between two states.
	Difference = query.Difference
	// RecordedStatement is SQL that a transaction carries, so that a merge can run it again.
	RecordedStatement = query.RecordedStatement
	// FieldDifference has the old and the new value of a field.
	FieldDifference = query.FieldDifference
	// DifferenceKind says whether a row was added, removed or changed.
	DifferenceKind = query.DifferenceKind
	// FieldBlame is a field of a row with the commit that has set its value.
	FieldBlame = query.FieldBlame
	// RowBlame is a row with the commit that last changed it.
	RowBlame = query.RowBlame
	// Commit is an entry of a history; see [Block.Commits].
	Commit = query.Commit
	// Row is a row of a table.
	Row = query.Row
	// Table is the name of a table with the number of its rows.
	Table = query.Table
	// StaleResults are the cells of a column that hold outdated results of spreadsheet formulas: the inputs
	// of the formulas have changed since they were calculated.
	StaleResults = derived.Stale
	// UnprovenRead is a read of a table that holds proven copies (quotes) of another ledger's rows. The
	// proofs do not cover the read, so its result may differ from the result in the other ledger.
	UnprovenRead = query.UnprovenRead
	// Status is the state of the branch or tag that is checked out.
	Status = query.Status
	// Position is the part of a Status that is cheap to read.
	Position = query.Position
	// Schedule is a block's Deterministic Transaction Tree: which of its transactions can run in parallel.
	Schedule = query.Schedule
	// ScheduleNode is a node of a block's transaction tree.
	ScheduleNode = query.ScheduleNode
	// ScheduleRow is a row on which some transactions of a block conflict, so that they cannot run in
	// parallel.
	ScheduleRow = query.ScheduleRow
	// HotRow is a row that one transaction writes and another reads or writes, so that their order matters.
	HotRow = query.HotRow
	// QueryRequest is a script of SELECT statements.
	QueryRequest = sqlquery.Request
	// QueryRow is a row of a query's result. The first QueryRow of each statement lists the columns.
	QueryRow = sqlquery.Row
	// QueryColumn is a column of an answer.
	QueryColumn = sqlquery.Column
	// QueryView is the part of a repository that a query may see.
	QueryView = builtin.Scope
	// ExecuteRequest is a script of SQL statements, among which some may change rows and tables.
	ExecuteRequest = sqledit.Request
	// ExecuteResult describes the changes that a script of SQL statements made.
	ExecuteResult = sqledit.Result
	// Effect describes the changes that one statement of a script made.
	Effect = sqledit.Effect
)

// MaxQueryBytes bounds a script of SELECT statements.
const MaxQueryBytes = sqlquery.MaxBytes

// The kinds of difference.
const (
	Added   = query.Added
	Removed = query.Removed
	Changed = query.Changed
)

var (
	// ErrNoTable says that a table does not exist.
	ErrNoTable = query.ErrNoTable
	// ErrNoRow says that a row does not exist.
	ErrNoRow = query.ErrNoRow
	// ErrStatement means that a statement is not a valid query, or cannot be answered.
	ErrStatement = sqlquery.ErrStatement
)

// FindCommit returns the hash by which aergo log lists a block.
func (r *Repo) FindCommit(ctx context.Context, block object.Hash) (object.Hash, error) {
	b, err := r.in.Resolve(ctx, block.String())
	if err != nil {
		return object.Hash{}, err
	}
	shown, err := r.in.FindCommit(ctx, b)
	return shown.ID, err
}

// Diff calls fn for every row that differs between two revisions, in the order of keys.
func (r *Repo) Diff(ctx context.Context, from, to, tableName string, fn func(Difference) error) error {
	return query.Diff(ctx, r.in, from, to, tableName, func(d Difference) error {
		if tableName == "" && query.IsHidden(d.Table) {
			return nil
		}
		return fn(d)
	})
}

// WholeRow returns a row with its long values read in full.
func WholeRow(ctx context.Context, from query.ValueReader, row Row) (Row, error) {
	return query.ExpandRow(ctx, from, row)
}

// WholeRows returns a function that calls fn with rows whose long values are read in full.
func WholeRows(ctx context.Context, from query.ValueReader, fn func(Row) error) func(Row) error {
	return query.ExpandRows(ctx, from, fn)
}

// WholeDifferences returns a function that calls fn with differences whose long values are read in full.
func WholeDifferences(ctx context.Context, from query.ValueReader, fn func(Difference) error) func(Difference) error {
	return query.ExpandDifferences(ctx, from, fn)
}

// Tables returns the tables at a revision, sorted by name.
func (r *Repo) Tables(ctx context.Context, at string) ([]Table, error) {
	all, err := query.Tables(ctx, r.in, at)
	return slices.DeleteFunc(all, func(t Table) bool { return query.IsHidden(t.Name) }), err
}

// Query answers SELECT statements about tables at any revision, and about their history.
func (r *Repo) Query(ctx context.Context, req QueryRequest, fn func(QueryRow) error) error {
	return pgscript.Query(ctx, builtin.Source{Repo: r.in}, req, fn)
}

// QueryWithin answers one SELECT statement about a part of the repository.
func (r *Repo) QueryWithin(ctx context.Context, view QueryView, req QueryRequest, fn func(QueryRow) error) error {
	return pgscript.Query(ctx, builtin.Source{Repo: r.in, Scope: &view}, req, fn)
}

// IsQuery reports whether a script is read-only or invalid. Such a script can be passed to Query, which waits
// for no lock.
func IsQuery(sql string) bool { return pgscript.IsQuery(sql) }

// Execute runs SQL statements. It answers the queries, and records the changes as uncommitted transactions.
// Either all changes are recorded or none.
func (r *Repo) Execute(ctx context.Context, req ExecuteRequest, fn func(QueryRow) error) (ExecuteResult, error) {
	return pgscript.Execute(ctx, r.in, req, fn)
}

// DistanceBlocks is the largest number of blocks that Distances counts.
const DistanceBlocks = query.DistanceBlocks
