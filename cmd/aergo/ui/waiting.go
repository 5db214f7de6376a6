package ui

import (
	"sync"
	"time"
)

// waitingEvery is how often a waiting line says how long it has been.
const waitingEvery = time.Second

// Waiting shows, as a Progress does, that something goes on elsewhere, and for how long: "waiting for origin
// 12 s". The caller must call done, once.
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
