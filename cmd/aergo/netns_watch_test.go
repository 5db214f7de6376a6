//go:build netns

package main_test

import (
	"context"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"aergo/net/rpc"
	"aergo/repo"
)

const watchEvery = 50 * time.Millisecond

// finality is what a test sees of a network: it asks each daemon again and again.
type finality struct {
	t         *failureRecorder
	delegates []*delegate
	stop      func()

	mu        sync.Mutex
	last      map[*delegate]repo.NetworkInfo // that each has said
	steps     []finalStep                    // of whoever was first
	convicted map[string]bool
}

// finalStep is when a height of the delegates' chain was final somewhere.
type finalStep struct {
	at     time.Time
	height uint64
}

func watchFinality(t *failureRecorder, delegates []*delegate) *finality {
	ctx, cancel := context.WithCancel(t.Context())
	w := &finality{t: t, delegates: delegates, last: map[*delegate]repo.NetworkInfo{}, convicted: map[string]bool{}}
	var all sync.WaitGroup
	for _, d := range delegates {
		all.Go(func() {
			for waitUntil(ctx, time.Now().Add(watchEvery)) == nil {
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

// watch asks a daemon until it does not answer. A socket of a file can be reached from all
// network namespaces.
func (w *finality) watch(ctx context.Context, d *delegate) {
	api, err := rpc.Dial(ctx, filepath.Join(d.repository(), rpc.RepositoryFolder),
		rpc.Caller{Home: d.home(), Identity: d.name, Folder: d.folder, Verb: "network status", Wait: -1}, rpc.Notes{})
	if err != nil {
		return
	}
	defer api.Close()
	for waitUntil(ctx, time.Now().Add(watchEvery)) == nil {
		n, err := api.Network(ctx)
		if err != nil {
			return
		}
		w.see(d, n)
	}
}

func (w *finality) see(d *delegate, n repo.NetworkInfo) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.last[d] = n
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

// final returns the last height that was final anywhere.
func (w *finality) final() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.steps) == 0 {
		return 0
	}
	return w.steps[len(w.steps)-1].height
}

// await waits until something holds.
func (w *finality) await(what string, most time.Duration, holds func() bool) {
	w.t.Helper()
	for deadline := time.Now().Add(most); ; lasts(w.t, watchEvery) {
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

// caughtUp waits until a delegate takes for final what any did when it came back.
func (w *finality) caughtUp(d *delegate) {
	w.t.Helper()
	final := w.final()
	w.await(d.name+" has caught up", faultReturns, func() bool { return w.last[d].Final >= final && w.last[d].Running })
}

// settled waits until there is nothing left to do, and all have the same.
func (w *finality) settled() {
	w.t.Helper()
	w.await("all have the same", faultSettles, func() bool {
		first := w.last[w.delegates[0]]
		for _, d := range w.delegates {
			n := w.last[d]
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

// measure finds out how many blocks became final in each phase, and how long it took at most from one
// to the next. What is between two phases belongs to the one that had more of it.
func (w *finality) measure(r *faultReport) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, s := range w.steps[1:] {
		before := w.steps[i]
		middle := before.at.Add(s.at.Sub(before.at) / 2)
		for _, p := range r.phases {
			if !middle.Before(p.began) && middle.Before(p.ended) {
				p.blocks += s.height - before.height
				p.stood = max(p.stood, s.at.Sub(before.at))
			}
		}
	}
}
