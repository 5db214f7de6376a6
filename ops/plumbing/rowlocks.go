package plumbing

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/repo/lock"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// The row locks of a daemon's Postgres clients bind every change that moves a branch. A change learns its
// rows only under the repository's lock, and must not wait there, since the holder of a row needs that lock
// to commit. So a change that meets a locked row is discarded, waits for its rows with no other lock, and is
// prepared again while it has them.

// RowLocks takes the locks of a branch's rows by their state keys, so that no client gets one until release
// is called. It fails with ErrRowLocked if a client keeps one for longer than patience.
type RowLocks func(ctx context.Context, name ref.Name, keys [][]byte, patience time.Duration) (release func(), err error)

// RowLockWait limits how long a writer waits for a client, which may itself be waiting for the writer.
const RowLockWait = 10 * time.Second

// maxLockedRows limits the rows of a branch that a change locks. A client's COMMIT still checks the others.
const maxLockedRows = 1 << 16

// ErrRowLocked means that a writer has given up waiting for a row.
var ErrRowLocked = hint.With(fmt.Errorf("a row is %w: a Postgres client has it in an open transaction", lock.ErrBusy),
	"nothing was changed; try again when that transaction has ended")

// SetRowLocks makes all later writers respect the clients of this process, which see only blocks.
func (r *Repository) SetRowLocks(locks RowLocks) { r.rowLocks.Store(locks) }

// RowLocks returns the last argument of SetRowLocks, or nil.
func (r *Repository) RowLocks() RowLocks {
	locks, _ := r.rowLocks.Load().(RowLocks)
	return locks
}

// A rowGuard has the row locks of one operation.
type rowGuard struct {
	locks RowLocks
	held  []func()

	// These are the rows for which the last attempt has failed, sorted. The next one begins with their locks.
	branch ref.Name
	keys   [][]byte
}

// RespectRowLocks calls update, which must prepare its change by calling its argument. That is fn, which runs
// again if the change has met a locked row.
func (r *Repository) RespectRowLocks(ctx context.Context, op string, fn func(*Change) error, update func(func(*Change) error) error) error {
	g := &rowGuard{locks: r.RowLocks()}
	if g.locks == nil || op == "seal" { // submissions have had their locks before their receipts
		return update(fn)
	}
	defer g.release()

	for deadline := time.Now().Add(RowLockWait); ; {
		err := update(func(c *Change) error {
			if err := fn(c); err != nil {
				return err
			}
			return g.lockRows(ctx, c)
		})
		if !errors.Is(err, ErrRowLocked) || time.Now().After(deadline) {
			return err
		}
		g.release()
		if err := g.take(ctx, g.branch, g.keys, time.Until(deadline)); err != nil {
			return err
		}
	}
}

func (g *rowGuard) take(ctx context.Context, name ref.Name, keys [][]byte, patience time.Duration) error {
	release, err := g.locks(ctx, name, keys, patience)
	if err == nil {
		g.held = append(g.held, release)
	}
	return err
}

func (g *rowGuard) release() {
	for _, release := range g.held {
		release()
	}
	g.held = nil
}

// lockRows takes the locks of the rows that c changes for clients, and does not wait.
func (g *rowGuard) lockRows(ctx context.Context, c *Change) error {
	for _, e := range c.Branches {
		keys, err := c.listChangedRows(ctx, e)
		if err := IgnoreLacking(err); err != nil { // no client reads such a state
			return err
		}
		missing := slices.DeleteFunc(slices.Clone(keys), func(key []byte) bool {
			_, isHeld := slices.BinarySearchFunc(g.keys, key, bytes.Compare)
			return isHeld && g.branch == e.New.Name
		})
		if err := g.take(ctx, e.New.Name, missing, 0); err != nil {
			g.branch, g.keys = e.New.Name, keys
			return err
		}
	}
	return nil
}

// listChangedRows returns the sorted state keys of the rows that a move of a branch changes.
func (c *Change) listChangedRows(ctx context.Context, e RefEdit[ref.Branch]) (keys [][]byte, _ error) {
	if e.Old.Name != e.New.Name || c.Delegated { // a network's decision stands
		return nil, nil
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	from, err := l.Block(ctx, e.Old.Head)
	if err != nil {
		return nil, err
	}
	to, err := branch.Chain{Objects: w}.Block(ctx, e.New.Head)
	if err != nil {
		return nil, err
	}

	errEnough := errors.New("enough rows")
	rows := state.Span{From: []byte{byte(rowkey.KindRow)}, To: []byte{byte(rowkey.KindRow) + 1}}
	err = state.DiffOnce(ctx, l.State(from), state.New(w, to.Header.State), rows, func(key, _, _ []byte) error {
		keys = append(keys, bytes.Clone(key))
		if len(keys) == maxLockedRows {
			return errEnough
		}
		return nil
	})
	return keys, Ignore(err, errEnough)
}
