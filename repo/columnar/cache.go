package columnar

import (
	"sync"

	"aergo/repo/erasure"
	"aergo/repo/object"
	"aergo/repo/plumbing"
)

// CacheBytes bounds the columns that an open repository keeps.
const CacheBytes = 128 << 20

// cache keeps columns by the hashes of the parts that they were read from, so that they serve every revision with these
// rows. It has two generations: a column that is used moves to the young one, which becomes the old one when it has half
// of the memory. It is safe for concurrent use.
type cache struct {
	maxBytes int

	mu         sync.Mutex
	young, old map[cacheKey]Vector
	youngBytes int
	erasures   *erasure.Set // under which they were read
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
	return plumbing.Shared(r, func(*plumbing.Repository) *cache { return &cache{maxBytes: CacheBytes} })
}

// Forget drops the columns that an open repository keeps.
func Forget(r *plumbing.Repository) {
	c := cacheOf(r)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.young, c.old, c.youngBytes = nil, nil, 0
}

// follow drops what was read under other erasures: they put other rows in the place of a hash.
func (c *cache) follow(now *erasure.Set) {
	if c.erasures != now {
		c.young, c.old, c.youngBytes, c.erasures = nil, nil, 0, now
	}
}

// get returns a column, if it was read under these erasures.
func (c *cache) get(k cacheKey, under *erasure.Set) (Vector, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.follow(under)

	v, ok := c.young[k]
	if !ok {
		if v, ok = c.old[k]; ok {
			c.add(k, v)
		}
	}
	return v, ok
}

// put keeps a column, which nobody changes any more.
func (c *cache) put(k cacheKey, v Vector, under *erasure.Set) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, has := c.young[k]; !has && c.erasures == under {
		c.add(k, v)
	}
}

func (c *cache) add(k cacheKey, v Vector) {
	size := v.sizeBytes() + cacheOverheadBytes
	if size > c.maxBytes/2 {
		return
	}
	if c.young == nil || c.youngBytes+size > c.maxBytes/2 {
		c.old, c.young, c.youngBytes = c.young, map[cacheKey]Vector{}, 0
	}
	c.young[k] = v
	c.youngBytes += size
}
