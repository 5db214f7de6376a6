package peer

import (
	"cmp"
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/connmgr"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	libtls "github.com/libp2p/go-libp2p/p2p/security/tls"
	libquic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/multiformats/go-multiaddr"
	"github.com/multiformats/go-multistream"
	"github.com/quic-go/quic-go"
)

// connections holds the parts of libp2p that a Host uses: a swarm with TCP and QUIC transports, and protocol
// negotiation. It replaces libp2p's own host, which links in WebRTC, port mapping and more that every command
// would have to load, and runs the identify protocol, which aergo does not need.
type connections struct {
	*swarm.Swarm
	protocols *multistream.MultistreamMuxer[protocol.ID]
	trimmer   *connmgr.BasicConnMgr
	upgrader  transport.Upgrader // secures and multiplexes TCP and relayed connections
	timeout   time.Duration      // limits protocol negotiation on an incoming stream
	closers   []io.Closer        // closed after the swarm, in reverse order
}

// negotiationWait limits how long a peer may take to negotiate the protocol of a stream.
const negotiationWait = 10 * time.Second

func newConnections(opts Options) (_ *connections, err error) {
	n := &connections{protocols: multistream.NewMultistreamMuxer[protocol.ID](), timeout: cmp.Or(opts.negotiationTimeout, negotiationWait)}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	resources, err := opts.Limits.manager()
	if err != nil {
		return nil, err
	}
	n.closers = append(n.closers, resources)
	n.trimmer, err = connmgr.NewConnManager(opts.Limits.Conns*3/4, opts.Limits.Conns, connmgr.WithGracePeriod(time.Minute))
	if err != nil {
		return nil, err
	}
	n.closers = append(n.closers, n.trimmer)
	peers, err := pstoremem.NewPeerstore()
	if err != nil {
		return nil, err
	}
	n.closers = append(n.closers, peers)
	private := opts.Identity.key()
	self, err := libpeer.IDFromPrivateKey(private)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(peers.AddPrivKey(self, private), peers.AddPubKey(self, private.GetPublic())); err != nil {
		return nil, err
	}
	n.Swarm, err = swarm.NewSwarm(self, peers, eventbus.NewBus(), swarmOptions(resources, opts.DialTimeout)...)
	if err != nil {
		return nil, err
	}
	n.Notify(n.trimmer.Notifee())
	n.Notify(&network.NotifyBundle{DisconnectedF: forgetPeer})
	n.SetStreamHandler(n.handle)
	if err := n.addTCP(private, resources, opts.Limits); err != nil {
		return nil, err
	}
	return n, n.addQUIC(private, resources)
}

// swarmOptions turns off libp2p's detection of black holes. It takes 100 failed dials for a sign that IPv6 or
// UDP is blocked, and then refuses 99 of 100 dials to all public addresses of that kind. But our dials fail
// that often whenever one member of a network is away, or a hole cannot be punched.
func swarmOptions(resources network.ResourceManager, dialTimeout time.Duration) []swarm.Option {
	return []swarm.Option{
		swarm.WithResourceManager(resources), swarm.WithDialTimeout(dialTimeout), swarm.WithDialTimeoutLocal(dialTimeout),
		swarm.WithIPv6BlackHoleSuccessCounter(nil), swarm.WithUDPBlackHoleSuccessCounter(nil),
	}
}

// forgetPeer removes a disconnected peer from the peerstore, which would otherwise grow without bound.
func forgetPeer(n network.Network, c network.Conn) {
	if p := c.RemotePeer(); n.Connectedness(p) != network.Connected {
		n.Peerstore().RemovePeer(p)
	}
}

func (n *connections) addTCP(private crypto.PrivKey, resources network.ResourceManager, limits Limits) error {
	mux := *yamux.DefaultTransport
	mux.MaxStreamWindowSize = uint32(limits.StreamBytes)
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: &mux}}
	byTLS, err := libtls.New(libtls.ID, private, muxers)
	if err != nil {
		return err
	}
	byNoise, err := noise.New(noise.ID, private, muxers)
	if err != nil {
		return err
	}
	// TLS is preferred to Noise because it has about twice the throughput.
	up, err := upgrader.New([]sec.SecureTransport{byTLS, byNoise}, muxers, nil, resources, nil)
	if err != nil {
		return err
	}
	n.upgrader = up
	t, err := tcp.NewTCPTransport(up, resources, nil, tcp.DisableReuseport())
	if err != nil {
		return err
	}
	all := &handshakeQueue{limit: max(1, limits.transient()*3/4)} // the rest is left for connections that are being evicted
	n.Notify(&network.NotifyBundle{ConnectedF: all.markAuthenticated})
	return n.AddTransport(trackingTransport{t, up, all})
}

