package rewrite

import (
	"context"

	"aergo/ops/plumbing"
	"aergo/repo/oplog"
)

// UndoRequest selects the commands to undo.
type UndoRequest = plumbing.UndoRequest

// UndoMany undoes several commands as one operation, so that a single further undo restores all of them. It
// returns one entry per command, newest first.
func (v Service) UndoMany(ctx context.Context, req UndoRequest) ([]oplog.Entry, error) {
	return v.repo.Undo(ctx, req)
}

// CommandOperations returns the log entries that the command in Options.Command has written so far, newest
// first. After a failure they show which part of the command is done.
func (v Service) CommandOperations(ctx context.Context) ([]oplog.Entry, error) {
	return v.repo.CommandOperations(ctx)
}
