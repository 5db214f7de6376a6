package gossip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/net/peer"
)

var (
	// ErrNotMember says that a peer does not belong to the network.
	ErrNotMember = hint.With(errors.New("not a member of the network"),
		"aergo network status lists the members; to add the node, an administrator runs aergo network admit TICKET")
	// ErrNotConnected says that a member is not connected.
	ErrNotConnected = hint.With(errors.New("the member is not connected"), "run aergo network status to see which nodes are online")
	// ErrTooLarge says that a message, request or answer exceeds its limit.
	ErrTooLarge = hint.With(errors.New("message too large"), "compare aergo version on both nodes, and upgrade the older one")
	// ErrBusy says that there are too many concurrent requests.
	ErrBusy = hint.With(errors.New("too many requests at once"), "try again in a moment")
	// ErrRefused says that a member has answered a request with an error. The member's error text is
	// appended.
	ErrRefused = hint.With(errors.New("the member refused the request"), "ask that node's operator to check its log")
	// ErrClosed says that the Net is closed.
	ErrClosed = hint.With(errors.New("this node has left the network"), "start aergo daemon again to rejoin the network")
)

// Verdict is the receiver's judgement of a gossip message. It decides whether the message is forwarded, and
// whether it counts against its sender.
type Verdict int

// The possible verdicts on a received message.
const (
	Stale  Verdict = iota // already known, or not usable yet; not forwarded
	Useful                // forwarded
	Bad                   // invalid; counts against the sender
)

// Handler handles messages and requests of members. Its methods are called concurrently. They must
// not call Net.Close.
type Handler interface {
	// Receive handles a message sent to this node or to all members. from is the member that sent or
	// forwarded it, and a Bad verdict counts against that member. No other message from that member is read
	// until Receive returns. The handler may retain the message but must not modify it.
	Receive(from peer.ID, message []byte) Verdict
	// Answer answers a request. If it returns an error, the sender receives the error's text.
	Answer(ctx context.Context, from peer.ID, request []byte) ([]byte, error)
}

// Member is a node that belongs to the network.
type Member struct {
	ID        peer.ID
	Addresses []string // HOST:PORT addresses; empty if the member dials this node
}

// Options configure a Net.
type Options struct {
	Host    *peer.Host
	Name    string // name of the network, equal for all members: 1 to 128 letters, digits and hyphens
	Handler Handler
	Members []Member // may include this node
	Limits  Limits
	Log     *slog.Logger // may be nil
}

// Net is this node's membership in a network. It is safe for concurrent use.
type Net struct {
	host    *peer.Host
	name    string
	handler Handler
	limits  Limits
	log     *slog.Logger
	topic   *peer.Topic
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup // counts background goroutines and stream handlers

	runID   uint64 // a random number for message envelopes
	counter atomic.Uint64

	mu      sync.RWMutex
	closed  bool
	members map[peer.ID]*member
}

// Join joins a network. A host can be in several networks, but only once in each. The caller closes
// the Net before the host.
func Join(o Options) (*Net, error) {
	if o.Host == nil || o.Handler == nil {
		return nil, errors.New("gossip: a network needs a host and a handler")
	}
	if !isName(o.Name) {
		return nil, fmt.Errorf("gossip: %q is not the name of a network", o.Name)
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	n := &Net{host: o.Host, name: o.Name, handler: o.Handler, limits: o.Limits.withDefaults(), log: o.Log, members: map[peer.ID]*member{}}
	n.runID = rand.Uint64()
	n.ctx, n.cancel = context.WithCancel(context.Background())
	var err error
	n.topic, err = o.Host.Join(peer.TopicOptions{
		Name: spreadProtocol + o.Name, MaxBytes: envelopeBytes + n.limits.GossipBytes,
		Member: func(id peer.ID) bool { return n.member(id) != nil }, Admit: n.admit, Receive: n.receiveSpread, Log: o.Log,
	})
	if err != nil {
		n.cancel()
		return nil, fmt.Errorf("gossip: %w", err)
	}
	o.Host.Handle(directProtocol+o.Name, n.serve)
	n.SetMembers(o.Members)
	return n, nil
}

// isName reports whether s is a valid name of a network.
func isName(s string) bool {
	for _, c := range []byte(s) {
		if !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '-') {
			return false
		}
	}
	return s != "" && len(s) <= 128
}

// member returns the member with the given ID, or nil if the peer is not a member.
func (n *Net) member(id peer.ID) *member {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.members[id]
}

// memberList returns a snapshot of the members.
func (n *Net) memberList() []*member {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return slices.Collect(maps.Values(n.members))
}

// SetMembers replaces the members of the network. It connects to new members in the background, and
// disconnects removed ones unless they are members of another network of this host. Calls of the
// handler that have begun continue. A Handler may call SetMembers.
func (n *Net) SetMembers(members []Member) {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return
	}
	listed := map[peer.ID]bool{}
	for _, spec := range members {
		if spec.ID == n.host.ID() || listed[spec.ID] {
			continue
		}
		listed[spec.ID] = true
		if m := n.members[spec.ID]; m != nil {
			m.setAddresses(spec.Addresses)
			continue
		}
		m := n.newMember(spec)
		n.members[spec.ID] = m
		n.host.Protect(spec.ID, n.name)
		n.running.Go(m.run)
	}
	var removed []*member
	for id, m := range n.members {
		if !listed[id] {
			delete(n.members, id)
			removed = append(removed, m)
		}
	}
	n.mu.Unlock()
	for _, m := range removed {
		n.disconnect(m)
	}
}

