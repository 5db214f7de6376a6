package database

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"sync"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
)

// WriteLog remembers which rows the recent transactions of a server have written. The zero WriteLog is ready
// to use, and safe for concurrent use.
//
// Comparing two states shows only the writes that changed something. Clients also lock a row by setting it to
// its own value, which only this log shows; see judge.
type WriteLog struct {
	mu    sync.Mutex
	seed  maphash.Seed
	clock uint64 // counts the commits that have been queued, and those that have finished
	open  int    // number of commits that have not finished
	// Both maps give the last commit that wrote each row, by the hash of the row. When the map recent is
	// full, it replaces the map older.
	recent, older map[uint64]*loggedCommit
	own, foreign  batchSet                   // the batches of this server's clients, and of those of others
	queues        map[string][]*loggedCommit // by scope, and ascending by place; see queue.go
}

// writeLogRows is the minimum number of rows that a WriteLog remembers.
const writeLogRows = 1 << 16

// loggedCommit is a commit in a WriteLog. The log's lock guards its fields, which only the commit's own
// goroutine changes, except for isLost.
type loggedCommit struct {
	scope string
	place uint64        // the clock when it entered the queue, or else after all commits that it builds on
	end   uint64        // 0 until new transactions are sure to see the commit's changes
	done  chan struct{} // closed at the end, after which nothing changes

	earlier  []*loggedCommit // the queued commits on which it builds
	isQueued bool
	edits    []state.Edit // that it is expected to make
	isLost   bool
	isSigned bool
	batch    *branch.Batch // of the last attempt; nil if that has none
}

// A viewpoint says which commits a transaction sees.
type viewpoint struct {
	clock     uint64 // the log's clock before the state was read
	seesQueue bool
}

func (v viewpoint) sees(c *loggedCommit) bool {
	return c.end != 0 && c.end <= v.clock || v.seesQueue && c.isQueued && c.place <= v.clock
}

// now returns the log's logical clock. A transaction must call it before it reads its state.
func (l *WriteLog) now() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.clock
}

// hasUnseen reports whether any commit may be hidden from a viewpoint.
func (l *WriteLog) hasUnseen(from viewpoint, scope string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.clock != from.clock || !from.seesQueue && len(l.queues[scope]) > 0
}

// findUnseen reports whether any row in keys was written by a commit that is hidden from a viewpoint, and
// whether by one that is still queued. The commit own, which may be nil, does not count.
func (l *WriteLog) findUnseen(from viewpoint, scope string, keys [][]byte, own *loggedCommit) (isWritten, isQueued bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isQueued = l.anyWriter(scope, keys, func(c *loggedCommit) bool {
		isHidden := c != own && !from.sees(c)
		isWritten = isWritten || isHidden
		return isHidden && c.isQueued && c.end == 0
	})
	return isWritten, isQueued
}

// anyWriter reports whether match accepts one of the last writers of some rows. The caller holds the lock.
func (l *WriteLog) anyWriter(scope string, keys [][]byte, match func(*loggedCommit) bool) bool {
	return l.recent != nil && slices.ContainsFunc(keys, func(key []byte) bool {
		h := l.hash(scope, key)
		return l.recent[h] != nil && match(l.recent[h]) || l.older[h] != nil && match(l.older[h])
	})
}

// newCommit returns a commit that builds on some queued ones. The caller must finish it.
func (l *WriteLog) newCommit(scope string, earlier []*loggedCommit) *loggedCommit {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open++
	return &loggedCommit{scope: scope, place: l.clock + 1, done: make(chan struct{}), earlier: earlier}
}

func (l *WriteLog) countOpen() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open
}

// add records that a commit writes rows.
func (l *WriteLog) add(c *loggedCommit, keys [][]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.addLocked(c, keys)
}

func (l *WriteLog) addLocked(c *loggedCommit, keys [][]byte) {
	if l.recent == nil {
		l.seed = maphash.MakeSeed()
		l.recent = map[uint64]*loggedCommit{}
	}
	for _, key := range keys {
		if len(l.recent) == writeLogRows {
			l.older = l.recent
			l.recent = map[uint64]*loggedCommit{}
		}
		h := l.hash(c.scope, key)
		if last := l.recent[h]; last == nil || !last.isQueued || last.end != 0 || last.place < c.place { // a later writer ends later
			l.recent[h] = c
		}
	}
}

// finish records that a commit has ended, and whether it is known to be kept.
func (l *WriteLog) finish(c *loggedCommit, isKept bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !isKept {
		l.markLost(c)
	}
	if c.isQueued {
		l.queues[c.scope] = slices.DeleteFunc(l.queues[c.scope], func(other *loggedCommit) bool { return other == c })
	}
	if len(l.queues[c.scope]) == 0 {
		delete(l.queues, c.scope)
	}
	l.open--
	l.clock++
	c.end, c.earlier, c.edits, c.batch = l.clock, nil, nil, nil
	close(c.done)
}

// AddCommand records that another process may have written rows, whose locks it still holds.
func (l *WriteLog) AddCommand(scope string, keys [][]byte) {
	c := l.newCommit(scope, nil)
	l.add(c, keys)
	l.finish(c, true)
}

// AddForeign records a batch that another server has passed on. Call it before a block can hold the batch.
func (l *WriteLog) AddForeign(batch object.Hash) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.foreign.add(batch)
}

// findForeign reports whether the blocks of now above a height have a change that another node of the network
// has made, or has passed on to this one.
func (l *WriteLog) findForeign(ctx context.Context, r *plumbing.Repository, now edit.Base, height uint64) (bool, error) {
	own, err := r.Signer(ctx, r.Config().Owner)
	if err != nil && !errors.Is(err, key.ErrNoKey) {
		return false, err
	}
	for b := now.Head; b.Height > height; {
		body, err := now.Ledger.Body(ctx, b)
		if err != nil {
			return false, err
		}
		if l.isForeign(body.Entries, b.Producer.Key == own.Identity.Key) {
			return true, nil
		}
		if b, err = now.Ledger.Block(ctx, b.Parent); err != nil {
			return false, err
		}
	}
	return false, nil
}

// isForeign reports whether a block with the given entries has changes that were not made at this server.
func (l *WriteLog) isForeign(entries []object.Entry, isOwnBlock bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if isOwnBlock {
		return slices.ContainsFunc(entries, func(e object.Entry) bool { return l.foreign.has(e.Batch) })
	}
	return len(entries) == 0 || slices.ContainsFunc(entries, func(e object.Entry) bool { return !l.own.has(e.Batch) })
}

func (l *WriteLog) hash(scope string, key []byte) uint64 {
	return maphash.Comparable(l.seed, [2]uint64{maphash.String(l.seed, scope), maphash.Bytes(l.seed, key)})
}

// batchSet remembers at least the last writeLogRows batches. The zero value is empty.
type batchSet struct{ recent, older map[object.Hash]bool }

func (s *batchSet) add(batch object.Hash) {
	if s.recent == nil || len(s.recent) == writeLogRows {
		s.older, s.recent = s.recent, map[object.Hash]bool{}
	}
	s.recent[batch] = true
}

func (s *batchSet) has(batch object.Hash) bool { return s.recent[batch] || s.older[batch] }
