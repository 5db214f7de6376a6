package worktree

import (
	"context"

	"aergo/branch"
	"aergo/repo"
	"aergo/worktree/journal"
	"aergo/worktree/tracking"
)

// FilesAt returns the table of each working file at a commit, by path.
func FilesAt(ctx context.Context, api repo.API, at branch.Block) (map[string]string, error) {
	return tracking.Of(journal.At(api, at)).ReadAll(ctx)
}

// ReadFileAt returns a working file as a new clone of a commit gets it, except that it adds no guards to the
// cells of CSV. hasCalls reports that a spreadsheet would run one of them as a call.
func ReadFileAt(ctx context.Context, api repo.API, at branch.Block, name string) (data []byte, hasCalls bool, _ error) {
	then := journal.At(api, at)
	plain, err := tracking.PlainAt(ctx, then, "")
	if err != nil {
		return nil, false, err
	}
	if tableName, ok := plain[name]; ok {
		lines, err := tracking.ReadLines(ctx, then, tableName, "")
		return lines.Bytes(), false, err
	}

	err = withScratchTree(then, func(t *Tree) error {
		written, err := t.writeOne(ctx, name, Cause{keepsCalls: true})
		if err != nil {
			return err
		}
		data, err = t.disk.Read(name)
		hasCalls = written.hasCalls
		return err
	})
	return data, hasCalls, err
}
