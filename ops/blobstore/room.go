package blobstore

import "sync"

const (
	// roomBytes is how much memory objects of files share. Small objects have their own.
	roomBytes   = 4 << 20
	ownMaxBytes = 64 << 10
)

// rooms are memory for objects of files, that is used again when they are written: memory that a process has
// not touched yet is slow.
type rooms struct {
	now  *room // where the next object lies
	last *room // of the object that has just got its memory

	mu   sync.Mutex
	free []*room
}

// room is memory for several objects.
type room struct {
	of      *rooms
	data    []byte
	waiting int  // objects that are not written yet; guarded by mu of the rooms, as what follows
	full    bool // no more come
}

// get implements object.FileCutter.Memory.
func (r *rooms) get(sizeBytes int) []byte {
	if sizeBytes <= ownMaxBytes || sizeBytes > roomBytes {
		r.last = nil
		return make([]byte, 0, sizeBytes)
	}
	if r.now == nil || cap(r.now.data)-len(r.now.data) < sizeBytes {
		r.next()
	}
	at := len(r.now.data)
	r.now.data = r.now.data[:at+sizeBytes]
	r.mu.Lock()
	r.now.waiting++
	r.mu.Unlock()
	r.last = r.now
	return r.now.data[at : at : at+sizeBytes]
}

// next begins another room.
func (r *rooms) next() {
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
	r.now = &room{of: r, data: make([]byte, 0, roomBytes)}
}

// lent returns where the object lies that has got its memory last, once; nil if that is its own.
func (r *rooms) lent() *room {
	last := r.last
	r.last = nil
	return last
}

// written says that an object is needed no more.
func (p *piece) written() {
	if p.in == nil {
		return
	}
	p.in.of.mu.Lock()
	defer p.in.of.mu.Unlock()
	p.in.waiting--
	p.in.reuse()
}

// reuse frees a room that nobody needs. The caller holds mu.
func (r *room) reuse() {
	if r.full && r.waiting == 0 {
		r.data, r.full = r.data[:0], false
		r.of.free = append(r.of.free, r)
	}
}
