package peer

import (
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
	// Name is that of the protocol, and of the topic in it.
	Name string
	// MaxBytes bounds a message.
	MaxBytes int
	// Member says who takes part. Nothing is exchanged with other peers.
	Member func(ID) bool
	// Admit is called with the traffic received from a member: messages, new or not, and bytes. It returns
	// how long to wait before more is read from there, and whether the messages count at all.
	Admit func(from ID, messages, sizeBytes int) (wait time.Duration, heard bool)
	// Receive is called once for each message, with the peer that has forwarded it. It returns whether this
	// host forwards it, too.
	Receive func(from ID, message []byte) bool
	// Log receives the router's log; nil discards it.
	Log *slog.Logger
}

// Topic is messages that some peers spread among themselves by gossipsub: each forwards a message, so that it
// also reaches peers that its author cannot reach.
//
// Each topic has a router of its own, which knows of no other peers than its members. They
// share the host's connections, not what is known about them.
type Topic struct {
	opts   TopicOptions
	view   *topicHost
	router *pubsub.PubSub
	topic  *pubsub.Topic
	mesh   meshTracer
	cancel context.CancelFunc

	mu       sync.RWMutex // held while messages are received
	closed   bool
	received sync.WaitGroup
}

// The parameters are for networks of 4 to 64 members that are all connected to each other. An
// author sends to everybody; what is passed on is there for those that this does not reach, so
// a few neighbours do.
const (
	topicHeartbeat     = 500 * time.Millisecond
	topicQueueMessages = 1024 // that wait to be sent to one peer
	topicValidators    = 4
	topicControlBytes  = 64 << 10
	topicMemory        = time.Minute // for how long a message that comes again is known
)

func topicParameters() pubsub.GossipSubParams {
	p := pubsub.DefaultGossipSubParams()
	p.D, p.Dlo, p.Dhi, p.Dscore, p.Dout = 4, 3, 8, 2, 1
	p.HeartbeatInterval, p.HeartbeatInitialDelay = topicHeartbeat, topicHeartbeat/5
	p.HistoryLength, p.HistoryGossip = 10, 6
	p.PruneBackoff, p.UnsubscribeBackoff, p.GraftFloodThreshold = 10*time.Second, time.Second, 2*time.Second
	p.Connectors = 0 // whom to connect to is not the router's business
	return p
}

// Join makes the host take part in a topic. The caller closes it before the host.
func (h *Host) Join(opts TopicOptions) (*Topic, error) {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	t := &Topic{opts: opts}
	ctx, cancel := context.WithCancel(h.ctx)
	t.cancel = cancel
	t.view = newTopicHost(ctx, h, opts)
	context.AfterFunc(ctx, t.view.close) // the host waits for those who handle streams
	id := protocol.ID(opts.Name)
	var err error
	t.router, err = pubsub.NewGossipSub(ctx, t.view,
		pubsub.WithLogger(slog.New(quietLogHandler{opts.Log.Handler()})), pubsub.WithRPCLogger(slog.New(slog.DiscardHandler)),
		pubsub.WithGossipSubProtocols([]protocol.ID{id}, func(f pubsub.GossipSubFeature, _ protocol.ID) bool {
			return f == pubsub.GossipSubFeatureMesh || f == pubsub.GossipSubFeatureIdontwant
		}),
		pubsub.WithGossipSubParams(topicParameters()), pubsub.WithFloodPublish(true),
		// What messages say is signed by itself, or need not be. Their names are their hashes.
		pubsub.WithNoAuthor(), pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign), pubsub.WithMessageIdFn(messageID),
		pubsub.WithSeenMessagesTTL(topicMemory),
		pubsub.WithPeerOutboundQueueSize(topicQueueMessages), pubsub.WithValidateQueueSize(topicQueueMessages),
		pubsub.WithValidateWorkers(topicValidators),
		pubsub.WithMaxMessageSize(opts.MaxBytes+len(opts.Name)+topicControlBytes), pubsub.WithMaxControlMessageSize(topicControlBytes),
		pubsub.WithSubscriptionFilter(pubsub.WrapLimitSubscriptionFilter(pubsub.NewAllowlistSubscriptionFilter(opts.Name), 8)),
		pubsub.WithAppSpecificRpcInspector(t.inspect), pubsub.WithRawTracer(&t.mesh),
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
	// Inline: a message that finds the queue full is not noted as seen, and may come again.
	err := t.router.RegisterTopicValidator(t.opts.Name, t.receive, pubsub.WithValidatorInline(true))
	if err != nil {
		return err
	}
	if t.topic, err = t.router.Join(t.opts.Name); err != nil {
		return err
	}
	_, err = t.topic.Relay() // receive has taken the messages already
	return err
}

func messageID(m *pubsub_pb.Message) string {
	sum := sha256.Sum256(m.GetData())
	return string(sum[:])
}

// inspect sees what a peer sends before the router does.
func (t *Topic) inspect(from libpeer.ID, rpc *pubsub.RPC) error {
	id := t.view.encodeID(from)
	if !t.opts.Member(id) {
		return errNoMember
	}
	if _, heard := t.opts.Admit(id, len(rpc.GetPublish()), 0); !heard {
		// Before the router notes them as seen: others may bring the same ones.
		rpc.Publish = nil
	}
	return nil
}

// receive is the router's validator of messages.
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

// Publish spreads a message. One that is the same as another of the last minute goes nowhere.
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

// ForwardsTo reports whether a peer is in this host's mesh, and so gets the messages that this host forwards.
func (t *Topic) ForwardsTo(id ID) bool {
	p, err := id.raw()
	return err == nil && t.mesh.has(p)
}

// AddPeer tells the router that a member is connected, and takes part in the topic. Saying so
// again does no harm, and helps if the streams with it are lost.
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
