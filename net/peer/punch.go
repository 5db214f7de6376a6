package peer

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	identifypb "github.com/libp2p/go-libp2p/p2p/protocol/identify/pb"
	"github.com/libp2p/go-msgio/pbio"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"aergo/internal/backoff"
)

const (
	punchTimeout      = 5 * time.Second  // the time limit of one attempt
	punchEvery        = 30 * time.Second // the retry interval while a peer stays relayed
	switchDelay       = time.Second      // time for both ends to see the direct connection
	maxPunchAddresses = 8
	maxIdentifyBytes  = 8 << 10
)

// errNoPunch is returned when this host must not initiate a hole punch to a peer.
var errNoPunch = errors.New("the peer is not protected, or it is the peer's turn to begin")

// puncher replaces relayed connections with direct ones, by libp2p's DCUtR protocol.
//
// A host dials its relay by QUIC from the port at which it listens, and the relay tells it the address that
// the NAT has given that port. Two hosts exchange these addresses over their relayed connection, and send to
// each other at the same moment, so that each NAT takes the other's packets for replies. That fails where a
// NAT picks another port for each destination, and the relayed connection then stays.
//
// The peer chooses the addresses that packets are sent to. So only protected peers, such as the members of a
// network, take part: otherwise anybody could aim this host at machines behind its firewall.
//
// A puncher is also the host as the DCUtR service sees it, and the only view that can dial.
type puncher struct {
	restrictedHost
	service *holepunch.Service

	mu       sync.Mutex
	observed map[libpeer.ID]multiaddr.Multiaddr // this host's address, by the connected relay that sees it
}

func (h *Host) startPuncher() (err error) {
	isProtected := func(p libpeer.ID) bool { return h.net.trimmer.IsProtected(p, "") }
	p := &puncher{restrictedHost: restrictedHost{serviceHost{h}, isProtected}, observed: map[libpeer.ID]multiaddr.Multiaddr{}}
	p.service, err = holepunch.NewService(p, noIdentify{}, p.ownAddresses,
		holepunch.WithAddrFilter(p), holepunch.DirectDialTimeout(punchTimeout))
	if err != nil {
		return err
	}

	h.puncher = p
	h.net.closers = append(h.net.closers, p.service)
	h.net.Notify(&network.NotifyBundle{DisconnectedF: p.forgetAddress})
	h.background.Go(p.retry)
	return nil
}

// isPunchingRelay reports whether hole punching is enabled and id is one of this host's relays. The host
// learns its external address from these relays.
func (h *Host) isPunchingRelay(id ID) bool { return h.puncher != nil && h.isOwnRelay(id) }

// retry periodically repeats hole punching for peers that are still connected through a relay. This is needed
// because p.service by itself tries only when a connection is new.
func (p *puncher) retry() {
	for backoff.Sleep(p.host.ctx, punchEvery) == nil {
		var attempts sync.WaitGroup
		for _, other := range p.host.net.Peers() {
			if p.signallingConn(other) != nil {
				attempts.Go(func() { _ = p.service.DirectConnect(other) })
			}
		}
		attempts.Wait()
	}
}

// learnAddress asks a connected relay for the source address that it sees on this host's packets, and records
// the answer.
func (p *puncher) learnAddress(ctx context.Context, relay ID) {
	id, err := relay.raw()
	if err != nil {
		return
	}
	s, err := p.host.net.open(ctx, id, identify.ID)
	if err != nil {
		return
	}
	defer func() { _ = s.Reset() }()
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })()

	var answer identifypb.Identify
	if err := pbio.NewDelimitedReader(s, maxIdentifyBytes).ReadMsg(&answer); err != nil {
		return
	}
	if at, err := multiaddr.NewMultiaddrBytes(answer.GetObservedAddr()); err == nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.observed[id] = at
	}
}

// forgetAddress drops the address that a relay has observed once the relay is disconnected, because the NAT
// then frees the port.
func (p *puncher) forgetAddress(n network.Network, c network.Conn) {
	if n.Connectedness(c.RemotePeer()) == network.NotConnected {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.observed, c.RemotePeer())
	}
}

