package peer

import (
	"slices"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// subscriber is a host in a topic of which every peer is a member.
type subscriber struct {
	*Topic
	host     *Host
	received chan string
}

func subscribe(t *testing.T, h *Host) subscriber {
	t.Helper()
	received := make(chan string, 8)
	topic, err := h.Join(TopicOptions{
		Name: "/aergo/test-topic/1", MaxBytes: 100, Member: func(ID) bool { return true },
		Admit: func(ID, int, int) (time.Duration, bool) { return 0, true },
		Receive: func(_ ID, message []byte) bool {
			received <- string(message)
			return true
		},
	})
	must.Do(t, err)
	t.Cleanup(topic.Close)
	return subscriber{topic, h, received}
}

// sendsTo opens the stream to another subscriber if there is none, and reports whether it is ready.
func (s subscriber) sendsTo(other subscriber) bool {
	s.AddPeer(other.host.ID())
	return slices.Contains(s.Peers(), other.host.ID())
}

// The router forgets a peer's subscription when its own stream ends, although the peer's stream goes on.
func TestTopicSurvivesTheLossOfOneStream(t *testing.T) {
	t.Parallel()
	a, b := subscribe(t, start(t, Options{})), subscribe(t, startEcho(t, Options{}))
	_, err := a.host.connect(t.Context(), b.host.Addresses()[0])
	must.Do(t, err)
	must.Become(t, "both have subscribed", func() bool {
		there, back := a.sendsTo(b), b.sendsTo(a)
		return there && back
	})

	must.Do(t, a.view.outboundStreams()[b.host.net.LocalPeer()].Reset())
	must.Become(t, "the subscription is back", func() bool { return a.sendsTo(b) })
	must.Do(t, a.Publish(t.Context(), []byte("once")))
	must.Become(t, "the message arrives", func() bool { return len(b.received) > 0 })
	if got := <-b.received; got != "once" {
		t.Errorf("received %q", got)
	}
}

// TestLateCloseSparesTheNextTopic closes a topic's view again after its successor has been joined, as the
// topic's context does if its goroutine is delayed.
func TestLateCloseSparesTheNextTopic(t *testing.T) {
	t.Parallel()
	a, old := subscribe(t, start(t, Options{})), subscribe(t, startEcho(t, Options{}))
	old.Close()
	b := subscribe(t, old.host)
	old.view.close()

	_, err := a.host.connect(t.Context(), b.host.Addresses()[0])
	must.Do(t, err)
	must.Become(t, "both have subscribed", func() bool {
		there, back := a.sendsTo(b), b.sendsTo(a)
		return there && back
	})
}
