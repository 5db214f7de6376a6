package worktree

import (
	"context"
	"errors"
	"path"

	"aergo/internal/atomicfile"
	"aergo/repo"
)

// removeLeftovers forgets the files that the branch does not track. If the head has moved, it also removes
// the files that a new clone would not get, provided that a commit has all that they hold.
func (t *Tree) removeLeftovers(ctx context.Context, tracked, plain map[string]string) (removed []WriteResult) {
	for _, name := range sortedPaths(t.record.Files) {
		w := t.record.Files[name]
		if isOtherTable(name) {
			continue
		}
		isTracked := tracked[name] == w.Table
		if !isTracked && tracked[name]+plain[name] != "" && t.isDisposable(name, false) && atomicfile.Remove(t.root, name) == nil {
			t.forget(name) // it is written again from its other table
			delete(t.readStamps, name)
			continue
		}
		if t.cause.HeadMoved && (!isTracked || t.hasNoTable(ctx, name)) && t.isDisposable(name, true) && t.remove(name) {
			isTracked, removed = false, append(removed, WriteResult{Path: name, Table: w.Table, Removed: true})
		}
		if !isTracked {
			t.forget(name)
		}
	}
	return removed
}

// remove removes a file, and the folders that this leaves empty. It reports whether the file is gone.
func (t *Tree) remove(name string) bool {
	if atomicfile.Remove(t.root, name) != nil {
		return false
	}
	for folder := path.Dir(name); folder != "." && atomicfile.Remove(t.root, folder) == nil; { // fails unless it is empty
		folder = path.Dir(folder)
	}
	return true
}

// hasNoTable reports whether all tables of a file have been dropped.
func (t *Tree) hasNoTable(ctx context.Context, name string) bool {
	for _, tableName := range t.tablesOf(t.withOtherTables(name)) {
		schema, err := t.api.Schema(ctx, tableName, "")
		if !errors.Is(err, repo.ErrNoTable) && (schema == nil || len(schema.Key) > 0) {
			return false
		}
	}
	return true
}

// isDisposable reports whether a file is this clone's alone, is closed, and has no edits. With needsCommit,
// added edits count until they are committed.
func (t *Tree) isDisposable(name string, needsCommit bool) bool {
	if !t.isMovable(name) || t.checkPlace(name) != nil || t.checkClosed(name) != nil {
		return false
	}
	for _, part := range t.withOtherTables(name) {
		w := t.record.stateOf(part)
		if _, isEdited, err := t.readIfTouched(part, w); err != nil || isEdited || needsCommit && w.Shows.Block == "" || w.RenamedFrom != "" {
			return false
		}
	}
	return true
}
