package peer

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"

	"aergo/internal/backoff"
)

// errNoMember is returned for a peer that does not belong to a topic.
var errNoMember = errors.New("the peer is not a member of the topic")

// topicHost is the host as seen by the router of one topic: it shows only the topic's members, and cannot
// dial. It implements as much of a libp2p host as the router needs.
type topicHost struct {
	serviceHost
	opts       TopicOptions
	ctx        context.Context
	bus        event.Bus
	identified event.Emitter

	names sync.Map // libpeer.ID -> ID

	unhandle sync.Once

	mu      sync.Mutex
	closed  bool
	streams map[network.Stream]bool
	inbound map[ID]*pacedStream // the newest stream that each peer has opened
}

var _ host.Host = (*topicHost)(nil)

func newTopicHost(ctx context.Context, h *Host, opts TopicOptions) *topicHost {
	v := &topicHost{
		serviceHost: serviceHost{h}, opts: opts, ctx: ctx, bus: eventbus.NewBus(),
		streams: map[network.Stream]bool{}, inbound: map[ID]*pacedStream{},
	}
	v.identified, _ = v.bus.Emitter(new(event.EvtPeerIdentificationCompleted)) // fails only if the argument is not a pointer
	return v
}

func (v *topicHost) isMember(p libpeer.ID) bool { return v.opts.Member(v.encodeID(p)) }

// encodeID returns the text form of a peer's ID. Encoding an ID costs more than the rest of the handling of a
// small message.
func (v *topicHost) encodeID(p libpeer.ID) ID {
	if known, ok := v.names.Load(p); ok {
		return known.(ID)
	}
	id := ID(p.String())
	if v.opts.Member(id) { // cache only members, since other peers are unbounded in number
		v.names.Store(p, id)
	}
	return id
}

// addPeer makes the router open a stream to a peer, unless it has one. It emits the event by which libp2p's
// identify service would announce the peer's protocols.
func (v *topicHost) addPeer(p libpeer.ID) {
	if v.outboundStreams()[p] != nil {
		return
	}
	_ = v.identified.Emit(event.EvtPeerIdentificationCompleted{Peer: p, Protocols: []protocol.ID{protocol.ID(v.opts.Name)}})
}

// track registers a stream, so that resetStreams can find it. It returns false if the topic is closed or the
// peer is not a member.
func (v *topicHost) track(s network.Stream) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed || !v.isMember(s.Conn().RemotePeer()) {
		return false
	}
	v.streams[s] = true
	return true
}

func (v *topicHost) untrack(s network.Stream) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.streams, s)
}

// resetStreams resets the streams of every peer for which match returns true.
func (v *topicHost) resetStreams(match func(libpeer.ID) bool) {
	var matched []network.Stream
	v.mu.Lock()
	for s := range v.streams {
		if match(s.Conn().RemotePeer()) {
			matched = append(matched, s)
		}
	}
	v.mu.Unlock()
	for _, s := range matched {
		_ = s.Reset()
	}
}

// close unregisters the topic's stream handler and ends its streams. It may be called more than once, even
// much later. Only the first call removes the handler, because by the second a new topic of the same name may
// have registered its own.
func (v *topicHost) close() {
	v.unhandle.Do(func() { v.host.Unhandle(v.opts.Name) })
	v.mu.Lock()
	v.closed = true
	v.mu.Unlock()
	v.resetStreams(func(libpeer.ID) bool { return true })
	_ = v.identified.Close()
}

// SetStreamHandler implements host.Host.
func (v *topicHost) SetStreamHandler(id protocol.ID, fn network.StreamHandler) {
	v.host.handle(id, func(_ context.Context, s network.Stream) {
		paced := &pacedStream{Stream: s, view: v, from: v.encodeID(s.Conn().RemotePeer()), done: make(chan struct{})}
		if !v.track(paced) {
			_ = s.Reset()
			return
		}
		defer v.untrack(paced)
		defer v.replaceInbound(paced)()
		if out := v.outboundStreams()[s.Conn().RemotePeer()]; out != nil {
			out.resubscribe()
		}
		fn(paced)
	})
}

