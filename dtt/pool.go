package dtt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// ErrClosed is returned by the Run of a closed pool.
var ErrClosed = errors.New("pool is closed")

// PanicError is the error for a panic while a leaf of a transaction tree was running.
type PanicError struct {
	First, Count int // the transactions of the leaf
	Value        any // the argument of panic
	Stack        []byte
}

func (e *PanicError) Error() string {
	return fmt.Sprintf("transactions %d to %d panicked: %v", e.First, e.First+e.Count-1, e.Value)
}

// LeafFunc runs the transactions [first, first+count) in order. The worker number is below Pool.Workers and
// is never used by two leaves at once, so it can index scratch memory. The effects of a leaf are visible to
// every leaf that the tree orders after it. A LeafFunc must not call runtime.Goexit, or Run on the same pool.
type LeafFunc func(ctx context.Context, worker, first, count int) error

// Pool is a set of persistent workers that run one tree at a time. It is safe for concurrent use.
type Pool struct {
	wake    []chan struct{} // one for each worker but the first, which is the caller of Run
	running chan struct{}   // semaphore, held for the duration of a run
	current atomic.Value    // a *run; an atomic.Pointer would be compiled again in every importer
	stopped sync.WaitGroup
	closed  bool  // guarded by running
	lender  *Pool // see Borrow; if it is set, no other field is used
}

// NewPool starts a pool with the given number of workers, at least one. The caller of Run counts as a worker,
// so a pool with a single worker starts no goroutine.
func NewPool(workers int) *Pool {
	p := &Pool{running: make(chan struct{}, 1)}
	for id := 1; id < workers; id++ {
		wake := make(chan struct{}, 1)
		p.wake = append(p.wake, wake)
		p.stopped.Go(func() { p.serve(id, wake) })
	}
	return p
}

// Workers returns the number of workers.
func (p *Pool) Workers() int { return len(cmp.Or(p.lender, p).wake) + 1 }

// Borrow returns a pool whose runs never wait for each other. A run uses the workers of p if they are idle,
// and otherwise only its caller. So concurrent runs may use the same worker numbers, and must not share
// scratch memory. Closing the result does nothing.
func (p *Pool) Borrow() *Pool { return &Pool{lender: cmp.Or(p.lender, p)} }

// Close waits for the current run and stops the workers. Later runs fail with ErrClosed.
func (p *Pool) Close() {
	if p.lender != nil {
		return
	}
	p.running <- struct{}{}
	defer func() { <-p.running }()
	if p.closed {
		return
	}
	p.closed = true
	for _, wake := range p.wake {
		close(wake)
	}
	p.stopped.Wait()
}

// serve is the main loop of a worker. It spins briefly between runs, since the next block often follows
// immediately.
func (p *Pool) serve(id int, wake <-chan struct{}) {
	for {
		for i := 0; i < spins && len(wake) == 0; i++ {
			runtime.Gosched()
		}
		if _, open := <-wake; !open {
			return
		}
		if r, _ := p.current.Load().(*run); r != nil {
			r.work(id)
		}
	}
}

// Run runs every leaf of t: the children of a series node in order, and the children of a parallel node
// concurrently. It returns when no leaf is running.
//
// If leaves fail, Run returns the error of the first in block order, as a serial run would. To that end it
// still starts earlier leaves after a failure, but no later leaves. A panic in a leaf becomes a *PanicError.
// Once ctx is done no leaf starts; if any was skipped, the error wraps ctx.Err().
//
// A tree with [Cut] nodes fails with ErrCheckpoint; use RunCheckpoints.
func (p *Pool) Run(ctx context.Context, t Tree, leaf LeafFunc) error {
	if t.Cuts() > 0 {
		return fmt.Errorf("run of %d transactions: %w: nothing to compare %d cuts with", t.Len(), ErrCheckpoint, t.Cuts())
	}
	return p.start(ctx, job{tree: t, leaf: leaf})
}

func (p *Pool) start(ctx context.Context, j job) error {
	t := j.tree
	if ctx.Err() != nil {
		return canceledError(ctx, t)
	}
	if p.lender != nil {
		select {
		case p.lender.running <- struct{}{}:
			return p.lender.runAndRelease(ctx, j)
		default:
			return j.runInline(ctx)
		}
	}
	select {
	case p.running <- struct{}{}:
		return p.runAndRelease(ctx, j)
	case <-ctx.Done():
		return canceledError(ctx, t)
	}
}

// runAndRelease runs a job for a caller that holds p.running.
func (p *Pool) runAndRelease(ctx context.Context, j job) error {
	defer func() { <-p.running }()
	if p.closed {
		return ErrClosed
	}
	leaves := j.tree.Leaves()
	if len(p.wake) == 0 || leaves <= 1 {
		return j.runInline(ctx)
	}
	r := newRun(ctx, j)
	p.current.Store(r)
	for _, wake := range p.wake[:min(len(p.wake), leaves-1)] {
		select {
		case wake <- struct{}{}:
		default: // a wake-up is already pending, and the worker will find this run
		}
	}
	r.runRoot()
	p.current.Store((*run)(nil))
	return r.result()
}

func canceledError(ctx context.Context, t Tree) error {
	return fmt.Errorf("run of %d transactions stopped: %w", t.Len(), ctx.Err())
}

// runInline runs the leaves of the transaction tree one after another, in the calling goroutine.
func (j *job) runInline(ctx context.Context) error {
	t := j.tree
	middles := map[uint32]int{} // right half's node -> index of its cut
	for k := range t.cuts {
		middles[t.right(&t.cuts[k])] = k
	}
	for i := range t.nodes {
		if k, ok := middles[uint32(i)]; ok {
			if err := j.checkClaims(k, 0); err != nil {
				return err
			}
		}
		n := &t.nodes[i]
		if n.kind != Leaf {
			continue
		}
		if ctx.Err() != nil {
			return canceledError(ctx, t)
		}
		if err := j.runLeaf(ctx, 0, 0, n); err != nil {
			return err
		}
	}
	return nil
}

// catchPanic calls do, and turns a panic into a PanicError for the given transactions.
func catchPanic(first, count int, do func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{First: first, Count: count, Value: v, Stack: debug.Stack()}
		}
	}()
	return do()
}
