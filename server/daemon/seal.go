package daemon

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"aergo/ops/maintenance"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/store/backend"
)

// runSealer seals a repository's submissions into blocks, for as long as the repository is open.
func (d *Daemon) runSealer(ctx context.Context, name string, r *repo.Repo) {
	defer func() {
		if bug := recover(); bug != nil {
			d.reportBug(bug, "repository", name)
			go d.repositories.Forget(name) // Forget waits for runSealer to return
		}
	}()
	if r.IsDelegated() {
		return // the delegates make the blocks
	}
	if err := walk.EnsureExecuted(ctx, r.Inside()); err != nil { // a clone must be executed before peers read or build on it
		d.log.Log(ctx, logLevel(ctx, err), "execute", "repository", name, "error", err)
		return
	}
	err := r.KeepSealing(ctx, repo.SealPolicy{Report: func(s repo.SealedSubmissions, err error) { d.reportSeal(name, s, err) }})
	if err != nil && !errors.Is(err, context.Canceled) {
		d.log.Error("seal", "repository", name, "error", err)
	}
}

func (d *Daemon) reportSeal(name string, s repo.SealedSubmissions, err error) {
	if err != nil {
		d.log.Error("seal", "repository", name, "branch", string(s.Branch), "error", err)
		return
	}
	d.metrics.sealed.Add(float64(s.Batches))
	d.log.Info("seal", "repository", name, "branch", string(s.Branch), "block", s.Block.Short(), "height", s.Height,
		"batches", s.Batches, "changed", s.Changed, "refused", s.Refused)
}

// sealLeftovers opens the repositories that have unfinished work, which resumes once they are open. These are
// the repositories in which an earlier daemon may have accepted submissions that are in no block yet, and
// clones whose blocks have not been executed locally.
func (d *Daemon) sealLeftovers(ctx context.Context, names []string) {
	for _, name := range names {
		at, err := d.repositories.folder(name)
		if err != nil {
			continue
		}
		store, err := backend.StoreOf(at) // query the store, so that a failure is logged
		if err == nil && store == nil {
			_, err := os.Stat(filepath.Join(at, repo.InboxesFolder))
			_, unexecuted := os.Stat(filepath.Join(at, maintenance.UnexecutedFile))
			if errors.Is(err, fs.ErrNotExist) && errors.Is(unexecuted, fs.ErrNotExist) {
				continue
			}
		}
		if err := d.repositories.Use(ctx, name, func(*repo.Repo) error { return nil }); err != nil {
			d.log.Error("open", "repository", name, "error", err)
		}
	}
}
