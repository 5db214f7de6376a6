package ethereum

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"net/netip"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"

	"aergo/contract/evm/ipc"
	"aergo/internal/problem"
	"aergo/internal/wake"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/server/ethereum/jsonrpc"
	"aergo/server/ethereum/receipts"
	"aergo/server/gateway"
)

// Options configure a Server.
type Options struct {
	// UseAs runs fn with a repository that signs with the key of the client who. It works like
	// service.Host.UseAs.
	UseAs func(ctx context.Context, who object.Identity, repository, operation string, fn func(*repo.Repo) error) error
	// Repositories opens the repositories. Changes on development branches are signed with the identity that
	// these repositories were opened with.
	Repositories gateway.Repositories
	Access       gateway.Access
	// Hosts, Origins and Proxies are as in gateway.Options.
	Hosts   []string
	Origins gateway.Origins
	Proxies []netip.Prefix
	// Development names the repository on whose development branches any client may do anything, without a
	// token; empty for none.
	Development string
	// Index is the folder of the index of receipts.
	Index string
	// Cipher, if not nil, encrypts the index of receipts.
	Cipher *crypt.Cipher
	// Program is the program's name and version.
	Program string
	Log     *slog.Logger
}

// Limits for clients.
const (
	timeout = 30 * time.Second // for one message, which may be a batch
	// Limits on concurrent requests, in this order: for all anonymous clients together, for each anonymous
	// client, and for all other clients together.
	maxAnonymous, maxPerAnonymous, maxAuthenticated = 64, 16, 1024

	maxWait = 2 * time.Second // for a request's turn
)

// Server is an http.Handler. It is safe for concurrent use.
type Server struct {
	opts    Options
	methods map[string]method
	index   *receipts.Index
	dev     *devState // nil without development branches

	anonymous, authenticated, sockets *gateway.Throttle

	filters filters
	senders [64]sync.Mutex                // held while submitting; indexed by the address's first byte
	nonces  [maxAuthenticated]wake.Signal // see nonceSignal
	waiting atomic.Int64                  // number of transactions waiting for their nonce
	changes wake.Signal                   // raised when a branch changes

	ctx     context.Context // ends when the server is closed
	cancel  context.CancelFunc
	serving sync.RWMutex // held for reading by each request
}

// New returns a server, and creates the development branch if opts asks for one. The caller must close the
// server.
func New(ctx context.Context, opts Options) (*Server, error) {
	if _, err := ipc.Find(); err != nil { // fail now, not at the first request
		return nil, err
	}
	index, err := receipts.Open(opts.Index, opts.Cipher)
	if err != nil {
		return nil, err
	}
	s := &Server{
		opts: opts, methods: methods(), index: index,
		anonymous:     gateway.NewThrottle(maxAnonymous, maxPerAnonymous, maxWait),
		authenticated: gateway.NewThrottle(maxAuthenticated, maxAuthenticated, maxWait),
		sockets:       gateway.NewThrottle(maxSockets, maxSockets/2, maxWait),
	}
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))

	if opts.Development != "" {
		if err := s.createDevBranch(ctx); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// HTTP returns an http.Server that serves s, with timeouts and a limit on headers. The caller supplies the
// listener.
func (s *Server) HTTP() *http.Server {
	return &http.Server{
		Handler: s, MaxHeaderBytes: 16 << 10, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: timeout, WriteTimeout: 3 * timeout,
		IdleTimeout: time.Minute,
	}
}

// Changed notifies the server, and through it the subscribers, that a repository has changed.
func (s *Server) Changed() { s.changes.Raise() }

// Close cancels the open requests and connections, and waits for them. Later requests are refused.
func (s *Server) Close() error {
	s.cancel()
	s.serving.Lock()
	defer s.serving.Unlock()
	return s.index.Close()
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.opts.Origins.Admit(w, r) {
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	r = r.WithContext(ctx)

	var answer []byte
	at, err := s.admit(r)
	switch {
	case err != nil:
		s.opts.Log.Warn("denied", "entrance", "ethereum", "client", gateway.ClientAddress(r, s.opts.Proxies), "identity", at.who.Name,
			"reason", err.Error())
	case websocket.IsWebSocketUpgrade(r):
		if err = s.serveWebSocket(w, r); err == nil {
			return
		}
	default:
		if answer, err = readMessage(w, r); err == nil {
			answer, err = s.answer(r, at, answer, nil)
		}
	}

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if err != nil {
		w.WriteHeader(statusOf(err))
		answer = jsonrpc.Failure(s.toRPCError(ctx, err))
	}
	_, _ = w.Write(answer) // fails only if the client has disconnected
}

// readMessage returns the body of a request. It insists on JSON, which a page cannot send to another site
// without a preflight request.
func readMessage(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		return nil, httpErrorf(http.StatusMethodNotAllowed, "this address serves Ethereum JSON-RPC; use POST or WebSocket")
	}
	if typ, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); typ != "application/json" {
		return nil, httpErrorf(http.StatusUnsupportedMediaType, "the Content-Type must be application/json")
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, jsonrpc.MaxRequestBytes))
	if err != nil {
		return nil, httpErrorf(http.StatusRequestEntityTooLarge,
			"a request must have at most %d bytes, and arrive within %v", jsonrpc.MaxRequestBytes, timeout)
	}
	return body, nil
}

