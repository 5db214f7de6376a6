package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

const (
	loginTimeout     = 10 * time.Second
	maxPasswordBytes = 1 << 10
)

// serve serves a connection, and closes it. beginLogin must already have counted the connection as a login in
// progress.
func (v *Server) serve(ctx context.Context, conn net.Conn) {
	ctx, end := context.WithCancelCause(ctx)
	s := newSession(ctx, v, conn)
	defer func() {
		if bug := recover(); bug != nil {
			err := fmt.Errorf("%w: %v\n%s", errBug, bug, debug.Stack())
			s.report(VerbBug, time.Now(), err)
			s.abort(err)
		}
		end(nil)
		_ = s.conn.Close()
	}()
	// End a blocked read, and give a write a short deadline, so that the client can still be sent the reason
	// for closing.
	defer context.AfterFunc(ctx, func() {
		_ = conn.SetReadDeadline(time.Now())
		_ = conn.SetWriteDeadline(time.Now().Add(closeGracePeriod))
	})()
	defer v.unregister(s)

	began := time.Now()
	err := s.logIn(end)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return // a cancel request, or psql disconnecting to prompt for the password
	}
	s.report(VerbConnect, began, err)
	if err == nil {
		defer s.close()
		err = s.serveMessages(end)
	}
	if err != nil {
		s.abort(err)
	}
}

// logIn runs the startup and authentication phase of the protocol.
func (s *session) logIn(end context.CancelCauseFunc) error {
	defer s.server.endLogin(s.conn)
	if err := s.conn.SetReadDeadline(time.Now().Add(loginTimeout)); err != nil {
		return err
	}
	hello, err := s.readStartup()
	if err != nil {
		return err
	}

	s.loginName = hello.Parameters["user"]
	s.dbName = cmp.Or(hello.Parameters["database"], s.loginName)
	if hello.Parameters["user"] != Anybody {
		if s.password, err = s.askPassword(); err != nil {
			return err
		}
	}
	if s.db, err = s.server.opts.Connect(s.ctx, Login{Database: s.dbName, Password: s.password, End: end}); err != nil {
		return err
	}
	s.db.Log, s.db.LocksOf = &s.server.writes, s.server.RowLocks
	s.db.CallerLocks = s.server.rowLocksFor(s.db.Repository, s)
	s.db.Reserve = s.reserveQuery
	_, _ = rand.Read(s.secret[:]) // rand.Read never fails
	if err := s.server.register(s); err != nil {
		return err
	}

	s.send(&pgproto3.AuthenticationOk{})
	if err := s.settings.start(hello.Parameters, s.db.User); err != nil {
		return err
	}
	if err := s.updateReadOnly(); err != nil {
		return err
	}
	s.catalog = s.newCatalog()
	s.send(&pgproto3.BackendKeyData{ProcessID: s.id, SecretKey: s.secret[:]})
	return s.conn.SetReadDeadline(time.Time{})
}

// readStartup handles requests for encryption, switching to TLS if the client asks for it, and returns the
// startup message.
func (s *session) readStartup() (*pgproto3.StartupMessage, error) {
	for range 3 { // at most one request each for GSS and TLS comes first
		// Use a new reader, to discard any plaintext that followed a request for TLS.
		s.in = pgproto3.NewBackend(s.conn, nil)
		msg, err := s.in.ReceiveStartupMessage()
		if err != nil {
			return nil, protocolViolation(err)
		}

		switch msg := msg.(type) {
		case *pgproto3.StartupMessage:
			s.negotiate(msg)
			return msg, nil
		case *pgproto3.CancelRequest:
			s.server.cancel(msg.ProcessID, msg.SecretKey)
			return nil, io.EOF
		}

		_, wantsTLS := msg.(*pgproto3.SSLRequest)
		if !wantsTLS || s.server.opts.TLS == nil || s.hasTLS() {
			s.out = append(s.out, 'N')
			err = s.flush()
		} else {
			s.out = append(s.out, 'S')
			err = s.flush()
			s.conn = tls.Server(s.conn, s.server.opts.TLS)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, protocolViolation(errors.New("the client has not sent a startup message"))
}

func (s *session) hasTLS() bool {
	_, ok := s.conn.(*tls.Conn)
	return ok
}

// negotiate answers a client that asks for a protocol version or options beyond 3.0 with the version that the
// server supports.
func (s *session) negotiate(hello *pgproto3.StartupMessage) {
	var unknown []string
	for _, name := range slices.Sorted(maps.Keys(hello.Parameters)) {
		if strings.HasPrefix(name, "_pq_.") {
			unknown = append(unknown, name)
			delete(hello.Parameters, name)
		}
	}
	if unknown != nil || hello.ProtocolVersion != pgproto3.ProtocolVersion30 {
		// Despite its name, NewestMinorProtocol holds the whole version number, as Postgres sends it.
		s.send(&pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: unknown})
	}
}

// askPassword asks for the password in clear text: the daemon keeps only hashes of tokens, which SCRAM cannot
// use.
func (s *session) askPassword() (string, error) {
	from, _ := s.conn.RemoteAddr().(*net.TCPAddr)
	if isLoopback := from != nil && from.IP.IsLoopback(); !isLoopback && !s.hasTLS() && !s.server.opts.Clear {
		return "", errorf(codeNoEntry, "connect with sslmode=require", "a token must not be sent over the network without TLS")
	}

	s.send(&pgproto3.AuthenticationCleartextPassword{})
	if err := s.flush(); err != nil {
		return "", err
	}
	s.in.SetMaxBodyLen(maxPasswordBytes)
	msg, err := s.in.Receive()
	if err != nil {
		return "", protocolViolation(err)
	}
	if given, ok := msg.(*pgproto3.PasswordMessage); ok && given.Password != "" {
		return given.Password, nil
	}
	return "", ErrPassword
}
