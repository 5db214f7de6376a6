//go:build long

package daemon

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/peer"
	"aergo/net/transfer"
)

// TestLongCloneWorksBesideManySessions keeps 10,000 loopback sessions open, each of which has made a request,
// and checks that another client can still clone.
func TestLongCloneWorksBesideManySessions(t *testing.T) {
	const peers, each = 100, 100
	w := newWorld(t)
	w.init("a")
	d := w.start(func(o *Options) {
		o.Settings.Conversations, o.Settings.Readable, o.Settings.LogLevel = peers*each+100, []string{"*"}, "warn"
	})
	began := time.Now()
	var all sync.WaitGroup
	var mu sync.Mutex
	var open []*transfer.Client
	for i := range peers {
		identity, err := peer.IdentityOf(repotest.Key(fmt.Sprint("peer", i)))
		must.Do(t, err)
		h, err := peer.New(peer.Options{Identity: identity, Known: peer.OpenKnownPeers(faultfs.New(), "known")})
		must.Do(t, err)
		defer h.Close()
		all.Go(func() {
			for range each {
				c, err := transfer.Open(t.Context(), func(ctx context.Context) (transfer.Stream, error) {
					s, _, err := h.Open(ctx, d.Addresses()[0], transfer.Protocol)
					return s, err
				}, "a", transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1})
				if err == nil {
					_, err = c.Home(t.Context())
				}
				if err != nil {
					t.Errorf("session: %v", err)
					return
				}
				mu.Lock()
				open = append(open, c)
				mu.Unlock()
			}
		})
	}
	all.Wait()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	t.Logf("%d sessions after %v, the daemon has %d; both sides take %d MiB",
		len(open), time.Since(began).Round(time.Millisecond), d.activeConversations.Load(), memory.Sys>>20)
	if got := d.activeConversations.Load(); got < peers*each {
		t.Errorf("%d sessions are open", got)
	}
	began = time.Now()
	_, err := w.clone(d, "bob", "a")
	must.Do(t, err)
	t.Logf("a clone beside them took %v", time.Since(began).Round(time.Millisecond))
	for _, c := range open {
		_ = c.Close()
	}
}
