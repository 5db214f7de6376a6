package database

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/repo/state"
)

// In a network a commit takes a round of votes. If it kept its locks that long, a busy row would take one
// write per round. So a small commit enters the server's queue with the edits that it expects to make, and
// gives up the locks of its rows. A writer that meets one of these rows looks ahead: it moves to the final
// state plus all queued edits, and so builds on those commits. Queries never look ahead by themselves.
//
// The invariant: a transaction is signed only on a state that has every commit that it builds on, so it
// shares their fate. If one of them has failed, or has made other edits than expected, it is lost, and all
// that build on it run again. No answer but that of a statement within a transaction leaves before they are
// decided.
//
// For example, A and B add 1 to a 7. A queues an 8, and B looks ahead and queues a 9. If another node has
// written a 20 meanwhile, A runs again and writes 21, so it is lost. B then runs again too, and writes 22.

// A commit is queued only if its edits have at most maxQueuedBytes, and the queue of its branch has fewer
// than maxQueued commits. Each writer that looks ahead applies all of them.
const (
	maxQueuedBytes = 64 << 10
	maxQueued      = 256
)

// enqueue lets other writers build on the commit, if it is a small one in a network that is likely to be kept
// as it is. That holds at READ COMMITTED, where its locks have kept this server's other writers away.
func (c *commit) enqueue(ctx context.Context) error {
	t, log := c.t, c.t.db.Log
	if !t.isInNetwork() {
		return nil
	}
	edits, isSmall, err := t.ListEdits(maxQueuedBytes)
	if err != nil {
		return err
	}
	c.isSmall = isSmall
	keys := t.WrittenKeys()
	if isWritten, _ := log.findUnseen(t.seen, t.Scope(), keys, c.logged); isWritten {
		log.followQueue(c.logged) // if it came first, the queued commits of these rows would be lost
		return nil
	}
	if !isSmall {
		return nil
	}

	if err := c.judgeLaterStates(); err != nil {
		return err
	}
	c.isIndependent = len(edits) > 0 && !log.awaitsEarlier(c.logged) && (!c.needsExactState || log.countOpen() == 1)

	// A failed check may yet pass on the state on which the commit is signed.
	mayQueue := c.opts.Queued != nil && c.opts.ReadsCommitted && !c.opts.Serializable && t.RunDeferred(ctx) == nil
	keys = append(keys, c.opts.Claims...)
	if mayQueue && log.enqueue(c.logged, edits, keys) {
		c.opts.Queued()
	} else {
		log.add(c.logged, keys) // so that the next commit of these rows is not independent
	}
	return nil
}

// The following methods are for a network, where every Change comes from Transaction.Commit.

// Elapsed returns the time since the client has asked for the commit.
func (c Change) Elapsed() time.Duration { return time.Since(c.commit.began) }

// Place returns a number that is greater than those of the changes on which this one builds.
func (c Change) Place() uint64 { return c.commit.logged.place }

// IsIndependent reports whether the change is small, has not been written yet, and is unlikely to clash with
// another one of this server. Any delegate may then apply it.
func (c Change) IsIndependent() bool { return c.commit.isIndependent && c.commit.attempts == 0 }

// NeedsExactState reports whether the change relies on more than the rows that it changes, and so must not be
// applied to a later state than it was written on.
func (c Change) NeedsExactState() bool { return c.commit.needsExactState }

// IsContested reports whether the change is small, and a delegate might well refuse it if it were signed
// before that delegate's turn.
func (c Change) IsContested() bool {
	return c.commit.isSmall && (!c.IsIndependent() || c.NeedsExactState())
}

// AwaitEarlier waits until the changes on which this one builds are decided.
func (c Change) AwaitEarlier(ctx context.Context) error {
	return awaitAll(ctx, c.commit.logged.earlier)
}

// AwaitEarlier waits until the commits on which the transaction builds are decided, and reports whether all
// were kept as it has seen them.
func (t *Transaction) AwaitEarlier(ctx context.Context) (isKept bool, err error) {
	if err := awaitAll(ctx, t.builtOn); err != nil {
		return false, err
	}
	return !slices.ContainsFunc(t.builtOn, func(c *loggedCommit) bool { return c.isLost }), nil
}

// NoteShown records that the client gets a result of the present state. Until then, a move to another state
// frees the transaction from the commits that only this state has had.
func (t *Transaction) NoteShown() { t.shown = t.builtOn }

// checkEarlier returns mempool.ErrEarly unless each commit on which c builds is in base, or never will be.
func (c *commit) checkEarlier(ctx context.Context, l *branch.Ledger, base mempool.BaseState) error {
	batches, areSigned := c.t.db.Log.listEarlierBatches(c.logged)
	if !areSigned {
		return mempool.ErrEarly
	}
	for _, b := range batches {
		if slices.Contains(base.Series, b.ID) {
			continue
		}
		left, err := l.Undecided(ctx, base.Head, b)
		if err != nil {
			return err
		}
		if len(left) > 0 {
			return mempool.ErrEarly
		}
	}
	return nil
}

