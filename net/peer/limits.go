package peer

import (
	"cmp"
	"net/netip"

	"github.com/libp2p/go-libp2p/core/network"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/x/rate"
)

// Limits bounds the resources that peers may use on this machine. A zero field means the default, which its
// comment gives.
//
// libp2p's own limits are meant for large open networks: a burst of fifteen connections from one address and
// then one every five seconds, and 75 streams per protocol and peer. They would throttle a farm of build
// machines behind one address, so all of them are overridden.
type Limits struct {
	Conns          int     // inbound and outbound connections: 512
	ConnsPerIP     int     // connections from one address of another machine: 128
	ConnsPerPeer   int     // connections with one peer: 128
	StreamsPerPeer int     // streams with one peer: 128
	Streams        int     // streams in total: 2,048
	ConnsPerSecond float64 // new connections from one such address, after a burst of ConnsPerIP: 32
	MemoryBytes    int64   // buffers of all connections and streams: 512 MiB
	StreamBytes    int     // buffer of one stream: 8 MiB
}

func (l Limits) withDefaults() Limits {
	l.Conns = cmp.Or(l.Conns, 512)
	l.ConnsPerIP = cmp.Or(l.ConnsPerIP, 128)
	l.ConnsPerPeer = cmp.Or(l.ConnsPerPeer, 128)
	l.StreamsPerPeer = cmp.Or(l.StreamsPerPeer, 128)
	l.Streams = cmp.Or(l.Streams, 2048)
	l.StreamBytes = cmp.Or(l.StreamBytes, 8<<20)
	l.ConnsPerSecond = cmp.Or(l.ConnsPerSecond, 32)
	l.MemoryBytes = cmp.Or(l.MemoryBytes, 512<<20)
	return l
}

// transient returns the limit on connections whose peer has not authenticated yet.
func (l Limits) transient() int { return l.Conns / 2 }

// scopeLimits returns the limits for one scope of the resource manager.
func scopeLimits(conns, streams int, memoryBytes int64) rcmgr.ResourceLimits {
	return rcmgr.ResourceLimits{
		Conns: rcmgr.LimitVal(conns), ConnsInbound: rcmgr.LimitVal(conns), ConnsOutbound: rcmgr.LimitVal(conns),
		Streams: rcmgr.LimitVal(streams), StreamsInbound: rcmgr.LimitVal(streams), StreamsOutbound: rcmgr.LimitVal(streams),
		FD: rcmgr.LimitVal(conns), Memory: rcmgr.LimitVal64(memoryBytes),
	}
}

// manager returns a resource manager with these limits and no others.
func (l Limits) manager() (network.ResourceManager, error) {
	all := scopeLimits(l.Conns, l.Streams, l.MemoryBytes)
	transient := scopeLimits(l.transient(), l.Streams/4, l.MemoryBytes/4)
	perPeer := scopeLimits(l.ConnsPerPeer, l.StreamsPerPeer, l.MemoryBytes/4)
	config := rcmgr.PartialLimitConfig{
		System: all, Transient: transient, AllowlistedSystem: all, AllowlistedTransient: transient,
		ServiceDefault: all, ProtocolDefault: all,
		PeerDefault: perPeer, ServicePeerDefault: perPeer, ProtocolPeerDefault: perPeer,
		Conn: scopeLimits(1, l.StreamsPerPeer, l.MemoryBytes/4), Stream: scopeLimits(1, 1, l.MemoryBytes/4),
	}.Build(rcmgr.InfiniteLimits)
	perIP := []rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: l.ConnsPerIP}}
	perNet := []rcmgr.ConnLimitPerSubnet{{PrefixLength: 56, ConnCount: l.ConnsPerIP}, {PrefixLength: 48, ConnCount: 4 * l.ConnsPerIP}}
	return rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(config), rcmgr.WithMetricsDisabled(),
		rcmgr.WithLimitPerSubnet(perIP, perNet), rcmgr.WithConnRateLimiters(l.rates()))
}

// rates returns the rate limiter for new connections. Loopback connections are exempt.
func (l Limits) rates() *rate.Limiter {
	limit := rate.Limit{RPS: l.ConnsPerSecond, Burst: l.ConnsPerIP}
	return &rate.Limiter{
		NetworkPrefixLimits: []rate.PrefixLimit{
			{Prefix: netip.MustParsePrefix("127.0.0.0/8")}, {Prefix: netip.MustParsePrefix("::1/128")},
		},
		SubnetRateLimiter: rate.SubnetLimiter{
			IPv4SubnetLimits: []rate.SubnetLimit{{PrefixLength: 32, Limit: limit}},
			IPv6SubnetLimits: []rate.SubnetLimit{{PrefixLength: 56, Limit: limit}},
		},
	}
}
