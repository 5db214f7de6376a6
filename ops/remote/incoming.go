package remote

import (
	"context"
	"errors"
	"os"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
)

// isReceiving reports whether a transfer is in progress or was interrupted.
func isReceiving(fs billy.Filesystem) (bool, error) {
	_, err := fs.Stat(plumbing.IncomingFile)
	return err == nil, plumbing.Ignore(err, os.ErrNotExist)
}

// UpdateReceived is like Repository.Update, for an operation that receives objects. It first cleans up after
// an interrupted transfer.
func UpdateReceived(ctx context.Context, r *plumbing.Repository, op string, fn func(c *plumbing.Change) error) error {
	return r.RespectRowLocks(ctx, fn, func(fn func(*plumbing.Change) error) error { return updateReceived(ctx, r, op, fn) })
}

func updateReceived(ctx context.Context, r *plumbing.Repository, op string, fn func(c *plumbing.Change) error) error {
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	interrupted, err := isReceiving(r.FS)
	if err != nil {
		return err
	}
	if interrupted {
		if err := cleanReceived(ctx, r); err != nil {
			return err
		}
	}
	err = r.UpdateLocked(ctx, op, fn)
	if _, ok := errors.AsType[*plumbing.RollbackError](err); ok {
		return err // objects may be left, so keep plumbing.IncomingFile
	}
	if err != nil {
		isErasing, statErr := erase.IsInterrupted(r)
		if isErasing || statErr != nil {
			return err // likewise: without their erasure, the received blocks lack the objects that it replaces
		}
	}
	if marked, markErr := isReceiving(r.FS); marked && markErr == nil {
		_ = r.FS.Remove(plumbing.IncomingFile) // if this fails, the next transfer merely collects garbage
	}
	return err
}

// receiveFrom calls UpdateReceived, and passes fn a Receiver for the objects of from.
func receiveFrom(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, op string, fn func(*plumbing.Change, *Receiver) error,
) error {
	return UpdateReceived(ctx, r, op, func(c *plumbing.Change) error {
		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		return fn(c, NewReceiver(r, l, w, from))
	})
}

// cleanReceived removes the objects of an interrupted transfer. If r is an overlay on another repository, it
// cleans that underlying repository, whose refs decide which objects are retained. The caller must hold the
// lock.
func cleanReceived(ctx context.Context, r *plumbing.Repository) error {
	r = r.Base()
	if err := r.Recover(ctx); err != nil {
		return err
	}
	if _, err := walk.Collect(ctx, r); err != nil {
		return err
	}
	return r.FS.Remove(plumbing.IncomingFile)
}
