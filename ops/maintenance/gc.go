package maintenance

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/blobstore"
	"aergo/ops/erase"
	"aergo/ops/index"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/store/bucket"
)

// GC removes the objects that are not reachable from branches, tags, remote branches, pools or the newest
// operations. These operations can still be undone afterwards. GC fails, and removes nothing, if a reachable
// object is missing. A crash loses no reachable object, and the next GC finishes the work. Memory grows with
// the number of objects that stay. Other writers continue meanwhile.
func (v Service) GC(ctx context.Context) (walk.GCReport, error) {
	r := v.repo
	if err := finishErasing(ctx, r); err != nil {
		return walk.GCReport{}, err
	}
	if err := erase.FinishForms(ctx, r); err != nil {
		return walk.GCReport{}, err
	}

	var report walk.GCReport
	err := r.Batch(ctx, func(r *plumbing.Repository) (err error) {
		report, err = collect(ctx, r, walk.AllGarbage)
		return err
	})
	if errors.Is(err, bucket.ErrPurgeOwed) && errors.Is(err, bucket.ErrRefused) {
		r.Opts.Note(noteKept)
		return report, nil
	}
	return report, err
}

const noteKept = "unused objects were kept, because you may not list and delete objects in the object store, or force-push to git"

func collect(ctx context.Context, r *plumbing.Repository, how walk.Thoroughness) (walk.GCReport, error) {
	running := &watchOf(r).collections
	running.Add(1)
	defer running.Add(-1)

	report, err := walk.CollectConcurrently(ctx, r, how)
	if err != nil {
		return report, err
	}
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return report, err
	}
	defer unlock()
	return report, sweepAll(ctx, r)
}

// sweepAll deletes unused indexes, and unused objects in object stores. The caller holds the lock.
func sweepAll(ctx context.Context, r *plumbing.Repository) error {
	if err := index.Sweep(ctx, r); err != nil {
		return err
	}
	volumes, err := blobstore.Open(r)
	if err != nil {
		return err
	}
	for _, at := range volumes.Folders() {
		if err := sweep(ctx, r, at); err != nil {
			return err
		}
	}
	return sweep(ctx, r, r.FS)
}

// sweep deletes the unused objects of a folder in an object store. If the caller lacks the permission, it
// prints a note and succeeds.
func sweep(ctx context.Context, r *plumbing.Repository, at billy.Filesystem) error {
	store, ok := crypt.Stored(at).(interface {
		Sweep(ctx context.Context, now time.Time) (int, error)
	})
	if !ok {
		return nil
	}
	_, err := store.Sweep(ctx, r.Opts.Clock())
	if errors.Is(err, fs.ErrPermission) {
		r.Opts.Note(noteKept)
		return nil
	}
	return err
}