func (n *connections) addQUIC(private crypto.PrivKey, resources network.ResourceManager) error {
	keys, err := socketKeys(private)
	if err != nil {
		return err
	}
	sockets, err := quicreuse.NewConnManager(keys[0], keys[1], quicreuse.VerifySourceAddress(resources.VerifySourceAddress),
		quicreuse.ConnContext(func(ctx context.Context, from *quic.ClientInfo) (context.Context, error) {
			return admitQUIC(ctx, from, resources)
		}))
	if err != nil {
		return err
	}
	n.closers = append(n.closers, sockets)
	t, err := libquic.NewTransport(private, sockets, nil, nil, resources)
	if err != nil {
		return err
	}
	return n.AddTransport(t)
}

// socketKeys derives QUIC's stateless reset key and token key from the host's key, so that a restarted host
// can reset its earlier connections. If the private key cannot be exported, the keys are random.
func socketKeys(private crypto.PrivKey) (keys [2][32]byte, err error) {
	raw, err := private.Raw()
	if err != nil {
		raw = make([]byte, 32)
		_, _ = rand.Read(raw) // rand.Read never fails
	}
	for i, purpose := range [...]string{"aergo/quic/stateless-reset/v1", "aergo/quic/token/v1"} {
		derived, err := hkdf.Key(sha256.New, raw, nil, purpose, len(keys[i]))
		if err != nil {
			return keys, err
		}
		copy(keys[i][:], derived)
	}
	return keys, nil
}

// admitQUIC reserves resources for an incoming QUIC connection before its handshake. It fails if the limits
// allow no more connections.
func admitQUIC(ctx context.Context, from *quic.ClientInfo, resources network.ResourceManager) (context.Context, error) {
	at, err := quicreuse.ToQuicMultiaddr(from.RemoteAddr, quic.Version1)
	if err != nil {
		at = nil // counted as a connection without an address
	}
	connScope, err := resources.OpenConnection(network.DirInbound, false, at)
	if err != nil {
		return ctx, err
	}
	ctx = network.WithConnManagementScope(ctx, connScope)
	context.AfterFunc(ctx, connScope.Done)
	return ctx, nil
}

// connect connects to a peer, unless it is already connected. It dials only addrs, and forgets the peer's
// other addresses.
func (n *connections) connect(ctx context.Context, p libpeer.ID, addrs []multiaddr.Multiaddr) error {
	n.Peerstore().ClearAddrs(p)
	n.Peerstore().AddAddrs(p, addrs, peerstore.TempAddrTTL)
	n.Backoff().Clear(p) // callers do their own backoff
	_, err := n.DialPeer(ctx, p)
	return err
}

// open opens a stream of a protocol to a peer that is connected.
func (n *connections) open(ctx context.Context, p libpeer.ID, id protocol.ID) (network.Stream, error) {
	s, err := n.NewStream(network.WithNoDial(ctx, "connected already"), p)
	if err != nil {
		return nil, err
	}
	return selectProtocol(ctx, s, id)
}

// selectProtocol negotiates the protocol of a new outgoing stream. It resets the stream on failure.
func selectProtocol(ctx context.Context, s network.Stream, id protocol.ID) (network.Stream, error) {
	stop := context.AfterFunc(ctx, func() { _ = s.ResetWithError(network.StreamProtocolNegotiationFailed) })
	_, err := multistream.SelectOneOf([]protocol.ID{id}, s)
	if err == nil {
		err = s.SetProtocol(id)
	}
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = s.ResetWithError(network.StreamProtocolNegotiationFailed)
		return nil, err
	}
	return s, nil
}

// serve registers fn as the handler for the streams of a protocol.
func (n *connections) serve(id protocol.ID, fn func(s network.Stream)) {
	n.protocols.AddHandler(id, func(_ protocol.ID, rwc io.ReadWriteCloser) error {
		s, ok := rwc.(network.Stream)
		if !ok {
			return fmt.Errorf("stream from %s: it does not belong to this network", id)
		}
		fn(s)
		return nil
	})
}

// handle negotiates the protocol of an incoming stream, and calls that protocol's handler.
func (n *connections) handle(s network.Stream) {
	_ = s.SetDeadline(time.Now().Add(n.timeout))
	id, fn, err := n.protocols.Negotiate(s)
	if err != nil {
		_ = s.ResetWithError(network.StreamProtocolNegotiationFailed)
		return
	}
	_ = s.SetDeadline(time.Time{})
	if err := s.SetProtocol(id); err != nil {
		_ = s.ResetWithError(network.StreamResourceLimitExceeded)
		return
	}
	_ = fn(id, s)
}

// Close ends all streams and connections.
func (n *connections) Close() error {
	var err error
	if n.Swarm != nil {
		err = n.Swarm.Close()
	}
	for _, c := range slices.Backward(n.closers) {
		err = errors.Join(err, c.Close())
	}
	return err
}
