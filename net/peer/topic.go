package peer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"sync"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p-pubsub/pb"
	libpeer "github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
)

// TopicOptions configure a Topic. Its functions are called from several
// goroutines, and must not call the Topic.
type TopicOptions struct {
	// Name is the name of both the stream protocol and the gossipsub topic.
	Name string
	// MaxBytes is the maximum size of a message.
	MaxBytes int
	// Member reports whether a peer belongs to the topic. Nothing is exchanged with other peers.
	Member func(ID) bool
	// Admit rate-limits the traffic from a member. It is called with the number of messages received,
	// including duplicates, and the number of bytes. It returns how long to wait before reading more from
	// that member, and false if the messages must be dropped.
	Admit func(from ID, messages, sizeBytes int) (wait time.Duration, heard bool)
	// Receive is called once for each message, with the peer that has forwarded it. It returns whether this
	// host forwards it, too.
	Receive func(from ID, message []byte) bool
	// Log receives the router's log; nil discards it.
	Log *slog.Logger
}

// Topic spreads messages among a set of peers by gossipsub. Members forward each message, so it also reaches
// peers that its author cannot reach.
//
// Each topic has its own router, which sees only the topic's members. Topics share the host's connections,
// but no other state about peers.
type Topic struct {
	opts   TopicOptions
	view   *topicHost
	router *pubsub.PubSub
	topic  *pubsub.Topic
	cancel context.CancelFunc

	mu       sync.RWMutex // guards closed, and additions to received
	closed   bool
	received sync.WaitGroup
}

// The gossip parameters suit fully connected networks of 4 to 64 members. An author sends each message to
// every member. Forwarding only serves the members that the author cannot reach, so a few neighbours are
// enough.
const (
	topicHeartbeat     = 500 * time.Millisecond
	topicQueueMessages = 1024 // the length of each peer's outbound queue
	topicValidators    = 4
	topicControlBytes  = 64 << 10
	topicSeenTTL       = time.Minute // how long a repeated message is recognized as a duplicate
)

func topicParameters() pubsub.GossipSubParams {
	p := pubsub.DefaultGossipSubParams()
	p.D, p.Dlo, p.Dhi, p.Dscore, p.Dout = 4, 3, 8, 2, 1
	p.HeartbeatInterval, p.HeartbeatInitialDelay = topicHeartbeat, topicHeartbeat/5
	p.HistoryLength, p.HistoryGossip = 10, 6
	p.PruneBackoff, p.UnsubscribeBackoff, p.GraftFloodThreshold = 10*time.Second, time.Second, 2*time.Second
	p.Connectors = 0 // the router must not open connections
	return p
}

// Join joins a topic. The caller must close the topic before the host.
func (h *Host) Join(opts TopicOptions) (*Topic, error) {
	opts.Log = cmp.Or(opts.Log, slog.New(slog.DiscardHandler))
	t := &Topic{opts: opts}
	ctx, cancel := context.WithCancel(h.ctx)
	t.cancel = cancel
	t.view = newTopicHost(ctx, h, opts)
	context.AfterFunc(ctx, t.view.close) // Host.Close waits for the stream handlers
	id := protocol.ID(opts.Name)
	var err error
	t.router, err = pubsub.NewGossipSub(ctx, t.view,
		pubsub.WithLogger(slog.New(quietLogHandler{opts.Log.Handler()})), pubsub.WithRPCLogger(slog.New(slog.DiscardHandler)),
		pubsub.WithGossipSubProtocols([]protocol.ID{id}, func(f pubsub.GossipSubFeature, _ protocol.ID) bool {
			return f == pubsub.GossipSubFeatureMesh || f == pubsub.GossipSubFeatureIdontwant
		}),
		pubsub.WithGossipSubParams(topicParameters()), pubsub.WithFloodPublish(true),
		// Messages carry their own signatures where they need any. A message's ID is its hash.
		pubsub.WithNoAuthor(), pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign), pubsub.WithMessageIdFn(messageID),
		pubsub.WithSeenMessagesTTL(topicSeenTTL),
		pubsub.WithPeerOutboundQueueSize(topicQueueMessages), pubsub.WithValidateQueueSize(topicQueueMessages),
		pubsub.WithValidateWorkers(topicValidators),
		pubsub.WithMaxMessageSize(opts.MaxBytes+len(opts.Name)+topicControlBytes), pubsub.WithMaxControlMessageSize(topicControlBytes),
		pubsub.WithSubscriptionFilter(pubsub.WrapLimitSubscriptionFilter(pubsub.NewAllowlistSubscriptionFilter(opts.Name), 8)),
		pubsub.WithAppSpecificRpcInspector(t.inspect),
	)
	if err == nil {
		err = t.join()
	}
	if err != nil {
		t.Close()
		return nil, fmt.Errorf("topic %s: %w", opts.Name, err)
	}
	return t, nil
}

