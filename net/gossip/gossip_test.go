package gossip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/net/peer"
)

// Messages sent right after the nodes start must reach all members, without warnings in the log.
func TestFirstMessagesReachAll(t *testing.T) {
	nodes := start(t, 5, Limits{})
	for i, n := range nodes {
		must.Do(t, n.net.Spread(fmt.Appendf(nil, "from %d", i)))
	}
	for i := range nodes {
		for j, to := range nodes {
			if i != j {
				to.awaitText(fmt.Sprintf("from %d", i))
			}
		}
	}
	for _, n := range nodes {
		if said := n.warnings.String(); said != "" {
			t.Errorf("a log of messages that all came:\n%s", said)
		}
	}
}

func TestEqualMessagesAllArrive(t *testing.T) {
	nodes := start(t, 3, Limits{})
	awaitConnected(t, nodes)
	for range 3 {
		must.Do(t, nodes[0].net.Spread([]byte("again")))
	}
	for _, to := range nodes[1:] {
		to.await("three equal messages", func(all []receivedMessage) bool { return len(all) >= 3 })
	}
	if nodes[0].has("again") {
		t.Error("a node receives what it has spread itself")
	}
}

// A non-member can neither receive nor send messages, even if it considers itself a member. It can still use
// the host's other protocols.
func TestNonMemberCannotSendOrReceive(t *testing.T) {
	inside := []*node{newNode(t), newNode(t), newNode(t)}
	outsider := newNode(t)
	who := members(inside...)
	inside[0].host.Handle("/aergo/test-echo/1", func(_ context.Context, _ peer.ID, s peer.Stream) {
		defer s.Close()
		_, _ = io.Copy(s, s)
	})
	for _, n := range inside {
		n.join(network, Limits{}, who)
	}
	outsider.join(network, Limits{}, append(who, outsider.member()))
	must.Do(t, outsider.net.Spread([]byte("from outside")))
	must.Do(t, outsider.net.Send(inside[0].host.ID(), []byte("from outside")))
	awaitConnected(t, inside)

	s, err := outsider.net.Open(t.Context(), inside[0].host.ID(), "/aergo/test-echo/1")
	must.Do(t, err)
	_, err = s.Write([]byte("word"))
	must.Do(t, err)
	if _, err := io.ReadFull(s, make([]byte, 4)); err != nil {
		t.Errorf("another protocol for somebody who is no member: %v", err)
	}
	must.Do(t, s.Reset())
	for _, protocol := range []string{directProtocol + network, spreadProtocol + network} {
		s, err := outsider.net.Open(t.Context(), inside[0].host.ID(), protocol)
		if err != nil {
			continue
		}
		if _, err := s.Read(make([]byte, 1)); err == nil {
			t.Errorf("%s answers somebody who is no member", protocol)
		}
	}
	must.Do(t, inside[0].net.Spread([]byte("inside")))
	must.Do(t, inside[0].net.Spread(make([]byte, 100<<10)))
	inside[1].awaitText("inside")
	inside[2].awaitText("inside")
	if _, err := inside[0].net.Ask(t.Context(), outsider.host.ID(), nil); !errors.Is(err, ErrNotMember) {
		t.Errorf("ask an outsider: %v", err)
	}
	if err := inside[0].net.Send(outsider.host.ID(), nil); !errors.Is(err, ErrNotMember) {
		t.Errorf("send to an outsider: %v", err)
	}
	if _, err := outsider.net.Ask(t.Context(), inside[0].host.ID(), nil); !errors.Is(err, ErrNotConnected) {
		t.Errorf("an outsider asks: %v", err)
	}
	for _, n := range inside {
		if n.has("from outside") {
			t.Error("a message came from outside")
		}
	}
	outsider.mu.Lock()
	defer outsider.mu.Unlock()
	if len(outsider.received) > 0 {
		t.Errorf("%d messages went outside", len(outsider.received))
	}
}

// Members forward messages between two members that are not connected.
func TestMembersPassMessagesOn(t *testing.T) {
	a, b, between := newNode(t), newNode(t), newNode(t)
	unreachable := func(n *node) Member { return Member{ID: n.host.ID()} }
	between.join(network, Limits{}, []Member{unreachable(a), unreachable(b)})
	a.join(network, Limits{}, []Member{unreachable(b), between.member()})
	b.join(network, Limits{}, []Member{unreachable(a), between.member()})
	must.Become(t, "both are connected to the one between", func() bool {
		return len(between.net.topic.Peers()) == 2 && len(a.net.topic.Peers()) == 1
	})
	must.Become(t, "the mesh has formed", func() bool {
		must.Do(t, a.net.Spread([]byte("probe")))
		return b.has("probe")
	})
	must.Do(t, a.net.Spread([]byte("through")))
	b.awaitText("through")
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.received {
		if m.from != between.host.ID() {
			t.Errorf("%q came from %s", m.text, m.from)
		}
	}
}

