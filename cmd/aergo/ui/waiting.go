package ui

import (
	"sync"
	"time"
)

// waitingEvery is the interval at which Waiting updates the elapsed time.
const waitingEvery = time.Second

// Waiting shows a progress line with the time spent waiting for another party, as in "waiting for origin 12
// s". The caller must call done exactly once.
func (s *Streams) Waiting(label string) (done func()) {
	p := s.Progress(label, unitTime, 0)
	if p.streams == nil {
		return p.Done
	}
	over, drawing := make(chan struct{}), sync.WaitGroup{}
	drawing.Go(func() {
		tick := time.NewTicker(waitingEvery)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				p.Add(0)
			case <-over:
				return
			}
		}
	})
	return func() {
		close(over)
		drawing.Wait()
		p.Done()
	}
}
