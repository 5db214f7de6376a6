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
	// ErrUnreachable says that a peer could not be reached in time.
	ErrUnreachable = problem.New("peer.unreachable", "cannot reach the peer")
	// ErrUnknownPeer says that it is not known where a peer is.
	ErrUnknownPeer = problem.New("peer.unknown", "the address of this peer is unknown")
	// ErrRefused says that a peer was reached and opened no stream.
	ErrRefused = problem.New("peer.refused", "the peer does not support this kind of request")
)

// Open opens a stream of a protocol to the peer at an address, and returns that peer's ID. The error wraps
// ErrUnreachable, ErrUnknownPeer or ErrRefused, or is a *ChangedKeyError.
//
// That there is a stream does not mean that the peer wants to talk: it may have ended the connection already.
// Only the first reply shows that.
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

// OpenTo opens a stream of a protocol to a peer whose key is certain: over the connection that there is, or
// else over a new one to one of the given places, as Address.Place writes them. The file of known peers is
// neither read nor changed. The error is one of Open.
func (h *Host) OpenTo(ctx context.Context, id ID, places []string, protocolName string) (Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, h.opts.DialTimeout)
	defer cancel()
	if err := h.connectTo(ctx, id, places...); err != nil {
		return nil, err
	}
	return h.open(ctx, id, protocolName, string(id))
}

// open opens a stream to a peer that is connected. The error calls it what the caller does.
func (h *Host) open(ctx context.Context, id ID, protocolName, called string) (Stream, error) {
	p, err := id.raw()
	if err != nil {
		return nil, err
	}
	if h.puncher == nil && h.net.Connectedness(p) == network.Limited {
		return nil, limitedError(called)
	}

	s, err := h.net.open(ctx, p, protocol.ID(protocolName)) // over a limited connection, it waits for a direct one
	if errors.Is(ctx.Err(), context.Canceled) {
		if err == nil {
			_ = s.Reset()
		}
		return nil, ctx.Err()
	}
	if err != nil && h.net.Connectedness(p) == network.Limited {
		return nil, limitedError(called)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", called, ErrRefused, err)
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
	var wrong *ChangedKeyError
	if errors.As(err, &wrong) {
		return "", h.opts.Known.changedKeyError(known, wrong.Found)
	}
	return known.id, err
}

// connectKnown goes where a peer was met before.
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

// connectStated goes to a host whose key the address states, and notes it if nobody is known
// there: what is stated comes from the user, so it holds against what is noted.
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
	// libp2p dials only known keys. Dialling a random one fails with an error that names the real key.
	nobody, err := NewIdentity(nil)
	if err != nil {
		return "", err
	}
	err = h.connectTo(ctx, nobody.ID(), hostPort)
	var found *ChangedKeyError
	if !errors.As(err, &found) {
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

// connectTo makes a connection to a peer, unless there is one: on the LAN if mDNS is on, else at the direct
// places, else through the relays. If another peer answers, the error is a *ChangedKeyError without a file.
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

	var ways []func(context.Context) error
	if h.opts.MDNS {
		ways = append(ways, func(ctx context.Context) error { return h.dialOnLAN(ctx, id) })
	}
	if len(direct) > 0 {
		ways = append(ways, func(ctx context.Context) error { return h.dialDirect(ctx, id, direct, h.isPunchingRelay(id)) })
	}
	for _, relay := range relays {
		ways = append(ways, func(ctx context.Context) error { return h.dialRelayed(ctx, id, relay) })
	}
	if len(ways) == 0 {
		return fmt.Errorf("%s: %w: %w", id, ErrUnreachable, ErrUnknownPeer)
	}
	return h.tryInTurn(ctx, ways)
}

// tryInTurn tries ways to connect until one works, and otherwise returns the last error. A firewall lets an
// attempt wait for ever, so all ways but the last share two thirds of the time.
func (h *Host) tryInTurn(ctx context.Context, ways []func(context.Context) error) error {
	last := len(ways) - 1
	for _, way := range ways[:last] {
		limited, cancel := context.WithTimeout(ctx, h.opts.DialTimeout*2/3/time.Duration(max(last, 2)))
		err := way(limited)
		cancel()
		if err == nil {
			return nil
		}
	}
	return ways[last](ctx)
}

// quicTimeout is how long QUIC may take where it is tried before TCP.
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
		if errors.Is(err, syscall.ECONNREFUSED) {
			// The machine is there, and where TCP is refused, silence by UDP means the same.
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
	case errors.Is(err, syscall.ECONNREFUSED):
		err = syscall.ECONNREFUSED // which says all, in one line
	}
	return fmt.Errorf("%s: %w: %w", places[0], ErrUnreachable, err)
}

// refusedTimeout is how long QUIC may take to answer where TCP was refused.
const refusedTimeout = time.Second

// untilRefused returns a context that ends as soon as all endpoints refuse packets by UDP, as machines do for
// ports at which nobody listens. QUIC does not notice that, and would keep retrying. The caller calls stop at
// the end.
func untilRefused(ctx context.Context, places []string) (timeout context.Context, stop func()) {
	timeout, cancel := context.WithCancel(ctx)
	var asked sync.WaitGroup
	var open atomic.Int64
	open.Store(int64(len(places)))
	for _, place := range places {
		asked.Go(func() {
			if refusesPackets(timeout, place) && open.Add(-1) == 0 {
				cancel()
			}
		})
	}
	return timeout, func() {
		cancel()
		asked.Wait()
	}
}

// refusesPackets reports whether a machine refuses a packet. It waits until ctx ends if none comes back.
func refusesPackets(ctx context.Context, place string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "udp", place)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	if _, err := conn.Write([]byte{0}); err != nil { // which is no packet of QUIC
		return false
	}
	_, err = conn.Read(make([]byte, 1))
	return errors.Is(err, syscall.ECONNREFUSED)
}

// isWrongKeyError reports whether a peer answered, but with an unexpected key.
func isWrongKeyError(err error) bool {
	var wrong sec.ErrPeerIDMismatch
	return errors.As(err, &wrong)
}
