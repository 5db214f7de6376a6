package repo

import (
	"context"
	"io"

	"aergo/ops/edit"
	"aergo/ops/importer"
	"aergo/ops/merging"
	"aergo/ops/refedit"
	"aergo/ops/resolve"
	"aergo/table/execution"
)

type (
	// CommitRequest has the settings of a commit.
	CommitRequest = edit.CommitRequest
	// CommitResult describes the block and the batch of a commit.
	CommitResult = edit.CommitResult
	// ImportRequest has the settings of an import.
	ImportRequest = importer.Request
	// ImportPart describes one of several files that are imported together.
	ImportPart = importer.Part
	// ImportResult counts the rows of an import.
	ImportResult = importer.Result
	// UnknownColumnsError names columns of a file that the table does not have.
	UnknownColumnsError = importer.UnknownColumnsError
	// MergeRequest has the settings of a merge.
	MergeRequest = merging.Request
	// Forwarding says whether a merge must, or must not, fast-forward.
	Forwarding = merging.Forwarding
	// Checkout is the result of a checkout.
	Checkout = refedit.Checkout
	// CallResult is the result of a call.
	CallResult = edit.CallResult
	// Event is an event that a contract has emitted.
	Event = execution.Event
	// PendingSummary counts the uncommitted transactions that Apply or Import has added.
	PendingSummary = edit.PendingSummary
	// SchemaChange asks for changes of a table's columns.
	SchemaChange = edit.SchemaChange
	// KeyMove holds the keys of a row before and after a change of its table's key.
	KeyMove = edit.KeyMove
	// ColumnRename gives a column another name.
	ColumnRename = edit.ColumnRename
	// Rule is a constraint on the rows of a table.
	Rule = edit.Rule
	// SchemaChangeResult is the result of a SchemaChange.
	SchemaChangeResult = edit.SchemaChangeResult
	// WidenedColumn is a column whose inferred type was widened because a value did not fit.
	WidenedColumn = edit.WidenedColumn
	// ApplyError says which of the transactions passed to a method cannot be applied, and why.
	ApplyError = edit.ApplyError
)

const (
	// TrackedFilesTable has a row for each working file, keyed by its path. The row's TrackedTableField names
	// the table that the file shows.
	TrackedFilesTable = importer.TrackedFilesTable
	// TrackedTableField is the field of a row in [TrackedFilesTable] that names the table which the working
	// file shows.
	TrackedTableField = importer.TrackedTableField

	// Previous is the name that Checkout accepts for the previously checked-out branch or tag.
	Previous = refedit.Previous
)

var (
	// ErrColumns says that the columns of a file do not fit the table.
	ErrColumns = edit.ErrColumns
	// ErrUnchanged says that an import would change nothing.
	ErrUnchanged = importer.ErrUnchanged
	// ErrConflict means that transactions conflict, in an operation that fails instead of excluding them.
	ErrConflict = edit.ErrConflict
	// ErrUnmerged says that deleting a branch would lose blocks, transactions or submissions.
	ErrUnmerged = refedit.ErrUnmerged
	// ErrCurrent says that a branch or tag cannot be deleted because it is checked out.
	ErrCurrent = refedit.ErrCurrent
	// ErrRefused says that a transaction cannot be applied to the present rows.
	ErrRefused = edit.ErrRefused
)

// Commit signs all pending transactions of the checked out branch as one batch, and makes a block of it.
func (r *Repo) Commit(ctx context.Context, req CommitRequest) (CommitResult, error) {
	done, err := edit.Commit(ctx, r.in, req)
	return r.afterCommit(ctx, done, err)
}

// CommitTables is like Commit for the transactions of some tables; see [rewrite.Service.CommitTables].
func (r *Repo) CommitTables(ctx context.Context, req TableCommitRequest) (CommitResult, error) {
	done, err := r.rewriteService.CommitTables(ctx, req)
	return r.afterCommit(ctx, done, err)
}

// Amend is like Commit, but replaces the newest commit; see [rewrite.Service.Amend].
func (r *Repo) Amend(ctx context.Context, req CommitRequest, force bool) (CommitResult, error) {
	done, err := r.rewriteService.Amend(ctx, req, force)
	return r.afterCommit(ctx, done, err)
}

func (r *Repo) afterCommit(ctx context.Context, done CommitResult, err error) (CommitResult, error) {
	if err == nil {
		resolve.EndRewrittenConflicts(ctx, r.in, done.Block, r)
	}
	return done, err
}

// Import changes a table to the content of a file.
func (r *Repo) Import(ctx context.Context, in io.Reader, req ImportRequest) (ImportResult, error) {
	return importer.Run(ctx, r.in, in, req)
}

// Merge brings the transactions of a source to a target branch, and reports on each of them.
func (r *Repo) Merge(ctx context.Context, req MergeRequest) (MergeResult, error) {
	return merging.Merge(ctx, r.in, req)
}