// ownAddresses returns the addresses to offer for hole punching: this host's addresses as relays have
// observed them, and then its local addresses, which a peer behind the same NAT can reach. The list is never
// empty, because the DCUtR service would wait for an entry.
func (p *puncher) ownAddresses() []multiaddr.Multiaddr {
	all := []multiaddr.Multiaddr{circuitAddress()}
	p.mu.Lock()
	for _, at := range p.observed {
		all = append(all, at)
	}
	p.mu.Unlock()

	local, _ := p.host.net.InterfaceListenAddresses() // on error, the observed addresses suffice
	return append(all, local...)
}

// FilterLocal implements holepunch.AddrFilter.
func (p *puncher) FilterLocal(_ libpeer.ID, all []multiaddr.Multiaddr) []multiaddr.Multiaddr {
	return punchable(all, p.host.opts.Public)
}

// FilterRemote implements holepunch.AddrFilter.
func (p *puncher) FilterRemote(_ libpeer.ID, all []multiaddr.Multiaddr) []multiaddr.Multiaddr {
	return punchable(all, p.host.opts.Public)
}

// punchable returns up to maxPunchAddresses distinct QUIC addresses from all: global unicast IP addresses if
// public is set, and loopback addresses otherwise.
func punchable(all []multiaddr.Multiaddr, public bool) (usable []multiaddr.Multiaddr) {
	for _, at := range all {
		ip, err := manet.ToIP(at)
		isQUIC := len(at) == 3 && at[1].Code() == multiaddr.P_UDP && at[2].Code() == multiaddr.P_QUIC_V1
		if err != nil || !isQUIC || len(usable) == maxPunchAddresses || slices.ContainsFunc(usable, at.Equal) {
			continue
		}
		if public && ip.IsGlobalUnicast() || !public && ip.IsLoopback() {
			usable = append(usable, at)
		}
	}
	return usable
}

// signallingConn returns the relayed connection over which this host initiates a hole punch to the peer
// other, or nil if it must not. The peer that accepted the connection initiates. If each peer has dialled the
// other, only the peer with the lower ID initiates.
func (p *puncher) signallingConn(other libpeer.ID) network.Conn {
	if !p.admits(other) || !p.host.net.isOnlyRelayed(other) {
		return nil
	}
	var inbound network.Conn
	for _, c := range p.host.net.ConnsToPeer(other) {
		if c.Stat().Direction == network.DirInbound {
			inbound = c
		} else if other < p.ID() {
			return nil
		}
	}
	return inbound
}

// NewStream implements host.Host.
func (p *puncher) NewStream(ctx context.Context, other libpeer.ID, ids ...protocol.ID) (network.Stream, error) {
	c := p.signallingConn(other)
	if c == nil {
		return nil, errNoPunch
	}
	ctx, cancel := context.WithTimeout(ctx, negotiationWait)
	defer cancel()
	s, err := c.NewStream(ctx)
	if err != nil {
		return nil, err
	}
	return selectProtocol(ctx, s, ids[0])
}

// Connect implements host.Host. It dials the addresses that the peer has just announced for hole punching, to
// replace a relayed connection with a direct connection.
func (p *puncher) Connect(ctx context.Context, to libpeer.AddrInfo) error {
	if len(to.Addrs) == 0 {
		return errNoDial
	}
	if err := p.host.net.connect(ctx, to.ID, to.Addrs); err != nil {
		return err
	}
	p.host.log.Info("replaced a relayed connection with a direct one", "peer", to.ID.String())

	// New streams prefer the direct connection, but the streams between nodes are long-lived and would stay
	// on the relay. So close the relayed connections.
	relayed := slices.DeleteFunc(p.host.net.ConnsToPeer(to.ID), func(c network.Conn) bool { return !isRelayed(c) })
	time.AfterFunc(switchDelay, func() {
		for _, c := range relayed {
			if !p.host.net.isOnlyRelayed(to.ID) {
				_ = c.Close()
			}
		}
	})
	return nil
}

// noIdentify stands in for libp2p's identify service, of which the DCUtR service uses one method.
type noIdentify struct{ identify.IDService }

// IdentifyWait implements identify.IDService. There is nothing to wait for.
func (noIdentify) IdentifyWait(network.Conn) <-chan struct{} {
	done := make(chan struct{})
	close(done)
	return done
}
