package columnar

import (
	"maps"
	"sync"

	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// CacheBytes bounds the columns that a process caches, over all its open repositories.
const CacheBytes = 128 << 20

// sharedCache keeps the columns of several caches within one bound. It has two generations: a column that is
// used moves to the young one, which becomes the old one when it has half of the memory.
type sharedCache struct {
	maxBytes int

	mu         sync.Mutex
	young, old map[sharedCacheKey]Vector
	youngBytes int
}

var processShelf = sharedCache{maxBytes: CacheBytes}

type sharedCacheKey struct {
	owner *cache
	cacheKey
}

// cache keeps the columns of a repository by the hashes of the parts that they were read from, so that they
// serve every revision with these rows. It is safe for concurrent use: the lock of its shelf guards it.
type cache struct {
	shelf    *sharedCache
	erasures *erasure.Set // under which they were read
	isUsed   bool         // the shelf may have some of them
}

// cacheKey names a column of a part. The zero field stands for the keys of its rows.
type cacheKey struct {
	part  object.Hash
	table string
	field Field
}

// cacheOverheadBytes is what a column takes in a map.
const cacheOverheadBytes = 256

func cacheOf(r *plumbing.Repository) *cache {
	return plumbing.Shared(r, func(*plumbing.Repository) *cache { return &cache{shelf: &processShelf} })
}

// DropCache drops the columns that an open repository keeps.
func DropCache(r *plumbing.Repository) { _ = cacheOf(r).Close() }

// Close drops all columns. The repository calls it when it is closed. It never fails.
func (c *cache) Close() error {
	c.shelf.mu.Lock()
	defer c.shelf.mu.Unlock()
	c.drop()
	return nil
}

func (c *cache) drop() {
	if c.isUsed {
		c.shelf.drop(c)
		c.isUsed = false
	}
}

// get returns a column, if it was read under these erasures.
func (c *cache) get(k cacheKey, under *erasure.Set) (Vector, bool) {
	c.shelf.mu.Lock()
	defer c.shelf.mu.Unlock()
	if c.erasures != under { // erasures put other rows instead of a hash
		c.drop()
		c.erasures = under
	}
	return c.shelf.get(sharedCacheKey{c, k})
}

// put keeps a column, which nobody changes any more.
func (c *cache) put(k cacheKey, v Vector, under *erasure.Set) {
	c.shelf.mu.Lock()
	defer c.shelf.mu.Unlock()
	if _, has := c.shelf.young[sharedCacheKey{c, k}]; !has && c.erasures == under {
		c.shelf.add(sharedCacheKey{c, k}, v)
		c.isUsed = true
	}
}

func (s *sharedCache) get(k sharedCacheKey) (Vector, bool) {
	v, ok := s.young[k]
	if !ok {
		if v, ok = s.old[k]; ok {
			s.add(k, v)
		}
	}
	return v, ok
}

func (s *sharedCache) add(k sharedCacheKey, v Vector) {
	size := v.SizeBytes() + cacheOverheadBytes
	if size > s.maxBytes/2 {
		return
	}
	if s.young == nil || s.youngBytes+size > s.maxBytes/2 {
		s.old, s.young, s.youngBytes = s.young, map[sharedCacheKey]Vector{}, 0
	}
	s.young[k] = v
	s.youngBytes += size
}

// drop takes the columns of one cache away.
func (s *sharedCache) drop(owner *cache) {
	maps.DeleteFunc(s.old, func(k sharedCacheKey, _ Vector) bool { return k.owner == owner })
	for k, v := range s.young {
		if k.owner == owner {
			delete(s.young, k)
			s.youngBytes -= v.SizeBytes() + cacheOverheadBytes
		}
	}
}
