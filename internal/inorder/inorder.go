// Package inorder runs tasks concurrently and delivers their results in the order of submission.
package inorder

import "runtime"

// Queue holds work that was given and not taken back yet. It is used by one goroutine.
type Queue[T any] struct {
	do, take func(T)
	jobs     []job[T] // oldest first
}

type job[T any] struct {
	work T
	done chan struct{}
}

// New returns an empty queue. do does a piece of work, on a goroutine of its own; take gets it afterwards, on
// the caller's.
func New[T any](do, take func(T)) *Queue[T] { return &Queue[T]{do: do, take: take} }

// Give starts a piece of work in the background. If all processors are busy, it first waits for the oldest.
func (q *Queue[T]) Give(work T) {
	if len(q.jobs) >= 2*runtime.GOMAXPROCS(0) {
		q.takeOldest()
	}
	j := job[T]{work, make(chan struct{})}
	q.jobs = append(q.jobs, j)
	go func() {
		defer close(j.done)
		q.do(work)
	}()
}

// Now does a piece of work synchronously, after all others. It is for work that is too small to be worth a
// goroutine, or so large that several at once would take too much memory.
func (q *Queue[T]) Now(work T) {
	q.Finish()
	q.do(work)
	q.take(work)
}

// Finish waits for all work, and takes it back.
func (q *Queue[T]) Finish() {
	for len(q.jobs) > 0 {
		q.takeOldest()
	}
}

func (q *Queue[T]) takeOldest() {
	j := q.jobs[0]
	q.jobs = q.jobs[1:]
	<-j.done
	q.take(j.work)
}
