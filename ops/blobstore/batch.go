package blobstore

import (
	"iter"
	"sync"
	"time"
)

const (
	// gatherBytes is how much is buffered before a write begins, and writeBytes how much one write takes: the
	// repository is locked meanwhile.
	gatherBytes = 8 << 20
	writeBytes  = 64 << 20
	// streamBytes is writeBytes for a single volume, which need not hold it all in memory. An object store
	// has nothing left to do at the end of a write but to answer.
	streamBytes = 256 << 20
	// idleTime is how long a write waits for the next object, and writeTime how long it accepts more at most.
	idleTime  = 200 * time.Millisecond
	writeTime = 2 * time.Second
)

// batch is what is written at a time. More may come while it is being written.
type batch struct {
	taken chan struct{} // gets one when there is room for more
	came  chan struct{} // gets one when more has come
	most  int           // bytes

	mu     sync.Mutex
	queue  []piece
	bytes  int  // in queue
	ended  bool // no more come
	closed bool // no more are taken
}

func newBatch(first []piece, most int) *batch {
	return &batch{taken: make(chan struct{}, 1), came: make(chan struct{}, 1), most: most, queue: first}
}

func signal(to chan struct{}) {
	select {
	case to <- struct{}{}:
	default: // it has one
	}
}

// add adds an object, or returns false if the batch takes no more. It waits while there are many that are not
// written yet.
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
			signal(b.came)
			return true
		}
		<-b.taken
	}
}

// markDone says that no more come.
func (b *batch) markDone() {
	b.mu.Lock()
	b.ended = true
	b.mu.Unlock()
	signal(b.came)
}

// close takes no more, and returns what was not taken.
func (b *batch) close() []piece {
	b.mu.Lock()
	defer b.mu.Unlock()
	left := b.queue
	b.closed, b.queue, b.bytes = true, nil, 0
	signal(b.taken)
	return left
}

// drain returns what has come since the last time, and whether more may come.
func (b *batch) drain() (some []piece, more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	some = b.queue
	b.queue, b.bytes = nil, 0
	signal(b.taken)
	return some, !b.ended
}

// collect returns the objects, each once, until there are enough of them, no more come, or others have waited
// for long enough.
func (b *batch) collect() iter.Seq[piece] {
	return func(yield func(piece) bool) {
		defer b.close()
		end, idle := time.Now().Add(writeTime), time.NewTimer(idleTime)
		defer idle.Stop()
		bytes := 0
		pass := func(objects []piece) bool {
			for _, p := range objects {
				if bytes += len(p.data); !yield(p) {
					return false
				}
			}
			return true
		}
		for more := true; more && bytes < b.most && time.Now().Before(end); {
			var some []piece
			some, more = b.drain()
			if !pass(some) {
				return
			}
			if len(some) > 0 || !more {
				continue
			}
			idle.Reset(idleTime)
			select {
			case <-b.came:
			case <-idle.C:
				more = false
			}
		}
		pass(b.close())
	}
}
