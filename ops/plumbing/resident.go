package plumbing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"aergo/branch/journal"
	"aergo/branch/wal"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// A server that commits one transaction after another to a pool makes them a run. A transaction in a run is
// one append and one fsync: it has no intent, and no entry in the operation log.
//
// An ordinary change opens the run, by leaving its intent in place. Whoever else takes the lock, opens the
// repository or reads the log finds that intent, and first ends the run: one entry then covers all that the
// pool has gained. So nobody but the server meets a log that lags behind a pool, and a server that is killed
// needs no other recovery. The server holds the lock only during a transaction, and learns from the sizes of
// the log and the intent that its run was ended.
//
// For example, a client commits a hundred times. Operations 7 to 9 are its first transactions, and the intent
// of 9 stays. Then aergo status adds operation 10 for the other 97. Undo stops at any of the four.

// ErrUndecided means that a change has failed, and could not be taken back.
var ErrUndecided = errors.New("the disk has failed, and may have kept the transaction")

// runAfter is how many transactions or blocks in a row open a run, which costs three or four more fsyncs.
const runAfter = 3

// A clientRun is the last transactions or final blocks of this process, as far as they have followed each
// other on one branch. It is immutable.
type clientRun struct {
	branch   ref.Name
	isBlocks bool   // see blockrun.go
	count    int    // at most runAfter
	last     uint64 // the number of their last operation, until the run is open

	// These fields are set once the run is open. A run of blocks has only the stamp.
	journal *journal.Journal
	end     wal.Position
	stamp   writeStamp
}

func (run *clientRun) isOpen() bool { return run != nil && run.count == runAfter }

// UpdateResident is like Update, for a server whose changes are mostly [Change.AppendsOnly]. It calls then
// with the outcome, before it releases the lock.
func (r *Repository) UpdateResident(ctx context.Context, op string, fn func(c *Change) error, then func(error)) error {
	unlock, err := r.acquire(ctx, r.ownRun() != nil)
	if err != nil {
		return err
	}
	defer unlock()

	c := &Change{Repo: r, resumed: r.resumeRun()}
	if c.resumed == nil {
		r.catchUp(ctx)
	}
	err = c.commit(ctx, "", op, fn)
	then(err)
	return err
}

// ownRun returns the run that this process has opened, or nil. Another may have ended it.
func (r *Repository) ownRun() *clientRun {
	if run := r.clients.Load(); run.isOpen() {
		return run
	}
	return nil
}

// isOwnRun reports whether the stamp shows the open run of this process.
func (r *Repository) isOwnRun(now writeStamp) bool {
	run := r.ownRun()
	return run != nil && run.stamp == now
}

// resumeRun returns the run of this process if nobody has touched it. The caller holds the lock.
func (r *Repository) resumeRun() *clientRun {
	run := r.ownRun()
	if run == nil || run.isBlocks {
		return nil
	}
	now, stampErr := r.currentStamp()
	pool, err := r.FS.Stat(run.journal.Name(run.end.File))
	if errors.Join(stampErr, err) != nil || now != run.stamp || pool.Size() != run.end.LengthBytes {
		return nil
	}
	return run
}

// PoolEndsAt reports whether p is the end of a branch's pool.
func (c *Change) PoolEndsAt(name ref.Name, p wal.Position) bool {
	if run := c.resumed; run != nil && run.branch == name {
		return p == run.end
	}
	return c.Repo.PendingJournal(name).EndsAt(p)
}

// fitsRun reports whether c only adds a client's transactions to a pool. New objects would escape a reader
// who copies the files of one moment.
func (c *Change) fitsRun() bool {
	return c.AppendsOnly && c.Writer == nil && c.Config == nil && c.Pools[0].clients == clientsAdded && c.Repo.IsDurableWhenSynced()
}

// planRun returns the changes in a row, once c is logged as entry. If transactions open a run, it marks
// entry.
func (c *Change) planRun(entry *oplog.Entry) *clientRun {
	run := &clientRun{branch: movedBranch(entry).Name, isBlocks: true, count: 1, last: entry.N}
	if c.fitsRun() {
		run.branch, run.isBlocks = c.Pools[0].Branch, false
	}
	if run.branch == "" || !c.Repo.IsDurableWhenSynced() {
		return nil
	}
	was := c.Repo.clients.Load()
	if was != nil && !was.isOpen() && was.branch == run.branch && was.isBlocks == run.isBlocks && was.last+1 == entry.N {
		run.count += was.count
	}
	if run.isOpen() && !run.isBlocks {
		run.journal = c.Repo.PendingJournal(run.branch)
		entry.Pools[0].After = encode(loggedPool{Position: c.Pools[0].From.Position, OpensRun: true})
	}
	return run
}

// finishIntent clears the intent of a logged change, unless that is part of an open run. run may be nil.
func (c *Change) finishIntent(run *clientRun) {
	if run.isOpen() {
		if !run.isBlocks {
			run.end = c.Pools[0].End
		}
		run.stamp, _ = c.Repo.currentStamp() // after an error it matches nothing, and the run is ended
	} else {
		c.Repo.clearIntent()
	}
	c.Repo.clients.Store(run)
}

