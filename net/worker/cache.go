package worker

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"aergo/repo/object"
)

// entry is a cached column, or the daemon's last answer to a read that a contract call has made.
type entry struct {
	data     []byte
	sum      object.Hash // the hash of data, if it is an answer
	isStable bool        // the daemon has given this answer twice in a row
}

// entryOverheadBytes is the memory of an entry besides its name and data.
const entryOverheadBytes = 192

// cache holds the most recently used entries. It is safe for concurrent use.
type cache struct {
	mu        sync.Mutex
	entries   *simplelru.LRU[string, entry]
	freeBytes int64
}

func newCache(maxBytes int64) *cache {
	c := &cache{freeBytes: maxBytes}
	release := func(name string, e entry) { c.freeBytes += e.sizeBytes(name) }
	c.entries, _ = simplelru.NewLRU(math.MaxInt, release) // fails only for a size below 1
	return c
}

func (e entry) sizeBytes(name string) int64 {
	return int64(len(name) + len(e.data) + entryOverheadBytes)
}

func (c *cache) get(name string) (entry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries.Get(name)
}

func (c *cache) remove(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Remove(name)
}

func (c *cache) put(name string, e entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Remove(name)
	c.entries.Add(name, e)
	c.freeBytes -= e.sizeBytes(name)
	for c.freeBytes < 0 {
		c.entries.RemoveOldest()
	}
}
