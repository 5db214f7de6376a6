//go:build long && unix

package dtt

import (
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// processorTime returns the processor time that this process has used.
func processorTime(t *testing.T) time.Duration {
	var usage syscall.Rusage
	must.Do(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// TestLongBuildOf10000TransactionsTakesAtMost10ms builds the tree of 10,000 transactions within 10 ms, a
// tenth of their execution at 10 µs each. It takes the lowest processor time of many runs, so that other
// programs do not affect the result.
func TestLongBuildOf10000TransactionsTakesAtMost10ms(t *testing.T) {
	const n, limit, tries = 10_000, 10 * time.Millisecond, 5000

	for _, l := range loads() {
		lists := l.lists(n)
		costs, opt := tenMicroseconds(n)

		var p Planner
		best := time.Hour
		for try := 0; try < tries && best > limit; try++ {
			began := processorTime(t)
			p.Build(lists, costs, opt)
			best = min(best, processorTime(t)-began)
		}

		if best > limit {
			t.Errorf("%s: it takes %s", l.name, best)
		}
	}
}