func TestSpreadDeliversLargeMessagesUpToTheLimit(t *testing.T) {
	nodes := start(t, 3, Limits{})
	large := strings.Repeat("x", 16<<20)
	must.Do(t, nodes[0].net.Spread([]byte(large)))
	for _, to := range nodes[1:] {
		to.awaitText(large)
	}
	middle := strings.Repeat("y", 48<<10)
	must.Do(t, nodes[1].net.Spread([]byte(middle)))
	nodes[0].awaitText(middle)
	nodes[2].awaitText(middle)
	if err := nodes[0].net.Spread(make([]byte, 16<<20+1)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("one byte more: %v", err)
	}
	if err := nodes[0].net.Send(nodes[1].host.ID(), make([]byte, 16<<20+1)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("one byte more to one member: %v", err)
	}
}

func TestAskGetsAnswersWithinSizeAndConcurrencyLimits(t *testing.T) {
	nodes := start(t, 2, Limits{Requests: 2})
	asker, other := nodes[0].net, nodes[1].host.ID()
	awaitConnected(t, nodes)
	if out, err := asker.Ask(t.Context(), other, []byte("what")); err != nil || string(out) != "re: what" {
		t.Fatalf("%q, %v", out, err)
	}
	large := bytes.Repeat([]byte("z"), 16<<20)
	release, entered := make(chan struct{}), make(chan struct{}, 8)
	nodes[1].answer = func(ctx context.Context, request []byte) ([]byte, error) {
		switch string(request) {
		case "large":
			return large, nil
		case "too large":
			return append(large, 'z'), nil
		case "wait":
			entered <- struct{}{}
			select {
			case <-release:
				return []byte("waited"), nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		return nil, errors.New("no such block")
	}
	if out, err := asker.Ask(t.Context(), other, []byte("large")); err != nil || !bytes.Equal(out, large) {
		t.Errorf("large answer: %d bytes, %v", len(out), err)
	}
	for _, request := range []string{"too large", "nonsense"} {
		if _, err := asker.Ask(t.Context(), other, []byte(request)); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v", request, err)
		}
	}
	if _, err := asker.Ask(t.Context(), other, make([]byte, 1<<20+1)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("too large a request: %v", err)
	}
	answers := make(chan error, 2)
	wait := func() {
		for { // a request's slot stays occupied briefly after its answer arrives
			if _, err := asker.Ask(t.Context(), other, []byte("wait")); err == nil || !strings.Contains(err.Error(), ErrBusy.Error()) {
				answers <- err
				return
			}
		}
	}
	// Two requests occupy both slots, so a third is refused. Messages are still delivered.
	for range 2 {
		go wait()
		<-entered
	}
	if _, err := asker.Ask(t.Context(), other, []byte("wait")); !errors.Is(err, ErrRefused) ||
		!strings.Contains(err.Error(), ErrBusy.Error()) {
		t.Errorf("one too many: %v", err)
	}
	must.Do(t, asker.Send(other, []byte("meanwhile")))
	nodes[1].awaitText("meanwhile")
	close(release)
	must.Do(t, <-answers)
	must.Do(t, <-answers)
	// A member that closes must not leave a request waiting. It may have time to refuse the request before it
	// disconnects.
	release = make(chan struct{})
	go wait()
	<-entered
	must.Do(t, nodes[1].net.Close())
	if err := <-answers; !errors.Is(err, ErrNotConnected) && !errors.Is(err, ErrRefused) {
		t.Errorf("the member has gone: %v", err)
	}
}

func TestMembersReportsConnectionStates(t *testing.T) {
	nodes := start(t, 3, Limits{})
	awaitConnected(t, nodes)
	must.Do(t, nodes[0].net.Spread([]byte("one")))
	nodes[1].awaitText("one")
	states := nodes[0].net.Members()
	if len(states) != 2 || !slices.IsSortedFunc(states, func(a, b State) int { return strings.Compare(string(a.ID), string(b.ID)) }) {
		t.Fatalf("%+v", states)
	}
	for _, s := range states {
		if !s.Connected || s.RoundTrip <= 0 {
			t.Errorf("%+v", s)
		}
	}
}

func TestNamesOfNetworks(t *testing.T) {
	n := newNode(t)
	for _, name := range []string{"", "a/b", "a b", "ä", strings.Repeat("a", 129)} {
		if _, err := Join(Options{Host: n.host, Name: name, Handler: n}); err == nil {
			t.Errorf("%q is a name", name)
		}
	}
}
