package peer

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/multiformats/go-multiaddr"

	"aergo/internal/test/must"
)

// These tests stay on loopback. The tests in cmd/aergo with the tag netns have real NAT, and mDNS.

// logLines is a log whose lines a test can wait for.
type logLines chan string

func (l logLines) Write(p []byte) (int, error) {
	select {
	case l <- string(p):
	default:
	}
	return len(p), nil
}

// await returns the next log line that contains text.
func (l logLines) await(t *testing.T, text string) string {
	t.Helper()
	for timeout := time.After(time.Minute); ; {
		select {
		case line := <-l:
			if strings.Contains(line, text) {
				return line
			}
		case <-timeout:
			t.Fatalf("the log has no line with %q", text)
		}
	}
}

// startBehindRelay starts an echo server behind the relay through, and returns the server, its log and its
// relayed address.
func startBehindRelay(t *testing.T, through *Host, opts Options) (*Host, logLines, Address) {
	log := make(logLines, 1000)
	opts.Relays, opts.Log = through.Addresses(), slog.NewTextHandler(log, nil)
	h := startEcho(t, opts)
	all := h.Addresses()
	return h, log, all[len(all)-1]
}

func TestRelayedAddressParsesOnlyWhenWellFormed(t *testing.T) {
	peer, through := newIdentity(t).String(), newIdentity(t).String()
	text := "aergo://" + peer + "@" + through + "@relay.example:7846/team/stock"
	a, err := ParseAddress(text)
	if err != nil || a.String() != text || a.Relay != ID(through) || a.Place() != through+"@relay.example:7846" {
		t.Errorf("%+v, %v", a, err)
	}
	for _, bad := range []string{
		peer + "@" + peer + "@h:1", peer + "@@h:1", "@" + through + "@h:1", peer + "@" + through + "@", peer + "@x@h:1",
		peer + "@" + through + "@" + through + "@h:1",
	} {
		if _, err := ParseAddress(Scheme + bad); !errors.Is(err, ErrBadAddress) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	for _, bad := range []string{"h:1", peer, peer + "@h:1/stock", peer + "@" + through + "@h:1"} {
		if _, err := ParseHost(Scheme + bad); !errors.Is(err, ErrBadAddress) {
			t.Errorf("host %s: %v", bad, err)
		}
	}
}

func TestNothingIsServedByDefault(t *testing.T) {
	if h := start(t, Options{Listen: []string{"127.0.0.1:0"}}); len(h.net.protocols.Protocols()) > 0 {
		t.Errorf("it serves %v", h.net.protocols.Protocols())
	}
}

// The relay must carry a message eight times the default limit of libp2p's relays, and the peer must be
// reachable again after the relay restarts.
func TestRelayCarriesMuchAndReturns(t *testing.T) {
	hidden, own := newIdentity(t), newIdentity(t)
	through := start(t, Options{Identity: own, Listen: []string{"127.0.0.1:0"}, RelayFor: []ID{hidden.ID()}})
	h, log, at := startBehindRelay(t, through, Options{Identity: hidden, Listen: []string{}})
	log.await(t, "reachable through the relay")

	caller := start(t, Options{})
	s, id, err := caller.Open(t.Context(), at, echo)
	must.Do(t, err)
	sent := bytes.Repeat([]byte("ledger, "), 1<<17)
	go s.Write(sent)
	got := make([]byte, len(sent))
	if _, err := io.ReadFull(s, got); err != nil || id != h.ID() || !bytes.Equal(got, sent) || h.RelayedPeers() != 1 {
		t.Fatalf("from %s, with %d relayed peers: %v", id, h.RelayedPeers(), err)
	}
	if known, err := caller.opts.Known.Addresses(id); err != nil || len(known) > 0 {
		t.Errorf("the peer is noted at %v, %v", known, err)
	}

	must.Do(t, through.Close())
	log.await(t, "cannot be reached through the relay")
	start(t, Options{Identity: own, Listen: []string{at.HostPort}, RelayFor: []ID{hidden.ID()}})
	log.await(t, "reachable through the relay")

	// If a direct address answers with the wrong key, the caller still tries the relay.
	wrong := startEcho(t, Options{}).Addresses()[0].Place()
	_, err = start(t, Options{}).OpenTo(t.Context(), h.ID(), []string{wrong, at.Place()}, echo)
	must.Do(t, err)
}

func TestRelayServesOnlyListedPeers(t *testing.T) {
	listed := newIdentity(t).ID()
	through := start(t, Options{Listen: []string{"127.0.0.1:0"}, RelayFor: []ID{listed}})
	_, log, unlisted := startBehindRelay(t, through, Options{})
	if line := log.await(t, "through the relay"); !strings.Contains(line, "PERMISSION_DENIED") {
		t.Error(line)
	}

	absent := Address{Peer: listed, Relay: through.ID(), HostPort: unlisted.HostPort}
	for _, from := range []*Host{start(t, Options{}), through} {
		if _, err := roundTrip(t, from, absent); !errors.Is(err, ErrUnreachable) || !strings.Contains(err.Error(), "not connected to the relay") {
			t.Errorf("a peer that is not there: %v", err)
		}
	}
	if _, err := roundTrip(t, start(t, Options{}), unlisted); !errors.Is(err, ErrUnreachable) {
		t.Errorf("a peer that is not listed: %v", err)
	}

	absent.Relay = newIdentity(t).ID()
	if _, err := roundTrip(t, start(t, Options{}), absent); !errors.Is(err, ErrChangedKey) {
		t.Errorf("a relay with another key: %v", err)
	}
}

func TestHostIsNotItsOwnRelay(t *testing.T) {
	opts := start(t, Options{}).opts
	opts.Relays = []Address{{Peer: opts.Identity.ID(), HostPort: "127.0.0.1:1"}}
	if _, err := New(opts); !errors.Is(err, ErrBadAddress) {
		t.Error(err)
	}
}

// An unknown peer can neither act as a host's relay nor make the host start hole punching.
func TestServicesHearNoStrangers(t *testing.T) {
	hidden := newIdentity(t)
	through := start(t, Options{Listen: []string{"127.0.0.1:0"}, RelayFor: []ID{hidden.ID()}})
	h, log, at := startBehindRelay(t, through, Options{Identity: hidden, HolePunching: true})
	log.await(t, "reachable through the relay")

	stranger := start(t, Options{Listen: []string{"127.0.0.1:0"}, HolePunching: true})
	stranger.Protect(h.ID(), "test")
	_, err := roundTrip(t, stranger, at)
	must.Do(t, err)
	if h.puncher.signallingConn(stranger.net.LocalPeer()) != nil {
		t.Error("the host would begin a punch with a stranger")
	}

	s, _, err := stranger.Open(t.Context(), at, proto.ProtoIDv2Stop)
	if err == nil {
		_, _ = s.Write([]byte{0}) // an empty message, which the service would answer
		_, err = s.Read(make([]byte, 1))
	}
	if err == nil || h.RelayedPeers() != 1 {
		t.Errorf("%d relayed peers, %v", h.RelayedPeers(), err)
	}
}

// awaitPuncher waits until the host's hole-punching service, which starts in the background, is running.
func awaitPuncher(t *testing.T, h *Host) {
	_ = h.puncher.service.DirectConnect(h.net.LocalPeer())
	if !slices.Contains(h.net.protocols.Protocols(), holepunch.Protocol) {
		t.Fatal("the host does not punch")
	}
}

// A relay with libp2p's default limits is used only for hole punching.
func TestLimitedRelayIsUsedOnlyForHolePunching(t *testing.T) {
	through := start(t, Options{Listen: []string{"127.0.0.1:0"}})
	service, err := relay.New(serviceHost{through})
	must.Do(t, err)
	defer service.Close()
	through.net.serve(identify.ID, reportObservedAddress)

	h, log, at := startBehindRelay(t, through, Options{HolePunching: true})
	log.await(t, "limited=true")
	if _, err := roundTrip(t, start(t, Options{}), at); !errors.Is(err, ErrUnreachable) ||
		!strings.Contains(err.Error(), "limits connections") {
		t.Errorf("without hole punching: %v", err)
	}

	member := start(t, Options{Listen: []string{"127.0.0.1:0"}, HolePunching: true})
	member.Protect(h.ID(), "test")
	h.Protect(member.ID(), "test")
	awaitPuncher(t, h)
	awaitPuncher(t, member)
	if _, err := roundTrip(t, member, at); err != nil || member.RelayedPeers() != 0 {
		t.Errorf("with hole punching: %d relayed peers, %v", member.RelayedPeers(), err)
	}
}

func TestTryInTurnSharesDialTimeout(t *testing.T) {
	h := start(t, Options{DialTimeout: 30 * time.Millisecond})
	silent := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
	must.Do(t, h.tryInTurn(t.Context(), []func(context.Context) error{silent, silent, context.Context.Err}))
}

func TestPunchableKeepsOnlyAFewDirectQUICAddresses(t *testing.T) {
	const quic = "/udp/1/quic-v1"
	var all []multiaddr.Multiaddr
	for _, text := range []string{
		"/ip4/192.0.2.1" + quic, "/ip4/192.0.2.1" + quic, "/ip4/192.0.2.2/tcp/1", "/ip4/127.0.0.1" + quic, "/ip4/169.254.0.1" + quic,
		"/ip4/224.0.0.1" + quic, "/ip4/0.0.0.0" + quic, "/dns/h.example" + quic, "/ip4/192.0.2.3" + quic + "/p2p-circuit", "/p2p-circuit",
	} {
		all = append(all, multiaddr.StringCast(text))
	}
	for public, want := range map[bool]multiaddr.Multiaddr{true: all[0], false: all[3]} {
		if got := punchable(all, public); len(got) != 1 || !got[0].Equal(want) {
			t.Errorf("public %t: %v", public, got)
		}
	}

	for _, digit := range "123456789" {
		all = append(all, multiaddr.StringCast("/ip4/10.0.0."+string(digit)+quic))
	}
	if got := punchable(all, true); len(got) != maxPunchAddresses {
		t.Errorf("%d addresses", len(got))
	}
}

func TestAnswersLeadOnlyIntoTheLAN(t *testing.T) {
	own := []lanAddress{{Prefix: netip.MustParsePrefix("192.0.2.7/24")}}
	ips := []net.IP{net.IPv4(127, 0, 0, 1), net.IPv4(198, 51, 100, 1), net.IPv6loopback, nil, net.IPv4(192, 0, 2, 9)}
	if got := placesOnLAN(ips, 7846, own); !slices.Equal(got, []string{"192.0.2.9:7846"}) {
		t.Error(got)
	}
	if got := placesOnLAN(ips, 0, own); len(got) > 0 {
		t.Error(got)
	}
	if got := placesOnLAN(slices.Repeat(ips, 20), 7846, own); len(got) != maxLANAddresses {
		t.Error(got)
	}
}