// disconnect disconnects a removed member.
func (n *Net) disconnect(m *member) {
	m.leave()
	n.topic.RemovePeer(m.id)
	if n.host.Unprotect(m.id, n.name) {
		return // the peer is still a member of another network
	}
	if err := n.host.Disconnect(m.id); err != nil {
		n.log.Debug("disconnect", "peer", string(m.id), "error", err)
	}
}

// Spread broadcasts a message to all members. It does not block, and the message may be lost, delayed or
// duplicated. A disconnected member receives it through other members, or when it reconnects within
// Limits.MessageTTL. While all members are connected and have recently sent messages, the message is only
// sent directly, and no member forwards it. The caller must not modify the message afterwards. The error
// wraps ErrTooLarge or ErrClosed.
func (n *Net) Spread(message []byte) error {
	if err := n.check(message, n.limits.MessageBytes); err != nil {
		return err
	}
	reached := map[peer.ID]bool{}
	if len(message) <= n.limits.GossipBytes && !n.areAllPresent(time.Now()) {
		for _, id := range n.topic.Peers() {
			reached[id] = true
		}
		if err := n.topic.Publish(n.ctx, envelope(n.runID, n.counter.Add(1), message)); err != nil {
			return fmt.Errorf("gossip: %w: %w", ErrClosed, err)
		}
	}
	for _, m := range n.memberList() {
		// The gossipsub router notices a lost connection only after a while.
		if !reached[m.id] || !m.isConnected() {
			m.queue.push(frame{kind: kindMessage, data: message}, time.Now())
		}
	}
	return nil
}

// areAllPresent reports whether every member is connected and has recently sent a message, so that sending a
// message directly reaches them all.
func (n *Net) areAllPresent(now time.Time) bool {
	n.mu.RLock()
	defer n.mu.RUnlock()
	for _, m := range n.members {
		if !m.isPresent(now) {
			return false
		}
	}
	return true
}

// Send sends a message to one member, with the guarantees of Spread. The error wraps ErrNotMember,
// ErrTooLarge or ErrClosed.
func (n *Net) Send(to peer.ID, message []byte) error {
	if err := n.check(message, n.limits.MessageBytes); err != nil {
		return err
	}
	m := n.member(to)
	if m == nil {
		return fmt.Errorf("%s: %w", to, ErrNotMember)
	}
	m.queue.push(frame{kind: kindMessage, data: message}, time.Now())
	return nil
}

// Ask sends a request to a member and returns its answer. The error wraps ErrNotMember,
// ErrNotConnected, ErrBusy, ErrTooLarge, or ErrRefused if the member has answered with an error.
func (n *Net) Ask(ctx context.Context, to peer.ID, request []byte) ([]byte, error) {
	if err := n.check(request, n.limits.RequestBytes); err != nil {
		return nil, err
	}
	m := n.member(to)
	if m == nil {
		return nil, fmt.Errorf("%s: %w", to, ErrNotMember)
	}
	out, err := m.ask(ctx, request)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", to, err)
	}
	return out, nil
}

// Open opens a stream of another protocol to a member. The caller closes it. The error wraps
// ErrNotMember, or is that of peer.Host.Open.
func (n *Net) Open(ctx context.Context, to peer.ID, protocol string) (peer.Stream, error) {
	m := n.member(to)
	if m == nil {
		return nil, fmt.Errorf("%s: %w", to, ErrNotMember)
	}
	return n.host.OpenTo(ctx, to, m.currentAddresses(), protocol)
}

func (n *Net) check(data []byte, limit int) error {
	switch {
	case n.ctx.Err() != nil:
		return ErrClosed
	case len(data) > limit:
		return fmt.Errorf("%w: %d bytes, more than %d", ErrTooLarge, len(data), limit)
	}
	return nil
}

// State is the state of the connection to a member.
type State struct {
	ID        peer.ID
	Connected bool          // the member answers pings
	RoundTrip time.Duration // round trip time of the last ping; 0 if there was none
	Silent    time.Duration // the time since its last message, answer or pong; a dead connection can look open for minutes
}

// Members returns the states of all other members, sorted by ID.
func (n *Net) Members() []State {
	out := lists.Map(n.memberList(), func(m *member) State { return m.state(time.Now()) })
	slices.SortFunc(out, func(a, b State) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// Close leaves the network and waits for calls of the handler. It disconnects members that are in
// no other network of this host. Closing again does nothing.
func (n *Net) Close() error {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return nil
	}
	n.closed = true
	out := n.members
	n.members = map[peer.ID]*member{}
	n.mu.Unlock()
	n.cancel()
	n.host.Unhandle(directProtocol + n.name)
	n.topic.Close()
	for _, m := range out {
		n.disconnect(m)
	}
	n.running.Wait()
	return nil
}
