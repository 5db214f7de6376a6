package blobstore

import "sync"

const (
	// roomBytes is how much memory objects of files share. Small objects have their own.
	roomBytes   = 4 << 20
	ownMaxBytes = 64 << 10
)

// bufferPool are memory for objects of files, that is used again when they are written: memory that a process has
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
	waiting int  // objects that are not written yet; guarded by mu of the rooms, as what follows
	full    bool // no more come
}

// get implements object.FileCutter.Memory.
func (r *bufferPool) get(sizeBytes int) []byte {
	if sizeBytes <= ownMaxBytes || sizeBytes > roomBytes {
		r.last = nil
		return make([]byte, 0, sizeBytes)
	}
	if r.now == nil || cap(r.now.data)-len(r.now.data) < sizeBytes {
		r.nextBuffer()
	}
	at := len(r.now.data)
	r.now.data = r.now.data[:at+sizeBytes]
	r.mu.Lock()
	r.now.waiting++
	r.mu.Unlock()
	r.last = r.now
	return r.now.data[at : at : at+sizeBytes]
}

// nextBuffer begins another room.
func (r *bufferPool) nextBuffer() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.now != nil {
		r.now.full = true
		r.now.reuse()
	}
	if n := len(r.free); n > 0 {
		r.now, r.free = r.free[n-1], r.free[:n-1]
		return
	}
	r.now = &sharedBuffer{of: r, data: make([]byte, 0, roomBytes)}
}

// lastBuffer returns where the object lies that has got its memory last, once; nil if that is its own.
func (r *bufferPool) lastBuffer() *sharedBuffer {
	last := r.last
	r.last = nil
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

// reuse frees a room that nobody needs. The caller holds mu.
func (r *sharedBuffer) reuse() {
	if r.full && r.waiting == 0 {
		r.data, r.full = r.data[:0], false
		r.of.free = append(r.of.free, r)
	}
}
