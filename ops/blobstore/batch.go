package blobstore

import (
	"iter"
	"sync"
	"time"

	"aergo/internal/wake"
)

const (
	// gatherBytes is the amount of data that is buffered before a write begins. writeBytes limits the size of
	// one write, during which the repository is locked.
	gatherBytes = 8 << 20
	writeBytes  = 64 << 20
	// streamBytes replaces writeBytes when there is only one volume, because the data can then be streamed
	// instead of held in memory. When a streamed write ends, its data has already been sent, and only the
	// object store's response remains to be awaited.
	streamBytes = 256 << 20
	// idleTime is how long a write waits for the next object. writeTime is the longest that it keeps
	// accepting objects.
	idleTime  = 200 * time.Millisecond
	writeTime = 2 * time.Second
)

// batch is a queue of objects for one write. More objects can be added while it is being written.
type batch struct {
	drained  chan struct{} // signaled when the queue has room
	added    chan struct{} // signaled when an object is added
	maxBytes int           // size limit of the write

	mu     sync.Mutex
	queue  []piece
	bytes  int  // total size of queue
	ended  bool // the producer will add no more objects
	closed bool // the batch accepts no more objects
}

func newBatch(first []piece, maxBytes int) *batch {
	return &batch{drained: make(chan struct{}, 1), added: make(chan struct{}, 1), maxBytes: maxBytes, queue: first}
}

// add queues an object, or returns false if the batch is closed. It blocks while the queue is full.
func (b *batch) add(p piece) bool {
	for {
		b.mu.Lock()
		closed, full := b.closed, b.bytes >= gatherBytes
		if !closed && !full {
			b.queue, b.bytes = append(b.queue, p), b.bytes+len(p.data)
		}
		b.mu.Unlock()
		switch {
		case closed:
			return false
		case !full:
			wake.Ring(b.added)
			return true
		}
		<-b.drained
	}
}

// markDone signals that no more objects will be added.
func (b *batch) markDone() {
	b.mu.Lock()
	b.ended = true
	b.mu.Unlock()
	wake.Ring(b.added)
}

// close makes the batch reject further objects, and returns the objects that are still queued.
func (b *batch) close() []piece {
	b.mu.Lock()
	defer b.mu.Unlock()
	left := b.queue
	b.closed, b.queue, b.bytes = true, nil, 0
	wake.Ring(b.drained)
	return left
}

// drain removes and returns the queued objects, and reports whether more may be added.
func (b *batch) drain() (objects []piece, more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	objects = b.queue
	b.queue, b.bytes = nil, 0
	wake.Ring(b.drained)
	return objects, !b.ended
}

// collect returns a single-use iterator over the objects of the batch. It ends when the batch reaches
// maxBytes, when no more objects arrive, or after writeTime, so that other users of the lock do not wait too
// long.
func (b *batch) collect() iter.Seq[piece] {
	return func(yield func(piece) bool) {
		defer b.close()
		end, idle := time.Now().Add(writeTime), time.NewTimer(idleTime)
		defer idle.Stop()
		bytes := 0
		pass := func(objects []piece) bool {
			for _, p := range objects {
				bytes += len(p.data)
				if !yield(p) {
					return false
				}
			}
			return true
		}
		for more := true; more && bytes < b.maxBytes && time.Now().Before(end); {
			var drained []piece
			drained, more = b.drain()
			if !pass(drained) {
				return
			}
			if len(drained) > 0 || !more {
				continue
			}
			idle.Reset(idleTime)
			select {
			case <-b.added:
			case <-idle.C:
				more = false
			}
		}
		pass(b.close())
	}
}
