package tables

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/worktree"
)

// filesAt returns the name of the working file at an absolute path or, for a folder, the names of its files
// that aergo add would add.
func (a Commands) filesAt(ctx context.Context, t *worktree.Tree, at string, req *worktree.Request) ([]string, error) {
	if info, err := os.Stat(at); err == nil && info.IsDir() {
		names, skipped, err := t.FilesIn(ctx, at)
		for _, why := range skipped {
			a.UI.Note("skipped %s", ui.Clean(why.Error()))
		}
		req.IsFolder = true
		return names, err
	}
	name, err := t.Path(at)
	return []string{name}, err
}

// TableOf returns the table of the working file that typed names. Any other name is returned unchanged.
func (a Commands) TableOf(ctx context.Context, r repo.API, typed string) (name string, err error) {
	if typed == "" {
		return "", nil
	}
	at, err := a.Path(typed)
	if err != nil {
		return "", err
	}
	name, err = fromFiles(a, r, func(t *worktree.Tree) (string, error) { return t.TableOf(ctx, at) })
	return cmp.Or(name, typed), err
}

// Edits describes how StageToDrop has handled the edits in working files that are about to be discarded.
type Edits struct {
	Taken bool // some edits became pending transactions
	Anew  bool // a file must be rewritten: it is missing, or edits were discarded unstaged
	// InTheWay is the path of a file that aergo did not write, and so leaves alone, or else empty.
	InTheWay string
}

// StageToDrop turns the edits in a table's working files into pending transactions, for the caller to drop.
// An empty tableName means all tables.
func (a Commands) StageToDrop(ctx context.Context, r repo.API, tableName string) (found Edits, err error) {
	err = a.withFiles(r, func(t *worktree.Tree) error {
		edited, err := t.Status(ctx)
		if err != nil {
			return err
		}
		if err := found.addUnwritten(ctx, t, tableName); err != nil {
			return err
		}
		var names []string
		for i := range edited {
			switch e := &edited[i]; {
			case tableName != "" && e.Table != tableName:
			case e.NotOwned != "", e.TableDropped, e.Missing && filepath.IsAbs(e.Path):
			case e.Missing:
				found.Anew = true
			default:
				names = append(names, e.Path)
			}
		}
		taken, err := t.StageToDrop(ctx, names)
		for i := range taken {
			if n := taken[i].Dropped; n > 0 { // undoing these would revert others' changes
				a.UI.Note("%s now has the table's value in %s that others also changed; aergo undo will not restore your edits there",
					taken[i].Path, cli.Count(n, "cell", ""))
			}
			if n := taken[i].Forgotten; n > 0 {
				a.UI.Note("%s breaks a rule, so aergo undo will not restore your edits to %s there", taken[i].Path, cli.Count(n, "row", ""))
			}
			if taken[i].FormDropped {
				a.UI.Note("%s has the committed titles and formatting again; aergo undo will not restore yours", taken[i].Path)
			}
			found.Taken = found.Taken || taken[i].Transactions > 0
			found.Anew = found.Anew || taken[i].Dropped+taken[i].Forgotten > 0 || taken[i].FormDropped
		}
		return err
	})
	if unread, ok := errors.AsType[*worktree.ReadError](err); ok {
		err = cli.WithHint("to write the file again, delete it and run aergo restore "+ui.Clean(cli.ShellWord(unread.Path)), err)
	}
	return found, err
}

// addUnwritten records the files of a table, or of all tables, that aergo has not written yet.
func (e *Edits) addUnwritten(ctx context.Context, t *worktree.Tree, tableName string) error {
	files, err := t.Unwritten(ctx)
	for _, f := range files {
		switch {
		case tableName != "" && f.Table != tableName:
		case f.IsInTheWay:
			e.InTheWay = f.Path
		default:
			e.Anew = true
		}
	}
	return err
}

// LeaveOut drops the pending changes to one row. Edits to that row in a working file stay in the file.
func (a Commands) LeaveOut(ctx context.Context, r repo.API, req repo.RestoreRequest) (done repo.RestoreResult, err error) {
	drop := func() (err error) {
		done, err = r.Restore(ctx, req)
		return err
	}
	err = a.withFiles(r, func(t *worktree.Tree) error {
		row, err := r.ParseKey(ctx, req.Table, req.Key)
		if err != nil || !t.HasFiles() {
			return drop() // Restore reports an invalid key
		}
		return t.Unstage(ctx, req.Table, row, drop)
	})
	return done, err
}
