// Package wake lets goroutines wait for the next change of something.
package wake

import "sync"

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
