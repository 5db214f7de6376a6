package postgres

import (
	"context"
	"errors"
	"io"
	"net"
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
var errGone = errors.New("the client has gone")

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
	return s.flush()
}

// receive returns the next message, which is valid until the one after it. A failure ends the connection.
func (s *session) receive() (pgproto3.FrontendMessage, error) {
	msg, err := s.in.Receive()
	if err != nil {
		s.lost = violation(err)
	}
	return msg, s.lost
}

// inbound reads ahead of a session, so that a query ends when its client has gone.
type inbound struct {
	session *session
	chunks  chan []byte // closed after the last
	rest    []byte
}

// readAhead starts reading. It calls gone shortly after the connection has ended, so that what a client
// sent before leaving still runs if it is quick.
func (s *session) readAhead(gone context.CancelCauseFunc) *inbound {
	in := &inbound{session: s, chunks: make(chan []byte)}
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

// Read implements io.Reader.
func (in *inbound) Read(p []byte) (int, error) {
	s := in.session
	var impatient <-chan time.Time
	if len(in.rest) == 0 && s.block.tx != nil {
		impatient = time.After(s.server.opts.Patience)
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
		case <-impatient:
			return 0, errorf(codeIdle, "end transactions with COMMIT or ROLLBACK", "the transaction has been idle for %v", s.server.opts.Patience)
		}
	}

	n := copy(p, in.rest)
	in.rest = in.rest[n:]
	return n, nil
}
