package cache

import (
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"
)

// LRU is a map that drops its least recently used entry when it is full. It is safe for concurrent use.
type LRU[K comparable, V any] interface {
	Get(K) (V, bool)
	Add(K, V) (evicted bool)
	Len() int
}

// NewLRU returns an LRU for the given number of entries, and at least one.
//
//go:noinline
func NewLRU[K comparable, V any](size int) LRU[K, V] {
	c, _ := lru.New[K, V](max(size, 1)) // fails only for a size below 1
	return c
}

// Map is a [sync.Map] from names to pointers.
type Map[V any] interface {
	Load(name string) *V // nil if there is no entry
	Store(name string, v *V)
	LoadOrStore(name string, v *V) *V
	Clear()
}

// NewMap returns an empty Map.
//
//go:noinline
func NewMap[V any]() Map[V] { return new(syncMap[V]) }

type syncMap[V any] struct{ entries sync.Map }

func (m *syncMap[V]) Load(name string) *V {
	found, _ := m.entries.Load(name)
	v, _ := found.(*V)
	return v
}

func (m *syncMap[V]) Store(name string, v *V) { m.entries.Store(name, v) }

func (m *syncMap[V]) LoadOrStore(name string, v *V) *V {
	first, _ := m.entries.LoadOrStore(name, v)
	return first.(*V)
}

func (m *syncMap[V]) Clear() { m.entries.Clear() }
