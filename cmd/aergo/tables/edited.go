package tables

import (
	"cmp"
	"context"
	"errors"
	"os"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/worktree"
)

// filesAt returns the working file at an absolute path, or what there is to take in of a folder.
func filesAt(ctx context.Context, t *worktree.Tree, at string) ([]string, error) {
	if info, err := os.Stat(at); err == nil && info.IsDir() {
		return t.FilesIn(ctx, at)
	}
	name, err := t.Path(at)
	return []string{name}, err
}

// TableOf returns the table that a working file shows, and any other name as it was typed.
func (a Commands) TableOf(ctx context.Context, r repo.API, typed string) (name string, err error) {
	if typed == "" {
		return "", nil
	}
	at, err := a.Path(typed)
	if err != nil {
		return "", err
	}
	err = a.withFiles(r, func(t *worktree.Tree) error {
		name, err = t.TableOf(ctx, at)
		return err
	})
	return cmp.Or(name, typed), err
}

// Edits says what StageToDrop has found.
type Edits struct {
	Taken bool // edits are pending now
	Anew  bool // a file is written anew though nothing of it is pending: it is not there, or had edits in dispute
}

// StageToDrop makes what was edited in the working files of a table pending, to be dropped; of all tables if
// the name is empty.
func (a Commands) StageToDrop(ctx context.Context, r repo.API, tableName string) (found Edits, err error) {
	err = a.withFiles(r, func(t *worktree.Tree) error {
		edited, err := t.Status(ctx)
		if err != nil {
			return err
		}
		var names []string
		for i := range edited {
			switch e := &edited[i]; {
			case tableName != "" && e.Table != tableName:
			case e.NotOwned != "", e.TableDropped:
			case e.Missing:
				found.Anew = true
			default:
				names = append(names, e.Path)
			}
		}
		taken, err := t.Stage(ctx, names, worktree.Request{AsIs: true, Drops: true})
		for i := range taken {
			if n := taken[i].Dropped; n > 0 { // an undo would take back what others have changed
				a.UI.Note("%s now has the table's value in %s that others also changed; aergo undo will not restore your edits there",
					taken[i].Path, cli.Count(n, "cell", ""))
			}
			if taken[i].FormDropped {
				a.UI.Note("%s has the committed layout again; aergo undo will not restore your layout", taken[i].Path)
			}
			found.Taken, found.Anew = found.Taken || taken[i].Transactions > 0, found.Anew || taken[i].Dropped > 0 || taken[i].FormDropped
		}
		return err
	})
	var unread *worktree.ReadError
	if errors.As(err, &unread) {
		err = cli.WithHint("to write the file again, delete it and run aergo restore "+ui.Clean(unread.Path), err)
	}
	return found, err
}

// LeaveOut drops what is pending on one row. What was edited of it in a working file stays there.
func (a Commands) LeaveOut(ctx context.Context, r repo.API, req repo.RestoreRequest) (done repo.RestoreResult, err error) {
	drop := func() (err error) {
		done, err = r.Restore(ctx, req)
		return err
	}
	err = a.withFiles(r, func(t *worktree.Tree) error {
		row, err := r.ParseKey(ctx, req.Table, req.Key)
		if err != nil || !t.HasFiles() {
			return drop() // which says what is wrong with the key
		}
		return t.Unstage(ctx, req.Table, row, drop)
	})
	return done, err
}
