package gossip

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
	"aergo/net/peer"
)

// waitLimit is how long a test waits for a condition.
const waitLimit = 10 * time.Minute

// receivedMessage is a message that a node has received.
type receivedMessage struct {
	from peer.ID
	text string
	at   time.Time
}

// node is a host in a test network, with the messages that it has received.
type node struct {
	t    testing.TB
	host *peer.Host
	net  *Net

	mu       sync.Mutex
	changed  chan struct{} // closed and replaced whenever a message arrives
	received []receivedMessage

	warnings warningLog

	intercept func(text string) // if set, gets each message, which is then not recorded
	judge     func(text string) Verdict
	answer    func(ctx context.Context, request []byte) ([]byte, error)
}

// warningLog is an io.Writer that collects the warnings and errors that a node logs.
type warningLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (c *warningLog) Write(line []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.Write(line)
}

func (c *warningLog) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.String()
}

func (n *node) Receive(from peer.ID, message []byte) Verdict {
	if n.intercept != nil {
		n.intercept(string(message))
		return Useful
	}
	worth := Useful
	if n.judge != nil {
		worth = n.judge(string(message))
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.received = append(n.received, receivedMessage{from, string(message), time.Now()})
	close(n.changed)
	n.changed = make(chan struct{})
	return worth
}

func (n *node) Answer(ctx context.Context, _ peer.ID, request []byte) ([]byte, error) {
	if n.answer != nil {
		return n.answer(ctx, request)
	}
	return append([]byte("re: "), request...), nil
}

// await waits until ok returns true for the messages received so far. It fails the test after waitLimit.
func (n *node) await(what string, ok func([]receivedMessage) bool) {
	n.t.Helper()
	deadline := time.NewTimer(waitLimit)
	defer deadline.Stop()
	for {
		n.mu.Lock()
		done, changed := ok(n.received), n.changed
		count := len(n.received)
		n.mu.Unlock()
		if done {
			return
		}
		select {
		case <-changed:
		case <-deadline.C:
			n.t.Fatalf("%s: not so after %s, with %d messages", what, waitLimit, count)
		}
	}
}

func (n *node) awaitText(text string) {
	n.t.Helper()
	n.await(fmt.Sprintf("%.40q", text), func(all []receivedMessage) bool {
		return slices.ContainsFunc(all, func(g receivedMessage) bool { return g.text == text })
	})
}

func (n *node) has(text string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.received, func(g receivedMessage) bool { return g.text == text })
}

func newHost(t testing.TB, identity peer.Identity, limits peer.Limits) *peer.Host {
	t.Helper()
	h, err := peer.New(peer.Options{
		Identity: identity, Known: peer.OpenKnownPeers(memfs.New(), "known"), Listen: []string{"127.0.0.1:0"}, Limits: limits,
	})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, h.Close()) })
	return h
}

func newIdentity(t testing.TB) peer.Identity {
	t.Helper()
	i, err := peer.NewIdentity(nil)
	must.Do(t, err)
	return i
}

func (n *node) member() Member {
	var places []string
	for _, a := range n.host.Addresses() {
		places = append(places, a.HostPort)
	}
	return Member{ID: n.host.ID(), Addresses: places}
}

func members(nodes ...*node) []Member {
	var all []Member
	for _, n := range nodes {
		all = append(all, n.member())
	}
	return all
}

const network = "0123abcd"

// newNode returns a node that has not joined a network yet.
func newNode(t testing.TB) *node {
	t.Helper()
	return &node{t: t, host: newHost(t, newIdentity(t), peer.Limits{}), changed: make(chan struct{})}
}

func (n *node) join(name string, limits Limits, who []Member) {
	n.t.Helper()
	limits.MessageTTL = waitLimit // a busy machine may be slow to connect
	var err error
	n.net, err = Join(Options{
		Host: n.host, Name: name, Handler: n, Members: who, Limits: limits,
		Log: slog.New(slog.NewTextHandler(&n.warnings, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	must.Do(n.t, err)
	joined := n.net
	n.t.Cleanup(func() { must.Do(n.t, joined.Close()) })
}

// start returns count nodes that have joined one network, with all of them as members.
func start(t testing.TB, count int, limits Limits) []*node {
	t.Helper()
	nodes := make([]*node, count)
	for i := range nodes {
		nodes[i] = newNode(t)
	}
	who := members(nodes...)
	for _, n := range nodes {
		n.join(network, limits, who)
	}
	return nodes
}

// awaitConnected waits until every node is connected to every other, both directly and through the gossip
// topic.
func awaitConnected(t testing.TB, nodes []*node) {
	t.Helper()
	must.Become(t, "all connected", func() bool {
		for _, n := range nodes {
			if len(n.net.topic.Peers()) != len(nodes)-1 {
				return false
			}
			for _, s := range n.net.Members() {
				if !s.Connected {
					return false
				}
			}
		}
		return true
	})
}

// reconnected waits like settled, but also works for nodes that have not yet noticed that their old streams
// have ended. An answer to a request proves that a direct stream is a new one.
func reconnected(t testing.TB, nodes []*node) {
	t.Helper()
	for _, n := range nodes {
		for _, s := range n.net.Members() {
			must.Become(t, "the member answers", func() bool {
				_, err := n.net.Ask(t.Context(), s.ID, nil)
				return err == nil
			})
		}
	}
	awaitConnected(t, nodes)
}
