package peer

import (
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	identifypb "github.com/libp2p/go-libp2p/p2p/protocol/identify/pb"
	"github.com/libp2p/go-msgio/pbio"
	"github.com/multiformats/go-multiaddr"
)

// relayReason is the reason given to Host.Protect for the connections between a relay and the peers behind
// it.
const relayReason = "relay"

// relayBufferBytes is how much a relay copies at a time, in each direction of a connection.
const relayBufferBytes = 32 << 10

// startRelay makes the host pass connections on to the peers in Options.RelayFor.
//
// libp2p's relays serve anybody, and so end a connection after two minutes or 128 KiB, which no transfer or
// network survives. This one serves only the listed peers, and bounds only the number of connections.
func (h *Host) startRelay() error {
	var listed relayList
	for _, id := range h.opts.RelayFor {
		p, err := id.raw()
		if err != nil {
			return err
		}
		listed = append(listed, p)
		h.Protect(id, relayReason)
	}

	service, err := relay.New(serviceHost{h}, relay.WithACL(listed), relay.WithResources(relay.Resources{
		ReservationTTL: time.Hour, BufferSize: relayBufferBytes,
		MaxReservations: len(listed), MaxReservationsPerIP: len(listed), MaxReservationsPerASN: len(listed),
		MaxCircuits: h.opts.Limits.StreamsPerPeer * 3 / 4, // each circuit uses a stream, and the peer needs some for itself
	}))
	if err != nil {
		return err
	}
	h.net.closers = append(h.net.closers, service)
	h.net.serve(identify.ID, reportObservedAddress)
	return nil
}

// relayList is the peers that a relay serves. It is a relay.ACLFilter.
type relayList []libpeer.ID

// AllowReserve implements relay.ACLFilter.
func (l relayList) AllowReserve(p libpeer.ID, _ multiaddr.Multiaddr) bool {
	return slices.Contains(l, p)
}

// AllowConnect implements relay.ACLFilter. Any peer may connect to a listed peer, which checks permissions
// itself.
func (l relayList) AllowConnect(_ libpeer.ID, _ multiaddr.Multiaddr, to libpeer.ID) bool {
	return slices.Contains(l, to)
}

// reportObservedAddress answers libp2p's identify protocol with the address that the peer's connection comes
// from, and nothing about this host. Behind NAT, that is the address at which a hole can be punched.
func reportObservedAddress(s network.Stream) {
	defer func() { _ = s.Close() }()
	_ = s.SetDeadline(time.Now().Add(negotiationWait))
	_ = pbio.NewDelimitedWriter(s).WriteMsg(&identifypb.Identify{ObservedAddr: s.Conn().RemoteMultiaddr().Bytes()})
}
