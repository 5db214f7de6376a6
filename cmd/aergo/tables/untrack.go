package tables

import (
	"context"

	"aergo/repo"
	"aergo/worktree"
)

// UntrackedJSON names a file that the clone no longer uses.
type UntrackedJSON struct {
	Path      string `json:"file"`
	Untracked bool   `json:"untracked"`
}

func (a Commands) untrack(ctx context.Context, files []string) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		return a.withFiles(r, func(t *worktree.Tree) error {
			names := make([]string, len(files))
			for i, typed := range files {
				at, err := a.Path(typed)
				if err != nil {
					return err
				}
				if names[i], err = t.Path(at); err != nil {
					return err
				}
			}
			if err := t.Untrack(ctx, names); err != nil {
				return err
			}
			for _, name := range names {
				if err := a.UI.Result(UntrackedJSON{name, true}, "%s: no longer a working file of this clone\n", name); err != nil {
					return err
				}
			}
			return nil
		})
	})
}
