package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"reflect"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/repo"
)

const (
	// maxMessageBytes limits one client message, such as a script or the values of parameters.
	maxMessageBytes = repo.MaxQueryBytes
	// bufferBytes is the amount of output that is buffered before it is sent.
	bufferBytes      = 32 << 10
	closeGracePeriod = time.Second
)

// errGone means that the client has disconnected.
var errGone = errors.New("the client has disconnected")

// send appends a message to the output buffer.
func (s *session) send(msg pgproto3.BackendMessage) {
	out, err := msg.Encode(s.out)
	if err != nil {
		s.writeErr = errors.Join(s.writeErr, err)
		return
	}
	s.out = out
}

// flush writes the output buffer to the connection. After a write error, it discards all further output.
func (s *session) flush() error {
	s.held = nil
	if s.writeErr == nil && len(s.out) > 0 {
		s.writeErr = s.conn.SetWriteDeadline(time.Now().Add(s.server.opts.Patience))
		if s.ctx.Err() != nil {
			s.writeErr = s.conn.SetWriteDeadline(time.Now().Add(closeGracePeriod))
		}
		if s.writeErr == nil {
			_, s.writeErr = s.conn.Write(s.out)
		}
	}

	s.out = s.out[:0]
	if cap(s.out) > 4*bufferBytes {
		s.out = nil
	}
	return s.writeErr
}

// flushIfFull flushes the output buffer if it has reached bufferBytes. The exception is an answer that is
// being held back because its statement may have to run again: that answer stays in the buffer if keepHeld
// allows it.
func (s *session) flushIfFull() error {
	if len(s.out) < bufferBytes {
		return nil
	}
	if ok, err := s.keepHeld(); ok || err != nil {
		return err
	}
	return s.flush()
}

// receive returns the next message, which is valid until the following call. A failure ends the connection.
func (s *session) receive() (pgproto3.FrontendMessage, error) {
	if s.received != nil { // or pgproto3 retains the last message of each kind, up to 16 MiB
		reflect.ValueOf(s.received).Elem().SetZero()
	}
	msg, err := s.in.Receive()
	if err != nil {
		s.readErr = protocolViolation(err)
	}
	s.received = msg
	return msg, s.readErr
}

// inboundReader reads a session's connection. It tracks message boundaries: pgproto3 allocates a message as
// soon as it knows the length, so the header of a large message is held back until the server has memory for
// it.
//
// The session reads for itself, since a second goroutine would cost as much as a small query. If it stays
// away for watchDelay, a timer begins the next read, to cancel a query whose client has disconnected.
type inboundReader struct {
	session *session
	watch   *time.Timer
	ahead   chan chunk // gets the result of the read that watch has begun

	buffer [16 << 10]byte
	chunk  // what is left of the last read

	header       [5]byte   // kind and length of the current message
	unreadHeader []byte    // the part of header that Read has not returned yet
	bodyBytes    int       // unread bytes of the current message's body
	deadline     time.Time // for the next bytes of a large message; zero otherwise
}

// A chunk is the result of one read.
type chunk struct {
	rest []byte
	err  error
}

const watchDelay = 200 * time.Millisecond

// newInboundReader returns a reader that calls cancel shortly after the connection has ended, so that quick
// statements that the client sent before disconnecting still run.
func (s *session) newInboundReader(cancel context.CancelCauseFunc) *inboundReader {
	in, conn := &inboundReader{session: s, ahead: make(chan chunk)}, s.conn
	in.watch = time.AfterFunc(watchDelay, func() {
		buffer := make([]byte, len(in.buffer)) // the session may still be using its own
		n, err := conn.Read(buffer)
		select {
		case in.ahead <- chunk{buffer[:n], err}:
		case <-s.ctx.Done(): // nobody reads any more
		case <-afterFailure(err):
			cancel(errGone)
		}
	})
	return in
}

