package hostile

import (
	"context"
	"net"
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

// newHost starts a peer host with a new identity.
func newHost(t *testing.T, limits peer.Limits, listen ...string) *peer.Host {
	t.Helper()
	id, err := peer.NewIdentity(nil)
	must.Do(t, err)
	h, err := peer.New(peer.Options{
		Identity: id, Listen: listen, Known: peer.OpenKnownPeers(faultfs.New(), "known"), Limits: limits, DialTimeout: time.Minute,
	})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, h.Close()) })
	return h
}

// serveOnLoopback starts a host on the loopback interface that passes transfer streams to the world's server.
func (w *world) serveOnLoopback(t *testing.T, limits peer.Limits) *peer.Host {
	t.Helper()
	server := newHost(t, limits, "127.0.0.1:0")
	server.Handle(transfer.Protocol, func(ctx context.Context, from peer.ID, s peer.Stream) {
		_ = w.server.Serve(ctx, s, string(from))
	})
	return server
}

// dialerBetween returns a dialer that opens transfer streams from one host to another.
func dialerBetween(from, to *peer.Host) transfer.Dialer {
	at := peer.Address{HostPort: to.Addresses()[0].HostPort}
	return func(ctx context.Context) (transfer.Stream, error) {
		s, _, err := from.Open(ctx, at, transfer.Protocol)
		return s, err
	}
}

func openClient(t *testing.T, dial transfer.Dialer) (*transfer.Client, error) {
	t.Helper()
	return transfer.Open(t.Context(), dial, "up", transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1, Wait: noWait})
}

// Many peers, each with its own key, connect and stay connected. The server must enforce its connection
// limit, keep serving a peer that connected earlier, and accept new peers once the crowd has left.
func TestManyPeersHoldConnections(t *testing.T) {
	const limit = 12
	w := newWorld(t)
	apply(t, w.init("up", "ada"), repotest.PutLine("a", 1))
	server := w.serveOnLoopback(t, peer.Limits{Conns: limit})
	friend := newHost(t, peer.Limits{})
	c, err := openClient(t, dialerBetween(friend, server))
	must.Do(t, err)
	defer c.Close()
	var crowd []*peer.Host
	var held []*transfer.Client
	for range 2 * limit {
		h := newHost(t, peer.Limits{})
		crowd = append(crowd, h)
		if in, err := openClient(t, dialerBetween(h, server)); err == nil {
			held = append(held, in)
		}
		if _, err := c.Refs(t.Context()); err != nil {
			t.Fatalf("with %d peers: %v", len(crowd), err)
		}
	}
	if got := len(server.Peers()); got > limit || len(held) == 0 || len(held) >= limit {
		t.Errorf("%d peers are connected, and %d of a crowd converse, with a limit of %d", got, len(held), limit)
	}
	for _, h := range crowd {
		must.Do(t, h.Close())
	}
	must.Become(t, "no more than one is connected", func() bool { return len(server.Peers()) <= 1 })
	late, err := openClient(t, dialerBetween(newHost(t, peer.Limits{}), server))
	if err != nil {
		t.Fatalf("after the crowd has gone: %v", err)
	}
	must.Do(t, late.Close())
}

// A peer that opens too many streams is held to its per-peer limit, and another peer is still served.
func TestStreamsWithoutEnd(t *testing.T) {
	const perPeer = 16
	w := newWorld(t)
	apply(t, w.init("up", "ada"), repotest.PutLine("a", 1))
	server := w.serveOnLoopback(t, peer.Limits{StreamsPerPeer: perPeer, Streams: 4 * perPeer})
	mallory, bob := newHost(t, peer.Limits{}), newHost(t, peer.Limits{})
	var mu sync.Mutex
	in := 0
	var all sync.WaitGroup
	for range 8 * perPeer {
		all.Go(func() {
			if c, err := openClient(t, dialerBetween(mallory, server)); err == nil {
				t.Cleanup(func() { _ = c.Close() })
				mu.Lock()
				defer mu.Unlock()
				in++
			}
		})
	}
	all.Wait()
	if in == 0 || in > perPeer {
		t.Errorf("%d of a peer's streams are conversations, at most %d may be", in, perPeer)
	}
	c, err := openClient(t, dialerBetween(bob, server))
	if err != nil {
		t.Fatalf("another peer: %v", err)
	}
	_, err = c.Refs(t.Context())
	must.Do(t, err)
	must.Do(t, c.Close())
}

// Connections that never authenticate must use little memory, and must not disturb a peer that is already
// connected.
func TestUnauthenticatedConnectionsUseLittleMemory(t *testing.T) {
	w := newWorld(t)
	apply(t, w.init("up", "ada"), repotest.PutLine("a", 1))
	server := w.serveOnLoopback(t, peer.Limits{Conns: 16})
	c, err := openClient(t, dialerBetween(newHost(t, peer.Limits{}), server))
	must.Do(t, err)
	defer c.Close()
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var conns []net.Conn
	for range 400 {
		conn, err := net.Dial("tcp", server.Addresses()[0].HostPort)
		if err != nil {
			break // the operating system refuses more connections
		}
		conns = append(conns, conn)
		if len(conns)%100 == 0 {
			_, err := c.Refs(t.Context())
			must.Do(t, err)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if grown := int64(after.HeapAlloc) - int64(before.HeapAlloc); grown > 16<<20 {
		t.Errorf("%d connections of nobody hold %d KiB", len(conns), grown>>10)
	}
	for _, conn := range conns {
		_ = conn.Close()
	}
}
