package ui

import (
	"context"
	"sync"
	"time"

	"aergo/internal/backoff"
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
	ctx, stop := context.WithCancel(context.Background())
	var drawing sync.WaitGroup
	drawing.Go(func() {
		for backoff.Sleep(ctx, waitingEvery) == nil {
			p.Add(0)
		}
	})
	return func() {
		stop()
		drawing.Wait()
		p.Done()
	}
}