// afterFailure returns a channel that fires after closeGracePeriod if err is not nil, and never otherwise.
func afterFailure(err error) <-chan time.Time {
	if err == nil {
		return nil
	}
	return time.After(closeGracePeriod)
}

// Read implements io.Reader. It never reads past the end of a message.
func (in *inboundReader) Read(p []byte) (int, error) {
	if len(in.unreadHeader) == 0 && in.bodyBytes <= 0 {
		if err := in.beginMessage(); err != nil {
			return 0, err
		}
	}
	if len(in.unreadHeader) > 0 {
		n := copy(p, in.unreadHeader)
		in.unreadHeader = in.unreadHeader[n:]
		return n, nil
	}

	n, err := in.readChunk(p[:min(len(p), in.bodyBytes)])
	in.bodyBytes -= n
	if !in.deadline.IsZero() {
		in.deadline = in.deadline.Add(time.Duration(n) * time.Second / minBytesPerSecond)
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
	in.deadline = time.Time{}

	for got := 0; got < len(in.header); {
		n, err := in.readChunk(in.header[got:])
		if err != nil {
			return err
		}
		got += n
	}
	in.unreadHeader = in.header[:]
	in.bodyBytes = int(int32(binary.BigEndian.Uint32(in.header[1:]))) - 4
	if in.bodyBytes <= freeMessageBytes || in.bodyBytes > maxMessageBytes { // pgproto3 refuses oversized messages
		return nil
	}

	if err := limits.messages.acquire(s.ctx, in.bodyBytes, limits.wait); err != nil {
		return err
	}
	s.messageBytes = in.bodyBytes
	in.deadline = time.Now().Add(limits.stall)
	return nil
}

// readChunk returns bytes that have arrived, and waits if there are none.
func (in *inboundReader) readChunk(p []byte) (int, error) {
	for len(in.rest) == 0 {
		if in.err != nil {
			return 0, in.err
		}
		in.fill()
	}
	n := copy(p, in.rest)
	in.rest = in.rest[n:]
	return n, nil
}

// fill waits for the next chunk.
func (in *inboundReader) fill() {
	s := in.session
	until, patience := in.deadline, s.server.opts.Patience
	if s.hasOpenTransaction() {
		if timeout := s.settings.duration("idle_in_transaction_session_timeout"); timeout > 0 && s.block.tx != nil {
			patience = min(patience, timeout)
		}
		if idle := time.Now().Add(patience); until.IsZero() || idle.Before(until) {
			until = idle
		}
	}

	in.chunk = in.readUntil(until)
	switch {
	case s.ctx.Err() != nil:
		in.chunk = chunk{err: context.Cause(s.ctx)}
	case in.err == nil:
		in.watch.Reset(watchDelay)
	case !errors.Is(in.err, os.ErrDeadlineExceeded):
		in.err = io.EOF
	case until.Equal(in.deadline):
		in.err = errorf(codeProtocol, "send smaller statements", "a large message is arriving at less than %d KiB a second",
			minBytesPerSecond>>10)
	default:
		in.err = errorf(codeIdle, "end transactions with COMMIT or ROLLBACK", "the transaction has been idle for %v", patience)
	}
}

// readUntil reads once. The end of the session's context ends the read by a deadline; see Server.serve.
func (in *inboundReader) readUntil(deadline time.Time) chunk {
	s := in.session
	isReading := !in.watch.Stop()
	if !deadline.IsZero() {
		_ = s.conn.SetReadDeadline(deadline) // fails only if the read will
		defer func() { _ = s.conn.SetReadDeadline(time.Time{}) }()
	}
	if err := s.ctx.Err(); err != nil { // its deadline may have been replaced
		return chunk{err: err}
	}
	if !isReading {
		n, err := s.conn.Read(in.buffer[:])
		return chunk{in.buffer[:n], err}
	}
	select {
	case got := <-in.ahead:
		return got
	case <-s.ctx.Done():
		return chunk{err: s.ctx.Err()}
	}
}
