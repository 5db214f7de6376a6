package vm

import (
	"sync"
	"sync/atomic"
)

// cacheBytes bounds the rows whose compiled contracts a runtime keeps. It is room for 36 modules of the
// largest size, or for thousands of ordinary contracts.
const cacheBytes = 16 << 20

// entryBytes is counted for each contract besides its row, so that small rows are bounded too.
const entryBytes = 1 << 10

// contractCache keeps compiled contracts by name. It starts afresh when it is full, which leaves lookups
// without a lock. Nothing but time depends on what it has. The zero cache is empty, and safe for concurrent
// use.
type contractCache struct {
	byName sync.Map     // of *Contract
	added  atomic.Int64 // bytes since it was empty, including those of contracts that were replaced
}

// get returns the contract that was last kept under a name, or nil.
func (k *contractCache) get(name string) *Contract {
	had, _ := k.byName.Load(name)
	c, _ := had.(*Contract)
	return c
}

func (k *contractCache) put(c *Contract) {
	size := int64(entryBytes + len(c.row))
	if k.added.Add(size) > cacheBytes {
		k.added.Store(size)
		k.byName.Clear()
	}
	k.byName.Store(c.Name, c)
}
