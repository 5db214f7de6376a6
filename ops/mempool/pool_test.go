package mempool

import (
	"testing"
	"testing/synctest"
	"time"

	"aergo/ops/plumbing"
)

// Callers that repeatedly submit concurrently are accepted as a group, here of at most five. The wait for an
// expected caller that does not arrive is short, and a caller that submits alone does not wait at all.
func TestGroupsAreTakenTogether(t *testing.T) {
	for name, c := range map[string]struct {
		crowd, first int             // size of the previous group; requests already queued
		later        []time.Duration // when further requests arrive
		again        bool            // the previous group has just been answered
		network      bool
		taken        int
		after        time.Duration
	}{
		"alone":            {crowd: 1, first: 1, taken: 1},
		"alone after many": {crowd: 8, first: 1, taken: 1, after: groupWait},
		"all there":        {crowd: 3, first: 3, taken: 3},
		"all come":         {crowd: 3, first: 1, later: []time.Duration{1000, 2000, 9000}, taken: 3, after: 2000},
		"some come":        {crowd: 3, first: 1, later: []time.Duration{1000, 2 * groupWait}, taken: 2, after: groupWait},
		"nobody":           {crowd: 3},
		"nobody again":     {crowd: 3, again: true, after: groupWait},
		"alone again":      {crowd: 1, again: true},
		"all come again":   {crowd: 2, later: []time.Duration{1000, 2000}, again: true, taken: 2, after: 2000},
		"in a network":     {crowd: 4, first: 1, network: true, taken: 1, after: 3 * memberWait},
		"alone in one":     {crowd: 1, first: 1, network: true, taken: 1},
		"many in one":      {crowd: 99, first: 1, network: true, taken: 1, after: maxGroupWait},
		"too many":         {crowd: 9, first: 8, taken: 5},
		"all that may":     {crowd: 9, first: 5, taken: 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, q, began := newPool(&plumbing.Repository{Opts: plumbing.Options{Limits: plumbing.Limits{Together: 5}}}),
					&queue{groupSize: c.crowd, busy: true}, time.Now()
				q.status.inputs.network = c.network
				for range c.first {
					q.add(&request{})
				}
				for _, at := range c.later {
					time.AfterFunc(at, func() {
						p.mu.Lock()
						defer p.mu.Unlock()
						q.add(&request{})
					})
				}
				if got, after := p.takeGroup(q, c.again), time.Since(began); len(got) != c.taken || after != c.after {
					t.Errorf("%d were taken after %s, not %d after %s", len(got), after, c.taken, c.after)
				}
				if q.busy != (c.taken > 0) {
					t.Errorf("busy: %v", q.busy)
				}
			})
		})
	}
}

// Waiting for a group while holding the lock must end as soon as a block needs that lock.
func TestWaitingEndsWhenTheLockIsWanted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPool(&plumbing.Repository{Opts: plumbing.Options{Limits: plumbing.Limits{Together: 5}}})
		began := time.Now()
		time.AfterFunc(time.Microsecond, func() { p.addLockWaiters(1) })

		p.takeGroup(&queue{groupSize: 3, busy: true}, true)
		if after := time.Since(began); after != time.Microsecond {
			t.Errorf("it has waited for %s", after)
		}

		p.takeGroup(&queue{groupSize: 3, busy: true}, true)
		if after := time.Since(began); after != time.Microsecond {
			t.Errorf("it has waited until %s, though the lock was wanted before", after)
		}
	})
}
