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
)

// An operation changes refs, pools and settings one after the other, and readers take no lock. So a reader of
// several of them waits until no operation is in progress, and reads again if one has been made meanwhile.

const (
	// settlePoll is how often a waiting reader checks whether the operation is done.
	settlePoll = time.Millisecond
	// settleQuietly is how long such a wait lasts before the user is told.
	settleQuietly = 300 * time.Millisecond
	// steadyTries is how often a reader tries without the lock. Among many writers it might never finish.
	steadyTries = 3
)

// Steady runs a function that reads several refs, pools or settings, and repeats it until all that it has
// read belongs to one point in time. Only the last run of read may have an effect.
func (r *Repository) Steady(ctx context.Context, read func() error) error {
	if r.Lower != nil { // an overlay is its maker's alone
		return read()
	}
	patient, done := context.WithTimeout(ctx, r.Opts.Limits.Patience)
	defer done()
	for tries := 1; ; tries++ {
		before, err := r.moment()
		if err != nil {
			return err
		}
		if before[1] > 0 && r.isHalfWay(ctx) && r.settle(patient, nil) == nil {
			continue
		}
		if tries > steadyTries {
			if unlock, err := r.Opts.Lock.Acquire(patient, nil); err == nil {
				defer unlock()
				return read()
			}
		}
		readErr := read()
		if after, err := r.moment(); err != nil || after == before || patient.Err() != nil {
			return cmp.Or(readErr, err)
		}
	}
}

// moment differs between two times if an operation has changed something in between: it is the sizes of the
// operation log and of the intent.
type moment [2]int64

func (r *Repository) moment() (m moment, err error) {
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

// isHalfWay says whether an operation is being made, or was stopped and can be taken back.
func (r *Repository) isHalfWay(ctx context.Context) bool {
	entry, err := r.interrupted(ctx)
	return err != nil || entry != nil && entry.N != r.abandoned.Load()
}

// settle returns when no operation is in progress: the running one is done, or the interrupted one is rolled
// back. If that takes long it calls tell, which may be nil, with the holder of the lock.
func (r *Repository) settle(ctx context.Context, tell func(holder string)) error {
	waiting, settled := context.WithCancel(ctx)
	defer settled()
	unlock, err := r.Opts.Lock.Acquire(waiting, func(holder string) {
		if r.settles(waiting, settleQuietly) {
			settled()
			return
		}
		if tell != nil {
			tell(holder)
		}
		// Others may be in line before this one, with long work.
		go func() {
			if r.settles(waiting, 0) {
				settled()
			}
		}()
	})
	switch {
	case err == nil:
		defer unlock()
		r.ErasedMeanwhile(ctx)
		return r.Recover(ctx)
	case waiting.Err() != nil && ctx.Err() == nil:
		return nil
	case errors.Is(err, fs.ErrPermission) && r.settles(ctx, r.Opts.Limits.Patience): // a user who may only read cannot lock
		return nil
	}
	return err
}

// settles waits until no operation is in progress, and says whether that happened in time; within 0 is as
// long as the context lasts.
func (r *Repository) settles(ctx context.Context, within time.Duration) bool {
	if within > 0 {
		var done func()
		ctx, done = context.WithTimeout(ctx, within)
		defer done()
	}
	look := time.NewTicker(settlePoll)
	defer look.Stop()
	for {
		if !r.isHalfWay(ctx) {
			return ctx.Err() == nil
		}
		select {
		case <-ctx.Done():
			return false
		case <-look.C:
		}
	}
}

// recoverIfNeeded costs one look at a file, unless an operation was stopped or is being
// made. Where nothing can be written one that was stopped stays as it is, and the user is told.
func (r *Repository) recoverIfNeeded(ctx context.Context) error {
	if info, err := r.FS.Stat(IntentFile); err != nil || info.Size() == 0 {
		return Ignore(err, os.ErrNotExist)
	}
	err := r.settle(ctx, r.Opts.Waiting)
	if !slices.ContainsFunc(unwritable, func(reason error) bool { return errors.Is(err, reason) }) {
		return err
	}
	entry, stoppedErr := r.interrupted(ctx)
	if stoppedErr == nil && entry != nil {
		r.abandoned.Store(entry.N)
		r.Opts.Note(fmt.Sprintf("aergo %s was stopped half way, and cannot be rolled back while nothing can be written here (%v): some of its changes may be visible", entry.Verb, err))
	}
	return stoppedErr
}

// unwritable are the errors of a folder that can be read but not written.
var unwritable = []error{fs.ErrPermission, syscall.EROFS, syscall.ENOSPC, syscall.EDQUOT, syscall.EIO}
