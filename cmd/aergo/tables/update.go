package tables

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/oplog"
	"aergo/worktree"
	"aergo/worktree/disk"
)

// WriteFiles brings the working files up to date if the command's operations, or its [cli.FileRule], call for
// that. It fails if a file could not be written.
func (a Commands) WriteFiles(ctx context.Context, r repo.API) error {
	if a.Files == cli.WritesFiles || ctx.Err() != nil {
		return nil
	}
	own, err := a.ownOperations(ctx, r)
	if err != nil {
		return err
	}
	isAsked := a.Files == cli.RefreshesFiles || a.Files == cli.RestoresFiles
	changesRefs := slices.ContainsFunc(own, func(e oplog.Entry) bool { return len(e.Refs) > 0 })
	if !isAsked && (len(own) == 0 || a.Files == cli.LeavesFiles && !changesRefs) {
		return nil
	}
	at, err := r.Position(ctx)
	if err != nil {
		return err
	}
	effect := worktree.EffectOf(at.Branch, own...)
	if !isAsked && (effect == worktree.NoEffect || a.Files == cli.LeavesFiles && effect == worktree.ChangesPending) {
		return nil
	}

	return a.withFiles(r, func(t *worktree.Tree) error {
		cause, err := t.ReadCause(ctx, at.Branch, own)
		if err != nil {
			return err
		}
		cause.Discards = cause.Discards || a.Files == cli.RestoresFiles
		return a.update(ctx, t, cause)
	})
}

// ownOperations returns the operations of the command, newest first. Those of an interactive command are not
// logged as a group, so its last one stands for them.
func (a Commands) ownOperations(ctx context.Context, r repo.API) ([]oplog.Entry, error) {
	if !a.Interactive {
		return r.CommandOperations(ctx)
	}
	for last, err := range r.Operations(ctx) {
		return []oplog.Entry{last}, err
	}
	return nil, nil
}

// update updates all files that it can, and returns the failure of the first other one.
func (a Commands) update(ctx context.Context, t *worktree.Tree, cause worktree.Cause) error {
	done, err := t.Update(ctx, cause)
	if errors.Is(err, repo.ErrStale) { // the tables cannot be read either, until the user has decided
		a.UI.Note("could not update the working files: %v", err)
		return nil
	}
	if err != nil {
		err = fmt.Errorf("could not update the working files: %w", err)
	}
	for i := range done {
		f := &done[i]
		if err != nil || !t.HasFailed(f) {
			a.NoteWritten(f)
			continue
		}
		err = cli.WithDefaultHint("the table is up to date; fix the cause and run aergo add "+ui.Clean(cli.ShellWord(f.Path))+" in the clone",
			fmt.Errorf("%s was not written: %w", f.Path, f.Left))
	}
	return err
}

// NoteWritten prints notes on the result of updating a working file from its table.
func (a Commands) NoteWritten(f *worktree.WriteResult) {
	if f.Recoded != "" {
		a.UI.Note("converted %s to UTF-8, because %s lacks some characters of the table", f.Path, f.Recoded)
	}
	switch {
	case errors.Is(f.Left, disk.ErrOpen):
		a.UI.Note("%s was not updated: %v; close it, and the next commit, pull or sync updates it", f.Path, f.Left)
	case errors.Is(f.Left, worktree.ErrUntracked):
		a.UI.Note("%s was not updated: %v; %s", f.Path, f.Left, InTheWayAdvice(f.Path))
	case errors.As(f.Left, new(*copies.Question)):
		a.UI.Note("%s was not updated, since it may be an outdated copy; aergo status says what to do", f.Path)
	case fileAdvice(f.Left) != "":
		a.UI.Note("%s was not updated: %v; %s", f.Path, f.Left, fileAdvice(f.Left))
	case errors.Is(f.Left, worktree.ErrDisputed):
		a.UI.Note("%s was not updated: %v; aergo add %s takes the file's value", f.Path, f.Left, cli.ShellWord(f.Path))
	case f.Left != nil:
		a.UI.Note("%s was not updated: %v", f.Path, f.Left)
	case f.Removed:
		a.UI.Note("removed %s, which this branch does not have", f.Path)
	case f.IsPlain && (f.Created || f.Rows > 0):
		a.UI.Note("wrote %s", f.Path)
	case f.Created:
		a.UI.Note("wrote %s of %s into %s", cli.Count(f.Rows, "row", ""), f.Table, f.Path)
	case f.Rows > 0:
		a.UI.Note("wrote %s of %s into %s", cli.Count(f.Rows, "changed row", ""), f.Table, f.Path)
	case f.Rearranged:
		a.UI.Note("updated the row order and spelling in %s", f.Path)
	}
	a.PrintNotes(f.Path+": ", f.Notes, f.IsUrgent)
	if f.Dropped != nil {
		a.UI.Note("%s: %v; %s", f.Path, f.Dropped, dropAdvice(f.Dropped))
	}
	some, more := f.Disputed.FirstFew()
	for _, c := range some {
		a.UI.Note("%s: %s; the file keeps its value", f.Path, c)
	}
	if more > 0 {
		a.UI.Note("%s: %s", f.Path, moreDisputed(more))
	}
}

// CloneFiles writes the working files of the new clone whose repository folder is at path. If the argument
// none is true, it turns working files off instead.
func (a Commands) CloneFiles(ctx context.Context, path string, none bool) error {
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()
	r, err := a.Open(ctx, path, user)
	if err != nil {
		return err
	}
	t, err := worktree.Open(r, path, "aergo "+a.CommandName)
	if err == nil {
		if none {
			err = t.Forget()
		} else {
			err = a.update(ctx, t, worktree.Cause{})
		}
		err = errors.Join(err, t.Close())
	}
	return errors.Join(err, r.Close())
}
