package sheet

import (
	"context"
	"slices"
	"sync"
	"time"

	"aergo/ops/display"
	"aergo/ops/recalc"
	"aergo/repo/object"
)

// Limits of a cache.
const (
	cacheBytes   = 128 << 20 // for row orders, not counting the newest entry
	segmentBytes = 256 << 20 // for the segments of all tables
	cacheEntries = 64
)

// Cache is shared by the sheet sessions of a process. It holds the row orders of filtered or sorted sheets
// ([View]), the columns of the tables that were sorted or searched, the blocks known to have no open cells,
// and locks. The zero value is ready to use. It is safe for concurrent use, also across repositories.
type Cache struct {
	formats           display.Cache
	workbooks         recalc.Cache
	results, segments lruList
	series            lruList
	maxSegmentBytes   int           // replaces segmentBytes in tests
	topRows           int           // replaces topRows in tests
	resultsWait       time.Duration // replaces resultsWait in tests

	mu    sync.Mutex
	locks map[object.Hash]chan struct{}
}

// lruList holds values by name, and drops the least recently used first.
type lruList struct {
	mu      sync.Mutex
	entries []cacheEntry // least recently used first
}

type cacheEntry struct {
	name      string
	value     any
	sizeBytes int
}

func (l *lruList) get(name string) any {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := slices.IndexFunc(l.entries, func(e cacheEntry) bool { return e.name == name })
	if at < 0 {
		return nil
	}

	e := l.entries[at]
	l.entries = append(slices.Delete(l.entries, at, at+1), e)
	return e.value
}

// put adds the entry e, and evicts the least recently used entries until the entries other than e take at
// most othersBytes in total.
func (l *lruList) put(e cacheEntry, othersBytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = slices.DeleteFunc(l.entries, func(old cacheEntry) bool { return old.name == e.name })
	first, size := len(l.entries), 0
	for first > 0 && len(l.entries)-first < cacheEntries-1 && size+l.entries[first-1].sizeBytes <= othersBytes {
		first--
		size += l.entries[first].sizeBytes
	}
	l.entries = append(slices.Delete(l.entries, 0, first), e)
}

// lockScans acquires the lock under which tables are scanned. One scan at a time bounds the memory, and lets
// a second request for the same view wait for the first.
func (c *Cache) lockScans(ctx context.Context) (done func(), err error) {
	return c.lock(ctx, object.Hash{})
}

// lock acquires the lock for a name. Calling done releases it.
func (c *Cache) lock(ctx context.Context, name object.Hash) (done func(), err error) {
	c.mu.Lock()
	if c.locks == nil {
		c.locks = map[object.Hash]chan struct{}{}
	}
	if c.locks[name] == nil {
		c.locks[name] = make(chan struct{}, 1)
	}
	sem := c.locks[name]
	c.mu.Unlock()

	select {
	case sem <- struct{}{}:
		return func() { <-sem }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
