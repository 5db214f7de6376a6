package remote

import (
	"context"
	"errors"
	"os"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
)

// incomingFile exists while a repository receives objects.
//
// A repository that has an object has all objects to which that one leads, and has checked them: a fetch
// relies on it, and asks for nothing below an object that is here. It holds because the objects of a transfer
// become visible as a whole, except after a crash during a large transfer, which may leave some full packs.
// So if a later transfer finds the file, it first removes all unreachable objects.
const incomingFile = "incoming"

// isReceiving says whether a transfer is under way, or was stopped half way.
func isReceiving(fs billy.Filesystem) (bool, error) {
	_, err := fs.Stat(incomingFile)
	return err == nil, plumbing.Ignore(err, os.ErrNotExist)
}

// UpdateReceived is Repository.Update for an operation that receives objects.
func UpdateReceived(ctx context.Context, r *plumbing.Repository, verb string, fn func(c *plumbing.Change) error) error {
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	stopped, err := isReceiving(r.FS)
	if err != nil {
		return err
	}
	if stopped {
		if err := cleanReceived(ctx, r); err != nil {
			return err
		}
	}
	err = r.UpdateLocked(ctx, verb, fn)
	var left *plumbing.RollbackError
	if errors.As(err, &left) {
		return err // some objects may be left
	}
	if marked, markErr := isReceiving(r.FS); marked && markErr == nil {
		_ = r.FS.Remove(incomingFile) // at worst the next transfer collects garbage in vain
	}
	return err
}

// receiveFrom is UpdateReceived with a Receiver of the objects of a source.
func receiveFrom(ctx context.Context, r *plumbing.Repository, from exchange.Source, verb string, fn func(*plumbing.Change, *Receiver) error) error {
	return UpdateReceived(ctx, r, verb, func(c *plumbing.Change) error {
		l, w, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		return fn(c, NewReceiver(r, l, w, from))
	})
}

// cleanReceived removes the objects of a transfer that was stopped. The refs of an overlay keep no objects,
// so the repository below it is cleaned. The caller holds the lock.
func cleanReceived(ctx context.Context, r *plumbing.Repository) error {
	if r.Lower != nil {
		return cleanReceived(ctx, r.Lower.Repository)
	}
	if err := r.Recover(ctx); err != nil {
		return err
	}
	if _, err := walk.Collect(ctx, r); err != nil {
		return err
	}
	return r.FS.Remove(incomingFile)
}
