package plumbing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"aergo/internal/problem"
)

// An operation changes refs, pools and the configuration one file at a time, and readers take no lock. Every
// operation writes its plan to IntentFile before it changes a file, and appends to the operation log
// afterwards. To get a consistent view of several files, a reader works as with a sequence lock: it waits
// until no operation is in progress, reads, and retries if the log or IntentFile has changed size meanwhile.
// A read that overlaps a successful operation sees one of the two sizes change.

const (
	// idlePollInterval is how often a waiting reader checks whether the operation has finished.
	idlePollInterval = time.Millisecond
	// silentWait is how long a reader waits for a running operation to finish before the user is told about
	// the wait.
	silentWait = 300 * time.Millisecond
	// optimisticReads is how often a reader tries before it takes the lock. With many writers it might
	// otherwise never finish.
	optimisticReads = 3
)

// ReadConsistent calls read, and repeats it until the refs, pools and configuration that it has read belong
// to one point in time. Each call of read must replace the results of the previous call. After
// Limits.Patience, it accepts the last read even if an operation overlapped it.
func (r *Repository) ReadConsistent(ctx context.Context, read func() error) error {
	if !r.Capabilities().Persists { // an overlay has a single user
		return read()
	}
	limited, cancel := context.WithTimeout(ctx, r.Opts.Limits.Patience)
	defer cancel()
	for tries := 1; ; tries++ {
		before, err := r.currentStamp()
		if err != nil {
			return err
		}
		if before[1] > 0 && !r.isOwnRun(before) && r.isBusy(ctx) && r.waitOrRecover(limited, nil) == nil {
			continue
		}
		if tries > optimisticReads {
			if unlock, err := r.Opts.Lock.Acquire(limited, nil); err == nil {
				defer unlock()
				r.tryEndRun(ctx)
				return read()
			}
		}
		readErr := read()
		if after, err := r.currentStamp(); err != nil || after == before || limited.Err() != nil {
			return cmp.Or(readErr, err)
		}
	}
}

// A writeStamp holds the sizes of two files: the operation log, and IntentFile, in which an operation
// announces its changes. It changes when an operation starts or finishes writing.
type writeStamp [2]int64

func (r *Repository) currentStamp() (m writeStamp, err error) {
	for i, name := range [...]string{OperationsFile, IntentFile} {
		info, err := r.FS.Stat(name)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return m, err
		}
		m[i] = info.Size()
	}
	return m, nil
}

// A LogStamp identifies the last completed operation, at the cost of one system call. Refs and pools that
// were read after taking a stamp are up to date for as long as it stays the same, but see MayGrowUnlogged.
type LogStamp struct {
	sizeBytes, modifiedNanos int64
	refChanges               uint64 // since a run of blocks is not logged
}

// LogStamp returns the current stamp of the operation log.
func (r *Repository) LogStamp() (LogStamp, error) {
	info, err := r.FS.Stat(OperationsFile)
	if err != nil {
		return LogStamp{}, Ignore(err, os.ErrNotExist)
	}
	return LogStamp{info.Size(), info.ModTime().UnixNano(), r.Refs.Changes()}, nil
}

// isBusy reports whether an operation is in progress, or was interrupted and can still be rolled back. So is
// a run that this process can end.
func (r *Repository) isBusy(ctx context.Context) bool {
	intent, last, err := r.readIntent(ctx)
	if intent == nil {
		return err != nil
	}
	return intent.N > last.N && intent.N != r.abandoned.Load() || opensRun(intent, last) && !r.leavesRuns.Load()
}

// waitOrRecover returns once the running operation has finished or, if it gets the lock, once an interrupted
// operation has been rolled back. If the wait is long it calls notify, which may be nil, with the holder of
// the lock.
func (r *Repository) waitOrRecover(ctx context.Context, notify func(holder string)) error {
	waiting, stopWaiting := context.WithCancel(ctx)
	defer stopWaiting()
	unlock, err := r.Opts.Lock.Acquire(waiting, func(holder string) {
		if r.pollUntilIdle(waiting, silentWait) {
			stopWaiting()
			return
		}
		if notify != nil {
			notify(holder)
		}
		// Keep polling: other processes with long operations may be queued for the lock ahead of us.
		go func() {
			if r.pollUntilIdle(waiting, 0) {
				stopWaiting()
			}
		}()
	})
	switch {
	case err == nil:
		defer unlock()
		r.catchUp(ctx)
		return r.Recover(ctx)
	case waiting.Err() != nil && ctx.Err() == nil:
		return nil
	case errors.Is(err, fs.ErrPermission): // a read-only user cannot lock
		r.leavesRuns.Store(true)
		if r.pollUntilIdle(ctx, r.Opts.Limits.Patience) {
			return nil
		}
	}
	return err
}

// pollUntilIdle waits until no operation is in progress, and reports whether that happened in time. If within
// is 0, only ctx limits the wait.
func (r *Repository) pollUntilIdle(ctx context.Context, within time.Duration) bool {
	if within > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, within)
		defer cancel()
	}
	ticker := time.NewTicker(idlePollInterval)
	defer ticker.Stop()
	for {
		if !r.isBusy(ctx) {
			return ctx.Err() == nil
		}
		select {
		case <-ctx.Done():
			return false
		case <-ticker.C:
		}
	}
}

// recoverIfNeeded waits for a running operation or rolls back an interrupted operation. In the usual case the
// write-ahead log, [IntentFile], is empty, and the check costs one stat. If the folder is not writable, it
// leaves an interrupted operation in place and warns the user.
func (r *Repository) recoverIfNeeded(ctx context.Context) error {
	if info, err := r.FS.Stat(IntentFile); err != nil || info.Size() == 0 {
		return Ignore(err, os.ErrNotExist)
	}
	if now, err := r.currentStamp(); err == nil && r.isOwnRun(now) {
		return nil
	}
	err := r.waitOrRecover(ctx, r.Opts.Waiting)
	if !slices.ContainsFunc(unwritable, func(reason error) bool { return problem.Is(err, reason) }) {
		return err
	}
	entry, intentErr := r.unfinishedOperation(ctx)
	if intentErr == nil && entry != nil {
		r.abandoned.Store(entry.N)
		r.Opts.Note(fmt.Sprintf("aergo %s was interrupted, and cannot be rolled back until the repository is writable (%v): "+
			"some of its changes may be visible", entry.Verb, err))
	}
	return intentErr
}

// unwritable lists the errors that indicate a folder that can be read but not written.
var unwritable = []error{fs.ErrPermission, syscall.EROFS, syscall.ENOSPC, syscall.EDQUOT, syscall.EIO}
