package gossip

import (
	"sync"
	"time"

	"aergo/internal/wake"
)

// queue holds the frames that wait to be sent to a member. Messages expire, and the oldest are dropped if the
// queue is full. Requests are urgent frames: they are sent first, and dropped when the stream breaks.
type queue struct {
	limits Limits
	ready  chan struct{} // receives a value when there may be frames

	mu       sync.Mutex
	urgent   []frame
	messages []queuedFrame
	bytes    int // size of all messages
}

type queuedFrame struct {
	frame
	since time.Time
}

func newQueue(l Limits) *queue { return &queue{limits: l, ready: make(chan struct{}, 1)} }

// push adds a message, and drops the oldest ones if the queue is full.
func (q *queue) push(f frame, now time.Time) {
	q.mu.Lock()
	q.messages = append(q.messages, queuedFrame{f, now})
	q.bytes += len(f.data)
	for len(q.messages) > 1 && (len(q.messages) > q.limits.QueueMessages || q.bytes > q.limits.QueueBytes) {
		q.drop()
	}
	q.mu.Unlock()
	wake.Ring(q.ready)
}

// drop removes the oldest message. The caller holds the lock.
func (q *queue) drop() {
	q.bytes -= len(q.messages[0].data)
	q.messages[0] = queuedFrame{} // let the garbage collector free the data
	q.messages = q.messages[1:]
}

// pushUrgent adds an urgent frame. It returns false if there are too many.
func (q *queue) pushUrgent(f frame) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.urgent) >= maxPendingRequests {
		return false
	}
	q.urgent = append(q.urgent, f)
	wake.Ring(q.ready)
	return true
}

// pop removes and returns the next frame that has not expired.
func (q *queue) pop(now time.Time) (frame, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.urgent) > 0 {
		f := q.urgent[0]
		q.urgent = append(q.urgent[:0], q.urgent[1:]...)
		return f, true
	}
	for len(q.messages) > 0 {
		w := q.messages[0]
		q.drop()
		if now.Sub(w.since) <= q.limits.MessageTTL {
			return w.frame, true
		}
	}
	return frame{}, false
}

// popBatch removes and returns the next frames, enough for one write.
func (q *queue) popBatch(now time.Time) (batch []frame) {
	for size := 0; size < writeStep; {
		f, ok := q.pop(now)
		if !ok {
			break
		}
		batch, size = append(batch, f), size+len(f.data)
	}
	return batch
}

// dropUrgent drops all queued requests, the frames that pushUrgent has added.
func (q *queue) dropUrgent() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.urgent = nil
}
