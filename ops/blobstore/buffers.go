package blobstore

import "sync"

const (
	// bufferBytes is how much memory objects of files share. Small objects have their own.
	bufferBytes = 4 << 20
	ownMaxBytes = 64 << 10
)

// bufferPool provides memory for file objects and reuses it once they are written: memory that a process has
// not touched yet is slow.
type bufferPool struct {
	now  *sharedBuffer // where the next object lies
	last *sharedBuffer // of the object that has just got its memory

	mu   sync.Mutex
	free []*sharedBuffer
}

// sharedBuffer is memory for several objects.
type sharedBuffer struct {
	of      *bufferPool
	data    []byte
	waiting int  // objects that are not written yet; this and full are guarded by the pool's mu
	full    bool // no more come
}

// get implements object.FileCutter.Memory.
func (p *bufferPool) get(sizeBytes int) []byte {
	if sizeBytes <= ownMaxBytes || sizeBytes > bufferBytes {
		p.last = nil
		return make([]byte, 0, sizeBytes)
	}
	if p.now == nil || cap(p.now.data)-len(p.now.data) < sizeBytes {
		p.nextBuffer()
	}
	at := len(p.now.data)
	p.now.data = p.now.data[:at+sizeBytes]
	p.mu.Lock()
	p.now.waiting++
	p.mu.Unlock()
	p.last = p.now
	return p.now.data[at : at : at+sizeBytes]
}

// nextBuffer starts a new buffer.
func (p *bufferPool) nextBuffer() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.now != nil {
		p.now.full = true
		p.now.reuse()
	}
	if n := len(p.free); n > 0 {
		p.now, p.free = p.free[n-1], p.free[:n-1]
		return
	}
	p.now = &sharedBuffer{of: p, data: make([]byte, 0, bufferBytes)}
}

// lastBuffer returns where the object lies that has got its memory last, once; nil if that is its own.
func (p *bufferPool) lastBuffer() *sharedBuffer {
	last := p.last
	p.last = nil
	return last
}

// release says that an object is needed no more.
func (p *piece) release() {
	if p.in == nil {
		return
	}
	p.in.of.mu.Lock()
	defer p.in.of.mu.Unlock()
	p.in.waiting--
	p.in.reuse()
}

// reuse returns the buffer to the pool once it is no longer needed. The caller holds mu.
func (b *sharedBuffer) reuse() {
	if b.full && b.waiting == 0 {
		b.data, b.full = b.data[:0], false
		b.of.free = append(b.of.free, b)
	}
}
