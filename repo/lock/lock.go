// Package lock serializes the commands that change a repository.
//
// The lock is advisory, so readers never wait. The operating system releases a file lock when its process
// ends, so a crash needs no cleanup, and a lock is never broken on the guess that its holder is gone. The
// lock file describes the holder, for messages only.
//
// The lock does not work on network filesystems that ignore flock. It is not reentrant: acquiring it twice
// deadlocks.
package lock

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"aergo/internal/problem"
)

// ErrBusy is wrapped, along with the context's error, when the context is done before the lock is acquired.
var ErrBusy = problem.New("lock.busy", "locked by another command")

// Lock is a mutual exclusion between commands. It is safe for concurrent use:
// goroutines of one process that share it exclude each other as processes do.
type Lock interface {
	// Acquire blocks until the caller holds the lock, and returns a function that releases it and may be
	// called more than once. If the lock is already held, Acquire calls wait (which may be nil) once, with a
	// description of the holder, such as "aergo import (process 4711)". If ctx is done first, the error wraps
	// ErrBusy and the error of ctx.
	Acquire(ctx context.Context, wait func(holder string)) (release func(), err error)
}

// Brief is a Lock that can be had more cheaply by a holder who will release it at once.
type Brief interface {
	// AcquireBriefly is like Acquire, but other processes are not told who holds the lock.
	AcquireBriefly(ctx context.Context, wait func(holder string)) (release func(), err error)
}

// Briefly returns l's method AcquireBriefly, or Acquire if it has none.
func Briefly(l Lock) func(context.Context, func(holder string)) (release func(), err error) {
	if brief, ok := l.(Brief); ok {
		return brief.AcquireBriefly
	}
	return l.Acquire
}

// unknownHolder is passed to wait if the holder has not described itself.
const unknownHolder = "another command"

// Memory is a Lock within one process, for repositories in memory.
type Memory struct {
	token   chan struct{}
	command string

	mu     sync.Mutex
	holder string
}

// NewMemory returns an unlocked lock. command describes the holder to waiters.
func NewMemory(command string) *Memory {
	return &Memory{token: make(chan struct{}, 1), command: command}
}

// Acquire implements Lock.
func (m *Memory) Acquire(ctx context.Context, wait func(holder string)) (func(), error) {
	if err := ctx.Err(); err != nil {
		return nil, busyError(err)
	}
	select {
	case m.token <- struct{}{}:
		return m.releaseFunc(), nil
	default:
	}
	if wait != nil {
		m.mu.Lock()
		holder := m.holder
		m.mu.Unlock()
		wait(holderOr(holder))
	}
	select {
	case m.token <- struct{}{}:
		return m.releaseFunc(), nil
	case <-ctx.Done():
		return nil, busyError(ctx.Err())
	}
}

func (m *Memory) releaseFunc() func() {
	m.setHolder(m.command)
	return sync.OnceFunc(func() {
		m.setHolder("")
		<-m.token
	})
}

func (m *Memory) setHolder(s string) {
	m.mu.Lock()
	m.holder = s
	m.mu.Unlock()
}

func holderOr(s string) string {
	return cmp.Or(s, unknownHolder)
}

func busyError(err error) error { return fmt.Errorf("repository: %w: %w", ErrBusy, err) }
