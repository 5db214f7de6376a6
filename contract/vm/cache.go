package vm

import (
	"sync/atomic"

	"aergo/internal/cache"
)

// cacheBytes limits the total size of the rows whose compiled contracts a runtime caches. It is enough for 36
// modules of the largest size, or for thousands of ordinary contracts.
const cacheBytes = 16 << 20

// entryBytes is added to the size of each cached row, so that the number of small rows is bounded too.
const entryBytes = 1 << 10

// contractCache caches compiled contracts by name. It is cleared when it is full, so that lookups need no
// lock. Its contents affect only speed. It is safe for concurrent use.
type contractCache struct {
	byName cache.Map[Contract]
	added  atomic.Int64 // bytes added since the last clearing, including replaced contracts
}

// get returns the contract that was last cached under name, or nil.
func (k *contractCache) get(name string) *Contract { return k.byName.Load(name) }

func (k *contractCache) put(c *Contract) {
	size := int64(entryBytes + len(c.row))
	if k.added.Add(size) > cacheBytes {
		k.added.Store(size)
		k.byName.Clear()
	}
	k.byName.Store(c.Name, c)
}
