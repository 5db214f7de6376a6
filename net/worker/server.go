package worker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"aergo/contract/vm"
	"aergo/internal/backoff"
	"aergo/internal/codec"
	"aergo/ops/columnar"
	"aergo/repo/editions"
)

// ServerOptions configure a Server.
type ServerOptions struct {
	Secret     Secret
	Version    string // the program's version
	CacheBytes int64
	Log        *slog.Logger
}

// Server is a worker: it runs the jobs of any number of daemons.
type Server struct {
	opts     ServerOptions
	cache    *cache
	runtimes [editions.Latest + 1]*vm.Runtime // by edition, caching compiled contracts; nil for edition 0
}

// NewServer returns a server with an empty cache.
func NewServer(opts ServerOptions) *Server {
	s := &Server{opts: opts, cache: newCache(opts.CacheBytes)}
	for edition := 1; edition < len(s.runtimes); edition++ {
		s.runtimes[edition] = vm.Of(uint64(edition))
	}
	return s
}

// greetingTimeout limits how long an unauthenticated client can hold a connection.
const greetingTimeout = 10 * time.Second

// Serve accepts connections from daemons until ctx ends. It then closes l and all connections, and waits for
// the running jobs to end. The daemons that sent these jobs get no result, and run the jobs elsewhere.
func (s *Server) Serve(ctx context.Context, l net.Listener) {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var conns sync.WaitGroup
	defer conns.Wait()

	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // such as too many open files
			s.opts.Log.Warn("cannot accept a connection", "error", err.Error())
			_ = backoff.Sleep(ctx, time.Second)
			continue
		}
		conns.Go(func() {
			defer func() { _ = conn.Close() }()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			s.serveDaemon(conn)
		})
	}
}

func (s *Server) serveDaemon(conn net.Conn) {
	w := &wire{Conn: tls.Server(conn, s.opts.Secret.tls), timeout: greetingTimeout}
	err := w.SetDeadline(w.deadline()) // the handshake also writes
	if err == nil {
		err = w.greet(s.opts.Version, false)
	}
	if err != nil {
		if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) { // health probes connect and hang up
			s.opts.Log.Warn("refused a connection", "from", conn.RemoteAddr().String(), "error", err.Error())
		}
		return
	}

	w.timeout = 0 // TCP's keep-alive ends the connection of a daemon that has vanished
	for err == nil {
		err = s.serveJob(w)
	}
}

// serveJob waits for the daemon to send a piece of work, and runs it. An error ends the connection.
func (s *Server) serveJob(w *wire) error {
	k, body, err := w.receive()
	if err != nil {
		return err
	}

	j := &job{wire: w, cache: s.cache}
	j.report.result, err = s.run(j, k, body)
	if errors.Is(j.ended, errCanceled) {
		return nil
	}
	if j.ended != nil && !errors.Is(j.ended, errTooLarge) {
		return j.ended
	}

	if err == nil {
		if err = w.send(kindDone, codec.Encode(j.report.layout)); !errors.Is(err, errTooLarge) {
			return err
		}
	}
	return w.send(kindFailed, fmt.Appendf(nil, "%.1000s", err))
}

func (s *Server) run(j *job, k kind, body []byte) (result []byte, err error) {
	defer func() {
		if bug := recover(); bug != nil {
			s.opts.Log.Error("bug", "panic", fmt.Sprint(bug), "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", bug)
		}
	}()

	switch k {
	case kindPing:
		return nil, nil
	case kindCall:
		return s.runCall(j, body)
	case kindSummary:
		return columnar.RunSummary(body, j)
	}
	return nil, codec.ErrMalformed
}

var errCanceled = errors.New("the daemon has canceled the job")

// job gives the call or aggregate that a worker is running access to the daemon that sent it, and to the
// worker's cache. It implements columnar.Daemon.
type job struct {
	wire   *wire
	cache  *cache
	report report
	ended  error // the error that ended the exchange with the daemon
}

// Ask sends a question to the daemon, and returns the answer.
func (j *job) Ask(question []byte) ([]byte, error) {
	if j.ended == nil {
		j.ended = j.wire.send(kindAsk, question)
	}
	if j.ended != nil {
		return nil, j.ended
	}

	k, answer, err := j.wire.receive()
	if err == nil && k != kindAnswer {
		err = errCanceled
	}
	j.ended = err
	return answer, err
}

// Cached returns the data that has been stored in the worker's cache under name by a call of Keep.
func (j *job) Cached(name string) ([]byte, bool) {
	e, ok := j.cache.get(name)
	j.count(ok)
	return e.data, ok
}

// Keep caches data that never changes.
func (j *job) Keep(name string, data []byte) { j.cache.put(name, entry{data: data}) }

func (j *job) count(isHit bool) {
	if isHit {
		j.report.hits++
	} else {
		j.report.misses++
	}
}
