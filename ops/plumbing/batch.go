package plumbing

import (
	"context"
	"errors"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/crypt"
	"aergo/repo/ref"
)

// carriedFS is a transactionalFS that may be in a git remote or a site, where each published change is a push
// or an upload that others see.
type carriedFS interface {
	IsCarried() bool
	IsBatching() bool
	Batch(ctx context.Context, fn func() error) error
}

// isCarried reports whether the repository is in a git remote or a site.
func (r *Repository) isCarried() bool {
	folder, ok := crypt.Stored(r.FS).(carriedFS)
	return ok && folder.IsCarried()
}

// Batch calls fn. If fs is a remote in git or a site, all of fn's changes to fs become one push, or none if
// fn fails, and fn is called again if somebody else has pushed first. So fn must open the repository itself,
// and must change nothing outside fs.
func Batch(ctx context.Context, fs billy.Filesystem, fn func() error) error {
	if folder, ok := crypt.Stored(fs).(carriedFS); ok {
		return folder.Batch(ctx, fn)
	}
	return fn()
}

// Batch is like the function [Batch] for an open repository. fn must use only the handle that it is given.
// Each call of fn gets one that shares no memory with r, which thus never sees a change that has lost its
// race. To r the result is like the change of another process. The heads that fn makes count as published.
func (r *Repository) Batch(ctx context.Context, fn func(*Repository) error) error {
	folder, ok := crypt.Stored(r.FS).(carriedFS)
	if !ok || !folder.IsBatching() {
		return fn(r)
	}

	var notes []string // of the last attempt
	opts := r.Opts
	opts.Note = func(line string) { notes = append(notes, line) }
	err := folder.Batch(ctx, func() error {
		notes = nil
		c, err := ReadConfig(r.FS)
		if err != nil {
			return err
		}
		own, err := OpenConfigured(r.FS, opts, c)
		if err != nil {
			return err
		}
		return errors.Join(own.publishMoves(ctx, fn), own.Release())
	})

	r.forgetObjects()
	refreshErr := r.RefreshConfig()
	r.RefreshErasures(ctx)
	if err != nil {
		return err
	}
	for _, line := range notes {
		r.Opts.Note(line)
	}
	return refreshErr
}

// publishMoves calls fn, and records the heads that it has moved as published. Otherwise the next reader
// would push that record.
func (r *Repository) publishMoves(ctx context.Context, fn func(*Repository) error) error {
	before, err := r.Refs.Branches(ctx)
	if err != nil {
		return err
	}
	if err := fn(r); err != nil {
		return err
	}
	return r.Publish(ctx, func() ([]ref.Branch, error) {
		after, err := r.Refs.Branches(ctx)
		return slices.DeleteFunc(after, func(b ref.Branch) bool { return slices.Contains(before, b) }), err
	})
}

// forgetObjects makes the store list and read its files anew, if it is open.
func (r *Repository) forgetObjects() {
	r.storeMu.Lock()
	objects := r.Store
	r.storeMu.Unlock()
	if objects != nil {
		objects.Forget()
	}
}

// DiscardCache empties the local cache of a repository that is not on this machine, and reports whether it is
// such a repository. Damage that a reader has found may be the cache's alone.
func (r *Repository) DiscardCache() bool {
	folder, ok := crypt.Stored(r.FS).(interface{ DiscardCache() })
	if ok {
		folder.DiscardCache()
		r.forgetObjects()
	}
	return ok
}
