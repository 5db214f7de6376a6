package gossip

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/wake"
	"aergo/net/peer"
)

const (
	pingInterval = time.Second     // short, so that a lost member is noticed within seconds
	idleTimeout  = 2 * time.Minute // a stream with no data for this long is considered broken

	firstRetry = 50 * time.Millisecond
	lastRetry  = 5 * time.Second

	maxPendingRequests = 256 // the limit on unanswered requests to one member
)

// member is another node of the network, with the state of the streams to and from it.
type member struct {
	net          *Net
	id           peer.ID
	ctx          context.Context // canceled when the member is removed
	leave        context.CancelFunc
	queue        *queue
	limiter      *rateLimiter
	retry        chan struct{} // receives a value when a new attempt to connect may succeed
	requestSlots chan struct{} // limits the member's concurrent requests

	serving sync.Mutex // held while a stream of the member is served

	lastMessageAt atomic.Int64 // in Unix nanoseconds

	mu        sync.Mutex
	addresses []string
	connected bool
	roundTrip time.Duration
	number    uint64                 // number of the last request or ping
	pending   map[uint64]chan answer // the unanswered requests, by number
	inbound   peer.Stream            // the newest stream that the member has opened

	lastPingAt   time.Time
	pingNumber   uint64
	lastAnswerAt time.Time // time of the last pong or answer
}

// answer is the result of a request.
type answer struct {
	data []byte
	err  error
}

func (n *Net) newMember(spec Member) *member {
	m := &member{
		net: n, id: spec.ID, addresses: slices.Clone(spec.Addresses), queue: newQueue(n.limits), limiter: newRateLimiter(n.limits, time.Now()),
		retry: make(chan struct{}, 1), requestSlots: make(chan struct{}, n.limits.Requests), pending: map[uint64]chan answer{},
	}
	m.ctx, m.leave = context.WithCancel(n.ctx)
	return m
}

// setAddresses replaces the addresses of the member.
func (m *member) setAddresses(addresses []string) {
	m.mu.Lock()
	changed := !slices.Equal(m.addresses, addresses)
	m.addresses = slices.Clone(addresses)
	m.mu.Unlock()
	if changed {
		wake.Ring(m.retry)
	}
}

func (m *member) currentAddresses() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.addresses
}

func (m *member) isConnected() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.connected
}

// presenceWindow is how long a member counts as present after its last message. A connection can be dead for
// minutes before a write fails, whereas the members of a busy network send messages more often than this.
const presenceWindow = time.Second

// isPresent reports whether the member is connected and has sent a message within presenceWindow.
func (m *member) isPresent(now time.Time) bool {
	return now.UnixNano()-m.lastMessageAt.Load() < int64(presenceWindow) && m.isConnected()
}

func (m *member) state(now time.Time) State {
	m.mu.Lock()
	defer m.mu.Unlock()
	silent := min(now.Sub(m.lastAnswerAt), now.Sub(time.Unix(0, m.lastMessageAt.Load())))
	return State{ID: m.id, Connected: m.connected, RoundTrip: m.roundTrip, Silent: silent}
}

// run keeps a stream to the member open until the member is removed.
func (m *member) run() {
	for retries := 0; m.ctx.Err() == nil; {
		began := time.Now()
		err := m.runStream()
		if time.Since(began) > lastRetry {
			retries = 0 // the last stream was healthy
		}
		wait := backoff.Delay(firstRetry, lastRetry, retries)
		m.net.log.Debug("cannot open a stream to a member", "network", m.net.name, "peer", string(m.id), "error", err, "retry", wait)
		// Jitter, since other nodes may have lost their streams at the same time.
		retries++
		if wake.Await(m.ctx, m.retry, backoff.Jitter(wait)) {
			retries = 0
		}
	}
}

// runStream opens a stream to the member and sends messages until the stream breaks.
func (m *member) runStream() error {
	s, err := m.net.host.OpenTo(m.ctx, m.id, m.currentAddresses(), directProtocol+m.net.name)
	if err != nil {
		return err
	}
	defer context.AfterFunc(m.ctx, func() { _ = s.Reset() })()
	defer func() { _ = s.Reset() }()
	// The member has accepted the stream only when it answers.
	if err := m.ping(s); err != nil {
		return err
	}
	if err := m.receiveLoop(s, 1); err != nil {
		return err
	}
	m.setConnected(true)
	defer m.setConnected(false)
	m.net.topic.AddPeer(m.id)
	readErr := make(chan error, 1)
	m.net.running.Go(func() { readErr <- m.receiveLoop(s, 0) })
	return m.sendLoop(s, readErr)
}

// sendLoop sends the messages in the queue.
func (m *member) sendLoop(s peer.Stream, readErr <-chan error) error {
	ticker := time.NewTicker(pingInterval)
	defer ticker.Stop()
	for {
		for batch := m.queue.popBatch(time.Now()); len(batch) > 0; batch = m.queue.popBatch(time.Now()) {
			if err := writeFrames(s, batch...); err != nil {
				return err
			}
		}
		select {
		case <-m.queue.ready:
		case err := <-readErr:
			return err
		case <-ticker.C:
			if err := m.ping(s); err != nil {
				return err
			}
			m.net.topic.AddPeer(m.id) // the router gives up on a stream that has failed
		}
	}
}

func (m *member) ping(s peer.Stream) error {
	m.mu.Lock()
	m.number++
	f := frame{kind: kindPing, number: m.number}
	m.lastPingAt, m.pingNumber = time.Now(), m.number
	m.mu.Unlock()
	return writeFrames(s, f)
}

// receiveLoop reads count answers, or reads until the stream fails if count is 0.
func (m *member) receiveLoop(s peer.Stream, count int) error {
	for i := 0; count == 0 || i < count; i++ {
		f, err := readFrame(timeoutReader{s}, m.net.limits, kindAnswer, kindPong)
		if err != nil {
			return err
		}
		m.receiveAnswer(f)
	}
	return nil
}

// receiveAnswer delivers an answer to the waiting request, if there is one.
func (m *member) receiveAnswer(f frame) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastAnswerAt = time.Now()
	if f.kind == kindPong {
		if f.number == m.pingNumber {
			m.roundTrip = time.Since(m.lastPingAt)
		}
		return
	}
	waiting := m.pending[f.number]
	if waiting == nil {
		return
	}
	delete(m.pending, f.number)
	if f.kind == kindFailure {
		waiting <- answer{err: fmt.Errorf("%w: %q", ErrRefused, f.data)}
		return
	}
	waiting <- answer{data: f.data}
}

// setConnected records whether the member is connected. On a disconnect, all pending requests fail.
func (m *member) setConnected(connected bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.connected = connected
	if connected {
		return
	}
	for number, waiting := range m.pending {
		delete(m.pending, number)
		waiting <- answer{err: fmt.Errorf("%w any more", ErrNotConnected)}
	}
	m.queue.dropUrgent()
}

// ask sends a request and returns its answer.
func (m *member) ask(ctx context.Context, request []byte) ([]byte, error) {
	waiting := make(chan answer, 1)
	m.mu.Lock()
	if !m.connected {
		m.mu.Unlock()
		return nil, ErrNotConnected
	}
	m.number++
	number := m.number
	if len(m.pending) >= maxPendingRequests || !m.queue.pushUrgent(frame{kind: kindRequest, number: number, data: request}) {
		m.mu.Unlock()
		return nil, ErrBusy
	}
	m.pending[number] = waiting
	m.mu.Unlock()
	select {
	case a := <-waiting:
		return a.data, a.err
	case <-ctx.Done():
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.pending, number)
		return nil, ctx.Err()
	}
}
