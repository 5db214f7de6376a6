package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	circuitpb "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	"github.com/multiformats/go-multiaddr"

	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/internal/wake"
)

// The intervals at which a host renews its reservation at a relay, and retries a failed one.
const (
	renewEvery        = time.Minute
	firstReserveRetry = 100 * time.Millisecond
	lastReserveRetry  = 10 * time.Second
)

// circuitAddress returns the listen address for connections through any relay.
func circuitAddress() multiaddr.Multiaddr { return multiaddr.StringCast("/p2p-circuit") }

// isRelayed reports whether a connection runs through a relay.
func isRelayed(c network.Conn) bool {
	_, err := c.RemoteMultiaddr().ValueForProtocol(multiaddr.P_CIRCUIT)
	return err == nil
}

// isOnlyRelayed reports whether a peer is connected, but not directly.
func (n *connections) isOnlyRelayed(p libpeer.ID) bool {
	conns := n.ConnsToPeer(p)
	return len(conns) > 0 && !slices.ContainsFunc(conns, func(c network.Conn) bool { return !isRelayed(c) })
}

// isOwnRelay reports whether a peer is one of Options.Relays.
func (h *Host) isOwnRelay(id ID) bool {
	return slices.ContainsFunc(h.opts.Relays, func(relay Address) bool { return relay.Peer == id })
}

// startRelayClient lets the host dial addresses that name a relay, and take connections from its own relays.
func (h *Host) startRelayClient() error {
	view := restrictedHost{serviceHost{h}, func(p libpeer.ID) bool { return h.isOwnRelay(ID(p.String())) }}
	circuits, err := client.New(view, h.net.upgrader)
	if err != nil {
		return err
	}
	if err := h.net.AddTransport(circuits); err != nil || len(h.opts.Relays) == 0 {
		return err
	}
	if err := h.net.Listen(circuitAddress()); err != nil {
		return err
	}
	circuits.Start()

	for _, relay := range h.opts.Relays {
		p, err := relay.Peer.raw()
		if err != nil {
			return err
		}
		if relay.Peer == h.ID() {
			return hint.With(fmt.Errorf("relay %s: %w: it is this host itself", relay, ErrBadAddress), "give the address of another daemon")
		}
		h.Protect(relay.Peer, relayReason)
		h.background.Go(func() { h.keepReservation(relay, p) })
	}
	return nil
}

// keepReservation maintains the host's connection to a relay and its reservation there, until the host is
// closed.
func (h *Host) keepReservation(relay Address, p libpeer.ID) {
	lost := make(chan struct{}, 1)
	h.net.Notify(&network.NotifyBundle{DisconnectedF: func(_ network.Network, c network.Conn) {
		if c.RemotePeer() == p {
			wake.Ring(lost)
		}
	}})

	log, failures := h.log.With("relay", relay.String()), 0
	for first := true; ; first = false {
		granted, err := h.reserve(relay, p)
		switch {
		case h.ctx.Err() != nil:
			return
		case err != nil && failures == 0:
			log.Warn("cannot be reached through the relay", "error", err)
		case err == nil && (first || failures > 0):
			log.Info("reachable through the relay", "limited", granted.LimitData > 0 || granted.LimitDuration > 0)
		}

		if err != nil {
			_ = backoff.Sleep(h.ctx, backoff.Jitter(backoff.Delay(firstReserveRetry, lastReserveRetry, failures)))
			failures++
			continue
		}
		failures = 0
		if wake.Await(h.ctx, lost, max(time.Second, min(renewEvery, time.Until(granted.Expiration)/2))) {
			_ = backoff.Sleep(h.ctx, firstReserveRetry)
		}
	}
}

// reserve asks a relay to pass connections on to this host.
func (h *Host) reserve(relay Address, p libpeer.ID) (*client.Reservation, error) {
	ctx, cancel := context.WithTimeout(h.ctx, h.opts.DialTimeout)
	defer cancel()
	if err := h.connectRelay(ctx, relay); err != nil {
		return nil, err
	}

	granted, err := client.Reserve(ctx, serviceHost{h}, libpeer.AddrInfo{ID: p})
	if failed, ok := errors.AsType[client.ReservationError](err); ok {
		return nil, hint.With(fmt.Errorf("%w: the relay answers %s: %s", ErrUnreachable, failed.Status, failed.Reason),
			"ask the relay's operator to add "+string(h.ID())+" to the setting relay_for")
	}
	return granted, err
}

// connectRelay connects to a relay, unless there is a connection.
func (h *Host) connectRelay(ctx context.Context, relay Address) error {
	if err := h.dialDirect(ctx, relay.Peer, []string{relay.HostPort}, h.puncher != nil); err != nil {
		return err
	}
	if h.puncher != nil {
		h.puncher.learnAddress(ctx, relay.Peer)
	}
	return nil
}

// dialRelayed connects to a peer through a relay. The handshake is end to end, so the relay can neither read
// nor forge the traffic.
func (h *Host) dialRelayed(ctx context.Context, id ID, relay Address) error {
	p, err := id.raw()
	if err != nil {
		return err
	}
	errAbsent := hint.With(fmt.Errorf("%s: %w: it is not connected to the relay at %s", id, ErrUnreachable, relay.HostPort),
		"check that its daemon runs with that relay in the setting relay, and that the relay lists it in relay_for")
	if relay.Peer == h.ID() {
		return errAbsent // a peer behind this host connects by itself
	}
	if err := h.connectRelay(ctx, relay); err != nil {
		return err
	}

	through, err := multiaddr.NewMultiaddr("/p2p/" + string(relay.Peer) + "/p2p-circuit")
	if err == nil {
		err = h.net.connect(ctx, p, []multiaddr.Multiaddr{through})
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(ctx.Err(), context.Canceled):
		return ctx.Err()
	case hasStatus(err, circuitpb.Status_NO_RESERVATION), hasStatus(err, circuitpb.Status_PERMISSION_DENIED):
		return errAbsent
	}
	if failed, ok := errors.AsType[*swarm.DialError](err); ok && len(failed.DialErrors) > 0 {
		err = failed.DialErrors[0].Cause // the cause alone fits on one line
	}
	return fmt.Errorf("%s through the relay at %s: %w: %w", id, relay.HostPort, ErrUnreachable, err)
}

// hasStatus reports whether a dial failed with the given relay status. libp2p exposes the status only in the
// error's text.
func hasStatus(err error, status circuitpb.Status) bool {
	return strings.Contains(err.Error(), status.String())
}

// limitedError returns the error for a peer behind a relay that would cut the connection after a few
// kilobytes.
func limitedError(peerName string) error {
	return hint.With(fmt.Errorf("%s: %w: its relay limits connections, and there is no direct one", peerName, ErrUnreachable),
		"use an aergo daemon as the relay; its setting relay_for lists the peers that it serves without limits")
}
