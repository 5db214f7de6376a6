package repo

import (
	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/ops/rewrite"
)

type (
	rewriteService = rewrite.Service
	// UndoRequest says how many of the last operations to undo.
	UndoRequest = rewrite.UndoRequest
	// RestoreRequest says which pending transactions to drop.
	RestoreRequest = rewrite.RestoreRequest
	// RestoreResult describes the outcome of Restore.
	RestoreResult = rewrite.RestoreResult
	// TableCommitRequest asks for a commit of the uncommitted changes to some tables.
	TableCommitRequest = rewrite.TableCommitRequest
	// RevertResult describes the outcome of RevertUnchanged.
	RevertResult = rewrite.RevertResult
	// SkippedTx is a transaction that a revert has left alone.
	SkippedTx = rewrite.SkippedTx
	// ResetRequest moves the checked out branch back.
	ResetRequest = rewrite.ResetRequest
	// ResetResult describes the outcome of a Reset.
	ResetResult = rewrite.ResetResult
	// Stash is a set of transactions that were pending, and are kept aside.
	Stash = rewrite.Stash
)

var (
	// ErrPublished means that a change would drop a block that others rely on.
	ErrPublished = plumbing.ErrPublished
	// ErrShared means that a block or transaction also holds work that the caller did not ask to undo.
	ErrShared = rewrite.ErrShared
	// ErrStale says that pending transactions do not apply to the branch as it is now.
	ErrStale = branch.ErrStale
	// ErrAhead says that a block, or a call, is more than ten seconds ahead of the clock.
	ErrAhead = branch.ErrAhead
)
