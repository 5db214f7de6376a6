// Package inorder runs tasks concurrently and delivers their results in the order of submission.
package inorder

import "runtime"

// Queue holds the tasks whose results have not been delivered yet. It must be used by one goroutine only.
type Queue[T any] struct {
	do, deliver func(T)
	jobs        []job[T] // oldest first
}

type job[T any] struct {
	work T
	done chan struct{}
}

// New returns an empty queue. For each task, the queue calls do on a separate goroutine, and later deliver on
// the caller's goroutine.
func New[T any](do, deliver func(T)) *Queue[T] { return &Queue[T]{do: do, deliver: deliver} }

// Give starts a task in the background. If two tasks per processor are outstanding, it first waits for the
// oldest and delivers its result.
func (q *Queue[T]) Give(work T) {
	if len(q.jobs) >= 2*runtime.GOMAXPROCS(0) {
		q.deliverOldest()
	}
	j := job[T]{work, make(chan struct{})}
	q.jobs = append(q.jobs, j)
	go func() {
		defer close(j.done)
		q.do(work)
	}()
}

// Now runs a task synchronously, after all earlier tasks have been delivered. It is for tasks that are too
// small to be worth a goroutine, or so large that running several concurrently would use too much memory.
func (q *Queue[T]) Now(work T) {
	q.Finish()
	q.do(work)
	q.deliver(work)
}

// Finish waits for all outstanding tasks and delivers their results.
func (q *Queue[T]) Finish() {
	for len(q.jobs) > 0 {
		q.deliverOldest()
	}
}

func (q *Queue[T]) deliverOldest() {
	j := q.jobs[0]
	q.jobs = q.jobs[1:]
	<-j.done
	q.deliver(j.work)
}
