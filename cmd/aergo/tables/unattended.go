package tables

import (
	"context"
	"errors"
	"fmt"

	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/worktree"
)

// What aergo sync does with working files. A problem with one file does not hold up the others.

// TouchedFiles returns the working files that are not as aergo has left them. It does not need an open
// repository.
func (a Commands) TouchedFiles() (touched map[string]worktree.Stamp, err error) {
	err = a.withFiles(nil, func(t *worktree.Tree) error {
		touched = t.Touched()
		return nil
	})
	return touched, err
}

// HasUnclaimedEdits reports whether sync should pull before it takes in the files, to see whether another
// clone has counted their edits.
func (a Commands) HasUnclaimedEdits() (found bool) {
	_ = a.withFiles(nil, func(t *worktree.Tree) error { // StageEach reports the error
		found = t.HasUnclaimedEdits()
		return nil
	})
	return found
}

// StageEach takes in the files that somebody has edited, and returns an error for each file that it had to
// skip.
func (a Commands) StageEach(ctx context.Context, r repo.API) (taken []worktree.StageResult, troubles []error) {
	err := a.withFiles(r, func(t *worktree.Tree) error {
		t.Unattended = true
		edited, err := t.Status(ctx)
		for i := range edited {
			e := &edited[i]
			if !e.IsUsable() { // WriteEach reports a file without a table, or of another clone
				continue
			}
			var done []worktree.StageResult
			err := t.CheckWhole(e)
			if err == nil {
				done, err = t.Stage(ctx, []string{e.Path}, worktree.Request{Unasked: true, Unattended: true})
			}
			if errors.Is(err, worktree.ErrOwned) {
				continue
			}
			if err != nil {
				troubles = append(troubles, explainFile(err))
			} else if done[0].Transactions > 0 {
				taken = append(taken, done[0])
			} else {
				for _, note := range done[0].Notes { // such as that the file gets rows back
					a.UI.Note("%s: %s", ui.Clean(e.Path), note)
				}
			}
		}
		return err
	})
	if err != nil {
		troubles = append(troubles, err)
	}
	return taken, troubles
}

// PrintTaken says what has become of a file that was a working file already.
func (a Commands) PrintTaken(done *worktree.StageResult) error { return a.printTaken(done, nil) }

// WriteEach brings the working files up to date with their tables. It returns those that it has changed, and
// an error for each file that it had to skip.
func (a Commands) WriteEach(ctx context.Context, r repo.API) (written []string, troubles []error) {
	write := func(t *worktree.Tree) error {
		t.Unattended = true
		done, err := t.WriteAndMark(ctx)
		for i := range done {
			if f := &done[i]; f.Left != nil {
				troubles = append(troubles, explainFile(fmt.Errorf("%s was not updated: %w", f.Path, f.Left)))
			} else {
				written = append(written, f.Path)
				a.noteWritten(f)
			}
		}
		return err
	}
	err := a.withFiles(r, func(t *worktree.Tree) error {
		return withErasures(ctx, r, t, func() error { return write(t) })
	})
	if err != nil {
		troubles = append(troubles, err)
	}
	return written, troubles
}
