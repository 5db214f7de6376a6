package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/libp2p/zeroconf/v2"

	"aergo/internal/backoff"
	"aergo/internal/hint"
)

// A host announces itself as the DNS-SD instance PEER._aergo._udp.local. libp2p's own mDNS service collects
// every peer that it hears of, and needs an address to announce. The code in this file instead queries only
// for a peer that is being dialled.
const (
	mdnsService = "_aergo._udp"
	mdnsDomain  = "local."

	mdnsWait        = time.Second     // how long to wait for answers to a query
	mdnsCheckEvery  = 2 * time.Second // how often to check this machine's addresses for changes
	maxLANAddresses = 8               // the most addresses to dial from one answer
)

// lanAddress is an IPv4 address of this machine on a network with multicast.
type lanAddress struct {
	netip.Prefix // the address, and the length of its subnet
	device       net.Interface
}

// lanAddresses lists the machine's addresses on which mDNS can be used.
func lanAddresses() (all []lanAddress) {
	devices, _ := net.Interfaces() // an error is treated as having no LAN
	for _, device := range devices {
		if device.Flags&(net.FlagUp|net.FlagMulticast|net.FlagLoopback) != net.FlagUp|net.FlagMulticast {
			continue
		}
		addresses, _ := device.Addrs()
		for _, a := range addresses {
			if at, err := netip.ParsePrefix(a.String()); err == nil && at.Addr().Is4() && at.Addr().IsGlobalUnicast() {
				all = append(all, lanAddress{at, device})
			}
		}
	}
	return all
}

// devicesOf returns the network interfaces of the given addresses.
func devicesOf(all []lanAddress) (devices []net.Interface) {
	for _, a := range all {
		devices = append(devices, a.device)
	}
	return slices.CompactFunc(devices, func(a, b net.Interface) bool { return a.Index == b.Index })
}

// announcement holds the addresses that a host advertises by mDNS.
type announcement struct {
	ips     []string
	port    uint16 // a record has one port, so listeners on other ports are left out
	devices []net.Interface
}

// currentAnnouncement returns the addresses at which the host listens on a LAN.
func (h *Host) currentAnnouncement() (out announcement) {
	listening := h.directAddresses()
	var used []lanAddress
	for _, own := range lanAddresses() {
		for _, a := range listening {
			at, err := netip.ParseAddrPort(a.HostPort)
			if err == nil && at.Addr() == own.Addr() && (out.port == 0 || out.port == at.Port()) {
				out.ips, out.port = append(out.ips, at.Addr().String()), at.Port()
				used = append(used, own)
			}
		}
	}
	out.devices = devicesOf(used)
	return out
}

// announceOnLAN answers mDNS queries until the host is closed, and updates the announcement when the host's
// addresses change.
func (h *Host) announceOnLAN() {
	var announced []string
	stop, warned := func() {}, false
	for ; h.ctx.Err() == nil; _ = backoff.Sleep(h.ctx, mdnsCheckEvery) {
		now := h.currentAnnouncement()
		if len(announced) > 0 && slices.Equal(now.ips, announced) {
			continue
		}

		stop()
		server, err := h.announce(now)
		if err != nil {
			if !warned {
				h.log.Warn("cannot announce this host by mDNS", "error", err.Error())
			}
			announced, stop, warned = nil, func() {}, true
			continue
		}
		announced, stop, warned = now.ips, server.Shutdown, false
		h.log.Info("announcing this host by mDNS", "addresses", now.ips, "port", now.port)
	}
	stop()
}

func (h *Host) announce(a announcement) (*zeroconf.Server, error) {
	if len(a.ips) == 0 {
		return nil, errors.New("it listens at no IPv4 address of a LAN")
	}
	name := string(h.ID())
	return zeroconf.RegisterProxy(name, mdnsService, mdnsDomain, int(a.port), name, a.ips, []string{"txtvers=1"}, a.devices)
}

// dialOnLAN looks up a peer by mDNS and connects to it. Answers are not authenticated; the handshake verifies
// the peer's key.
func (h *Host) dialOnLAN(ctx context.Context, id ID) error {
	own := lanAddresses()
	places := findOnLAN(ctx, id, own)
	if len(places) == 0 {
		return hint.With(fmt.Errorf("%s: %w: it does not answer on the LAN", id, ErrUnreachable),
			"check that its daemon runs with --mdns and --public, and that no firewall drops UDP port 5353")
	}
	return h.dialDirect(ctx, id, places, h.isPunchingRelay(id))
}

// findOnLAN returns the endpoints in the first usable mDNS answer for a peer, or nil if none arrives within
// mdnsWait.
func findOnLAN(ctx context.Context, id ID, own []lanAddress) (places []string) {
	if len(own) == 0 {
		return nil // given no interfaces, zeroconf would use all of them
	}
	ctx, cancel := context.WithTimeout(ctx, mdnsWait)
	defer cancel()

	answers, done := make(chan *zeroconf.ServiceEntry), make(chan struct{})
	go func() {
		defer close(done)
		_ = zeroconf.Browse(ctx, mdnsService, mdnsDomain, answers, zeroconf.SelectIfaces(devicesOf(own)), zeroconf.SelectIPTraffic(zeroconf.IPv4))
	}()

	// Browse blocks until each of its answers is received, so keep reading answers until Browse returns.
	for {
		select {
		case answer := <-answers:
			if answer != nil && answer.Instance == string(id) && len(places) == 0 {
				places = placesOnLAN(answer.AddrIPv4, answer.Port, own)
			}
			if len(places) > 0 {
				cancel()
			}
		case <-done:
			return places
		}
	}
}

// placesOnLAN returns the announced addresses that lie in a subnet of this machine. Any machine on the LAN
// can answer, and must not be able to direct this host to another network.
func placesOnLAN(ips []net.IP, port int, own []lanAddress) (places []string) {
	for _, ip := range ips {
		at, _ := netip.AddrFromSlice(ip.To4())
		isLocal := slices.ContainsFunc(own, func(a lanAddress) bool { return a.Contains(at) })
		if isLocal && port > 0 && len(places) < maxLANAddresses {
			places = append(places, netip.AddrPortFrom(at, uint16(port)).String())
		}
	}
	return places
}
