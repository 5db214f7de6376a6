package database

import (
	"hash/maphash"
	"slices"
	"sync"

	"aergo/repo/object"
)

// WriteLog remembers which rows the recent transactions of a server have written. The zero WriteLog is ready
// to use, and safe for concurrent use.
//
// Comparing two states shows only the writes that changed something. Clients also lock a row by setting it to
// its own value: if two transactions run UPDATE shifts SET n = n WHERE id = 1 and then count the doctors on
// call, Postgres does not let both rely on the same count. The log shows the second COMMIT that the row was
// written meanwhile, so it runs its statements again.
type WriteLog struct {
	mu    sync.Mutex
	seed  maphash.Seed
	clock uint64 // number of finished commits
	// Both maps give the last commit that wrote each row, by the hash of the row. When the map recent is
	// full, it replaces the map older.
	recent, older map[uint64]*loggedCommit
	// These sets have the batches of other servers' clients, and take turns likewise.
	recentForeign, olderForeign map[object.Hash]bool
}

// writeLogRows is the minimum number of rows that a WriteLog remembers.
const writeLogRows = 1 << 16

// loggedCommit is a commit in a WriteLog. The field end is 0 until new transactions are sure to see the
// commit's changes.
type loggedCommit struct{ end uint64 }

// now returns the log's logical clock. A transaction must call it before it reads its state.
func (l *WriteLog) now() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.clock
}

// isWrittenSince reports whether any row in keys was written by a commit that had not finished at the given
// clock value.
func (l *WriteLog) isWrittenSince(time uint64, branch string, keys [][]byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.recent == nil {
		return false
	}
	for _, key := range keys {
		h := l.hash(branch, key)
		for _, c := range [...]*loggedCommit{l.recent[h], l.older[h]} {
			if c != nil && (c.end == 0 || c.end > time) {
				return true
			}
		}
	}
	return false
}

// add records that a commit writes rows.
func (l *WriteLog) add(c *loggedCommit, branch string, keys [][]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.recent == nil {
		l.seed = maphash.MakeSeed()
		l.recent = map[uint64]*loggedCommit{}
	}
	for _, key := range keys {
		if len(l.recent) == writeLogRows {
			l.older = l.recent
			l.recent = map[uint64]*loggedCommit{}
		}
		l.recent[l.hash(branch, key)] = c
	}
}

// finish records that a commit has ended.
func (l *WriteLog) finish(c *loggedCommit) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clock++
	c.end = l.clock
}

// AddForeign records a batch that another server has passed on. Call it before a block can hold the batch.
func (l *WriteLog) AddForeign(batch object.Hash) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.recentForeign == nil || len(l.recentForeign) == writeLogRows {
		l.olderForeign, l.recentForeign = l.recentForeign, map[object.Hash]bool{}
	}
	l.recentForeign[batch] = true
}

// hasForeign reports whether a block's entries list a batch that was given to AddForeign.
func (l *WriteLog) hasForeign(entries []object.Entry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(entries, func(e object.Entry) bool { return l.recentForeign[e.Batch] || l.olderForeign[e.Batch] })
}

func (l *WriteLog) hash(branch string, key []byte) uint64 {
	return maphash.Comparable(l.seed, [2]uint64{maphash.String(l.seed, branch), maphash.Bytes(l.seed, key)})
}