// answer handles a JSON-RPC message that arrived in the request r, or over sock, the WebSocket that r opened.
func (s *Server) answer(r *http.Request, at endpoint, message []byte, sock *socket) (answer []byte, err error) {
	err = s.visitThrottled(r, at, func(v *visit) error {
		v.socket = sock
		answer = jsonrpc.Answer(message, v.handle, "eth_sendRawTransaction")
		return nil
	})
	return answer, err
}

// visitThrottled is like visit, but limits how many requests a client runs at once, and how long the request
// may take.
func (s *Server) visitThrottled(r *http.Request, at endpoint, fn func(*visit) error) error {
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()

	gate := s.authenticated
	if at.isAnonymous() {
		gate = s.anonymous
	}
	leave, err := gate.Enter(ctx, gateway.ClientAddress(r, s.opts.Proxies))
	if err != nil {
		return httpErrorf(http.StatusTooManyRequests, "%v", gateway.ErrBusy)
	}
	defer leave()
	return s.visit(ctx, at, fn)
}

// handle handles one JSON-RPC request. The receiver is a value, so each request works on its own copy of v.
func (v visit) handle(name string, p jsonrpc.Params) (result any, err error) {
	defer func(began time.Time) {
		if bug := recover(); bug != nil {
			err = fmt.Errorf("panic: %v\n%s", bug, debug.Stack())
		}
		v.opts.Log.Info("ethereum", "identity", v.who.Name, "repository", v.repository, "branch", string(v.branch),
			"method", fmt.Sprintf("%.60s", name), "elapsed", time.Since(began), "error", err)
		if err != nil {
			err = v.toRPCError(v.ctx, err)
		}
	}(time.Now())

	v.methodName = name
	m, err := v.findMethod(name)
	if err != nil {
		return nil, err
	}
	return m(&v, p)
}

// codePruned is the code by which Ethereum's nodes refuse history that has expired (EIP-4444).
const codePruned = 4444

// toRPCError converts err to the error that the client gets. The details of internal failures go only to the
// log.
func (s *Server) toRPCError(ctx context.Context, err error) error {
	if own, ok := errors.AsType[*jsonrpc.Error](err); ok {
		return own
	}
	switch {
	case ctx.Err() != nil:
		return jsonrpc.Errorf(jsonrpc.CodeLimit, "the request took more than %v, or the daemon is stopping: try again", timeout)
	case errors.Is(err, receipts.ErrTooMany):
		return jsonrpc.Errorf(jsonrpc.CodeLimit, "%v", err)
	case errors.Is(err, receipts.ErrPruned):
		return jsonrpc.Errorf(codePruned, "%v", err)
	}

	kind := problem.Of(ctx, err)
	switch {
	case kind.Exit == problem.ExitStorage, kind.Exit == problem.ExitIntegrity, kind.Exit == problem.ExitBug:
		s.opts.Log.Error("ethereum", "error", err)
		return errors.New("internal error; see the daemon's log")
	case kind.Hint != "":
		return fmt.Errorf("%w (%s)", err, kind.Hint)
	}
	return err
}
