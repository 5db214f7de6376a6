package cache

import "sync"

// Bounded is a map with a limit on the total size of its entries. It is safe for concurrent use.
//
// It makes room by dropping entries at random. So a repeated scan of slightly more entries than fit still
// finds most of them, where an LRU would find none.
type Bounded[K comparable, V any] interface {
	Get(K) (V, bool)
	Add(key K, v V, size int)
}

// NewBounded returns an empty Bounded. It keeps the newest entry even if that alone exceeds maxSize.
//
//go:noinline
func NewBounded[K comparable, V any](maxSize int) Bounded[K, V] {
	return &boundedMap[K, V]{entries: map[K]sized[V]{}, room: maxSize}
}

type boundedMap[K comparable, V any] struct {
	mu      sync.RWMutex
	entries map[K]sized[V]
	room    int
}

type sized[V any] struct {
	value V
	size  int
}

func (m *boundedMap[K, V]) Get(key K) (V, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	e, ok := m.entries[key]
	return e.value, ok
}

func (m *boundedMap[K, V]) Add(key K, v V, size int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.room += m.entries[key].size - size
	delete(m.entries, key)
	for other, e := range m.entries {
		if m.room >= 0 {
			break
		}
		m.room += e.size
		delete(m.entries, other)
	}
	m.entries[key] = sized[V]{v, size}
}
