package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/gologshim"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
)

// Stream is a two-way byte stream to a peer. Close shuts it down gracefully, and Reset aborts it.
type Stream interface {
	io.ReadWriteCloser
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
	Reset() error
}

// Options configure a Host.
type Options struct {
	Identity Identity
	// Listen lists the HOST:PORT addresses at which the host accepts TCP and QUIC connections. Port 0 picks a
	// free port. The list may be empty.
	Listen []string
	// Public allows addresses in Listen that other machines can reach.
	Public bool
	// Relays lists the hosts, as ParseHost returns them, that relay connections to this host. It stays
	// connected to each.
	Relays []Address
	// RelayFor lists the peers to which this host relays connections.
	RelayFor []ID
	// HolePunching makes the host replace relayed connections with direct connections, for the peers that it
	// has been told to protect from disconnection.
	HolePunching bool
	// MDNS makes the host announce its addresses on the LAN, and look there for the peers that it dials.
	MDNS bool
	// Known is the file that records the key of each peer at first contact.
	Known *KnownPeers
	// Trust is called before the host pins the key of a new peer whose address states no key. An error
	// rejects the peer. If Trust is nil, every new peer is trusted.
	Trust func(hostPort string, id ID) error
	// Limits bounds the resources that peers may use.
	Limits Limits
	// Log receives the log of libp2p; nil discards it. The setting is global to the process, and a subsystem
	// of libp2p that has already logged keeps using the handler that was set at that time.
	Log slog.Handler
	// DialTimeout bounds how long it takes to reach a peer: 15 seconds if it is 0.
	DialTimeout time.Duration

	negotiationTimeout time.Duration // limits protocol negotiation on a stream; 0 means negotiationWait
}

// ErrNotLoopback is returned for a listen address that other machines can reach, unless Options.Public is
// set.
var ErrNotLoopback = problem.New("peer.not-loopback", "this address would accept connections from other machines")

// Host is this machine's endpoint in the peer-to-peer network. It is safe for concurrent use.
type Host struct {
	opts   Options
	net    *connections
	ctx    context.Context
	cancel context.CancelFunc
	log    *slog.Logger

	puncher    *puncher // nil without hole punching
	background sync.WaitGroup

	mu       sync.Mutex
	closed   bool
	handlers sync.WaitGroup
}

// New returns a host that listens at the addresses in the options. The caller closes it.
func New(opts Options) (*Host, error) {
	if opts.Identity.key == nil || opts.Known == nil {
		return nil, errors.New("peer: a host needs an identity and a file of known peers")
	}
	opts.DialTimeout = cmp.Or(opts.DialTimeout, 15*time.Second)
	if opts.Log == nil {
		opts.Log = slog.DiscardHandler
	}
	gologshim.SetDefaultHandler(opts.Log)
	opts.Limits = opts.Limits.withDefaults()
	if err := checkListen(opts); err != nil {
		return nil, err
	}
	n, err := newConnections(opts)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	out := &Host{opts: opts, net: n, log: slog.New(opts.Log)}
	out.ctx, out.cancel = context.WithCancel(context.Background())
	var unsupported error // the error for an address family that this machine lacks
	for _, hostPort := range opts.Listen {
		err := out.listen(hostPort)
		if isUnsupportedWildcard(hostPort, err) {
			unsupported = err
			out.log.Warn("cannot listen: this machine has no address of that kind", "listen", hostPort, "error", err.Error())
			continue
		}
		if err != nil {
			return nil, errors.Join(err, out.Close())
		}
	}
	if unsupported != nil && len(out.net.ListenAddresses()) == 0 {
		return nil, errors.Join(unsupported, out.Close())
	}
	if err := out.startServices(); err != nil {
		return nil, errors.Join(fmt.Errorf("peer: %w", err), out.Close())
	}
	return out, nil
}

// startServices starts the services that the host's options ask for: hole punching, relaying for other peers,
// mDNS announcements and the relay client.
func (h *Host) startServices() error {
	if h.opts.HolePunching {
		if err := h.startPuncher(); err != nil {
			return err
		}
	}
	if len(h.opts.RelayFor) > 0 {
		if err := h.startRelay(); err != nil {
			return err
		}
	}
	if h.opts.MDNS && len(h.opts.Listen) > 0 {
		h.background.Go(h.announceOnLAN)
	}
	return h.startRelayClient()
}

// isUnsupportedWildcard reports whether hostPort is a wildcard address, such as [::], and err says that the
// machine has no address of that family.
func isUnsupportedWildcard(hostPort string, err error) bool {
	at, parseErr := netip.ParseAddrPort(hostPort)
	return parseErr == nil && at.Addr().IsUnspecified() && (errors.Is(err, syscall.EAFNOSUPPORT) || errors.Is(err, syscall.EADDRNOTAVAIL))
}

func checkListen(opts Options) error {
	for _, hostPort := range opts.Listen {
		at, err := netip.ParseAddrPort(hostPort)
		if err != nil {
			return hint.With(fmt.Errorf("listen at %q: %w: expected IP:PORT", hostPort, ErrBadAddress),
				"for example: aergo daemon --listen 127.0.0.1:7846")
		}
		if !at.Addr().Unmap().IsLoopback() && !opts.Public {
			return fmt.Errorf("listen at %s: %w", hostPort, ErrNotLoopback)
		}
	}
	return nil
}

