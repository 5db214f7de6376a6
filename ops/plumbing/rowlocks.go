package plumbing

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/lock"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// The row locks of Postgres clients bind every change. A change learns its rows only under the repository's
// lock, and must not wait there, since the holder of a row needs that lock to commit. So a change that meets
// a locked row is discarded. If it is Repeatable, it waits for its rows with no other lock, and is prepared
// again while it has them.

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
	locks     RowLocks
	seesPools bool // the clients see uncommitted changes
	held      []func()

	// These are the rows for which the last attempt has failed, sorted. The next one begins with their locks.
	branch  ref.Name
	keys    [][]byte
	mayWait bool // the last attempt was Repeatable, and has met a locked row
}

// RespectRowLocks calls update, which must prepare its change by calling its argument. That is fn, which runs
// again if a Repeatable change has met a locked row.
func (r *Repository) RespectRowLocks(ctx context.Context, fn func(*Change) error, update func(func(*Change) error) error) error {
	g := &rowGuard{locks: r.RowLocks()}
	if g.locks == nil && r.Opts.FindRowLocks != nil && r.Opts.DerivedPath != "" && r.Capabilities().Persists {
		g.locks, g.seesPools = r.Opts.FindRowLocks(r.Opts.DerivedPath), true
	}
	if g.locks == nil {
		return update(fn)
	}
	if r.Opts.CallerLocks != nil {
		g.locks = r.Opts.CallerLocks
	}
	defer g.release()

	for deadline := time.Now().Add(RowLockWait); ; {
		g.mayWait = false
		err := update(func(c *Change) error {
			c.guard = g
			return fn(c)
		})
		if !g.mayWait || time.Now().After(deadline) {
			return err
		}
		g.release()
		if err := g.take(ctx, g.branch, g.keys, time.Until(deadline)); err != nil {
			return err
		}
	}
}

// LocksPendingRows reports whether c may meet a locked row even if it changes only a pool.
func (c *Change) LocksPendingRows() bool { return c.guard != nil && c.guard.seesPools }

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

// lockRows takes the locks of the rows that c changes for clients, and does not wait. Submissions have had
// theirs before their receipts, a network's decision stands, and no client holds up a repair.
func (c *Change) lockRows(ctx context.Context, op string) error {
	g := c.guard
	if g == nil || op == "seal" || op == RepairOp || c.Delegated {
		return nil
	}
	names := lists.Map(c.Branches, func(e RefEdit[ref.Branch]) ref.Name { return cmp.Or(e.Old.Name, e.New.Name) })
	for _, p := range c.Pools {
		names = append(names, p.Branch)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		keys, err := c.listChangedRows(ctx, name)
		if err := IgnoreLacking(Ignore(err, branch.ErrStale)); err != nil { // no client reads such a state
			return err
		}
		missing := slices.DeleteFunc(slices.Clone(keys), func(key []byte) bool {
			_, isHeld := slices.BinarySearchFunc(g.keys, key, bytes.Compare)
			return isHeld && g.branch == name
		})
		if len(missing) == 0 {
			continue
		}
		if err := g.take(ctx, name, missing, 0); err != nil {
			g.branch, g.keys, g.mayWait = name, keys, c.Repeatable && errors.Is(err, ErrRowLocked)
			return err
		}
	}
	return nil
}

// listChangedRows returns the sorted state keys of the rows that c changes for the clients of a branch.
func (c *Change) listChangedRows(ctx context.Context, name ref.Name) (keys [][]byte, _ error) {
	b, err := c.Repo.Refs.Branch(ctx, name)
	if err != nil {
		return nil, Ignore(err, ref.ErrNotFound) // a new branch, or a stash
	}
	moved := b
	if i := slices.IndexFunc(c.Branches, func(e RefEdit[ref.Branch]) bool { return e.New.Name == b.Name }); i >= 0 {
		moved = c.Branches[i].New
	}
	var was, is *branch.PendingBatch
	if i := slices.IndexFunc(c.Pools, func(p PoolEdit) bool { return p.Branch == b.Name }); i >= 0 && c.guard.seesPools {
		was, is = PendingIn(c.Pools[i].From), c.Pools[i].Pending
	}
	if moved.Head == b.Head && was == is {
		return nil, nil
	}
	before, err := c.readState(ctx, b, was)
	if err != nil {
		return nil, err
	}
	after, err := c.readState(ctx, moved, is)
	if err != nil {
		return nil, err
	}

	errEnough := errors.New("enough rows")
	rows := state.Span{From: []byte{byte(rowkey.KindRow)}, To: []byte{byte(rowkey.KindRow) + 1}}
	err = state.DiffOnce(ctx, before, after, rows, func(key, _, _ []byte) error {
		keys = append(keys, bytes.Clone(key))
		if len(keys) == maxLockedRows {
			return errEnough
		}
		return nil
	})
	return keys, Ignore(err, errEnough)
}

// readState returns the state of b after p, which may be nil. Their objects may still be in c.
func (c *Change) readState(ctx context.Context, b ref.Branch, p *branch.PendingBatch) (state.Tree, error) {
	stored, w, err := c.Begin(ctx)
	if err != nil {
		return state.Tree{}, err
	}
	l := *stored
	l.Chain, l.Nodes = branch.Chain{Objects: w}, nil
	head, err := l.Block(ctx, b.Head)
	if err != nil {
		return state.Tree{}, err
	}
	if p == nil {
		return l.State(head), nil
	}
	return l.PendingState(ctx, p, head)
}
