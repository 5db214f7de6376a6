package interp

import (
	"sync"

	"github.com/tetratelabs/wazero/experimental"
)

// memory is an instance's linear memory. Clearing a used one takes a tenth of the time that the system takes
// for new pages.
type memory struct {
	data []byte
	pool *sync.Pool
}

func newMemory(pool *sync.Pool) *memory {
	if m, ok := pool.Get().(*memory); ok {
		return m
	}
	return &memory{pool: pool, data: []byte{}}
}

func (m *memory) release() {
	m.data = m.data[:0]
	m.pool.Put(m)
}

// Allocate implements experimental.MemoryAllocator.
func (m *memory) Allocate(_, _ uint64) experimental.LinearMemory { return m }

// Reallocate implements experimental.LinearMemory. What is added is zeros.
func (m *memory) Reallocate(size uint64) []byte {
	m.data = append(m.data, make([]byte, int(size)-len(m.data))...)
	return m.data[:size:size]
}

// Free implements experimental.LinearMemory. The instance releases the memory, whether its module has one or
// not.
func (m *memory) Free() {}
