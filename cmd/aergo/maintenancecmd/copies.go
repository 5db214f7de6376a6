package maintenancecmd

import (
	"context"
	"errors"
	"fmt"

	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/worktree"
)

// withWorkingFiles calls fn for the working files. It does nothing if they cannot be opened, so that the
// repository itself can still be checked and repaired.
func (a Commands) withWorkingFiles(r repo.API, fn func(*worktree.Tree) error) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	t, err := worktree.OpenToRepair(r, path, "aergo "+a.CommandName)
	if err != nil {
		a.UI.Detail("the working files were not checked: %v", err)
		return nil
	}
	return errors.Join(fn(t), t.Close())
}

// fsckWithCopies is Fsck that also checks a node's journal and the saved copies of working files.
func (a Commands) fsckWithCopies(ctx context.Context, r repo.API) (repo.FsckReport, error) {
	f, err := r.Fsck(ctx)
	if err == nil {
		a.addNodeDamage(&f)
		err = a.withWorkingFiles(r, func(t *worktree.Tree) error { return addDamagedCopies(ctx, t, &f) })
	}
	return f, err
}

func addDamagedCopies(ctx context.Context, t *worktree.Tree, f *repo.FsckReport) error {
	damaged, err := t.CheckCopies(ctx)
	for _, c := range damaged {
		f.Problems = append(f.Problems, repo.Problem{File: c.Stored, Offset: -1, What: "a saved copy of " + ui.Clean(c.Path) + " is damaged"})
	}
	return err
}

// repairCopies repairs the saved copies of working files, and returns a line of output for each repaired
// file. The argument left lists the damage that remains in the repository. If damage remains, files cannot be
// rewritten from their tables, so repairCopies only adds the damaged copies to left.
func (a Commands) repairCopies(ctx context.Context, r repo.API, left *repo.FsckReport) (lines []string, err error) {
	defer a.addNodeDamage(left)
	err = a.withWorkingFiles(r, func(t *worktree.Tree) error {
		if len(left.Problems) > 0 {
			return addDamagedCopies(ctx, t, left)
		}
		done, err := t.RepairCopies(ctx)
		if err != nil || len(done) == 0 {
			return err
		}
		lines = lists.Map(done, describeRepair)

		written, err := t.Update(ctx, worktree.Cause{})
		for _, f := range written {
			if f.Left != nil {
				a.UI.Note("%s was not updated: %v", f.Path, f.Left)
			}
		}
		return err
	})
	return lines, err
}

func describeRepair(r worktree.CopyRepair) string {
	path := ui.Clean(r.Path)
	switch {
	case !r.IsLost:
		return path + ": repaired its saved copies"
	case r.IsExternal:
		return path + ": its saved copy is lost, so it is no longer tracked; bring it up to date with its table, then run aergo add"
	case r.KeptAs == "":
		return path + ": its saved copy is lost, so it is written anew from its table"
	}
	return fmt.Sprintf("%s: its saved copy is lost, so it is written anew from its table; any edits that you had not added are in %s",
		path, ui.Clean(r.KeptAs))
}
