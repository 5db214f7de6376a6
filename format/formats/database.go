package formats

import (
	"context"

	"aergo/format"
	"aergo/format/sqlite"
)

// Database is a format whose files other programs may have open. Such a file has locks and journals of its
// own, so it must not be replaced, and its bytes alone may not be what it holds.
type Database interface {
	// Update gives tables of the file at a path the rows of the outputs, all of them or none.
	Update(ctx context.Context, path string, tables ...format.Output) ([]UpdateResult, error)
	// Snapshot returns a temporary copy of what is committed in a file, if its own bytes do not say that.
	Snapshot(ctx context.Context, path string) (string, error)
}

// UpdateResult says what an update has done to a table.
type UpdateResult = sqlite.UpdateResult

// DatabaseByName returns the format of a name if its files are changed where they lie, else nil.
func DatabaseByName(name string) Database {
	if f := (sqlite.Format{}); name == f.Name() {
		return f
	}
	return nil
}
