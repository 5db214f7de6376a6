package jobs

import (
	"context"
	"sync"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/wake"
)

// A Drainer processes queues, which it knows only by their keys. Each queue that has work gets one goroutine,
// so its items are handled in order, and a slow queue delays no other. The goroutine ends when the queue is
// empty.
//
// A Drainer is safe for concurrent use once its fields are set.
type Drainer[K comparable] struct {
	// Go starts a goroutine that runs fn. Canceling the context passed to fn stops the work.
	Go func(fn func(context.Context))
	// Step handles the next item of a queue if that is due. It returns the pause until the next call, which
	// Wake cuts short, and whether the queue may have more items.
	Step func(ctx context.Context, key K) (pause time.Duration, more bool, err error)
	// ErrorPause is the pause after Step has failed. Wake does not cut it short: a step that handles an item
	// but cannot record that would otherwise repeat the item whenever another one arrives.
	ErrorPause time.Duration

	mu      sync.Mutex
	running map[K]chan struct{} // holds a token while a Wake is pending
}

// Wake makes sure that Step is called for a queue after this call has begun. It does not block.
func (d *Drainer[K]) Wake(key K) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if woken, ok := d.running[key]; ok {
		wake.Ring(woken)
		return
	}

	if d.running == nil {
		d.running = map[K]chan struct{}{}
	}
	woken := make(chan struct{}, 1)
	d.running[key] = woken
	d.Go(func(ctx context.Context) { d.drain(ctx, key, woken) })
}

func (d *Drainer[K]) drain(ctx context.Context, key K, woken chan struct{}) {
	for ctx.Err() == nil {
		pause, more, err := d.Step(ctx, key)
		if err != nil {
			_ = backoff.Sleep(ctx, d.ErrorPause)
			continue
		}
		if !more && d.retire(key) {
			return
		}

		wake.Await(ctx, woken, pause)
	}
}

// retire unregisters the goroutine of an empty queue, and reports whether it did. It refuses if a Wake is
// pending, since a new item may have arrived after Step checked the queue.
func (d *Drainer[K]) retire(key K) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	if len(d.running[key]) > 0 {
		return false
	}
	delete(d.running, key)
	return true
}
