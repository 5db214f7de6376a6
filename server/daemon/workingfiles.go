package daemon

import (
	"context"

	"aergo/repo"
	"aergo/worktree"
)

// withUnerasedFiles calls fn if a served folder has working files from before an erasure. A command that the
// operator once ran there has written them.
func (d *Daemon) withUnerasedFiles(ctx context.Context, name string, fn func(*worktree.Tree) error) {
	folder, err := d.repositories.folder(name)
	if err != nil {
		return // the repository was just removed
	}
	err = d.repositories.Use(ctx, name, func(r *repo.Repo) error {
		if r.Inside().Erasures().Len() == 0 {
			return nil
		}
		t, err := worktree.Open(r, folder, "aergo daemon")
		if err != nil {
			return err
		}
		defer func() { _ = t.Close() }()
		if lacks, err := t.LacksErasure(ctx); !lacks {
			return err
		}
		return fn(t)
	})
	if err != nil && ctx.Err() == nil {
		d.log.Warn("cannot check the working files for erased values", "repository", name, "error", err)
	}
}

func (d *Daemon) eraseFromFiles(ctx context.Context, name string) {
	d.withUnerasedFiles(ctx, name, func(t *worktree.Tree) error {
		left, err := t.ApplyErasures(ctx)
		for _, file := range left {
			d.log.Warn("a working file may still have an erased value", "repository", name, "file", file)
		}
		return err
	})
}

// sweepFiles catches the erasures that no push has brought, as in a network or a mirror. It waits for one
// round, so that a command in the folder can update and report the files itself. due is the result of the
// previous round.
func (d *Daemon) sweepFiles(ctx context.Context, due []string) (next []string) {
	for _, name := range due {
		d.eraseFromFiles(ctx, name)
	}
	for _, name := range d.repositories.Open() {
		d.withUnerasedFiles(ctx, name, func(*worktree.Tree) error {
			next = append(next, name)
			return nil
		})
	}
	return next
}
