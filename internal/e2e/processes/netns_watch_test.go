//go:build netns

package processes_test

import (
	"context"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"aergo/internal/test/benchrun"
	"aergo/net/rpc"
	"aergo/repo"
)

const watchEvery = 50 * time.Millisecond

// finalityWatcher polls every daemon of a network and records when blocks become final.
type finalityWatcher struct {
	t         *failureRecorder
	delegates []*delegate
	stop      func()

	mu        sync.Mutex
	last      map[*delegate]repo.NetworkInfo // the latest status of each daemon
	askedAt   map[*delegate]time.Time        // when that status was requested
	steps     []finalStep                    // from whichever daemon reported a height first
	convicted map[string]bool
}

// finalStep records when a height of the delegates' chain was first seen to be final.
type finalStep struct {
	at     time.Time
	height uint64
}

func watchFinality(t *failureRecorder, delegates []*delegate) *finalityWatcher {
	ctx, cancel := context.WithCancel(t.Context())
	w := &finalityWatcher{
		t: t, delegates: delegates,
		last: map[*delegate]repo.NetworkInfo{}, askedAt: map[*delegate]time.Time{}, convicted: map[string]bool{},
	}
	var all sync.WaitGroup
	for _, d := range delegates {
		all.Go(func() {
			for benchrun.WaitUntil(ctx, time.Now().Add(watchEvery)) == nil {
				w.watch(ctx, d)
			}
		})
	}
	w.stop = func() {
		cancel()
		all.Wait()
	}
	return w
}

// watch polls a daemon until it stops responding. It uses the daemon's Unix socket, which is reachable from
// every network namespace.
func (w *finalityWatcher) watch(ctx context.Context, d *delegate) {
	api, err := rpc.Dial(ctx, filepath.Join(d.repository(), rpc.RepositoryFolder),
		rpc.Caller{Home: d.home(), Identity: d.name, Folder: d.folder, Verb: "network status", Wait: -1}, rpc.Notes{})
	if err != nil {
		return
	}
	defer api.Close()
	for benchrun.WaitUntil(ctx, time.Now().Add(watchEvery)) == nil {
		askedAt := time.Now()
		n, err := api.Network(ctx)
		if err != nil {
			return
		}
		w.record(d, n, askedAt)
	}
}

func (w *finalityWatcher) record(d *delegate, n repo.NetworkInfo, askedAt time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last[d], w.askedAt[d] = n, askedAt
	if len(w.steps) == 0 || n.Final > w.steps[len(w.steps)-1].height {
		w.steps = append(w.steps, finalStep{time.Now(), n.Final})
	}
	for _, other := range n.Delegates {
		if other.Jailed && !w.convicted[other.Name] {
			w.convicted[other.Name] = true
			w.t.Errorf("%s takes %s for convicted", d.name, other.Name)
		}
	}
}

// final returns the greatest height that any daemon has reported as final.
func (w *finalityWatcher) final() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.steps) == 0 {
		return 0
	}
	return w.steps[len(w.steps)-1].height
}

// await waits until holds returns true, and fails the test after the time most. holds is called with mu held.
func (w *finalityWatcher) await(what string, most time.Duration, holds func() bool) {
	w.t.Helper()
	for deadline := time.Now().Add(most); ; sleepFor(w.t, watchEvery) {
		w.mu.Lock()
		done := holds()
		w.mu.Unlock()
		if done {
			return
		}
		if time.Now().After(deadline) {
			w.mu.Lock()
			defer w.mu.Unlock()
			for _, d := range w.delegates {
				w.t.Logf("%s: %+v", d.name, w.last[d])
			}
			w.t.Fatalf("after %s it does not hold that %s", most, what)
		}
	}
}

// awaitCaughtUp waits until d is running and has finalized the greatest height that was final when the call
// began.
func (w *finalityWatcher) awaitCaughtUp(d *delegate) {
	w.t.Helper()
	final := w.final()
	w.await(d.name+" has caught up", catchUpTimeout, func() bool { return w.last[d].Final >= final && w.last[d].Running })
}

// awaitSettled waits until all delegates are idle and have the same final heads. An engine still rests
// while a new batch waits for the next slot, so the queues must be empty too, in a status that is newer than
// the last batch.
func (w *finalityWatcher) awaitSettled() {
	w.t.Helper()
	began := time.Now()
	w.await("all have the same", settleTimeout, func() bool {
		first := w.last[w.delegates[0]]
		for _, d := range w.delegates {
			n := w.last[d]
			if w.askedAt[d].Before(began) || n.Queue.Transactions > 0 || n.Queue.Changes > 0 || n.Queue.Unsettled {
				return false
			}
			if !n.Running || !n.Rests || n.Height != first.Height || n.Final != first.Final || !slices.Equal(n.Branches, first.Branches) {
				return false
			}
			for _, b := range n.Branches {
				if b.Final != b.Accepted {
					return false
				}
			}
		}
		return true
	})
}

// measure computes, for each phase, the number of blocks that became final and the longest interval between
// two of them. An interval that spans two phases counts for the phase that contains its midpoint.
func (w *finalityWatcher) measure(r *faultReport) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, s := range w.steps[1:] {
		before := w.steps[i]
		middle := before.at.Add(s.at.Sub(before.at) / 2)
		for _, p := range r.phases {
			if !middle.Before(p.began) && middle.Before(p.ended) {
				p.blocks += s.height - before.height
				p.longestStall = max(p.longestStall, s.at.Sub(before.at))
			}
		}
	}
}
