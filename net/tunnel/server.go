package tunnel

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Handler serves a stream that the holder of a key has opened. ctx ends when the server closes.
type Handler func(ctx context.Context, from key.Public, stream *Stream)

// ServerOptions configure a Server.
type ServerOptions struct {
	// Handlers serve streams, by the names of their protocols.
	Handlers map[string]Handler
	// Token returns the key that a token represents, or an error that wraps ErrToken. It is called again
	// periodically while the stream is open. If Token is nil, all tokens are rejected.
	Token func(ctx context.Context, token string) (key.Public, error)
	// MaxStreams limits the number of open streams; 0 means 512. Each buffers up to 4 MiB.
	MaxStreams int
}

const (
	// abandonedAfter is how long a stream outlives its last request. A live client always has a request in
	// progress.
	abandonedAfter = 2 * time.Minute
	// tokenCheckEvery is the interval at which a stream's token is checked again, and so how long a revoked
	// token may still work.
	tokenCheckEvery = time.Second
)

var (
	errAbandoned = problem.Explain(errors.New("the client stopped sending requests"),
		"the daemon closed a client's connection", "the client can run its command again")
	errDisplaced = problem.Explain(errors.New("the client did not authenticate, and other clients are waiting"),
		"the daemon closed a client's connection", "the client can run its command again")
	errStopping = hint.With(errors.New("the server is stopping"), "try again once the daemon is running")
)

// Server is the other end of clients' streams. It is safe for concurrent use.
type Server struct {
	opts  ServerOptions
	inner func() (*tls.Config, error)

	life    context.Context
	stop    context.CancelFunc
	serving sync.WaitGroup

	mu       sync.Mutex
	sessions map[streamID]*session
}

// session is the server's state for one stream. Server.mu guards the fields after idle.
type session struct {
	*conn
	id     streamID
	opened time.Time
	idle   *time.Timer

	greeted bool
	token   string
	checked time.Time // when the token was last checked
}

// NewServer returns a server, which the caller closes.
func NewServer(opts ServerOptions) *Server {
	opts.MaxStreams = cmp.Or(opts.MaxStreams, 512)
	if opts.Token == nil {
		opts.Token = func(context.Context, string) (key.Public, error) { return key.Public{}, ErrToken }
	}

	s := &Server{opts: opts, inner: sync.OnceValues(innerServer), sessions: map[streamID]*session{}}
	s.life, s.stop = context.WithCancel(context.Background())
	return s
}

// Close ends all streams, and waits for their handlers.
func (s *Server) Close() {
	s.mu.Lock()
	s.stop()
	for _, ses := range s.sessions {
		s.endLocked(ses, errStopping)
	}
	s.mu.Unlock()
	s.serving.Wait()
}

// Answer serves r if it is a tunnel request, and reports whether it was. It may block for up to 20 seconds.
func (s *Server) Answer(w http.ResponseWriter, r *http.Request) bool {
	path, ok := strings.CutSuffix(r.URL.Path, pathSuffix)
	if !ok || r.Method != http.MethodPost {
		return false
	}
	if r.Header.Get("Content-Type") != mediaType { // browsers cannot send this type across sites
		http.Error(w, "this address accepts only "+mediaType, http.StatusUnsupportedMediaType)
		return true
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, int64(requestBytes+maxSendBytes)))
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		http.Error(w, "the request is too large", http.StatusRequestEntityTooLarge)
		return true
	}
	req, data, ok := parseRequest(body)
	if err != nil || !ok {
		http.Error(w, "this is not a tunnel request", http.StatusBadRequest)
		return true
	}

	ctx, cancel := context.WithTimeout(r.Context(), min(req.hold, maxHold))
	defer cancel()
	var outcome state
	if req.verb == verbOpen {
		outcome, data = s.open(repositoryAt(path))
	} else {
		outcome, data = s.serveStreamRequest(ctx, req, data)
	}

	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Cache-Control", "no-store, no-transform")
	w.Header().Set("Content-Length", strconv.Itoa(1+len(data)))
	_, _ = w.Write([]byte{byte(outcome)}) // a client that misses the answer asks again
	_, _ = w.Write(data)
	return true
}

// repositoryAt returns the repository name in a URL path, which is /NAME or, as for web pages, /r/NAME.
func repositoryAt(path string) string {
	if name, ok := strings.CutPrefix(path, "/r/"); ok {
		return name
	}
	return strings.TrimPrefix(path, "/")
}

// open creates a stream, and returns its ID.
func (s *Server) open(repository string) (state, []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.life.Err() != nil || len(s.sessions) >= s.opts.MaxStreams && !s.evictUngreeted() {
		return stateLater, nil
	}

	ses := &session{conn: new(conn), opened: time.Now()}
	_, _ = rand.Read(ses.id[:]) // rand.Read never fails
	ses.idle = time.AfterFunc(abandonedAfter, func() { s.end(ses, errAbandoned) })
	s.sessions[ses.id] = ses
	s.serving.Go(func() { s.serve(ses, repository) })
	return stateDone, ses.id[:]
}

