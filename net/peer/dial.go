package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/multiformats/go-multiaddr"

	"aergo/internal/hint"
	"aergo/internal/problem"
)

var (
	// ErrUnreachable is returned when a peer cannot be reached in time.
	ErrUnreachable = problem.New("peer.unreachable", "cannot reach the peer")
	// ErrUnknownPeer is returned when no address of a peer is known.
	ErrUnknownPeer = problem.New("peer.unknown", "the address of this peer is unknown")
	// ErrRefused is returned when a peer is reached but does not accept the stream.
	ErrRefused = problem.New("peer.refused", "the peer does not support this kind of request")
)

// Open opens a stream of a protocol to the peer at an address, and returns that peer's ID. The error wraps
// ErrUnreachable, ErrUnknownPeer or ErrRefused, or is a *ChangedKeyError.
//
// An open stream does not mean that the peer accepts the caller: the peer may already have closed the
// connection. Only its first reply shows that it has not.
func (h *Host) Open(ctx context.Context, to Address, protocolName string) (Stream, ID, error) {
	ctx, cancel := context.WithTimeout(ctx, h.opts.DialTimeout)
	defer cancel()
	id, err := h.connect(ctx, to)
	if err != nil {
		return nil, "", err
	}
	s, err := h.open(ctx, id, protocolName, to.String())
	if err != nil {
		return nil, "", err
	}
	return s, id, nil
}

// OpenTo opens a stream of a protocol to the peer with the given ID. It uses the existing connection, or
// dials one of places, which have the format of Address.Place. It neither reads nor changes the file of known
// peers. It returns the same errors as Open.
func (h *Host) OpenTo(ctx context.Context, id ID, places []string, protocolName string) (Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, h.opts.DialTimeout)
	defer cancel()
	if err := h.connectTo(ctx, id, places...); err != nil {
		return nil, err
	}
	return h.open(ctx, id, protocolName, string(id))
}

// open opens a stream to a connected peer. Errors refer to the peer as peerName.
func (h *Host) open(ctx context.Context, id ID, protocolName, peerName string) (Stream, error) {
	p, err := id.raw()
	if err != nil {
		return nil, err
	}
	if h.puncher == nil && h.net.Connectedness(p) == network.Limited {
		return nil, limitedError(peerName)
	}

	s, err := h.net.open(ctx, p, protocol.ID(protocolName)) // waits for a direct connection if the current one is limited
	if errors.Is(ctx.Err(), context.Canceled) {
		if err == nil {
			_ = s.Reset()
		}
		return nil, ctx.Err()
	}
	if err != nil && h.net.Connectedness(p) == network.Limited {
		return nil, limitedError(peerName)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", peerName, ErrRefused, err)
	}
	return s, nil
}

// connect connects to the peer at an address, unless there is a connection.
func (h *Host) connect(ctx context.Context, to Address) (ID, error) {
	switch {
	case to.HostPort == "" && to.Peer == "":
		return "", fmt.Errorf("%w: it names neither a host nor a peer", ErrBadAddress)
	case to.HostPort == "":
		return to.Peer, h.connectKnown(ctx, to.Peer)
	case to.Relay != "":
		return to.Peer, h.connectTo(ctx, to.Peer, to.Place())
	case to.Peer != "":
		return to.Peer, h.connectStated(ctx, to)
	}
	known, err := h.opts.Known.lookup(to.HostPort)
	if err != nil {
		return "", err
	}
	if known.id == "" {
		return h.connectNew(ctx, to.HostPort)
	}
	err = h.connectTo(ctx, known.id, to.HostPort)
	if wrong, ok := errors.AsType[*ChangedKeyError](err); ok {
		return "", h.opts.Known.changedKeyError(known, wrong.Found)
	}
	return known.id, err
}

// connectKnown connects to a peer at its addresses in the file of known peers, or on the LAN.
func (h *Host) connectKnown(ctx context.Context, id ID) error {
	places, err := h.opts.Known.Addresses(id)
	if err != nil {
		return err
	}
	if len(places) == 0 && !h.opts.MDNS {
		return hint.With(fmt.Errorf("%s: %w: give its full address once, as %s%s@HOST:PORT/REPOSITORY", id, ErrUnknownPeer, Scheme, id),
			"ask the peer's operator for its host and port, which aergo daemon prints when it starts; you need to give them only once")
	}
	return h.connectTo(ctx, id, places...)
}

// connectStated connects to an address that includes the peer's key. It records (pins) the key for that host
// and port, unless another key is already pinned for them. A different pinned key is not an error, because
// the key in the address comes from the user and takes precedence.
func (h *Host) connectStated(ctx context.Context, to Address) error {
	if err := h.connectTo(ctx, to.Peer, to.HostPort); err != nil {
		return err
	}
	err := h.opts.Known.Pin(to.HostPort, to.Peer)
	if errors.Is(err, ErrChangedKey) {
		return nil
	}
	return err
}

// connectNew connects to an address that has no pinned key.
func (h *Host) connectNew(ctx context.Context, hostPort string) (ID, error) {
	// libp2p dials a peer only by its key. So dial with a random key: that fails with an error that names the
	// peer's real key.
	throwaway, err := NewIdentity(nil)
	if err != nil {
		return "", err
	}
	err = h.connectTo(ctx, throwaway.ID(), hostPort)
	found, ok := errors.AsType[*ChangedKeyError](err)
	if !ok {
		return "", err
	}
	if h.opts.Trust != nil {
		if err := h.opts.Trust(hostPort, found.Found); err != nil {
			return "", err
		}
	}
	if err := h.connectTo(ctx, found.Found, hostPort); err != nil {
		return "", err
	}
	return found.Found, h.opts.Known.Pin(hostPort, found.Found)
}

