package peer

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multiaddr"
)

// errNoDial is returned when a libp2p service tries to open a connection.
var errNoDial = errors.New("this service cannot open connections")

// serviceHost is the restricted view of a Host that is given to libp2p's services. It uses existing
// connections and cannot dial, so no service contacts anybody on its own. It implements only as much of a
// libp2p host as the services need.
type serviceHost struct{ host *Host }

var _ host.Host = serviceHost{}

// ID implements host.Host.
func (v serviceHost) ID() libpeer.ID { return v.host.net.LocalPeer() }

// Peerstore implements host.Host.
func (v serviceHost) Peerstore() peerstore.Peerstore { return v.host.net.Peerstore() }

// Addrs implements host.Host. Services advertise no addresses.
func (v serviceHost) Addrs() []multiaddr.Multiaddr { return nil }

// Network implements host.Host.
func (v serviceHost) Network() network.Network { return v.host.net }

// Mux implements host.Host.
func (v serviceHost) Mux() protocol.Switch { return nil }

// Connect implements host.Host.
func (v serviceHost) Connect(context.Context, libpeer.AddrInfo) error { return errNoDial }

// NewStream implements host.Host. Each service asks for one protocol.
func (v serviceHost) NewStream(ctx context.Context, p libpeer.ID, ids ...protocol.ID) (network.Stream, error) {
	return v.host.net.open(ctx, p, ids[0])
}

// SetStreamHandler implements host.Host.
func (v serviceHost) SetStreamHandler(id protocol.ID, fn network.StreamHandler) {
	v.host.net.serve(id, fn)
}

// SetStreamHandlerMatch implements host.Host. Only the exact name matches.
func (v serviceHost) SetStreamHandlerMatch(id protocol.ID, _ func(protocol.ID) bool, fn network.StreamHandler) {
	v.SetStreamHandler(id, fn)
}

// RemoveStreamHandler implements host.Host.
func (v serviceHost) RemoveStreamHandler(id protocol.ID) { v.host.Unhandle(string(id)) }

// Close implements host.Host. It does nothing, because a service must not close the host.
func (v serviceHost) Close() error { return nil }

// ConnManager implements host.Host.
func (v serviceHost) ConnManager() connmgr.ConnManager { return v.host.net.trimmer }

// EventBus implements host.Host. It returns nil, because only the router of a [Topic] needs an event bus.
func (v serviceHost) EventBus() event.Bus { return nil }

// restrictedHost is a serviceHost that resets incoming streams unless admits accepts their peer.
type restrictedHost struct {
	serviceHost
	admits func(libpeer.ID) bool
}

// SetStreamHandler implements host.Host.
func (v restrictedHost) SetStreamHandler(id protocol.ID, fn network.StreamHandler) {
	v.serviceHost.SetStreamHandler(id, func(s network.Stream) {
		if !v.admits(s.Conn().RemotePeer()) {
			_ = s.Reset()
			return
		}
		fn(s)
	})
}
