package gossip

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/net/peer"
)

// A removed member is cut off immediately, and can send again after it is added back.
func TestMembersGoAndComeBack(t *testing.T) {
	nodes := start(t, 3, Limits{})
	awaitConnected(t, nodes)
	out := nodes[2]
	for _, n := range nodes[:2] {
		n.net.SetMembers(members(nodes[:2]...))
		if got := n.net.Members(); len(got) != 1 {
			t.Errorf("members %+v", got)
		}
	}
	must.Do(t, out.net.Spread([]byte("after it went")))
	must.Do(t, nodes[0].net.Spread([]byte("among two")))
	nodes[1].awaitText("among two")
	if nodes[0].has("after it went") || nodes[1].has("after it went") || out.has("among two") {
		t.Error("who is no member any more is talked to")
	}
	for _, n := range nodes[:2] {
		n.net.SetMembers(members(nodes...))
	}
	reconnected(t, nodes)
	must.Do(t, out.net.Spread([]byte("back")))
	must.Do(t, nodes[0].net.Spread([]byte("welcome")))
	nodes[0].awaitText("back")
	nodes[1].awaitText("back")
	out.awaitText("welcome")
}

// A member that restarts on another port reconnects to the other members, and a member that learns the new
// address connects to it.
func TestMemberReconnectsAfterMovingToAnotherPort(t *testing.T) {
	for _, finds := range []bool{true, false} {
		first, moving := newNode(t), newNode(t)
		identity := newIdentity(t)
		moving.host = newHost(t, identity, peer.Limits{})
		who := members(first, moving)
		first.join(network, Limits{}, who)
		moving.join(network, Limits{}, who)
		awaitConnected(t, []*node{first, moving})
		must.Do(t, moving.net.Close())
		must.Do(t, moving.host.Close())
		must.Become(t, "gone", func() bool { return !first.net.Members()[0].Connected })
		must.Do(t, first.net.Spread([]byte("while it was away")))

		again := newNode(t)
		again.host = newHost(t, identity, peer.Limits{})
		if finds {
			again.join(network, Limits{}, who)
		} else {
			again.join(network, Limits{}, []Member{{ID: first.host.ID()}})
			first.net.SetMembers(members(again))
		}
		again.awaitText("while it was away")
		awaitConnected(t, []*node{first, again})
		must.Do(t, again.net.Spread([]byte("here")))
		first.awaitText("here")
	}
}

// Two networks on the same hosts are independent. Removing a member from one network does not disconnect it
// from the other.
func TestTwoNetworksOnTheSameHostsAreIndependent(t *testing.T) {
	a, b := newNode(t), newNode(t)
	who := members(a, b)
	a.join(network, Limits{}, who)
	b.join(network, Limits{}, who)
	otherA, otherB := &node{t: t, host: a.host, changed: make(chan struct{})}, &node{t: t, host: b.host, changed: make(chan struct{})}
	otherA.join("other", Limits{}, who)
	otherB.join("other", Limits{}, who)
	awaitConnected(t, []*node{a, b})
	awaitConnected(t, []*node{otherA, otherB})
	must.Do(t, a.net.Spread([]byte("first network")))
	must.Do(t, otherA.net.Spread([]byte("second network")))
	b.awaitText("first network")
	otherB.awaitText("second network")
	if b.has("second network") || otherB.has("first network") {
		t.Error("networks hear each other")
	}
	b.host.Handle("/aergo/test-echo/1", func(_ context.Context, _ peer.ID, s peer.Stream) {
		defer s.Close()
		_, _ = io.Copy(s, s)
	})
	s, err := otherA.net.Open(t.Context(), b.host.ID(), "/aergo/test-echo/1")
	must.Do(t, err)
	a.net.SetMembers(nil)
	_, err = s.Write([]byte("word"))
	must.Do(t, err)
	if _, err := io.ReadFull(s, make([]byte, 4)); err != nil {
		t.Errorf("disconnected, though another network has it: %v", err)
	}
	must.Do(t, s.Reset())
	must.Do(t, b.net.Spread([]byte("into the void")))
	must.Do(t, otherB.net.Spread([]byte("still here")))
	otherA.awaitText("still here")
	if a.has("into the void") {
		t.Error("heard who is no member of this network")
	}
	s, err = a.host.OpenTo(t.Context(), b.host.ID(), nil, "/aergo/test-echo/1")
	must.Do(t, err)
	otherA.net.SetMembers(nil)
	// The other host is unaware of its removal and may reconnect immediately, but this stream's connection
	// must be closed.
	if _, err := s.Read(make([]byte, 1)); err == nil {
		t.Error("connected, though no network has it")
	}
}

