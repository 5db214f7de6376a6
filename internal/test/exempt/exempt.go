// Package exempt bounds how often a random test excuses the product.
//
// An exemption is a condition under which a test accepts a refusal, or leaves out a check or a step. If a
// fault made that condition common, the test would pass without testing anything. So each exemption states
// the share of its chances in which it may be used, and the test fails if it was clearly used more often.
//
// A few chances may exceed any share by luck, so the count must be too high for that: see [isAbove]. Hence a
// short run notices only a gross excess, and a long run a slight one. Set a bound to about twice the share
// that go test -v prints for a long run, since the chances of one history are not independent.
package exempt

import (
	"maps"
	"math"
	"slices"
	"sync"
	"testing"
)

// Counter counts the exemptions of a test and its subtests. A nil Counter counts nothing; it is for written
// histories, and for shrinking.
type Counter struct {
	mu     sync.Mutex
	byName map[string]tally
}

type tally struct {
	uses, chances int
	percent       float64
}

// NewCounter returns a Counter whose bounds are checked when t and its subtests have ended.
func NewCounter(t testing.TB) *Counter {
	c := &Counter{byName: map[string]tally{}}
	t.Cleanup(func() {
		for _, name := range slices.Sorted(maps.Keys(c.byName)) {
			n, report := c.byName[name], t.Logf
			if n.isAbove() {
				report = t.Errorf
			}
			report("exemption %q: used %d of %d times, with a bound of %g%%", name, n.uses, n.chances, n.percent)
		}
	})
	return c
}

// Allows counts a chance to use an exemption, which may be used in so many percent of them. It returns
// isUsed.
func (c *Counter) Allows(name string, percent float64, isUsed bool) bool {
	if c == nil {
		return isUsed
	}
	c.mu.Lock()
	defer c.mu.Unlock()

	n := c.byName[name]
	n.chances++
	n.percent = percent
	if isUsed {
		n.uses++
	}
	c.byName[name] = n
	return isUsed
}

// isAbove reports whether so many uses would be less likely than one in a billion if the true share were the
// bound. By Chernoff's inequality, their likelihood is at most that of the observed sequence under the bound,
// divided by that under the observed share.
func (n tally) isAbove() bool {
	bound, share := n.percent/100, float64(n.uses)/float64(n.chances)
	if share <= bound {
		return false
	}
	ratio := math.Pow(bound/share, share) * math.Pow((1-bound)/(1-share), 1-share) // for each chance
	return math.Pow(ratio, float64(n.chances)) < 1e-9
}
