package columnar

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// CacheBytes bounds the columns that a process caches, over all its open repositories.
const CacheBytes = 128 << 20

// sharedCache keeps the columns of several caches within one memory limit. It drops the column that has been
// unused for longest.
type sharedCache struct {
	maxBytes int

	mu        sync.Mutex
	entries   simplelru.LRUCache[sharedCacheKey, Vector]
	sizeBytes int
}

// lock locks mu, and makes entries on first use.
func (s *sharedCache) lock() {
	s.mu.Lock()
	if s.entries != nil {
		return
	}
	s.entries, _ = simplelru.NewLRU(math.MaxInt, func(_ sharedCacheKey, v Vector) { // fails only for a size below 1
		s.sizeBytes -= v.SizeBytes() + cacheOverheadBytes
	})
}

var processCache = sharedCache{maxBytes: CacheBytes}

type sharedCacheKey struct {
	owner *cache
	cacheKey
}

// cache caches a repository's columns by the hashes of the subtrees ([state.Part]) that they were read from.
// A cached column thus serves every revision that has the same rows. The cache is safe for concurrent use:
// shared.mu guards it.
type cache struct {
	shared  *sharedCache
	version object.Hash // the ContentVersion in which the columns were read
	isUsed  bool        // shared may hold columns of this cache
}

// cacheKey names one column of the rows in a subtree of the state ([state.Part]). If field is zero, it names
// the keys of these rows.
type cacheKey struct {
	part  object.Hash
	table string
	field Field
}

// cacheOverheadBytes is the approximate overhead of a column's map entry.
const cacheOverheadBytes = 384

func cacheOf(r *plumbing.Repository) *cache {
	return plumbing.Shared(r, func(*plumbing.Repository) *cache { return &cache{shared: &processCache} })
}

// DropCache drops the cached columns of an open repository.
func DropCache(r *plumbing.Repository) { _ = cacheOf(r).Close() }

// Close drops all columns. The repository calls it when it is closed. It never fails.
func (c *cache) Close() error {
	c.shared.lock()
	defer c.shared.mu.Unlock()
	c.drop()
	return nil
}

func (c *cache) drop() {
	if !c.isUsed {
		return
	}
	c.isUsed = false
	for _, k := range c.shared.entries.Keys() {
		if k.owner == c {
			c.shared.entries.Remove(k)
		}
	}
}

// get returns a cached column. If the repository's ContentVersion has changed since the columns were read,
// get first drops them all.
func (c *cache) get(k cacheKey, version object.Hash) (Vector, bool) {
	c.shared.lock()
	defer c.shared.mu.Unlock()
	if c.version != version {
		c.drop()
		c.version = version
	}
	return c.shared.entries.Get(sharedCacheKey{c, k})
}

// put caches a column, which must not be modified afterwards.
func (c *cache) put(k cacheKey, v Vector, version object.Hash) {
	s, size := c.shared, v.SizeBytes()+cacheOverheadBytes
	s.lock()
	defer s.mu.Unlock()
	if s.entries.Contains(sharedCacheKey{c, k}) || c.version != version || size > s.maxBytes/2 {
		return
	}

	for s.sizeBytes+size > s.maxBytes {
		s.entries.RemoveOldest()
	}
	s.entries.Add(sharedCacheKey{c, k}, v)
	s.sizeBytes += size
	c.isUsed = true
}