// A handler may call SetMembers, even to remove the sender of the message.
func TestHandlerChangesMembers(t *testing.T) {
	nodes := start(t, 3, Limits{})
	awaitConnected(t, nodes)
	changed := make(chan struct{})
	nodes[0].judge = func(text string) Verdict {
		if text == "I go" {
			nodes[0].net.SetMembers(members(nodes[:2]...))
			close(changed)
		}
		return Stale
	}
	must.Do(t, nodes[2].net.Send(nodes[0].host.ID(), []byte("I go")))
	<-changed
	must.Do(t, nodes[1].net.Spread([]byte("next")))
	nodes[0].awaitText("next")
}

func TestClosedNetworkRefusesCallsAndHostCanRejoin(t *testing.T) {
	nodes := start(t, 2, Limits{})
	awaitConnected(t, nodes)
	n := nodes[0].net
	must.Do(t, n.Close())
	must.Do(t, n.Close())
	if err := n.Spread(nil); !errors.Is(err, ErrClosed) {
		t.Errorf("spread: %v", err)
	}
	if _, err := n.Ask(t.Context(), nodes[1].host.ID(), nil); !errors.Is(err, ErrClosed) {
		t.Errorf("ask: %v", err)
	}
	n.SetMembers(members(nodes...))
	if got := n.Members(); len(got) != 0 {
		t.Errorf("members %+v", got)
	}
	must.Become(t, "noticed by the other", func() bool {
		return !nodes[1].net.Members()[0].Connected && len(nodes[1].net.topic.Peers()) == 0
	})
	// The host can join again.
	nodes[0].join(network, Limits{}, members(nodes...))
	awaitConnected(t, nodes)
	must.Do(t, nodes[1].net.Spread([]byte("again")))
	nodes[0].awaitText("again")
}

// A node that leaves and joins again before the other has noticed gets all its streams back.
func TestRejoinAtOnce(t *testing.T) {
	nodes := start(t, 2, Limits{})
	awaitConnected(t, nodes)
	must.Do(t, nodes[0].net.Close())
	nodes[0].join(network, Limits{}, members(nodes...))
	reconnected(t, nodes)
	must.Do(t, nodes[0].net.Spread([]byte("back")))
	must.Do(t, nodes[1].net.Spread([]byte("welcome")))
	nodes[1].awaitText("back")
	nodes[0].awaitText("welcome")
}

// Members do not forward messages while all of them have been heard from recently. Forwarding is needed when
// a member is silent or disconnected, because other members may still reach it.
func TestMembersForwardOnlyWhileOneIsSilent(t *testing.T) {
	now := time.Now()
	heard := func(connected bool, since time.Duration) *member {
		m := &member{connected: connected}
		m.lastMessageAt.Store(now.Add(-since).UnixNano())
		return m
	}
	for name, c := range map[string]struct {
		second  *member
		present bool
	}{
		"all":    {heard(true, presenceWindow-1), true},
		"silent": {heard(true, presenceWindow), false},
		"gone":   {heard(false, 0), false},
	} {
		n := &Net{members: map[peer.ID]*member{"first": heard(true, 0), "second": c.second}}
		if got := n.areAllPresent(now); got != c.present {
			t.Errorf("%s: %v", name, got)
		}
	}
}