// noteSigned records the result of an attempt. batch is nil if there is none, and draft if the attempt
// failed.
func (c *commit) noteSigned(batch *branch.Batch, draft *edit.Draft) {
	isExpected := false
	if draft != nil && c.logged.isQueued {
		edits, ok, _ := draft.ListEdits(maxQueuedBytes) // after an error, the commit counts as lost
		isExpected = ok && slices.EqualFunc(edits, c.logged.edits, func(a, b state.Edit) bool {
			return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) && a.Delete == b.Delete
		})
	}
	c.t.db.Log.noteSigned(c.logged, batch, isExpected)
}

// enqueue adds a commit to the queue of its branch, and records the rows that it writes. It returns false if
// there is no room.
func (l *WriteLog) enqueue(c *loggedCommit, edits []state.Edit, keys [][]byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	queue := l.queues[c.scope]
	if len(queue) == maxQueued {
		return false
	}
	if l.queues == nil {
		l.queues = map[string][]*loggedCommit{}
	}
	l.clock++
	c.place, c.isQueued, c.edits, c.isLost = l.clock, true, edits, c.buildsOnLost()
	l.queues[c.scope] = append(queue, c)
	l.addLocked(c, keys)
	return true
}

// followQueue makes a commit that is not queued build on all that are.
func (l *WriteLog) followQueue(c *loggedCommit) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.place, c.earlier = l.clock+1, slices.Concat(c.earlier, l.queues[c.scope])
}

// readQueue returns the clock, the queue of a branch, and its sorted edits. It waits for the lost commits to
// leave, since everything that built on them would be lost too.
func (l *WriteLog) readQueue(ctx context.Context, scope string) (clock uint64, queue []*loggedCommit, edits []state.Edit, err error) {
	for {
		l.mu.Lock()
		clock, queue = l.clock, slices.Clone(l.queues[scope])
		lost := slices.IndexFunc(queue, func(c *loggedCommit) bool { return c.isLost })
		newest := map[string]state.Edit{}
		for _, c := range queue {
			for _, e := range c.edits {
				newest[string(e.Key)] = e
			}
		}
		l.mu.Unlock()

		if lost < 0 {
			return clock, queue, slices.SortedFunc(maps.Values(newest), func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) }), nil
		}
		if err := awaitAll(ctx, queue[lost:lost+1]); err != nil {
			return 0, nil, nil, err
		}
	}
}

// AwaitQueued waits for the queued commits that write any row in keys. They have given up their locks, and
// only a transaction can build on them.
func (l *WriteLog) AwaitQueued(ctx context.Context, scope string, keys [][]byte) error {
	var queued []*loggedCommit
	l.mu.Lock()
	l.anyWriter(scope, keys, func(c *loggedCommit) bool {
		if c.isQueued && c.end == 0 { // a finished commit must not fail a caller without patience
			queued = append(queued, c)
		}
		return false
	})
	l.mu.Unlock()
	return awaitAll(ctx, queued)
}

func awaitAll(ctx context.Context, commits []*loggedCommit) error {
	for _, c := range commits {
		select {
		case <-c.done:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// buildsOnLost must be called with the log's lock.
func (c *loggedCommit) buildsOnLost() bool {
	return slices.ContainsFunc(c.earlier, func(p *loggedCommit) bool { return p.isLost })
}

// addQueue adds a queue to the commits on which a transaction builds, and leaves out those that were kept.
func (l *WriteLog) addQueue(all, queue []*loggedCommit) []*loggedCommit {
	if len(all) == 0 {
		return queue
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	all = slices.Concat(all, queue)
	slices.SortFunc(all, func(a, b *loggedCommit) int { return cmp.Compare(a.place, b.place) })
	return slices.DeleteFunc(slices.Compact(all), func(c *loggedCommit) bool { return c.end != 0 && !c.isLost })
}

// hasLost reports whether a commit builds on a lost one.
func (l *WriteLog) hasLost(c *loggedCommit) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return c.buildsOnLost()
}

func (l *WriteLog) awaitsEarlier(c *loggedCommit) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(c.earlier, func(p *loggedCommit) bool { return p.end == 0 })
}

// listEarlierBatches returns the newest batches of the undecided commits on which c builds, or false if one
// of them has not been written yet.
func (l *WriteLog) listEarlierBatches(c *loggedCommit) (batches []branch.Batch, areSigned bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range c.earlier {
		if p.end == 0 && !p.isSigned {
			return nil, false
		}
		if p.end == 0 && p.batch != nil {
			batches = append(batches, *p.batch)
		}
	}
	return batches, true
}

func (l *WriteLog) noteSigned(c *loggedCommit, batch *branch.Batch, isExpected bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.isSigned, c.batch = true, batch
	if batch != nil {
		l.own.add(batch.ID)
	}
	if !isExpected {
		l.markLost(c)
	}
}

// markLost marks a commit as lost, with the queued ones that build on it. The caller holds the lock.
func (l *WriteLog) markLost(c *loggedCommit) {
	if c.isLost || !c.isQueued {
		return
	}
	c.isLost = true
	for _, later := range l.queues[c.scope] {
		later.isLost = later.isLost || later.buildsOnLost()
	}
}
