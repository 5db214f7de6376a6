package transfer

import (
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

// Stream is a two-way stream of bytes, such as a net.Conn. If it has a Reset, that ends
// both directions at once; otherwise Close is assumed to do so.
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
	// MaxFrameBytes is the size of the largest frame, without its head.
	MaxFrameBytes = 4 << 20

	headBytes = 4
	moreFlag  = 1 << 31 // of a frame's head: the message goes on in the next one

	growBytes = 256 << 10 // how far ahead of what has come a buffer grows
)

// Timeouts bound how long one side waits for the other. A zero field means its default.
type Timeouts struct {
	Frame time.Duration // for the rest of a frame once it has begun, and to write one; a minute
	Turn  time.Duration // for the other side to say something when it is its turn; a minute
	Idle  time.Duration // for a client's next request; ten minutes
}

func (t Timeouts) withDefaults() Timeouts {
	or := func(d, otherwise time.Duration) time.Duration {
		if d <= 0 {
			return otherwise
		}
		return d
	}
	return Timeouts{Frame: or(t.Frame, time.Minute), Turn: or(t.Turn, time.Minute), Idle: or(t.Idle, 10*time.Minute)}
}

// wire sends and receives messages. One goroutine may receive while others send.
type wire struct {
	stream   Stream
	timeouts Timeouts
	limits   limits
	version  uint64 // of the protocol; it is known from the welcome on

	in       []byte         // of the message that was received last
	got      uint64         // bytes
	received *atomic.Uint64 // counts them too, for other goroutines; may be nil

	limitMu   sync.Mutex
	lastRead  time.Time // no read waits longer; zero for no such time
	lastWrite time.Time // no write

	mu   sync.Mutex
	out  []byte
	sent uint64 // bytes
}

func newWire(s Stream, t Timeouts, l limits) *wire {
	return &wire{stream: s, timeouts: t.withDefaults(), limits: l.withDefaults()}
}

// abort ends the stream at once, which unblocks reads and writes.
func (w *wire) abort() {
	if r, ok := w.stream.(interface{ Reset() error }); ok {
		_ = r.Reset() // it is over either way
		return
	}
	w.stream.Close()
}

// guard ends the stream when ctx does. The caller calls the function it returns at last.
func (w *wire) guard(ctx context.Context) (stop func() bool) { return context.AfterFunc(ctx, w.abort) }

// send sends a message, in as many frames as it takes.
func (w *wire) send(m message) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.out = m.append(append(w.out[:0], 0, 0, 0, 0))
	defer func() {
		if cap(w.out) > 2*MaxFrameBytes {
			w.out = nil // it was an exception
		}
	}()
	for rest := w.out[headBytes:]; ; {
		n := min(len(rest), MaxFrameBytes)
		head := uint32(n)
		if n < len(rest) {
			head |= moreFlag
		}
		// The head goes where the bytes before the frame's were, which have been sent.
		frame := w.out[len(w.out)-len(rest)-headBytes:][:headBytes+n]
		binary.BigEndian.PutUint32(frame, head)
		if err := w.write(frame); err != nil {
			return err
		}
		if rest = rest[n:]; len(rest) == 0 {
			return nil
		}
	}
}

func (w *wire) write(frame []byte) error {
	if err := w.writeFor(w.timeouts.Frame); err != nil {
		return err
	}
	n, err := w.stream.Write(frame)
	w.sent += uint64(n)
	return cut(err)
}

// refuse tells the other side why a conversation ends, unless it is lost. It waits at most a second for a
// side that does not read.
func (w *wire) refuse(err error) {
	if errors.Is(err, ErrCut) {
		return
	}
	w.timeouts.Frame = min(w.timeouts.Frame, time.Second)
	_ = w.send(refuse(err))
}

// answer returns the message that answers what was sent. Without one the conversation is cut.
func (w *wire) answer() (message, error) {
	m, err := w.receive(w.limits.answerBytes, w.timeouts.Turn)
	if isEnd(err) {
		err = fmt.Errorf("%w: %w", ErrCut, io.ErrUnexpectedEOF)
	}
	return m, err
}

// call sends a request and returns its answer, which has to be of type T.
func call[T message](w *wire, request message) (T, error) {
	if err := w.send(request); err != nil {
		return expect[T](nil, err)
	}
	return expect[T](w.answer())
}

// await returns the next message but those that say that the other side is still working. It has to be of
// type T.
func await[T message](w *wire) (T, error) {
	for {
		m, err := w.answer()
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

// receive waits at most so long for a message to begin, and returns it. What it holds may
// lie in memory that the next receive uses again. The error of an orderly end between two
// messages is io.EOF.
func (w *wire) receive(maxBytes int, wait time.Duration) (message, error) {
	w.in = w.in[:0]
	if cap(w.in) > 2*MaxFrameBytes {
		w.in = nil
	}
	for {
		more, err := w.frame(maxBytes, wait)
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

// readFor bounds the next reads.
func (w *wire) readFor(wait time.Duration) error {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	return cut(w.stream.SetReadDeadline(earlier(time.Now().Add(wait), w.lastRead)))
}

// writeFor bounds the next writes.
func (w *wire) writeFor(wait time.Duration) error {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	return cut(w.stream.SetWriteDeadline(earlier(time.Now().Add(wait), w.lastWrite)))
}

func earlier(t, limit time.Time) time.Time {
	if !limit.IsZero() && limit.Before(t) {
		return limit
	}
	return t
}

// endReads bounds all reads, one that waits already among them.
func (w *wire) endReads(wait time.Duration) {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	w.lastRead = time.Now().Add(wait)
	if err := w.stream.SetReadDeadline(w.lastRead); err != nil {
		w.abort()
	}
}

// endWrites ends all writes, one that waits already among them.
func (w *wire) endWrites() {
	w.limitMu.Lock()
	defer w.limitMu.Unlock()
	w.lastWrite = time.Now()
	if err := w.stream.SetWriteDeadline(w.lastWrite); err != nil {
		w.abort()
	}
}

// cut makes an error of the stream one that wraps ErrCut.
func cut(err error) error {
	if err != nil {
		err = fmt.Errorf("%w: %w", ErrCut, err)
	}
	return err
}

// Read reads from the stream, and counts the bytes.
func (w *wire) Read(p []byte) (int, error) {
	n, err := w.stream.Read(p)
	w.got += uint64(n)
	if w.received != nil {
		w.received.Add(uint64(n))
	}
	return n, err
}

// frame appends the next frame to the message.
func (w *wire) frame(maxBytes int, wait time.Duration) (more bool, err error) {
	if err := w.readFor(wait); err != nil {
		return false, err
	}
	var head [headBytes]byte
	n, err := io.ReadFull(w, head[:])
	if errors.Is(err, io.EOF) && n == 0 && len(w.in) == 0 {
		return false, io.EOF
	}
	if err != nil {
		return false, cut(err)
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
	if err := w.readFor(w.timeouts.Frame); err != nil {
		return false, err
	}
	for left := int(size); left > 0; {
		step := min(left, growBytes)
		at := len(w.in)
		w.in = slices.Grow(w.in, step)[:at+step]
		if _, err := io.ReadFull(w, w.in[at:]); err != nil {
			return false, cut(err)
		}
		left -= step
	}
	return more, nil
}
