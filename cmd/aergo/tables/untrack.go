package tables

import (
	"context"
	"errors"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
	"aergo/worktree"
)

// UntrackedJSON names a file that the clone no longer uses.
type UntrackedJSON struct {
	Path      string `json:"file"`
	Untracked bool   `json:"untracked"`
}

func (a Commands) untrack(ctx context.Context, files []string, everywhere bool) error {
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
			if everywhere {
				return a.untrackEverywhere(ctx, r, t, names)
			}
			if err := t.Untrack(ctx, names); err != nil {
				return err
			}
			for _, name := range names {
				if err := a.UI.Result(UntrackedJSON{name, true}, "%s: no longer a working file of this clone\n", ui.Clean(name)); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

// untrackEverywhere deletes the rows by which all clones track the files.
func (a Commands) untrackEverywhere(ctx context.Context, r repo.API, t *worktree.Tree, names []string) error {
	deletions := lists.Map(names, func(name string) []table.Spec { return []table.Spec{importer.TrackingDel(name)} })
	done, err := r.Apply(ctx, a.CommandName, deletions)
	for i := 0; err == nil && i < len(names); i++ {
		if err := t.Untrack(ctx, names[i:i+1]); err != nil && !errors.Is(err, worktree.ErrUntracked) { // a private file has stayed
			return err
		}
		err = a.UI.Result(UntrackedJSON{names[i], true}, "%s: no longer a working file (%s)\n", ui.Clean(names[i]), cli.Uncommitted(done.Pending))
	}
	return err
}