func (t *Topic) join() error {
	// The validator runs inline, so that a message dropped from a full queue is not marked as seen, and can
	// be delivered again.
	err := t.router.RegisterTopicValidator(t.opts.Name, t.receive, pubsub.WithValidatorInline(true))
	if err != nil {
		return err
	}
	if t.topic, err = t.router.Join(t.opts.Name); err != nil {
		return err
	}
	_, err = t.topic.Relay() // no subscription is needed: receive delivers the messages
	return err
}

func messageID(m *pubsub_pb.Message) string {
	sum := sha256.Sum256(m.GetData())
	return string(sum[:])
}

// inspect filters each incoming RPC before the router handles it. It rejects non-members, and strips messages
// that Admit refuses.
func (t *Topic) inspect(from libpeer.ID, rpc *pubsub.RPC) error {
	id := t.view.encodeID(from)
	if !t.opts.Member(id) {
		return errNoMember
	}
	if _, admitted := t.opts.Admit(id, len(rpc.GetPublish()), 0); !admitted {
		// Drop this peer's messages before the pubsub router marks them as seen, so that it still accepts the
		// same messages from other peers.
		rpc.Publish = nil
	}
	return nil
}

// receive is called by the gossip router to validate each message. It passes a member's message to the
// topic's Receive option, whose result decides whether the message is accepted.
func (t *Topic) receive(_ context.Context, from libpeer.ID, m *pubsub.Message) pubsub.ValidationResult {
	if from == t.view.ID() {
		return pubsub.ValidationAccept
	}
	t.mu.RLock()
	closed := t.closed
	if !closed {
		t.received.Add(1)
	}
	t.mu.RUnlock()
	if closed {
		return pubsub.ValidationIgnore
	}
	defer t.received.Done()
	id := t.view.encodeID(from)
	if len(m.GetData()) <= t.opts.MaxBytes && t.opts.Member(id) && t.opts.Receive(id, m.GetData()) {
		return pubsub.ValidationAccept
	}
	return pubsub.ValidationIgnore
}

// Publish sends a message to the topic. A message identical to one seen in the last minute is dropped.
func (t *Topic) Publish(ctx context.Context, message []byte) error {
	return t.topic.Publish(ctx, message)
}

// Peers returns the peers that a message published now would be sent to.
func (t *Topic) Peers() []ID {
	// The router also lists peers whose stream has ended or is not open yet, and drops their messages.
	open := t.view.outboundStreams()
	var all []ID
	for _, p := range t.topic.ListPeers() {
		if open[p] != nil {
			all = append(all, t.view.encodeID(p))
		}
	}
	return all
}

// AddPeer tells the gossipsub router that the member id is connected and subscribes to the topic. Calling it
// again is harmless, and reopens the router's stream to that member if the stream was lost.
func (t *Topic) AddPeer(id ID) {
	if p, err := id.raw(); err == nil {
		t.view.addPeer(p)
	}
}

// RemovePeer ends the streams with a peer that is no member any more.
func (t *Topic) RemovePeer(id ID) {
	if p, err := id.raw(); err == nil {
		t.view.names.Delete(p)
		t.view.resetStreams(func(who libpeer.ID) bool { return who == p })
	}
}

// Close ends the topic, and waits for messages that are being received.
func (t *Topic) Close() {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.cancel()
	t.view.close()
	t.received.Wait()
}

// quietLogHandler drops records below the error level unless debug logging is enabled, because the router
// warns about the missing connection manager for each message.
type quietLogHandler struct{ slog.Handler }

// Enabled implements slog.Handler.
func (c quietLogHandler) Enabled(ctx context.Context, level slog.Level) bool {
	if level < slog.LevelError {
		level = slog.LevelDebug
	}
	return c.Handler.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (c quietLogHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return quietLogHandler{c.Handler.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (c quietLogHandler) WithGroup(name string) slog.Handler {
	return quietLogHandler{c.Handler.WithGroup(name)}
}
