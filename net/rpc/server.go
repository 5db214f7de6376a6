package rpc

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"aergo/internal/problem"
	"aergo/repo"
)

// Server answers callers of one repository.
type Server struct {
	// Open gives the API of a caller, once for each connection; the server closes it when
	// the caller leaves. The callbacks in tell reach the caller. repo.Repo.As returns such an API, given the
	// result of Caller.Options.
	Open func(ctx context.Context, caller Caller, tell Notes) (repo.API, error)
	// Program is the server's name and version, for display.
	Program string
	// Grace is how long callers may go on when the server is told to stop.
	Grace time.Duration
	// Called, if it is not nil, is invoked after each call. It must not block.
	Called func(caller Caller, verb string, took time.Duration, err error)
	// Callers is how many are served at once, 512 by default. Further ones wait.
	Callers int

	valueBytes int // of the largest value that is sent: maxValueBytes if it is 0
}

// Serve answers callers until ctx ends. Then it closes the listener, lets callers go on for
// as long as Grace says, and returns nil when they have left. It returns early with an error
// if the listener fails.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	// Callers outlive ctx by the grace.
	work, kill := context.WithCancelCause(context.WithoutCancel(ctx))
	defer kill(nil)
	var closed error
	closing := sync.OnceFunc(func() { closed = l.Close() })
	defer context.AfterFunc(ctx, func() {
		closing()
		time.AfterFunc(s.Grace, func() { kill(problem.ErrStopping) })
	})()
	var sessions sync.WaitGroup
	free := make(chan struct{}, cmp.Or(s.Callers, 512))
	for {
		free <- struct{}{}
		conn, err := l.Accept()
		if ours, ok := l.(*listener); err == nil && ok && !Listens(ours) {
			// The repository has moved, and its socket still leads here. Stop, so that callers open it
			// themselves.
			err = errors.Join(net.ErrClosed, conn.Close())
			stop()
		}
		if err != nil {
			stopped := ctx.Err() != nil
			stop()
			closing()
			sessions.Wait()
			if stopped {
				return closed
			}
			return errors.Join(err, closed)
		}
		sessions.Go(func() {
			defer func() { <-free }()
			s.serve(work, conn)
		})
	}
}

// serve answers one caller until it leaves or work ends.
func (s *Server) serve(work context.Context, conn net.Conn) {
	work, cancel := context.WithCancelCause(work)
	defer cancel(nil)
	n := &session{server: s, work: work, out: &sender{conn: conn}, calls: make(chan message, 1)}
	if !n.greet(conn) {
		_ = conn.Close()
		return
	}
	received := make(chan struct{})
	go func() {
		defer close(received)
		n.receive(conn)
		cancel(context.Canceled) // the caller is gone, so nobody would read the answer
	}()
	n.answer()
	_ = conn.Close()
	<-received
	n.close()
}

// sender writes messages, each as a whole.
type sender struct {
	conn net.Conn
	mu   sync.Mutex
	buf  []byte
	err  error // the first one: nothing is written after it
}

// maxKeptBytes is up to which size a buffer is kept for the next message.
const maxKeptBytes = 1 << 20

func (s *sender) send(m message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return s.err
	}
	framed, err := appendMessage(s.buf[:0], m)
	if err != nil {
		return err // of this message alone
	}
	if cap(framed) <= maxKeptBytes {
		s.buf = framed
	}
	_, s.err = s.conn.Write(framed)
	return s.err
}

// sendJSON sends v as a message.
func (s *sender) sendJSON(k kind, call uint32, v any) error {
	payload, err := encode(v)
	if err != nil {
		return err
	}
	return s.send(message{k, call, payload})
}