// NewStream implements host.Host.
func (v *topicHost) NewStream(ctx context.Context, p libpeer.ID, ids ...protocol.ID) (network.Stream, error) {
	if len(ids) != 1 || !v.isMember(p) {
		return nil, errNoMember
	}
	ctx, cancel := context.WithTimeout(ctx, negotiationWait)
	defer cancel()
	s, err := v.host.net.open(ctx, p, ids[0])
	if err != nil {
		return nil, err
	}
	tracked := &trackedStream{Stream: s, view: v}
	if !v.track(tracked) {
		_ = s.Reset()
		return nil, errNoMember
	}
	return tracked, nil
}

// trackedStream is an outgoing stream of the pubsub router, which a [topicHost] keeps track of. The router
// eventually resets every such stream, and the host then forgets the stream.
type trackedStream struct {
	network.Stream
	view *topicHost

	resubscribing atomic.Bool // whether a repetition of the subscription waits to be written

	writing      sync.Mutex
	subscription []byte // the first RPC on the stream
}

// Reset implements network.Stream.
func (s *trackedStream) Reset() error {
	s.view.untrack(s)
	return s.Stream.Reset()
}

// pacedStream is an incoming stream of the gossip router. Its reads are delayed for as long as
// TopicOptions.Admit demands.
type pacedStream struct {
	network.Stream
	view *topicHost
	from ID
	wait time.Duration
	done chan struct{} // closed when the router has stopped reading
}

// Read implements io.Reader.
func (s *pacedStream) Read(p []byte) (int, error) {
	if s.wait > 0 {
		if err := backoff.Sleep(s.view.ctx, s.wait); err != nil {
			return 0, err
		}
	}
	n, err := s.Stream.Read(p)
	s.wait, _ = s.view.opts.Admit(s.from, 0, n)
	return n, err
}

// Network implements host.Host.
func (v *topicHost) Network() network.Network { return topicNetwork{v.host.net, v} }

// SetStreamHandlerMatch implements host.Host. A topic has one protocol.
func (v *topicHost) SetStreamHandlerMatch(id protocol.ID, _ func(protocol.ID) bool, fn network.StreamHandler) {
	v.SetStreamHandler(id, fn)
}

// ConnManager implements host.Host. The router has no influence on which connections are retained.
func (v *topicHost) ConnManager() connmgr.ConnManager { return nopConnManager{} }

// EventBus implements host.Host.
func (v *topicHost) EventBus() event.Bus { return v.bus }

// topicNetwork is a view of the host's network that shows only the connections to the topic's members.
type topicNetwork struct {
	network.Network
	view *topicHost
}

// Peers implements network.Network.
func (n topicNetwork) Peers() []libpeer.ID {
	return slices.DeleteFunc(n.Network.Peers(), func(p libpeer.ID) bool { return !n.view.isMember(p) })
}

// Connectedness implements network.Network.
func (n topicNetwork) Connectedness(p libpeer.ID) network.Connectedness {
	if !n.view.isMember(p) {
		return network.NotConnected
	}
	return n.Network.Connectedness(p)
}

// nopConnManager ignores all advice about which connections to retain. A router without a connection manager
// would warn about each message.
type nopConnManager struct{ connmgr.NullConnMgr }

var _ connmgr.Decayer = nopConnManager{}

// RegisterDecayingTag implements connmgr.Decayer.
func (nopConnManager) RegisterDecayingTag(
	name string, every time.Duration, _ connmgr.DecayFn, _ connmgr.BumpFn,
) (connmgr.DecayingTag, error) {
	return nopTag{name, every}, nil
}

// nopTag is a tag that no connection ever has.
type nopTag struct {
	name  string
	every time.Duration
}

func (t nopTag) Name() string               { return t.name }
func (t nopTag) Interval() time.Duration    { return t.every }
func (t nopTag) Bump(libpeer.ID, int) error { return nil }
func (t nopTag) Remove(libpeer.ID) error    { return nil }
func (t nopTag) Close() error               { return nil }
