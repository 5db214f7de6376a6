package peer

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/libp2p/go-libp2p/core/network"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

func TestStreamsByEveryFormOfAddress(t *testing.T) {
	t.Parallel()
	server := startEcho(t, Options{})
	at := server.Addresses()
	if len(at) != 1 || at[0].Peer != server.ID() || !strings.HasPrefix(at[0].HostPort, "127.0.0.1:") {
		t.Fatalf("addresses %v", at)
	}
	client := start(t, Options{})
	if _, err := roundTrip(t, client, Address{Peer: server.ID()}); !errors.Is(err, ErrUnknownPeer) {
		t.Errorf("a peer that was never met: %v", err)
	}
	for _, to := range []Address{{HostPort: at[0].HostPort}, {Peer: server.ID(), HostPort: at[0].HostPort}, {Peer: server.ID()}} {
		id, err := roundTrip(t, client, to)
		if err != nil || id != server.ID() {
			t.Errorf("%s: %s, %v", to, id, err)
		}
	}
	if got, err := client.opts.Known.Peer(at[0].HostPort); err != nil || got != server.ID() {
		t.Errorf("known: %s, %v", got, err)
	}
	if got := client.Addresses(); len(got) != 0 {
		t.Errorf("a host that listens nowhere is at %v", got)
	}
}

func TestHostListensOnTCPAndQUICAndFallsBackToQUIC(t *testing.T) {
	t.Parallel()
	server := startEcho(t, Options{})
	at := server.Addresses()[0].HostPort
	byTCP, byQUIC, err := multiaddrs(at)
	must.Do(t, err)
	for _, a := range []interface{ String() string }{byTCP, byQUIC} {
		found := false
		for _, l := range server.net.ListenAddresses() {
			found = found || l.String() == a.String()
		}
		if !found {
			t.Errorf("does not listen at %s, only at %v", a, server.net.ListenAddresses())
		}
	}
	// If nothing listens on TCP, the client connects over QUIC, even to an unknown peer.
	server.net.ListenClose(byTCP)
	client := start(t, Options{})
	if id, err := roundTrip(t, client, Address{HostPort: at}); err != nil || id != server.ID() {
		t.Errorf("by QUIC: %s, %v", id, err)
	}
}

func TestChangedKeyIsRefused(t *testing.T) {
	t.Parallel()
	first := startEcho(t, Options{})
	at := first.Addresses()[0].HostPort
	known := OpenKnownPeers(memfs.New(), "known")
	client := start(t, Options{Known: known})
	if _, err := roundTrip(t, client, Address{HostPort: at}); err != nil {
		t.Fatal(err)
	}
	must.Do(t, first.Close())
	second := startEcho(t, Options{Listen: []string{at}})
	for _, to := range []Address{{HostPort: at}, {Peer: first.ID(), HostPort: at}, {Peer: first.ID()}} {
		client := start(t, Options{Known: known}) // simulate another process
		_, err := roundTrip(t, client, to)
		var changed *ChangedKeyError
		if !errors.As(err, &changed) || !errors.Is(err, ErrChangedKey) || changed.Known != first.ID() || changed.Found != second.ID() {
			t.Errorf("%s: %v", to, err)
			continue
		}
		if hint := changed.Hint(); changed.File != "" && !strings.Contains(hint, "line 1 of known") {
			t.Errorf("hint %q", hint)
		}
	}
	if got, err := known.Peer(at); err != nil || got != first.ID() {
		t.Errorf("known now: %s, %v", got, err)
	}
	// An address that names the new key explicitly overrides the pinned key.
	if id, err := roundTrip(t, start(t, Options{Known: known}), Address{Peer: second.ID(), HostPort: at}); err != nil || id != second.ID() {
		t.Errorf("%s, %v", id, err)
	}
}

func TestTrustIsAskedOnce(t *testing.T) {
	t.Parallel()
	server := startEcho(t, Options{})
	to := Address{HostPort: server.Addresses()[0].HostPort}
	refused := errors.New("no")
	answers := []error{refused, nil}
	client := start(t, Options{Trust: func(_ string, id ID) error {
		answer := answers[0]
		answers = answers[1:]
		if id != server.ID() {
			t.Errorf("asked about %s", id)
		}
		return answer
	}})
	if _, err := roundTrip(t, client, to); !errors.Is(err, refused) {
		t.Errorf("not trusted: %v", err)
	}
	if got, _ := client.opts.Known.Peer(to.HostPort); got != "" {
		t.Errorf("noted all the same: %s", got)
	}
	for range 2 {
		if _, err := roundTrip(t, client, to); err != nil {
			t.Error(err)
		}
	}
	if len(answers) != 0 {
		t.Error("was not asked")
	}
}

