package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"reflect"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/repo"
)

const (
	// maxMessageBytes bounds what a client sends at once: a script, or the values of parameters.
	maxMessageBytes = repo.MaxQueryBytes
	// bufferBytes is how much of an answer is gathered before it is sent.
	bufferBytes  = 32 << 10
	farewellTime = time.Second
)

// errGone says that the client has gone.
var errGone = errors.New("the client has disconnected")

// send adds a message to those that wait.
func (s *session) send(msg pgproto3.BackendMessage) {
	out, err := msg.Encode(s.out)
	if err != nil {
		s.broken = errors.Join(s.broken, err)
		return
	}
	s.out = out
}

// flush sends what waits. After a failure it sends nothing more.
func (s *session) flush() error {
	s.held = nil
	if s.broken == nil && len(s.out) > 0 {
		s.broken = s.conn.SetWriteDeadline(time.Now().Add(s.server.opts.Patience))
		if s.ctx.Err() != nil {
			s.broken = s.conn.SetWriteDeadline(time.Now().Add(farewellTime))
		}
		if s.broken == nil {
			_, s.broken = s.conn.Write(s.out)
		}
	}

	if s.out = s.out[:0]; cap(s.out) > 4*bufferBytes {
		s.out = nil
	}
	return s.broken
}

// flushIfFull is flush when enough waits.
func (s *session) flushIfFull() error {
	if len(s.out) < bufferBytes {
		return nil
	}
	if ok, err := s.keepHeld(); ok || err != nil {
		return err
	}
	return s.flush()
}

// receive returns the next message, which is valid until the one after it. A failure ends the connection.
func (s *session) receive() (pgproto3.FrontendMessage, error) {
	if s.received != nil { // the reader would keep the last message of each kind, at up to 16 MiB
		reflect.ValueOf(s.received).Elem().SetZero()
	}
	msg, err := s.in.Receive()
	if err != nil {
		s.lost = protocolViolation(err)
	}
	s.received = msg
	return msg, s.lost
}

// inboundReader reads ahead of a session, so that a query ends when its client has gone. It also follows the
// bounds of messages: the reader allocates a message as soon as it knows the length, so the header of a large
// message is held back until the server has memory for it.
type inboundReader struct {
	session *session
	chunks  chan []byte // closed after the last
	rest    []byte

	header    [5]byte   // of the current message: its kind and length
	unread    []byte    // part of the header
	bodyBytes int       // that are still to come
	due       time.Time // for the next bytes of a large message; zero for a small one
}

// readAhead starts reading. It calls gone shortly after the connection has ended, so that what a client
// sent before leaving still runs if it is quick.
func (s *session) readAhead(gone context.CancelCauseFunc) *inboundReader {
	in := &inboundReader{session: s, chunks: make(chan []byte)}
	go func(conn net.Conn) {
		defer close(in.chunks)
		var buffers [2][8 << 10]byte // the session has done with one when it takes the other
		for i := 0; ; i = 1 - i {
			n, err := conn.Read(buffers[i][:])
			select {
			case in.chunks <- buffers[i][:n]:
			case <-s.ctx.Done():
				return
			case <-afterFailure(err):
				gone(errGone)
			}
			if err != nil {
				return
			}
		}
	}(s.conn)
	return in
}

// afterFailure returns a channel that never receives unless there is an error.
func afterFailure(err error) <-chan time.Time {
	if err == nil {
		return nil
	}
	return time.After(farewellTime)
}

// Read implements io.Reader. It never reads past the end of a message.
func (in *inboundReader) Read(p []byte) (int, error) {
	if len(in.unread) == 0 && in.bodyBytes <= 0 {
		if err := in.beginMessage(); err != nil {
			return 0, err
		}
	}
	if len(in.unread) > 0 {
		n := copy(p, in.unread)
		in.unread = in.unread[n:]
		return n, nil
	}

	n, err := in.readChunk(p[:min(len(p), in.bodyBytes)])
	in.bodyBytes -= n
	if !in.due.IsZero() {
		in.due = in.due.Add(time.Duration(n) * time.Second / minBytesPerSecond)
	}
	return n, err
}

// beginMessage releases the memory of the last message, reads the next header, and waits for memory if that
// message is large.
func (in *inboundReader) beginMessage() error {
	s := in.session
	limits := &s.server.limits
	limits.messages.release(s.messageBytes)
	s.messageBytes = 0
	in.due = time.Time{}

	for got := 0; got < len(in.header); {
		n, err := in.readChunk(in.header[got:])
		if err != nil {
			return err
		}
		got += n
	}
	in.unread = in.header[:]
	in.bodyBytes = int(int32(binary.BigEndian.Uint32(in.header[1:]))) - 4
	if in.bodyBytes <= freeMessageBytes || in.bodyBytes > maxMessageBytes { // the reader refuses the latter
		return nil
	}

	if err := limits.messages.acquire(s.ctx, in.bodyBytes, limits.wait); err != nil {
		return err
	}
	s.messageBytes = in.bodyBytes
	in.due = time.Now().Add(limits.stall)
	return nil
}

// readChunk returns bytes that have arrived, and waits if there are none.
func (in *inboundReader) readChunk(p []byte) (int, error) {
	s := in.session
	var impatient, stalled <-chan time.Time
	patience := s.server.opts.Patience
	if len(in.rest) == 0 && s.hasOpenTransaction() {
		own := s.settings.duration("idle_in_transaction_session_timeout")
		if own > 0 && s.block.tx != nil {
			patience = min(patience, own)
		}
		impatient = time.After(patience)
	}
	if len(in.rest) == 0 && !in.due.IsZero() {
		stalled = time.After(time.Until(in.due))
	}

	for len(in.rest) == 0 {
		var open bool
		select {
		case in.rest, open = <-in.chunks:
			if !open && s.ctx.Err() == nil {
				return 0, io.EOF
			}
		case <-s.ctx.Done():
			return 0, context.Cause(s.ctx)
		case <-stalled:
			return 0, errorf(codeProtocol, "send smaller statements", "a large message is arriving at less than %d KiB a second",
				minBytesPerSecond>>10)
		case <-impatient:
			return 0, errorf(codeIdle, "end transactions with COMMIT or ROLLBACK", "the transaction has been idle for %v", patience)
		}
	}

	n := copy(p, in.rest)
	in.rest = in.rest[n:]
	return n, nil
}
