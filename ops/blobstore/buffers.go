package blobstore

import "sync"

const (
	// bufferBytes is the size of a buffer that several file objects share. Objects of up to ownMaxBytes are
	// allocated separately.
	bufferBytes = 4 << 20
	ownMaxBytes = 64 << 10
)

// bufferPool allocates memory for file objects and reuses it once they are written, because the first access
// to fresh memory is slow.
type bufferPool struct {
	current *sharedBuffer // the buffer from which the next object is allocated
	last    *sharedBuffer // the buffer of the most recent allocation

	mu   sync.Mutex
	free []*sharedBuffer
}

// sharedBuffer is a buffer from a [bufferPool] that holds the data of several objects until they are written.
type sharedBuffer struct {
	pool    *bufferPool
	data    []byte
	waiting int  // unwritten objects; guarded by the pool's mu, as is full
	full    bool // no more objects will be allocated here
}

// get implements object.FileCutter.Memory.
func (p *bufferPool) get(sizeBytes int) []byte {
	if sizeBytes <= ownMaxBytes || sizeBytes > bufferBytes {
		p.last = nil
		return make([]byte, 0, sizeBytes)
	}
	if p.current == nil || cap(p.current.data)-len(p.current.data) < sizeBytes {
		p.nextBuffer()
	}
	at := len(p.current.data)
	p.current.data = p.current.data[:at+sizeBytes]
	p.mu.Lock()
	p.current.waiting++
	p.mu.Unlock()
	p.last = p.current
	return p.current.data[at : at : at+sizeBytes]
}

// nextBuffer starts a new buffer.
func (p *bufferPool) nextBuffer() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current != nil {
		p.current.full = true
		p.current.reuse()
	}
	if n := len(p.free); n > 0 {
		p.current, p.free = p.free[n-1], p.free[:n-1]
		return
	}
	p.current = &sharedBuffer{pool: p, data: make([]byte, 0, bufferBytes)}
}

// takeLastBuffer returns and forgets the buffer of the most recent allocation. It returns nil if that object
// was allocated separately.
func (p *bufferPool) takeLastBuffer() *sharedBuffer {
	last := p.last
	p.last = nil
	return last
}

// release marks the object's memory as no longer in use.
func (p *piece) release() {
	if p.buffer == nil {
		return
	}
	p.buffer.pool.mu.Lock()
	defer p.buffer.pool.mu.Unlock()
	p.buffer.waiting--
	p.buffer.reuse()
}

// reuse returns the buffer to the pool once it is no longer needed. The caller holds mu.
func (b *sharedBuffer) reuse() {
	if b.full && b.waiting == 0 {
		b.data, b.full = b.data[:0], false
		b.pool.free = append(b.pool.free, b)
	}
}
