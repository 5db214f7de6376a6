package sheet

import (
	"context"
	"slices"
	"sync"

	"aergo/repo/object"
)

// Limits of a cache.
const (
	cacheBytes   = 128 << 20 // beside the newest entry
	cacheEntries = 64
)

// Cache is shared by the sessions of a process. It holds the orders of views, the blocks without open cells,
// and locks. The zero value is ready. It is safe for concurrent use, also across repositories.
type Cache struct {
	mu      sync.Mutex
	entries []cacheEntry // the last used last
	locks   map[object.Hash]chan struct{}
}

type cacheEntry struct {
	name      string
	value     any
	sizeBytes int
}

func (c *Cache) get(name string) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := slices.IndexFunc(c.entries, func(e cacheEntry) bool { return e.name == name })
	if at < 0 {
		return nil
	}

	e := c.entries[at]
	c.entries = append(slices.Delete(c.entries, at, at+1), e)
	return e.value
}

func (c *Cache) put(e cacheEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries = slices.DeleteFunc(c.entries, func(old cacheEntry) bool { return old.name == e.name })
	first, size := len(c.entries), 0
	for first > 0 && len(c.entries)-first < cacheEntries-1 && size+c.entries[first-1].sizeBytes <= cacheBytes {
		first--
		size += c.entries[first].sizeBytes
	}
	c.entries = append(slices.Delete(c.entries, 0, first), e)
}

// lock acquires the lock for a name. done gives it back.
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