// anyPortAttempts limits the search for a port that is free for both TCP and UDP.
const anyPortAttempts = 16

// listen listens by TCP and by QUIC on one port.
func (h *Host) listen(hostPort string) (err error) {
	at := netip.MustParseAddrPort(hostPort) // checkListen has accepted it
	for range anyPortAttempts {
		if err = h.listenOnce(at); err == nil || at.Port() != 0 {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("listen at %s: %w", hostPort, err)
	}
	return nil
}

// listenOnce calls AddListenAddr because its error, unlike that of Listen, wraps the system's.
func (h *Host) listenOnce(at netip.AddrPort) error {
	byTCP, byQUIC, err := multiaddrs(at.String())
	if err != nil {
		return err
	}
	before := h.net.ListenAddresses()
	if err := h.net.AddListenAddr(byTCP); err != nil {
		return err
	}
	opened := slices.DeleteFunc(h.net.ListenAddresses(), func(a multiaddr.Multiaddr) bool {
		return slices.ContainsFunc(before, a.Equal)
	})
	if at.Port() == 0 && len(opened) == 1 {
		if port, err := opened[0].ValueForProtocol(multiaddr.P_TCP); err == nil {
			if _, byQUIC, err = multiaddrs(net.JoinHostPort(at.Addr().String(), port)); err != nil {
				return err
			}
		}
	}
	if err := h.net.AddListenAddr(byQUIC); err != nil {
		h.net.ListenClose(opened...)
		return err
	}
	return nil
}

// ID returns the host's own ID.
func (h *Host) ID() ID { return h.opts.Identity.ID() }

// Addresses returns the host's direct addresses, followed by those through its relays. Each states the host's
// key and no repository.
func (h *Host) Addresses() []Address {
	all := h.directAddresses()
	for _, relay := range h.opts.Relays {
		all = append(all, Address{Peer: h.ID(), Relay: relay.Peer, HostPort: relay.HostPort})
	}
	return all
}

// directAddresses returns the addresses at which the host listens, sorted.
func (h *Host) directAddresses() []Address {
	var found []Address
	all, err := h.net.InterfaceListenAddresses()
	if err != nil {
		all = h.net.ListenAddresses()
	}
	for _, a := range all {
		if _, err := a.ValueForProtocol(multiaddr.P_TCP); err != nil {
			continue // a QUIC listener has the same port as its TCP listener
		}
		if at, err := manet.ToNetAddr(a); err == nil {
			found = append(found, Address{Peer: h.ID(), HostPort: at.String()})
		}
	}
	slices.SortFunc(found, func(a, b Address) int { return cmp.Compare(a.HostPort, b.HostPort) })
	return slices.Compact(found)
}

// Handle registers fn for the streams that peers open with the named protocol. Each call runs in its own
// goroutine, and must close its stream. Closing the host cancels ctx and waits for fn to return.
func (h *Host) Handle(name string, fn func(ctx context.Context, from ID, s Stream)) {
	h.handle(protocol.ID(name), func(ctx context.Context, s network.Stream) {
		fn(ctx, ID(s.Conn().RemotePeer().String()), s)
	})
}

func (h *Host) handle(id protocol.ID, fn func(ctx context.Context, s network.Stream)) {
	h.net.serve(id, func(s network.Stream) {
		h.mu.Lock()
		if h.closed {
			h.mu.Unlock()
			_ = s.Reset()
			return
		}
		h.handlers.Add(1)
		h.mu.Unlock()
		defer h.handlers.Done()
		fn(h.ctx, s)
	})
}

// Unhandle removes the handler of a protocol, so that new streams are refused. Open streams are not affected.
func (h *Host) Unhandle(name string) { h.net.protocols.RemoveHandler(protocol.ID(name)) }

// Protect protects the connections to a peer, for a named reason, from being closed when there are too many.
func (h *Host) Protect(id ID, reason string) {
	if p, err := id.raw(); err == nil {
		h.net.trimmer.Protect(p, reason)
	}
}

// Unprotect removes a reason given to Protect, and reports whether another reason remains.
func (h *Host) Unprotect(id ID, reason string) (kept bool) {
	p, err := id.raw()
	return err == nil && h.net.trimmer.Unprotect(p, reason)
}

// Disconnect ends all connections to a peer. The peer may connect again: the handlers of streams check
// permissions.
func (h *Host) Disconnect(id ID) error {
	p, err := id.raw()
	if err != nil {
		return err
	}
	return h.net.ClosePeer(p)
}

// Peers returns the connected peers, sorted.
func (h *Host) Peers() []ID {
	all := lists.Map(h.net.Peers(), func(p libpeer.ID) ID { return ID(p.String()) })
	slices.Sort(all)
	return all
}

// RelayedPeers returns the number of peers that are connected only through a relay.
func (h *Host) RelayedPeers() int {
	return len(slices.DeleteFunc(h.net.Peers(), func(p libpeer.ID) bool { return !h.net.isOnlyRelayed(p) }))
}

// Close ends all streams and connections, and waits for the functions that handle them.
// Closing it again does nothing.
func (h *Host) Close() error {
	h.mu.Lock()
	wasClosed := h.closed
	h.closed = true
	h.mu.Unlock()
	if wasClosed {
		return nil
	}
	h.cancel()
	h.handlers.Wait()
	err := h.net.Close()
	h.background.Wait()
	if err != nil {
		return fmt.Errorf("peer: %w", err)
	}
	return nil
}