// evictUngreeted ends the oldest stream whose client has not authenticated, and reports whether there was
// one. Unauthenticated requests therefore cannot lock other clients out.
func (s *Server) evictUngreeted() bool {
	var oldest *session
	for _, ses := range s.sessions {
		if !ses.greeted && (oldest == nil || ses.opened.Before(oldest.opened)) {
			oldest = ses
		}
	}
	if oldest != nil {
		s.endLocked(oldest, errDisplaced)
	}
	return oldest != nil
}

func (s *Server) end(ses *session, cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(ses, cause)
}

// endLocked is end for a caller that holds the lock.
func (s *Server) endLocked(ses *session, cause error) {
	delete(s.sessions, ses.id)
	ses.idle.Stop()
	ses.end(cause)
}

// serveStreamRequest answers a send, receive or end request. It blocks at most until ctx is done.
func (s *Server) serveStreamRequest(ctx context.Context, req request, data []byte) (state, []byte) {
	ses := s.find(ctx, req.stream)
	if ses == nil {
		return stateGone, nil
	}

	var out []byte
	var err error
	switch req.verb {
	case verbSend:
		err = ses.put(ctx, req.offset, data)
	case verbReceive:
		out, err = ses.take(ctx, req.offset, maxBufferBytes)
	default:
		s.end(ses, io.ErrUnexpectedEOF) // a clean end has already been signalled inside the stream
	}

	switch {
	case err == nil:
		return stateDone, out
	case errors.Is(err, io.EOF):
		return stateEnded, nil
	case errors.Is(err, errOffset):
		return stateGone, nil
	}
	return stateLater, nil
}

// find returns the session of a stream, or nil if there is none or its token is no longer valid.
func (s *Server) find(ctx context.Context, id streamID) *session {
	s.mu.Lock()
	ses, token := s.sessions[id], ""
	if ses != nil {
		ses.idle.Reset(abandonedAfter)
		if time.Since(ses.checked) >= tokenCheckEvery {
			token, ses.checked = ses.token, time.Now()
		}
	}
	s.mu.Unlock()

	if token == "" {
		return ses
	}
	if _, err := s.opts.Token(context.WithoutCancel(ctx), token); err != nil {
		s.end(ses, err)
		return nil
	}
	return ses
}

// serve authenticates the client of a stream, and passes the stream to the handler of its protocol.
func (s *Server) serve(ses *session, repository string) {
	config, err := s.inner()
	if err != nil {
		s.end(ses, err)
		return
	}
	stream := &Stream{Conn: tls.Server(ses.conn, config), Repository: repository, raw: ses.conn}
	stream.release = func(orderly bool) {
		if !orderly { // otherwise the client has yet to fetch the last bytes
			s.end(ses, io.ErrClosedPipe)
		}
	}
	defer func() { _ = stream.Close() }()

	var hello greeting
	_ = stream.SetDeadline(time.Now().Add(greetingWait)) // conn.SetDeadline never fails
	if err := stream.readMessage(&hello); err != nil {
		s.end(ses, err)
		return
	}
	from, refusal := s.identify(stream, hello)
	if refusal == "" {
		s.mu.Lock()
		ses.greeted, ses.token, ses.checked = true, hello.Token, time.Now()
		s.mu.Unlock()
	}
	if err := stream.writeMessage(reply{Refusal: refusal, Repository: repository}); err != nil || refusal != "" {
		return
	}

	_ = stream.SetDeadline(time.Time{})
	s.opts.Handlers[hello.Protocol](s.life, from, stream)
}

// identify returns the public key that a client's [greeting] authenticates, by a token or a signature. If the
// greeting is refused, it returns the reason instead.
func (s *Server) identify(stream *Stream, hello greeting) (from key.Public, refusal string) {
	if s.opts.Handlers[hello.Protocol] == nil {
		return key.Public{}, refusedProtocol
	}

	if hello.Token != "" {
		from, err := s.opts.Token(s.life, hello.Token)
		switch {
		case errors.Is(err, ErrToken):
			return key.Public{}, refusedToken
		case err != nil:
			return key.Public{}, refusedInternal
		}
		return from, ""
	}

	from, badKey := key.ParsePublic(hello.Key)
	signature, badSignature := key.SignatureFromBytes(hello.Signature)
	binding, err := stream.Binding()
	if cmp.Or(badKey, badSignature, err) != nil || key.Verify(from, domain, object.Hash{}, binding, signature) != nil {
		return key.Public{}, refusedSignature
	}
	return from, ""
}
