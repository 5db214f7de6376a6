package transfer

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/problem"
)

// Protocol is the name of this package's streams, where streams are opened by name. Its number is the version
// of the frames and of the first message, which negotiates everything else.
const Protocol = "/aergo/transfer/1"

// Stream is a two-way byte stream, such as a net.Conn. If it has a Reset method, that must abort both
// directions immediately; otherwise Close is assumed to do so.
type Stream interface {
	io.ReadWriteCloser
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
}

// ErrCut is wrapped when a stream ends, or is silent for too long, in the middle of a conversation. The
// objects received so far are kept, so that another attempt resumes from there.
var ErrCut = problem.New("transfer.cut", "connection lost")

// ErrProtocol is wrapped when the other side breaks a rule of the protocol.
var ErrProtocol = problem.New("transfer.protocol", "the other side violated the protocol")

const (
	// MaxFrameBytes is the maximum size of a frame on the stream, not counting its header.
	MaxFrameBytes = 4 << 20

	headBytes = 4
	moreFlag  = 1 << 31 // set in a frame's head if the message continues in the next frame

	growBytes = 256 << 10 // the most that a buffer grows ahead of the received data
)

// Timeouts bound how long one side waits for the other. A zero field means its default.
type Timeouts struct {
	Frame time.Duration // for writing a frame, or reading the rest of one; a minute
	Turn  time.Duration // for the other side's next message in an exchange; a minute
	Idle  time.Duration // for a client's next request; ten minutes
}

func (t Timeouts) withDefaults() Timeouts {
	return Timeouts{Frame: cmp.Or(t.Frame, time.Minute), Turn: cmp.Or(t.Turn, time.Minute), Idle: cmp.Or(t.Idle, 10*time.Minute)}
}

// wire sends and receives messages. One goroutine may receive while others send.
type wire struct {
	stream   Stream
	timeouts Timeouts
	limits   limits
	meter    *meter // all streams of a client share one
	version  uint64 // at a server, the version that the handshake has agreed on

	in []byte // the bytes of the last received message

	limitMu    sync.Mutex
	readLimit  time.Time // caps all read deadlines; zero for no cap
	writeLimit time.Time // caps all write deadlines; zero for no cap

	mu  sync.Mutex
	out []byte
}

func newWire(s Stream, t Timeouts, l limits) *wire {
	return &wire{stream: s, timeouts: t.withDefaults(), limits: l.withDefaults(), meter: &meter{}}
}

// Traffic counts the bytes sent and received over streams.
type Traffic struct{ Sent, Received uint64 }

// meter measures the Traffic of streams while they are in use.
type meter struct{ sent, received atomic.Uint64 }

func (m *meter) read() Traffic { return Traffic{Sent: m.sent.Load(), Received: m.received.Load()} }

// abort ends the stream at once, which unblocks reads and writes.
func (w *wire) abort() {
	if r, ok := w.stream.(interface{ Reset() error }); ok {
		_ = r.Reset() // the stream is unusable even if Reset fails
		return
	}
	w.stream.Close()
}

// guard aborts the stream when ctx is done. The caller must call stop, which returns false if the abort has
// already begun.
func (w *wire) guard(ctx context.Context) (stop func() bool) { return context.AfterFunc(ctx, w.abort) }

// send sends messages, and writes small ones together. If a message reports a failure, its details go first.
func (w *wire) send(all ...message) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer func() {
		w.out = w.out[:0]
		if cap(w.out) > 2*MaxFrameBytes {
			w.out = nil // do not retain an unusually large buffer
		}
	}()

	for _, m := range all {
		if failed := refusalIn(m); failed != nil && failed.Details != nil {
			if err := w.writeMessage(failed.Details); err != nil {
				return err
			}
		}
		if err := w.writeMessage(m); err != nil {
			return err
		}
	}
	if len(w.out) == 0 {
		return nil
	}
	return w.write(w.out)
}

// writeMessage adds a message to w.out. If that is then larger than a frame, it writes all of it, and the
// message in as many frames as it takes. The caller holds w.mu.
func (w *wire) writeMessage(m message) error {
	head, written := len(w.out), 0
	w.out = appendMessage(append(w.out, 0, 0, 0, 0), m)
	for len(w.out)-head-headBytes > MaxFrameBytes {
		binary.BigEndian.PutUint32(w.out[head:], MaxFrameBytes|moreFlag)
		if err := w.write(w.out[written : head+headBytes+MaxFrameBytes]); err != nil {
			return err
		}
		head += MaxFrameBytes // the next head overwrites the end of this frame, which is no longer needed
		written = head
	}
	binary.BigEndian.PutUint32(w.out[head:], uint32(len(w.out)-head-headBytes))
	if len(w.out) <= MaxFrameBytes {
		return nil
	}

	rest := w.out[written:]
	w.out = w.out[:0]
	return w.write(rest)
}

func (w *wire) write(frame []byte) error {
	if err := w.setWriteTimeout(w.timeouts.Frame); err != nil {
		return err
	}
	n, err := w.stream.Write(frame)
	w.meter.sent.Add(uint64(n))
	return wrapCut(err)
}

// refuse sends the other side the reason why the conversation ends, unless the connection is lost. It waits
// at most a second for a peer that does not read.
func (w *wire) refuse(err error) {
	if errors.Is(err, ErrCut) {
		return
	}
	w.timeouts.Frame = min(w.timeouts.Frame, time.Second)
	_ = w.send(refuse(err))
}

