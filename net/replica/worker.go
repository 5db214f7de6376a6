package replica

import (
	"context"
	"sync"

	"aergo/internal/wake"
)

// worker runs slow tasks one at a time, in its own goroutine.
type worker struct {
	mu     sync.Mutex
	queue  []task
	wake   chan struct{}
	closed bool
	done   chan struct{} // closed when the goroutine has ended; nil before start
}

// task is a job for the worker. If it returns a function, the loop runs that function.
type task func(ctx context.Context) (after func())

func newWorker() *worker { return &worker{wake: make(chan struct{}, 1)} }

// start starts the worker's goroutine. The argument loop must run the function that it receives in the node's
// event loop. For yield, see [Node].
func (w *worker) start(ctx context.Context, loop func(func()) bool, yield func(task string)) {
	w.done = make(chan struct{})
	go func() {
		defer close(w.done)
		for {
			w.mu.Lock()
			if w.closed {
				w.mu.Unlock()
				return
			}
			var next task
			if len(w.queue) > 0 {
				next, w.queue = w.queue[0], w.queue[1:]
			}
			w.mu.Unlock()
			if next == nil {
				<-w.wake
				continue
			}
			yield("worker")
			if after := next(ctx); after != nil {
				loop(after)
			}
		}
	}()
}

func (w *worker) enqueue(t task) {
	w.mu.Lock()
	w.queue = append(w.queue, t)
	w.mu.Unlock()
	wake.Ring(w.wake)
}

// close drops the queue and waits for the current task. The context of tasks must have been cancelled.
func (w *worker) close() {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()
	wake.Ring(w.wake)
	if w.done != nil {
		<-w.done
	}
}

// runOnWorker runs fn on the node's background goroutine, n.worker, and waits for it. The pacemaker pauses
// the consensus engine's clock meanwhile.
func (n *Node) runOnWorker(ctx context.Context, fn func(ctx context.Context) error) error {
	done := make(chan error, 1)
	n.worker.enqueue(func(ctx context.Context) func() {
		n.runInLoop(func() { n.pacemaker.beginExecution(n.opts.Clock()) })
		defer n.runInLoop(n.pacemaker.endExecution)
		done <- fn(ctx)
		return nil
	})
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
