package columnar

import (
	"container/list"
	"sync"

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
	entries   map[sharedCacheKey]*list.Element
	byUse     list.List // of *cacheEntry, with the last used in front
	sizeBytes int
}

type cacheEntry struct {
	key    sharedCacheKey
	column Vector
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
	if _, has := c.shared.entries[sharedCacheKey{c, k}]; !has && c.version == version {
		c.shared.add(sharedCacheKey{c, k}, v)
		c.isUsed = true
	}
}

func (s *sharedCache) get(k sharedCacheKey) (Vector, bool) {
	e := s.entries[k]
	if e == nil {
		return Vector{}, false
	}
	s.byUse.MoveToFront(e)
	return e.Value.(*cacheEntry).column, true
}

func (s *sharedCache) add(k sharedCacheKey, v Vector) {
	size := v.SizeBytes() + cacheOverheadBytes
	if size > s.maxBytes/2 {
		return
	}
	for s.sizeBytes+size > s.maxBytes {
		s.remove(s.byUse.Back())
	}
	if s.entries == nil {
		s.entries = map[sharedCacheKey]*list.Element{}
	}
	s.entries[k] = s.byUse.PushFront(&cacheEntry{k, v})
	s.sizeBytes += size
}

func (s *sharedCache) remove(e *list.Element) {
	entry := s.byUse.Remove(e).(*cacheEntry)
	delete(s.entries, entry.key)
	s.sizeBytes -= entry.column.SizeBytes() + cacheOverheadBytes
}

// drop removes all columns that belong to owner.
func (s *sharedCache) drop(owner *cache) {
	for k, e := range s.entries {
		if k.owner == owner {
			s.remove(e)
		}
	}
}