// errClosed is the error for a stream that ends where a message is due.
var errClosed = fmt.Errorf("%w: the other side closed the connection", ErrCut)

// answer receives the answer to a request. If the stream ends instead, the error wraps ErrCut.
func (w *wire) answer(maxBytes int) (message, error) {
	m, err := w.receive(maxBytes, w.timeouts.Turn)
	if errors.Is(err, io.EOF) {
		err = errClosed
	}
	return m, err
}

// call sends a request and returns its answer, which has to be of type T.
func call[T message](w *wire, request message) (T, error) {
	if err := w.send(request); err != nil {
		return expect[T](nil, err)
	}
	return expect[T](w.answer(w.limits.answerBytes))
}

// await returns the next message that is not a keepAlive. The message must be of type T.
func await[T message](w *wire) (T, error) {
	for {
		m, err := w.answer(w.limits.answerBytes)
		if _, works := m.(*keepAlive); !works {
			return expect[T](m, err)
		}
	}
}

// expect returns the result of a receive if it is a message of type T, and an error otherwise.
func expect[T message](m message, err error) (T, error) {
	got, ok := m.(T)
	if err == nil && !ok {
		err = unexpected(m)
	}
	return got, err
}

// receive waits up to wait for a message to begin, and returns it. The message may refer to a buffer that the
// next receive reuses. The error is io.EOF if the stream ends cleanly between messages.
func (w *wire) receive(maxBytes int, wait time.Duration) (message, error) {
	m, err := w.readMessage(maxBytes, wait)
	if err != nil {
		return nil, err
	}
	details, ok := m.(*Details)
	if !ok {
		return m, nil
	}

	m, err = w.readMessage(maxBytes, w.timeouts.Frame)
	if isEnd(err) {
		return nil, errClosed
	}
	if err != nil {
		return nil, err
	}
	failed := refusalIn(m)
	if failed == nil {
		return nil, fmt.Errorf("%w: details without a refusal", ErrProtocol)
	}
	failed.Details = details
	return m, nil
}

// readMessage is like receive, but returns [Details] as any other message.
func (w *wire) readMessage(maxBytes int, wait time.Duration) (message, error) {
	w.in = w.in[:0]
	if cap(w.in) > 2*MaxFrameBytes {
		w.in = nil
	}
	for {
		more, err := w.readFrame(maxBytes, wait)
		if err != nil {
			return nil, err
		}
		if !more {
			break
		}
		wait = w.timeouts.Frame
	}
	m, err := decode(w.in)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	return m, nil
}

// setReadTimeout sets the read deadline to wait from now, but no later than readLimit.
func (w *wire) setReadTimeout(wait time.Duration) error {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	return wrapCut(w.stream.SetReadDeadline(earlier(time.Now().Add(wait), w.readLimit)))
}

// setWriteTimeout sets the write deadline to wait from now, but no later than writeLimit.
func (w *wire) setWriteTimeout(wait time.Duration) error {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	return wrapCut(w.stream.SetWriteDeadline(earlier(time.Now().Add(wait), w.writeLimit)))
}

func earlier(t, limit time.Time) time.Time {
	if !limit.IsZero() && limit.Before(t) {
		return limit
	}
	return t
}

// endReads makes all reads fail after wait, including a read that is already blocked.
func (w *wire) endReads(wait time.Duration) {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	w.readLimit = time.Now().Add(wait)
	if err := w.stream.SetReadDeadline(w.readLimit); err != nil {
		w.abort()
	}
}

// endWrites makes all writes fail immediately, including a write that is already blocked.
func (w *wire) endWrites() {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	w.writeLimit = time.Now()
	if err := w.stream.SetWriteDeadline(w.writeLimit); err != nil {
		w.abort()
	}
}

// wrapCut wraps a stream's error in ErrCut. It returns nil if err is nil.
func wrapCut(err error) error {
	if err != nil {
		err = fmt.Errorf("%w: %w", ErrCut, err)
	}
	return err
}

// Read reads from the stream, and counts the bytes.
func (w *wire) Read(p []byte) (int, error) {
	n, err := w.stream.Read(p)
	w.meter.received.Add(uint64(n))
	return n, err
}

// readFrame reads the next frame and appends its payload to w.in. more reports whether the message continues.
func (w *wire) readFrame(maxBytes int, wait time.Duration) (more bool, err error) {
	if err := w.setReadTimeout(wait); err != nil {
		return false, err
	}
	var head [headBytes]byte
	n, err := io.ReadFull(w, head[:])
	if errors.Is(err, io.EOF) && n == 0 && len(w.in) == 0 {
		return false, io.EOF
	}
	if err != nil {
		return false, wrapCut(err)
	}
	size := binary.BigEndian.Uint32(head[:])
	more = size&moreFlag != 0
	size &^= moreFlag
	switch {
	case size == 0 || size > MaxFrameBytes || more && size != MaxFrameBytes:
		return false, fmt.Errorf("%w: frame of %d bytes", ErrProtocol, size)
	case len(w.in)+int(size) > maxBytes:
		return false, fmt.Errorf("%w: message of more than %d bytes", ErrProtocol, maxBytes)
	}
	if err := w.setReadTimeout(w.timeouts.Frame); err != nil {
		return false, err
	}
	for left := int(size); left > 0; {
		step := min(left, growBytes)
		at := len(w.in)
		w.in = slices.Grow(w.in, step)[:at+step]
		if _, err := io.ReadFull(w, w.in[at:]); err != nil {
			return false, wrapCut(err)
		}
		left -= step
	}
	return more, nil
}
