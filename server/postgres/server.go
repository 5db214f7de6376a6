package postgres

import (
	"cmp"
	"context"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/problem"
	"aergo/server/postgres/database"
	"aergo/server/postgres/locks"
)

// Anybody is the user name that needs no password.
const Anybody = "anybody"

// ErrPassword is returned by Options.Connect for a wrong password.
var ErrPassword = errors.New("wrong password")

// Login holds a client's login request.
type Login struct {
	Password string // empty for Anybody
	Database string
	End      func(why error) // closes the connection at any time, and sends why to the client
}

// Options configure a Server.
type Options struct {
	// Connect returns the database that a client may use. The error wraps ErrPassword, or
	// repo.ErrNoRepository for a database that does not exist or is hidden from the client.
	Connect func(ctx context.Context, login Login) (*database.Database, error)
	TLS     *tls.Config
	Clear   bool // allow passwords without TLS from other machines
	// Connections is the maximum number of clients that are logged in. If Shared is set, one user gets at
	// most half of that number. In addition, up to Connections logins may be in progress from one machine,
	// and twice as many in total.
	Connections int
	Shared      bool // there are several users
	// Patience is how long a client may leave a transaction idle, or an answer unread. Zero means ten
	// minutes.
	Patience time.Duration
	// Report is called for each login and statement. It may be nil.
	Report func(Report)
}

// Values of Report.Verb for reports that are not about a statement.
const (
	VerbConnect = "CONNECT"
	VerbBug     = "BUG"
)

// Report is the outcome of a login or a statement.
type Report struct {
	Client, User, Database string
	Password               string // a secret, which must not be logged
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

	submissions atomic.Uint32 // numbers them as owners of locks

	commits commitCount

	scratch *scratchDatabases // nil if clients cannot create databases

	mu            sync.Mutex
	sessions      map[uint32]*session // logged-in sessions, by the ID that clients see as a process ID
	lastID        uint32
	pendingLogins map[string]int // number of logins in progress, by client host
}

// NewServer returns a server. Call Serve to start it.
func NewServer(opts Options) *Server {
	opts.Patience = cmp.Or(opts.Patience, 10*time.Minute)
	if opts.Report == nil {
		opts.Report = func(Report) {}
	}
	return &Server{opts: opts, limits: newMemoryLimits(), sessions: map[uint32]*session{}, pendingLogins: map[string]int{}}
}

// acceptPause is the delay after a failed Accept, such as for lack of file descriptors.
const acceptPause = 100 * time.Millisecond

// Serve serves connections until ctx is done. Then it closes the listener, rolls back open transactions, and
// waits for all connections to end.
func (v *Server) Serve(ctx context.Context, l net.Listener) {
	connCtx, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	if v.scratch != nil {
		defer v.scratch.dropAll()
	}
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
			_ = backoff.Sleep(ctx, acceptPause) // the end of ctx closes the listener
		case v.beginLogin(conn):
			running.Go(func() { v.serve(connCtx, conn) })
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

// beginLogin counts a connection as logging in. It returns false if too many logins are in progress.
func (v *Server) beginLogin(conn net.Conn) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	host, all := hostOf(conn), 0
	for _, n := range v.pendingLogins {
		all += n
	}
	if all >= 2*v.opts.Connections || v.pendingLogins[host] >= v.opts.Connections {
		return false
	}
	v.pendingLogins[host]++
	return true
}

// endLogin removes a connection from the number of logins in progress, to which beginLogin added it.
func (v *Server) endLogin(conn net.Conn) {
	v.mu.Lock()
	defer v.mu.Unlock()
	host := hostOf(conn)
	v.pendingLogins[host]--
	if v.pendingLogins[host] == 0 {
		delete(v.pendingLogins, host)
	}
}

// maxSessionID is the highest ID of a session, which clients treat as a positive int32.
const maxSessionID = 1<<31 - 1

// register assigns an ID to a session, and adds it to the server. It fails if the limit on connections is
// reached.
func (v *Server) register(s *session) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	userSessions := 0
	for _, other := range v.sessions {
		if other.db.User == s.db.User {
			userSessions++
		}
	}
	if len(v.sessions) >= v.opts.Connections || v.opts.Shared && userSessions >= max(v.opts.Connections/2, 1) {
		return errorf(codeTooManyConnections, "close some connections, or shrink the client's connection pool", "there are too many connections")
	}

	for s.id == 0 || v.sessions[s.id] != nil {
		v.lastID = v.lastID%maxSessionID + 1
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

// cancel interrupts the session with the given ID, if secret matches its cancel key.
func (v *Server) cancel(id uint32, secret []byte) {
	v.mu.Lock()
	s := v.sessions[id]
	v.mu.Unlock()
	if s != nil && subtle.ConstantTimeCompare(secret, s.secret[:]) == 1 {
		s.interrupt()
	}
}

// WriteLog returns the log that all connections share.
func (v *Server) WriteLog() *database.WriteLog { return &v.writes }
