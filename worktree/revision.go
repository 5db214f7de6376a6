package worktree

import (
	"context"

	"aergo/branch"
	"aergo/repo"
)

// FilesAt returns the table of each working file at a commit, by path.
func FilesAt(ctx context.Context, api repo.API, at branch.Block) (map[string]string, error) {
	then := &Tree{api: snapshot{api, at}}
	return then.allTracked(ctx)
}

// ReadFileAt returns a working file as a new clone of a commit gets it, except that it adds no guards to the
// cells of CSV. hasCalls reports that a spreadsheet would run one of them as a call.
func ReadFileAt(ctx context.Context, api repo.API, at branch.Block, name string) (data []byte, hasCalls bool, _ error) {
	then := snapshot{api, at}
	plain, err := PlainFiles(ctx, then, "")
	if err != nil {
		return nil, false, err
	}
	if tableName, ok := plain[name]; ok {
		lines, err := ReadLines(ctx, then, tableName, "")
		return lines.Bytes(), false, err
	}

	err = withScratch(func(repository string) error {
		return withTree(then, repository, func(t *Tree) (err error) {
			t.keepsCalls = true
			if err := t.writeOnly(ctx, name); err != nil {
				return err
			}
			data, err = t.read(name)
			hasCalls = t.hasCalls
			return err
		})
	})
	return data, hasCalls, err
}