// Waiting for a QUIC connection stops as soon as every address has refused UDP packets.
func TestPacketsAreRefused(t *testing.T) {
	open, err := net.ListenPacket("udp", "127.0.0.1:0")
	must.Do(t, err)
	defer open.Close()
	refusing, err := net.Dial("udp", open.LocalAddr().String()) // a connected socket refuses other senders
	must.Do(t, err)
	defer refusing.Close()
	ctx, stop := untilRefused(t.Context(), []string{refusing.LocalAddr().String()})
	<-ctx.Done()
	stop()
	ctx, stop = untilRefused(t.Context(), []string{refusing.LocalAddr().String(), open.LocalAddr().String()})
	_, _, err = open.ReadFrom(make([]byte, 1))
	must.Do(t, err)
	if ctx.Err() != nil {
		t.Error("one of two has not refused")
	}
	stop()
}

func TestOpenDistinguishesDialErrors(t *testing.T) {
	t.Parallel()
	at := loopback.FreePort(t)
	client := start(t, Options{})
	if _, err := roundTrip(t, client, Address{HostPort: at}); !errors.Is(err, ErrUnreachable) || !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("nobody listens: %v", err)
	}
	server := startEcho(t, Options{})
	if _, _, err := client.Open(t.Context(), server.Addresses()[0], "/aergo/nothing/1"); !errors.Is(err, ErrRefused) {
		t.Errorf("no such protocol: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := client.Open(ctx, server.Addresses()[0], echo); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
}

// A server that accepts a connection and then sends nothing must not block the client for long.
func TestSilentHostIsReportedAsUnreachable(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	defer l.Close()
	client := start(t, Options{DialTimeout: 200 * time.Millisecond})
	if _, err := roundTrip(t, client, Address{HostPort: l.Addr().String()}); !errors.Is(err, ErrUnreachable) {
		t.Errorf("silence: %v", err)
	}
}

func TestListensToThisMachineOnly(t *testing.T) {
	t.Parallel()
	for _, at := range []string{"0.0.0.0:0", "[::]:0", "192.0.2.1:0"} {
		_, err := New(Options{Identity: newIdentity(t), Known: OpenKnownPeers(memfs.New(), "known"), Listen: []string{at}})
		if !errors.Is(err, ErrNotLoopback) {
			t.Errorf("%s: %v", at, err)
		}
	}
	public := startEcho(t, Options{Listen: []string{"0.0.0.0:0"}, Public: true})
	if len(public.Addresses()) == 0 {
		t.Error("no address")
	}
	for _, a := range public.Addresses() {
		if strings.HasPrefix(a.HostPort, "0.0.0.0") {
			t.Errorf("%s is no address to go to", a)
		}
	}
	if _, err := New(Options{
		Identity: newIdentity(t), Known: OpenKnownPeers(memfs.New(), "known"), Listen: []string{"nonsense"},
	}); !errors.Is(err, ErrBadAddress) {
		t.Errorf("nonsense: %v", err)
	}
}

func TestHostEnforcesLimitOfStreamsPerPeer(t *testing.T) {
	t.Parallel()
	server := start(t, Options{Listen: []string{"127.0.0.1:0"}, Limits: Limits{StreamsPerPeer: 8}})
	entered := make(chan Stream, 64)
	server.Handle(echo, func(ctx context.Context, _ ID, s Stream) {
		entered <- s
		_, _ = s.Write([]byte{1})
		<-ctx.Done()
		_ = s.Reset()
	})
	client := start(t, Options{})
	taken := 0
	for range 32 {
		s, _, err := client.Open(t.Context(), server.Addresses()[0], echo)
		if err != nil {
			continue
		}
		if _, err := s.Write([]byte{1}); err != nil {
			continue
		}
		if _, err := s.Read(make([]byte, 1)); err == nil {
			taken++ // the server accepted the stream
		}
	}
	if taken == 0 || taken > 8 || len(entered) > 8 {
		t.Errorf("%d streams of one peer are held, %d handled", taken, len(entered))
	}
}

func TestDisconnectEndsThePeersStream(t *testing.T) {
	t.Parallel()
	server := startEcho(t, Options{})
	client := start(t, Options{})
	s, _, err := client.Open(t.Context(), server.Addresses()[0], echo)
	must.Do(t, err)
	_, err = s.Write([]byte("x"))
	must.Do(t, err)
	if _, err := s.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if got := server.Peers(); len(got) != 1 || got[0] != client.ID() {
		t.Errorf("peers %v", got)
	}
	must.Do(t, server.Disconnect(client.ID()))
	if _, err := s.Read(make([]byte, 1)); err == nil {
		t.Error("the stream goes on")
	}
	if err := server.Disconnect("nonsense"); !errors.Is(err, ErrBadID) {
		t.Errorf("nonsense: %v", err)
	}
}

// Clients that connect and send nothing may occupy at most half of the connection limit, and are eventually
// dropped.
func TestConnectionFloodTakesAtMostHalfTheLimit(t *testing.T) {
	t.Parallel()
	const limit = 16
	server := startEcho(t, Options{Limits: Limits{Conns: limit}})
	at := server.Addresses()[0].HostPort
	conns := make([]net.Conn, 8*limit)
	for i := range conns {
		c, err := net.Dial("tcp", at)
		must.Do(t, err)
		defer c.Close()
		conns[i] = c
	}
	// Count only the connections that the host has accepted. Connections in the kernel's backlog cost it
	// nothing.
	held := 0
	must.Do(t, server.net.ResourceManager().ViewSystem(func(s network.ResourceScope) error {
		held = s.Stat().NumConnsInbound
		return nil
	}))
	if held > limit/2 {
		t.Errorf("%d of %d connections are held, of peers that nobody knows", held, len(conns))
	}
	for _, c := range conns {
		must.Do(t, c.Close())
	}
	// The host may refuse a new client until it has released the closed connections, so retry.
	client := start(t, Options{})
	must.Become(t, "the host is reached afterwards", func() bool {
		_, err := roundTrip(t, client, Address{HostPort: at})
		return err == nil
	})
}

func TestOpenToReachesOnlyTheNamedPeerWithoutPinningIt(t *testing.T) {
	t.Parallel()
	server := startEcho(t, Options{})
	client := start(t, Options{})
	if _, err := client.OpenTo(t.Context(), server.ID(), nil, echo); !errors.Is(err, ErrUnreachable) {
		t.Errorf("nowhere: %v", err)
	}
	at := server.Addresses()[0].HostPort
	for _, places := range [][]string{{at}, nil, {"127.0.0.1:1"}} { // once connected, addresses are ignored
		s, err := client.OpenTo(t.Context(), server.ID(), places, echo)
		if err != nil {
			t.Fatalf("%v: %v", places, err)
		}
		must.Do(t, s.Reset())
	}
	if known, err := client.opts.Known.Peer(at); err != nil || known != "" {
		t.Errorf("noted as known: %s, %v", known, err)
	}
	server.Unhandle(echo)
	if _, err := client.OpenTo(t.Context(), server.ID(), nil, echo); !errors.Is(err, ErrRefused) {
		t.Errorf("no longer handled: %v", err)
	}
	if _, err := client.OpenTo(t.Context(), newIdentity(t).ID(), []string{at}, echo); !errors.Is(err, ErrChangedKey) {
		t.Errorf("somebody else is there: %v", err)
	}
}

// A host that was down must be reached by the very next attempt, without a backoff.
func TestTryingAgainAtOnce(t *testing.T) {
	t.Parallel()
	at := loopback.FreePort(t)
	identity := newIdentity(t)
	client := start(t, Options{})
	if _, err := client.OpenTo(t.Context(), identity.ID(), []string{at}, echo); !errors.Is(err, ErrUnreachable) {
		t.Fatal(err)
	}
	startEcho(t, Options{Identity: identity, Listen: []string{at}})
	s, err := client.OpenTo(t.Context(), identity.ID(), []string{at}, echo)
	must.Do(t, err)
	must.Do(t, s.Reset())
}

func TestReasonsToKeepConnections(t *testing.T) {
	t.Parallel()
	h, id := start(t, Options{}), newIdentity(t).ID()
	h.Protect(id, "one")
	h.Protect(id, "two")
	if !h.Unprotect(id, "one") || h.Unprotect(id, "two") || h.Unprotect(id, "two") {
		t.Error("reasons are not counted")
	}
}
