//go:build long

package dtt

import (
	"testing"
	"time"
)

// The tree of 10,000 transactions is built within 10 ms, a tenth of what they take at 10 µs each. The best of
// many times counts, so that other work on the machine does not.
func TestLongBuildTime(t *testing.T) {
	const n, limit, tries = 10_000, 10 * time.Millisecond, 200

	for _, l := range loads() {
		lists := l.lists(n)
		costs, opt := tenMicroseconds(n)

		var p Planner
		best := time.Hour
		for try := 0; try < tries && best > limit; try++ {
			began := time.Now()
			p.Build(lists, costs, opt)
			best = min(best, time.Since(began))
		}

		if best > limit {
			t.Errorf("%s: it takes %s", l.name, best)
		}
	}
}
