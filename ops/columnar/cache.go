package columnar

import (
	"maps"
	"sync"

	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// CacheBytes bounds the columns that a process caches, over all its open repositories.
const CacheBytes = 128 << 20

// sharedCache keeps the columns of several caches within one memory limit. It has two generations. A column
// moves to the young generation when it is used, and the young generation replaces the old one when it
// reaches half of the limit.
type sharedCache struct {
	maxBytes int

	mu         sync.Mutex
	young, old map[sharedCacheKey]Vector
	youngBytes int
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
const cacheOverheadBytes = 256

func cacheOf(r *plumbing.Repository) *cache {
	return plumbing.Shared(r, func(*plumbing.Repository) *cache { return &cache{shared: &processCache} })
}

// DropCache drops the cached columns of an open repository.
func DropCache(r *plumbing.Repository) { _ = cacheOf(r).Close() }

// Close drops all columns. The repository calls it when it is closed. It never fails.
func (c *cache) Close() error {
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	c.drop()
	return nil
}

func (c *cache) drop() {
	if c.isUsed {
		c.shared.drop(c)
		c.isUsed = false
	}
}

// get returns a cached column. If the repository's ContentVersion has changed since the columns were read,
// get first drops them all.
func (c *cache) get(k cacheKey, version object.Hash) (Vector, bool) {
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	if c.version != version {
		c.drop()
		c.version = version
	}
	return c.shared.get(sharedCacheKey{c, k})
}

// put caches a column, which must not be modified afterwards.
func (c *cache) put(k cacheKey, v Vector, version object.Hash) {
	c.shared.mu.Lock()
	defer c.shared.mu.Unlock()
	if _, has := c.shared.young[sharedCacheKey{c, k}]; !has && c.version == version {
		c.shared.add(sharedCacheKey{c, k}, v)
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

// drop removes all columns that belong to owner.
func (s *sharedCache) drop(owner *cache) {
	maps.DeleteFunc(s.old, func(k sharedCacheKey, _ Vector) bool { return k.owner == owner })
	for k, v := range s.young {
		if k.owner == owner {
			delete(s.young, k)
			s.youngBytes -= v.SizeBytes() + cacheOverheadBytes
		}
	}
}
