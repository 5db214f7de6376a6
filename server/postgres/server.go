package postgres

import (
	"context"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"

	"aergo/internal/problem"
	"aergo/server/postgres/database"
	"aergo/server/postgres/locks"
)

// Anybody is the user name that needs no password.
const Anybody = "anybody"

// ErrPassword is returned by Options.Connect for a wrong password.
var ErrPassword = errors.New("wrong password")

// Login is what a client has sent to log in.
type Login struct {
	Password string // empty for Anybody
	Database string
	End      func(why error) // ends the connection, at any time; the client is told why
}

// Options are what a server gets from outside.
type Options struct {
	// Connect returns the database that a client may use. The error wraps ErrPassword, or
	// repo.ErrNoRepository for a database that does not exist or is hidden from the client.
	Connect func(ctx context.Context, login Login) (*database.Database, error)
	TLS     *tls.Config
	Clear   bool // other machines may do without TLS
	// Connections bounds the clients that are logged in; if Shared, one user gets at most half of them. As
	// many again may be logging in from one machine, and twice as many in total.
	Connections int
	Shared      bool // there are several users
	// Patience is how long a client may leave a transaction idle, or an answer unread: ten minutes if it is
	// 0.
	Patience time.Duration
	// Report is called for each login and statement. It may be nil.
	Report func(Report)
}

// The verbs of reports that are about no statement.
const (
	VerbConnect = "CONNECT"
	VerbBug     = "BUG"
)

// Report is the outcome of a login or a statement.
type Report struct {
	Client, User, Database string
	Verb                   string // SELECT, COMMIT and so on
	Elapsed                time.Duration
	Code                   string // SQLSTATE; empty without an error
	Err                    error
}

// Server serves the connections of a listener.
type Server struct {
	opts   Options
	writes database.WriteLog
	locks  locks.Manager
	limits memoryLimits

	mu       sync.Mutex
	sessions map[uint32]*session // that have logged in, by the numbers that clients take for process ids
	lastID   uint32
	arriving map[string]int // how many are logging in, by their machines
}

// NewServer returns a server that does nothing yet.
func NewServer(opts Options) *Server {
	if opts.Patience == 0 {
		opts.Patience = 10 * time.Minute
	}
	if opts.Report == nil {
		opts.Report = func(Report) {}
	}
	return &Server{opts: opts, limits: newMemoryLimits(), sessions: map[uint32]*session{}, arriving: map[string]int{}}
}

// acceptPause follows a failure to accept, such as for want of file descriptors.
const acceptPause = 100 * time.Millisecond

// Serve answers until ctx ends. Then it closes the listener, takes back open transactions, and waits for all
// connections to end.
func (v *Server) Serve(ctx context.Context, l net.Listener) {
	within, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	defer running.Wait()
	defer stop(problem.ErrStopping)
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()

	for {
		conn, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			v.opts.Report(Report{Verb: VerbConnect, Code: codeResources, Err: err})
			select {
			case <-ctx.Done():
			case <-time.After(acceptPause):
			}
		case v.beginLogin(conn):
			running.Go(func() { v.serve(within, conn) })
		default:
			_ = conn.Close()
		}
	}
}

// Connections returns how many clients are logged in.
func (v *Server) Connections() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.sessions)
}

// hostOf returns the machine that a connection comes from.
func hostOf(conn net.Conn) string {
	host, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	return host
}

// beginLogin counts a connection as logging in, unless too many are.
func (v *Server) beginLogin(conn net.Conn) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	host, all := hostOf(conn), 0
	for _, n := range v.arriving {
		all += n
	}
	if all >= 2*v.opts.Connections || v.arriving[host] >= v.opts.Connections {
		return false
	}
	v.arriving[host]++
	return true
}

// endLogin ends what beginLogin has begun.
func (v *Server) endLogin(conn net.Conn) {
	v.mu.Lock()
	defer v.mu.Unlock()
	host := hostOf(conn)
	if v.arriving[host]--; v.arriving[host] == 0 {
		delete(v.arriving, host)
	}
}

// register gives a session its number, unless the limit on sessions is reached.
func (v *Server) register(s *session) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	own := 0
	for _, other := range v.sessions {
		if other.db.User == s.db.User {
			own++
		}
	}
	if len(v.sessions) >= v.opts.Connections || v.opts.Shared && own >= max(v.opts.Connections/2, 1) {
		return errorf(codeTooManyConnections, "close some connections, or shrink the client's connection pool", "there are too many connections")
	}

	const mostID = 1<<31 - 1 // clients take it for a positive integer
	for s.id == 0 || v.sessions[s.id] != nil {
		v.lastID = v.lastID%mostID + 1
		s.id = v.lastID
	}
	v.sessions[s.id] = s
	return nil
}

func (v *Server) unregister(s *session) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.sessions, s.id)
}

// cancel interrupts a session, if the secret is right.
func (v *Server) cancel(id uint32, secret []byte) {
	v.mu.Lock()
	s := v.sessions[id]
	v.mu.Unlock()
	if s != nil && subtle.ConstantTimeCompare(secret, s.secret[:]) == 1 {
		s.interrupt()
	}
}
