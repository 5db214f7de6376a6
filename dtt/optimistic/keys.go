package optimistic

import (
	"fmt"
	"hash/maphash"
	"sync"

	"aergo/dtt"
)

const keyShards = 64

// keyTable assigns a number ([dtt.Unit]) to each key on first use, counting from 0. It is safe for concurrent
// use. The numbering depends on scheduling, and may include keys that only aborted executions touched.
type keyTable[K comparable] struct {
	seed   maphash.Seed
	shards [keyShards]keyShard[K]

	mu   sync.RWMutex
	keys []K // by unit; guarded by mu
}

type keyShard[K comparable] struct {
	mu    sync.RWMutex
	units map[K]dtt.Unit
	_     [32]byte
}

// newKeyTable returns a table in which no key has been assigned a [dtt.Unit] yet.
func newKeyTable[K comparable]() *keyTable[K] {
	k := &keyTable[K]{seed: maphash.MakeSeed()}
	for i := range k.shards {
		k.shards[i].units = map[K]dtt.Unit{}
	}
	return k
}

// reset forgets all keys and reuses the memory. It must not run concurrently with other methods.
func (k *keyTable[K]) reset() {
	for i := range k.shards {
		clear(k.shards[i].units)
	}
	clear(k.keys)
	k.keys = k.keys[:0]
}

// unit returns the number (a [dtt.Unit]) that stands for key, and assigns the next number if key has none
// yet. It fails with dtt.ErrAccess if all dtt.MaxUnits numbers are taken.
func (k *keyTable[K]) unit(key K) (dtt.Unit, error) {
	shard := &k.shards[maphash.Comparable(k.seed, key)%keyShards]
	shard.mu.RLock()
	u, ok := shard.units[key]
	shard.mu.RUnlock()
	if ok {
		return u, nil
	}
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if u, ok := shard.units[key]; ok {
		return u, nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.keys) >= dtt.MaxUnits {
		return 0, fmt.Errorf("more than %d keys: %w", dtt.MaxUnits, dtt.ErrAccess)
	}
	u = dtt.Unit(len(k.keys))
	k.keys = append(k.keys, key)
	shard.units[key] = u
	return u, nil
}

// key returns the key to which k has assigned the number u.
func (k *keyTable[K]) key(u dtt.Unit) K {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.keys[u]
}
