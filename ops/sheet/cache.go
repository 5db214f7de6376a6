package sheet

import (
	"context"
	"fmt"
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
// ([View]), the columns of the tables that were sorted or searched, what else was derived from a block,
// and locks. The zero value is ready to use. It is safe for concurrent use, also across repositories.
type Cache struct {
	formats           display.Cache
	workbooks         recalc.Cache
	results, segments lruList
	derived           lruList       // see remember
	maxSegmentBytes   int           // replaces segmentBytes in tests
	topRows           int           // replaces topRows in tests
	resultsWait       time.Duration // replaces resultsWait in tests
	locks             sync.Map      // of chan struct{}, by name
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

// remember returns the result of compute, which depends only on the table in the session's block and on what
// name says. It is kept until its room is needed, but never used after an erasure.
func remember[T any](g *grid, name string, compute func() (_ T, sizeBytes int, _ error)) (T, error) {
	all := &g.session.cache.derived
	name = fmt.Sprintln(g.cacheName(), g.session.head.ID, g.Version, name)
	if known, ok := all.get(name).(T); ok {
		return known, nil
	}
	v, size, err := compute()
	if err == nil {
		all.put(cacheEntry{name, v, size}, cacheBytes)
	}
	return v, err
}

// lockScans acquires the lock under which tables are scanned. One scan at a time bounds the memory, and lets
// a second request for the same view wait for the first.
func (c *Cache) lockScans(ctx context.Context) (done func(), err error) {
	return c.lock(ctx, object.Hash{})
}

// lock acquires the lock for a name. Calling done releases it.
func (c *Cache) lock(ctx context.Context, name object.Hash) (done func(), err error) {
	stored, _ := c.locks.LoadOrStore(name, make(chan struct{}, 1))
	sem := stored.(chan struct{})
	select {
	case sem <- struct{}{}:
		return func() { <-sem }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
