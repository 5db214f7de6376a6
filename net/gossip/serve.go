package gossip

import (
	"context"
	"fmt"
	"sync"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/wake"
	"aergo/net/peer"
)

// admit applies the sender's rate limits to messages that arrive through the gossip router.
func (n *Net) admit(from peer.ID, messages, sizeBytes int) (wait time.Duration, accepted bool) {
	m := n.member(from)
	if m == nil {
		return 0, false
	}
	return m.limiter.admit(time.Now(), messages, sizeBytes)
}

// receiveSpread handles a message to all members, and reports whether to forward it.
func (n *Net) receiveSpread(from peer.ID, data []byte) bool {
	m := n.member(from)
	if m == nil {
		return false
	}
	message, ok := unwrap(data)
	if !ok {
		m.score(Bad)
		return false
	}
	return m.receive(message) == Useful
}

// receive passes a message to the handler.
func (m *member) receive(message []byte) Verdict {
	m.lastMessageAt.Store(time.Now().UnixNano())
	verdict := m.net.handler.Receive(m.id, message)
	m.score(verdict)
	return verdict
}

func (m *member) score(verdict Verdict) {
	if verdict != Bad {
		return
	}
	if muted := m.limiter.recordFault(time.Now()); muted > 0 {
		m.net.log.Warn("temporarily ignoring a member that sent invalid messages", "network", m.net.name, "peer", string(m.id), "for",
			muted)
	}
}

// serve handles a stream that a peer has opened.
func (n *Net) serve(ctx context.Context, from peer.ID, s peer.Stream) {
	defer func() { _ = s.Reset() }()
	n.mu.RLock()
	m := n.members[from]
	if m != nil {
		n.running.Add(1) // under the lock, before Close can wait
	}
	n.mu.RUnlock()
	if m == nil {
		return // without an answer, so that a stranger does not learn that the network exists
	}
	defer n.running.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })()
	m.replaceStream(s)
	m.serving.Lock() // waits until the previous stream has ended
	defer m.serving.Unlock()
	c := &inboundStream{member: m, stream: s}
	err := c.serve(ctx)
	cancel()
	c.answering.Wait()
	n.log.Debug("stream of member ended", "network", n.name, "peer", string(from), "error", err)
}

// replaceStream records s as the member's inbound stream, and resets the previous one. A member has only one
// inbound stream at a time.
func (m *member) replaceStream(s peer.Stream) {
	m.mu.Lock()
	before := m.inbound
	m.inbound = s
	m.mu.Unlock()
	if before != nil {
		_ = before.Reset()
	}
}

// inboundStream is a stream opened by a member.
type inboundStream struct {
	member    *member
	stream    peer.Stream
	answering sync.WaitGroup

	writing sync.Mutex
}

func (c *inboundStream) serve(ctx context.Context) error {
	m := c.member
	for first := true; ; first = false {
		f, err := readFrame(timeoutReader{c.stream}, m.net.limits, kindMessage, kindPing)
		if err != nil {
			return err
		}
		if first {
			wake.Ring(m.retry) // the member is online
			m.net.topic.AddPeer(m.id)
		}
		wait, accepted := m.limiter.admit(time.Now(), 1, headerBytes+len(f.data))
		switch {
		case f.kind == kindPing:
			err = c.write(frame{kind: kindPong, number: f.number})
		case f.kind == kindRequest:
			err = c.handleRequest(ctx, f, accepted)
		case accepted && m.ctx.Err() == nil:
			m.receive(f.data)
		}
		if err != nil {
			return err
		}
		if wait > 0 { // the member exceeds its rate
			if err := backoff.Sleep(ctx, wait); err != nil {
				return err
			}
		}
	}
}

// handleRequest answers a request in the background. It refuses the request if the member is muted or has too
// many concurrent requests.
func (c *inboundStream) handleRequest(ctx context.Context, f frame, accepted bool) error {
	if !accepted {
		return c.write(failureFrame(f.number, "muted"))
	}
	select {
	case c.member.requestSlots <- struct{}{}:
	default:
		return c.write(failureFrame(f.number, ErrBusy.Error()))
	}
	c.answering.Go(func() {
		defer func() { <-c.member.requestSlots }()
		out, err := c.member.net.handler.Answer(ctx, c.member.id, f.data)
		if limit := c.member.net.limits.MessageBytes; err == nil && len(out) > limit {
			err = fmt.Errorf("%w: an answer of %d bytes", ErrTooLarge, len(out))
		}
		answer := frame{kind: kindAnswer, number: f.number, data: out}
		if err != nil {
			answer = failureFrame(f.number, err.Error())
		}
		if err := c.write(answer); err != nil {
			_ = c.stream.Reset()
		}
	})
	return nil
}

func failureFrame(number uint64, text string) frame {
	return frame{kind: kindFailure, number: number, data: []byte(text[:min(len(text), failureBytes)])}
}

func (c *inboundStream) write(f frame) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	return writeFrames(c.stream, f)
}
