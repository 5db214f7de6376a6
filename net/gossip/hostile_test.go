package gossip

import (
	"bytes"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/net/peer"
)

// A member that sends an invalid frame loses its stream. Other members are not affected.
func TestInvalidFramesEndOnlyTheSendersStream(t *testing.T) {
	victim, honest, bad := newNode(t), newNode(t), newNode(t)
	who := members(victim, honest, bad)
	victim.join(network, Limits{}, who)
	honest.join(network, Limits{}, who)
	noise := make([]byte, 4096)
	rng := random.New(t)
	for i := range noise {
		noise[i] = byte(rng.Uint32())
	}
	places := victim.member().Addresses
	for name, data := range map[string][]byte{
		"all ones": bytes.Repeat([]byte{0xff}, 100), "noise": noise, "an answer to nothing": frameHeader(3, kindAnswer, 1),
		"a long ping": append(frameHeader(1000, kindPing, 1), noise[:1000]...),
	} {
		for _, protocol := range []string{directProtocol + network, spreadProtocol + network} {
			s, err := bad.host.OpenTo(t.Context(), victim.host.ID(), places, protocol)
			must.Do(t, err)
			// The victim may reset the stream before Write or Close completes, so their errors are ignored.
			_, _ = s.Write(data)
			if protocol == spreadProtocol+network && name != "all ones" {
				_ = s.Close() // otherwise the victim may wait for more bytes
			}
			if _, err := s.Read(make([]byte, 1)); err == nil {
				t.Errorf("%s: %s answers", name, protocol)
			}
			_ = s.Reset()
		}
	}
	must.Do(t, honest.net.Spread([]byte("still here")))
	victim.awaitText("still here")
}

// While the handler is busy with a member's message, further messages wait at the sender, which
// drops the oldest ones.
func TestFloodsAreBounded(t *testing.T) {
	limits := Limits{QueueBytes: 4 << 20}
	victim, flooder, honest := newNode(t), newNode(t), newNode(t)
	release := make(chan struct{})
	victim.judge = func(text string) Verdict {
		if text[0] == 'f' {
			<-release
		}
		return Useful
	}
	who := members(victim, flooder, honest)
	for _, n := range []*node{victim, flooder, honest} {
		n.join(network, limits, who)
	}
	awaitConnected(t, []*node{victim, flooder, honest})
	to := victim.host.ID()
	flood := bytes.Repeat([]byte("f"), 1<<20)
	for range 500 {
		must.Do(t, flooder.net.Send(to, flood))
		m := flooder.net.member(to)
		m.queue.mu.Lock()
		waiting := m.queue.bytes
		m.queue.mu.Unlock()
		if waiting > limits.QueueBytes {
			t.Fatalf("%d bytes wait", waiting)
		}
	}
	must.Do(t, honest.net.Send(to, []byte("meanwhile")))
	must.Do(t, honest.net.Spread([]byte("meanwhile to all")))
	victim.awaitText("meanwhile")
	victim.awaitText("meanwhile to all")
	victim.mu.Lock()
	came := len(victim.received)
	victim.mu.Unlock()
	if came != 2 {
		t.Errorf("%d messages were taken at once", came)
	}
	close(release)
	victim.awaitText(string(flood))
}

// A member's new stream replaces its previous stream.
func TestNewStreamReplacesPreviousStream(t *testing.T) {
	victim, bad := newNode(t), newNode(t)
	victim.join(network, Limits{}, members(victim, bad))
	var streams []peer.Stream
	for range 10 {
		s, err := bad.host.OpenTo(t.Context(), victim.host.ID(), victim.member().Addresses, directProtocol+network)
		must.Do(t, err)
		must.Do(t, writeFrames(s, frame{kind: kindPing, number: 5}))
		f, err := readFrame(s, victim.net.limits, kindAnswer, kindPong)
		if err != nil || f.kind != kindPong || f.number != 5 {
			t.Fatalf("%+v, %v", f, err)
		}
		streams = append(streams, s)
	}
	for i, s := range streams[:9] {
		if _, err := s.Read(make([]byte, 1)); err == nil {
			t.Errorf("stream %d goes on", i)
		}
	}
}