// appendToRun applies a change that fits the run which it has resumed.
func (c *Change) appendToRun(ctx context.Context) error {
	r, p, run := c.Repo, &c.Pools[0], *c.resumed
	end, err := run.journal.Update(p.From, p.Pending)
	if err == nil {
		p.End, run.end = end, end
		r.clients.Store(&run)
		return nil
	}

	err = fmt.Errorf("uncommitted changes of %s: %w", p.Branch, err)
	r.clients.Store(nil)
	if undoErr := r.restorePool(oplog.Change{Name: string(p.Branch), Before: encode(p.From.Position)}); undoErr != nil {
		return fmt.Errorf("%w: %w", ErrUndecided, errors.Join(err, undoErr))
	}
	r.tryEndRun(ctx)
	return err
}

// explainFailure returns the error of a change whose rollback has failed. A later one takes a client's
// transaction back, unless its entry has stayed in the log.
func (c *Change) explainFailure(ctx context.Context, err error) error {
	if stopped, _ := c.Repo.unfinishedOperation(context.WithoutCancel(ctx)); stopped == nil && c.AppendsOnly {
		return fmt.Errorf("%w: %w", ErrUndecided, err)
	}
	return err
}

// findRun returns the last operation of the open run, or nil if none is open.
func (r *Repository) findRun(ctx context.Context) (*oplog.Entry, error) {
	intent, last, err := r.readIntent(ctx)
	if intent == nil || !opensRun(intent, last) && !opensBlockRun(intent, last) {
		return nil, err
	}
	return last, nil
}

// opensRun reports whether an intent is that of the last operation, and has opened a run.
func opensRun(intent, last *oplog.Entry) bool {
	var planned loggedPool
	return intent.N == last.N && len(intent.Pools) == 1 && len(last.Pools) == 1 &&
		json.Unmarshal(intent.Pools[0].After, &planned) == nil && planned.OpensRun
}

// MayGrowUnlogged reports whether a branch or its pool can change while the LogStamp stays the same.
func (r *Repository) MayGrowUnlogged(ctx context.Context, name ref.Name) bool {
	if r.blockRun() != nil {
		return false // the stamp counts the moves of this process
	}
	opening, err := r.findRun(ctx)
	if opening == nil {
		return err != nil
	}
	return movedBranch(opening).Name == name || len(opening.Pools) > 0 && opening.Pools[0].Name == string(name)
}

// endRun ends the open run, if there is one. The caller holds the lock.
func (r *Repository) endRun(ctx context.Context) error {
	entry, err := r.findRun(ctx)
	if entry == nil {
		return err
	}
	if movedBranch(entry).Name != "" {
		err = r.logBlocks(ctx, entry)
	} else {
		err = r.logPool(ctx, entry)
	}
	if err != nil {
		return err
	}
	r.clients.Store(nil)
	r.leavesRuns.Store(!r.clearIntent())
	return nil
}

// logPool logs what a pool has gained since entry has opened its run.
func (r *Repository) logPool(ctx context.Context, entry *oplog.Entry) error {
	_, logged, err := decodeChange[wal.Position](entry.Pools[0])
	if err != nil {
		return err
	}
	j := r.PendingJournal(ref.Name(entry.Pools[0].Name))
	now, err := j.Load()
	if err := Ignore(err, wal.ErrDamaged); err != nil { // the repair of a damaged pool has its own entry
		return err
	}

	if now.Pending == nil {
		return nil
	}
	if err := j.Sync(now.Position); err != nil { // the last append, or its removal, may lack its fsync
		return err
	}
	if now.Position == logged {
		return nil
	}
	entry.Time = r.Opts.Clock().UTC()
	entry.Pools = []oplog.Change{
		{Name: entry.Pools[0].Name, Before: encode(logged), After: encode(loggedPool{Position: now.Position, Clients: clientsAdded})},
	}
	_, err = r.Log.Append(ctx, *entry)
	return err
}

// tryEndRun is like endRun, for work that can do without the entry, such as freeing space on a full disk. It
// leaves this process's run of blocks open.
func (r *Repository) tryEndRun(ctx context.Context) {
	if r.blockRun() == nil && r.endRun(context.WithoutCancel(ctx)) != nil {
		r.leavesRuns.Store(true)
	}
}

// awaitEndOfRun is like tryEndRun, for a caller that does not hold the lock.
func (r *Repository) awaitEndOfRun(ctx context.Context) {
	if opening, _ := r.findRun(ctx); opening != nil && !r.leavesRuns.Load() && r.blockRun() == nil { // the log's reader meets any error
		limited, cancel := context.WithTimeout(ctx, r.Opts.Limits.Patience)
		defer cancel()
		_ = r.waitOrRecover(limited, nil) // then the log only lacks its newest entry
	}
}
