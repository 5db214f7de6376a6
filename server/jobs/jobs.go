// Package jobs runs the background work of daemons and agents: at a fixed period (Every), at times that the
// work chooses itself (Repeat), or on demand until a queue is empty (Drainer).
//
// It stores nothing. A job that must survive a restart keeps its own state, and derives its pauses from that,
// usually with package backoff.
package jobs

import (
	"context"
	"time"

	"aergo/internal/backoff"
)

// Every calls fn once per period until ctx is done. The first call comes after one period.
func Every(ctx context.Context, period time.Duration, fn func()) {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			fn()
		}
	}
}

// Repeat calls step until ctx is done. The argument first is the pause before the first call. Each call
// returns the pause before the next call.
func Repeat(ctx context.Context, first time.Duration, step func() (pause time.Duration)) {
	pause := first
	for backoff.Sleep(ctx, pause) == nil {
		pause = step()
	}
}