// connectTo connects to a peer, unless it is already connected. It tries the LAN if mDNS is on, then the
// direct addresses in places, and then the relays. If a different peer answers, the error is a
// *ChangedKeyError with an empty File.
func (h *Host) connectTo(ctx context.Context, id ID, places ...string) error {
	p, err := id.raw()
	if err != nil {
		return err
	}
	if id == h.ID() {
		return hint.With(fmt.Errorf("%s: %w: it is this host's own ID", id, ErrUnreachable), "give the address of another daemon")
	}
	if h.net.Connectedness(p) != network.NotConnected {
		return nil
	}

	var direct []string
	var relays []Address
	for _, place := range places {
		if relay, hostPort, ok := strings.Cut(place, "@"); ok {
			relays = append(relays, Address{Peer: ID(relay), HostPort: hostPort})
		} else {
			direct = append(direct, place)
		}
	}

	var dialers []func(context.Context) error
	if h.opts.MDNS {
		dialers = append(dialers, func(ctx context.Context) error { return h.dialOnLAN(ctx, id) })
	}
	if len(direct) > 0 {
		dialers = append(dialers, func(ctx context.Context) error { return h.dialDirect(ctx, id, direct, h.isPunchingRelay(id)) })
	}
	for _, relay := range relays {
		dialers = append(dialers, func(ctx context.Context) error { return h.dialRelayed(ctx, id, relay) })
	}
	if len(dialers) == 0 {
		return fmt.Errorf("%s: %w: %w", id, ErrUnreachable, ErrUnknownPeer)
	}
	return h.tryInTurn(ctx, dialers)
}

// tryInTurn calls dialers in order until one succeeds, and returns the last error if none does. A firewall
// can make an attempt hang, so all dialers but the last share two thirds of the dial timeout.
func (h *Host) tryInTurn(ctx context.Context, dialers []func(context.Context) error) error {
	last := len(dialers) - 1
	for _, dial := range dialers[:last] {
		limited, cancel := context.WithTimeout(ctx, h.opts.DialTimeout*2/3/time.Duration(max(last, 2)))
		err := dial(limited)
		cancel()
		if err == nil {
			return nil
		}
	}
	return dialers[last](ctx)
}

// quicTimeout limits a QUIC dial that is tried before TCP.
const quicTimeout = 2 * time.Second

// dialDirect makes a connection to a peer at one of the given endpoints, HOST:PORT each.
func (h *Host) dialDirect(ctx context.Context, id ID, places []string, preferQUIC bool) error {
	p, err := id.raw()
	if err != nil {
		return err
	}
	var byTCP, byQUIC []multiaddr.Multiaddr
	for _, place := range places {
		tcp, quic, err := multiaddrs(place)
		if err != nil {
			return err
		}
		byTCP, byQUIC = append(byTCP, tcp), append(byQUIC, quic)
	}

	if preferQUIC {
		limited, cancel := context.WithTimeout(ctx, quicTimeout)
		err := h.net.connect(limited, p, byQUIC)
		cancel()
		if err == nil {
			return nil
		}
	}
	err = h.net.connect(ctx, p, byTCP)
	if err != nil && !isWrongKeyError(err) && ctx.Err() == nil {
		timeout := ctx
		if problem.Is(err, syscall.ECONNREFUSED) {
			// The machine is up but refuses TCP. So give up on QUIC quickly if no UDP reply arrives.
			limited, cancel := context.WithTimeout(ctx, refusedTimeout)
			defer cancel()
			var stop func()
			timeout, stop = untilRefused(limited, places)
			defer stop()
		}
		if again := h.net.connect(timeout, p, byQUIC); again == nil || isWrongKeyError(again) {
			err = again
		}
	}
	var wrong sec.ErrPeerIDMismatch
	switch {
	case err == nil:
		return nil
	case errors.As(err, &wrong):
		return &ChangedKeyError{HostPort: places[0], Known: id, Found: ID(wrong.Actual.String())}
	case errors.Is(ctx.Err(), context.Canceled):
		return ctx.Err()
	case problem.Is(err, syscall.ECONNREFUSED):
		err = syscall.ECONNREFUSED // shorter than libp2p's multi-line error
	}
	return fmt.Errorf("%s: %w: %w", places[0], ErrUnreachable, err)
}

// refusedTimeout limits a QUIC dial to an endpoint that has refused TCP.
const refusedTimeout = time.Second

// untilRefused returns a context that is canceled as soon as all endpoints have refused a UDP packet, as
// machines do for closed ports. QUIC does not notice such refusals, and would keep retrying. The caller must
// call stop.
func untilRefused(ctx context.Context, places []string) (timeout context.Context, stop func()) {
	timeout, cancel := context.WithCancel(ctx)
	var probes sync.WaitGroup
	var open atomic.Int64
	open.Store(int64(len(places)))
	for _, place := range places {
		probes.Go(func() {
			if refusesPackets(timeout, place) && open.Add(-1) == 0 {
				cancel()
			}
		})
	}
	return timeout, func() {
		cancel()
		probes.Wait()
	}
}

// refusesPackets sends a UDP packet to an endpoint, and reports whether it is refused. If nothing comes back,
// it blocks until ctx is done.
func refusesPackets(ctx context.Context, place string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "udp", place)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	if _, err := conn.Write([]byte{0}); err != nil { // a byte that is not a valid QUIC packet
		return false
	}
	_, err = conn.Read(make([]byte, 1))
	return problem.Is(err, syscall.ECONNREFUSED)
}

// isWrongKeyError reports whether a peer answered, but with an unexpected key.
func isWrongKeyError(err error) bool {
	_, ok := errors.AsType[sec.ErrPeerIDMismatch](err)
	return ok
}
