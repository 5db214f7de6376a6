package repo

import (
	"context"
	"slices"

	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/pgscript"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table"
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

// Log calls fn for the blocks from a revision back to the root, at most limit of them if that is positive.
func (r *Repo) Log(ctx context.Context, rev string, limit int, fn func(Block) error) error {
	return query.Log(ctx, r.in, rev, limit, fn)
}

// Distances returns how far the checked-out branch is from its upstream, and from the branches of its name on
// other remotes, if they differ from it.
func (r *Repo) Distances(ctx context.Context) ([]Distance, error) { return query.Distances(ctx, r.in) }

// SearchLog calls fn for the blocks that match a request, newest first.
func (r *Repo) SearchLog(ctx context.Context, req LogRequest, fn func(Block) error) error {
	return query.SearchLog(ctx, r.in, req, fn)
}

// Show describes the block that a revision names.
func (r *Repo) Show(ctx context.Context, rev string) (Block, error) {
	return query.Show(ctx, r.in, rev)
}

// FindCommit returns the hash by which aergo log lists a block.
func (r *Repo) FindCommit(ctx context.Context, block object.Hash) (object.Hash, error) {
	b, err := r.in.Resolve(ctx, block.String())
	if err != nil {
		return object.Hash{}, err
	}
	shown, err := query.FindCommit(ctx, r.in, b)
	return shown.ID, err
}

// CommitsOf returns, for each batch, the hash by which aergo log lists it.
func (r *Repo) CommitsOf(ctx context.Context, batches []object.Hash) ([]object.Hash, error) {
	return query.CommitsOf(ctx, r.in, batches)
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

// Statements returns the recorded statements that the revision to has and from lacks, oldest first.
func (r *Repo) Statements(ctx context.Context, from, to string) ([]RecordedStatement, error) {
	return query.Statements(ctx, r.in, from, to)
}

// BlameTable calls fn for every row of a table at a revision, with the commit that last changed it.
func (r *Repo) BlameTable(ctx context.Context, tableName, at string, fn func(RowBlame) error) error {
	return query.BlameTable(ctx, r.in, tableName, at, fn)
}

// Blame finds, for every field of a row, the commit that set the value it has at a revision.
func (r *Repo) Blame(ctx context.Context, tableName, key, at string) ([]FieldBlame, error) {
	return query.Blame(ctx, r.in, tableName, key, at)
}

// Get returns one row.
func (r *Repo) Get(ctx context.Context, tableName, key, at string) (Row, error) {
	return query.Get(ctx, r.in, tableName, key, at)
}

// ReadValue returns the encoding of a value in full. Rows only refer to their long values.
func (r *Repo) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	return query.ReadValue(ctx, r.in, enc)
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

// DoubledKeys returns the keys that occur in two rows of a table with different spellings, such as 1 and 1.0.
func (r *Repo) DoubledKeys(ctx context.Context, tableName, at string) ([][]rowkey.Component, error) {
	return query.DoubledKeys(ctx, r.in, tableName, at)
}

// StaleResults returns the columns of a table in which results of a workbook's formulas are out of date.
func (r *Repo) StaleResults(ctx context.Context, tableName, at string) ([]StaleResults, error) {
	return query.StaleResults(ctx, r.in, tableName, at)
}

// ParseKey parses the text form of a key into its components, using the table's current schema.
func (r *Repo) ParseKey(ctx context.Context, tableName, key string) ([]rowkey.Component, error) {
	return query.ParseKey(ctx, r.in, tableName, key)
}

// Schema returns a table's schema at a revision; nil if the table has none.
func (r *Repo) Schema(ctx context.Context, tableName, at string) (*table.Schema, error) {
	return query.Schema(ctx, r.in, tableName, at)
}

// Tables returns the tables at a revision, sorted by name.
func (r *Repo) Tables(ctx context.Context, at string) ([]Table, error) {
	all, err := query.Tables(ctx, r.in, at)
	return slices.DeleteFunc(all, func(t Table) bool { return query.IsHidden(t.Name) }), err
}

// Rows calls fn for every row of a table at a revision, in the order of keys.
func (r *Repo) Rows(ctx context.Context, tableName, at string, fn func(Row) error) error {
	return query.Rows(ctx, r.in, tableName, at, fn)
}

// RowsFrom is like Rows, but starts at the key tuple, which is encoded like Row.Tuple. No row needs to have
// that key.
func (r *Repo) RowsFrom(ctx context.Context, tableName, at string, tuple []byte, fn func(Row) error) error {
	return query.RowsFrom(ctx, r.in, tableName, at, tuple, fn)
}

// Schedule returns the transaction tree of the block that a revision names, with the transactions' costs as
// the block's receipts record them.
func (r *Repo) Schedule(ctx context.Context, rev string) (Schedule, error) {
	return query.ReadSchedule(ctx, r.in, rev)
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
