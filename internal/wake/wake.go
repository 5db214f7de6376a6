// Package wake lets goroutines wait for the next change of something.
package wake

import (
	"context"
	"sync"
	"time"
)

// Signal wakes every goroutine that waits for it. The zero value is ready.
type Signal struct {
	mu     sync.Mutex
	raised chan struct{}
}

// Next returns a channel that is closed when the signal is raised next.
func (s *Signal) Next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.raised == nil {
		s.raised = make(chan struct{})
	}
	return s.raised
}

// Raise wakes those who wait.
func (s *Signal) Raise() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.raised != nil {
		close(s.raised)
		s.raised = nil
	}
}

// Ring wakes the loop that waits on bell, a channel with room for one token. It does not block: a busy loop
// finds the token later.
func Ring(bell chan<- struct{}) {
	select {
	case bell <- struct{}{}:
	default: // the loop has not taken the last token yet
	}
}

// Await waits until bell rings, the pause is over, or ctx is done. It reports whether the bell has rung.
func Await(ctx context.Context, bell <-chan struct{}, pause time.Duration) bool {
	select {
	case <-bell:
		return true
	case <-time.After(pause):
	case <-ctx.Done():
	}
	return false
}
