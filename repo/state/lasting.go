package state

import (
	"sync"

	"aergo/repo/object"
)

const cachedVersions = 256

// LastingCache supplies a server with a Cache for the changing versions of a tree. It starts anew after
// cachedVersions of them, or replaced nodes would fill the cache, however small the tree is. The zero value
// is ready, and safe for concurrent use.
type LastingCache struct {
	mu         sync.Mutex
	nodes      *Cache
	generation uint64
	versions   map[object.Hash]bool
}

// For returns the cache through which to read a version. It holds no node from another generation.
func (c *LastingCache) For(version object.Hash, generation uint64, maxBytes int) *Cache {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes == nil || c.generation != generation || len(c.versions) > cachedVersions {
		c.nodes, c.generation, c.versions = NewCache(nil, maxBytes), generation, map[object.Hash]bool{}
	}
	c.versions[version] = true
	return c.nodes
}
