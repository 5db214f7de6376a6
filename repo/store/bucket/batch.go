package bucket

import (
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/internal/backoff"
)

// batch is a running call of [Folder.Batch]. Until it ends, publishing only changes the folder's view.
type batch struct {
	base *view // the version that the carrier has
	// owing is the version at the last call of Purge, or nil. The caller's record of the purge is in it,
	// so it is the version to commit if the carrier refuses to forget.
	owing *view
}

// maxRaces bounds how often a change is made again because another was committed first.
const maxRaces = 64

// IsBatching reports whether [Folder.Batch] joins changes, and may call its function again.
func (f *Folder) IsBatching() bool { return f.opts.HasOneWriter && f.IsCarried() }

// PromiseOneWriter sets Options.HasOneWriter, before the folder is used.
func (f *Folder) PromiseOneWriter() { f.opts.HasOneWriter = true }

// isPurged reports whether the folder has not changed since its last purge.
func (f *Folder) isPurged() bool {
	now := f.currentView()
	if b := f.currentBatch(); b != nil {
		return b.base.root.isPurge() && now.hasFilesOf(b.base)
	}
	return now.root.isPurge()
}

// Batch calls fn, and commits all that fn has published as one change, or nothing if fn fails. If another
// machine has committed first, Batch calls fn again on the new files, so fn must keep nothing that it has
// read from them. If fn changes no file, nothing is sent. Unless [Folder.IsBatching], it only calls fn.
//
// If the error wraps ErrPurgeOwed, everything up to fn's call of Purge has been committed.
func (f *Folder) Batch(ctx context.Context, fn func() error) error {
	if !f.IsBatching() || f.currentBatch() != nil {
		return fn()
	}
	if err := f.ensureFresh(); err != nil {
		return err
	}
	for lost := range maxRaces {
		began := time.Now()
		if err := f.runBatch(ctx, fn); !errors.Is(err, ErrRaced) {
			return err
		}
		if lost == 0 {
			continue
		}

		// Of several losers that start again at once only one can win, so they spread out.
		if err := backoff.Sleep(ctx, backoff.Jitter(min(time.Since(began), time.Second)*time.Duration(min(lost, 4)))); err != nil {
			return err
		}
		if err := f.Refresh(ctx); err != nil {
			return err
		}
	}
	return ErrConflict
}

func (f *Folder) currentBatch() *batch {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.batch
}

// runBatch makes one attempt at a batch. After ErrRaced the folder shows the winner's files.
func (f *Folder) runBatch(ctx context.Context, fn func() error) error {
	f.mu.Lock()
	b, misses := &batch{base: f.view}, f.reader.misses.Load()
	f.batch = b
	f.mu.Unlock()
	err := fn()
	if err == nil {
		err = f.publish(ctx, everyFile, nil)
	}

	f.publishing.Lock()
	defer f.publishing.Unlock()
	f.mu.Lock()
	f.batch = nil
	f.mu.Unlock()
	var now *view
	if err == nil {
		now, err = f.commitBatch(ctx, b, f.currentView())
	} else if f.reader.misses.Load() != misses { // a newer version may have dropped a part of the base
		now, _ = f.load(ctx, "") // err says more
		if now != nil && now.tag != b.base.tag {
			err = ErrRaced
		}
	}

	if now == nil || err != nil || now == b.base {
		f.rewind(b.base)
	}
	if now == nil {
		return err
	}
	if viewErr := f.setView(now); viewErr != nil {
		return viewErr
	}
	return err
}

// commitBatch commits next, the version that b has made. Its results are those of commit.
func (f *Folder) commitBatch(ctx context.Context, b *batch, next *view) (*view, error) {
	if b.owing == nil {
		return f.commitChanges(ctx, b.base, next)
	}

	if carrier, _ := f.carrier(); carrier.ForgetsAtomically() {
		now, refusal := f.commit(ctx, b.base, next, true)
		if !errors.Is(refusal, ErrRefused) {
			return now, refusal
		}
		now, err := f.commitChanges(ctx, b.base, b.owing)
		if err != nil {
			return now, err
		}
		return now, fmt.Errorf("%w: %w", ErrPurgeOwed, refusal)
	}

	// The record of the purge must outlast the last old part.
	owed, err := f.commitChanges(ctx, b.base, b.owing)
	if err != nil {
		return owed, err
	}
	purged, err := f.commit(ctx, owed, b.owing, true)
	if err != nil && !errors.Is(err, ErrRaced) {
		return owed, fmt.Errorf("%w: %w", ErrPurgeOwed, err)
	}
	if err != nil {
		return purged, err
	}
	return f.commitChanges(ctx, purged, next)
}

// commitChanges is like commit, but sends nothing if next has the files of base.
func (f *Folder) commitChanges(ctx context.Context, base, next *view) (*view, error) {
	if next.hasFilesOf(base) {
		return base, nil
	}
	return f.commit(ctx, base, next, false)
}

// rewind discards all writes, and returns to a version from before a batch.
func (f *Folder) rewind(to *view) {
	f.abandon(everyFile)
	f.mu.Lock()
	defer f.mu.Unlock()
	from := f.view
	f.view = to
	f.applyView(from, to)
}
