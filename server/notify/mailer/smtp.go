package mailer

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"net/textproto"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"aergo/internal/hint"
)

// timeout limits the time for connecting, and for sending each message.
const timeout = time.Minute

var (
	// ErrRejected is wrapped if a message is rejected permanently.
	ErrRejected = hint.With(errors.New("the mail server rejected the message"),
		"check the recipient's address, and the daemon's smtp settings with aergo daemon --show-config")
	// ErrClear is wrapped if the server offers no encryption, and Server.Clear is not set.
	ErrClear = hint.With(errors.New("the server does not offer STARTTLS, and the daemon's setting smtp_clear is off"),
		"use an smtps:// address, or turn smtp_clear on if the network is trusted")
)

// Server describes an SMTP server and how to log in to it.
type Server struct {
	URL            string // smtps://HOST[:465] for TLS, smtp://HOST[:587] for STARTTLS
	Clear          bool   // skip STARTTLS for smtp://
	User, Password string
	Roots          *x509.CertPool // nil means the system's root certificates
}

// Check returns an error unless the URL is that of a mail server.
func (s *Server) Check() error {
	_, err := s.address()
	return err
}

func (s *Server) address() (*url.URL, error) {
	u, err := url.Parse(s.URL)
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" || u.Hostname() == "" ||
		strings.TrimSuffix(s.URL, "/") != u.Scheme+"://"+u.Host {
		return nil, errors.New("expected smtp://HOST[:PORT] or smtps://HOST[:PORT]")
	}
	u.Host = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), map[string]string{"smtp": "587", "smtps": "465"}[u.Scheme]))
	return u, nil
}

// Session is a connection to a mail server. It is not safe for concurrent use.
type Session struct {
	conn         net.Conn
	client       *smtp.Client
	stopWatching func() bool // stops closing conn when the context is done
}

// Dial connects and logs in. The connection is closed when ctx is done.
func (s *Server) Dial(ctx context.Context) (*Session, error) {
	u, err := s.address()
	if err != nil {
		return nil, err
	}
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", u.Host)
	if err != nil {
		return nil, err
	}

	session := &Session{conn: conn, stopWatching: context.AfterFunc(ctx, func() { _ = conn.Close() })}
	if session.client, err = s.greet(conn, u); err != nil {
		session.stopWatching()
		_ = conn.Close()
		return nil, fmt.Errorf("%s: %w", u.Host, err)
	}
	return session, nil
}

func (s *Server) greet(conn net.Conn, u *url.URL) (*smtp.Client, error) {
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	secure := &tls.Config{ServerName: u.Hostname(), RootCAs: s.Roots, MinVersion: tls.VersionTLS12}
	if u.Scheme == "smtps" {
		conn = tls.Client(conn, secure)
	}
	c, err := smtp.NewClient(conn, u.Hostname())
	if err != nil {
		return nil, err
	}
	name, _ := os.Hostname()
	if err := c.Hello(cmp.Or(name, "localhost")); err != nil {
		return nil, err
	}

	if u.Scheme == "smtp" && !s.Clear {
		if offers, _ := c.Extension("STARTTLS"); !offers {
			return nil, ErrClear
		}
		if err := c.StartTLS(secure); err != nil {
			return nil, err
		}
	}
	if s.User == "" {
		return c, nil
	}

	auth := smtp.PlainAuth("", s.User, s.Password, u.Hostname())
	if _, offered := c.Extension("AUTH"); !slices.Contains(strings.Fields(strings.ToUpper(offered)), "PLAIN") {
		auth = &loginAuth{[]string{s.User, s.Password}}
	}
	return c, c.Auth(auth)
}

// loginAuth implements the LOGIN mechanism, which some servers offer instead of PLAIN.
type loginAuth struct{ answers []string }

// Start implements smtp.Auth.
func (*loginAuth) Start(server *smtp.ServerInfo) (string, []byte, error) {
	if !server.TLS {
		return "", nil, hint.With(errors.New("the connection is not encrypted"),
			"the mail server's password is sent only with encryption; use an smtps:// address, or a server that offers STARTTLS")
	}
	return "LOGIN", nil, nil
}

// Next implements smtp.Auth.
func (l *loginAuth) Next(_ []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	if len(l.answers) == 0 {
		return nil, hint.With(errors.New("the server requires more than a user name and password"),
			"use a mail server or relay that accepts a user name and password")
	}
	answer := l.answers[0]
	l.answers = l.answers[1:]
	return []byte(answer), nil
}

// Send sends a message. The error wraps ErrRejected if retrying is pointless. After an error, the caller must
// close the session.
func (s *Session) Send(msg *Message) error {
	message, err := msg.Bytes()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	if err := s.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	if err := s.client.Mail(msg.From.Address); err != nil {
		return markPermanent(err)
	}

	const tooManyRecipients = 552 // temporary as a reply to RCPT; see RFC 5321, 4.5.3.1.10
	if err := s.client.Rcpt(msg.To); err != nil {
		return markPermanent(err, tooManyRecipients)
	}
	return markPermanent(s.transmit(message))
}

// markPermanent wraps ErrRejected around an SMTP reply with a 5xx code. It does not wrap a reply whose code
// is in exceptions, or that asks for a login, since the operator can correct the login while the message
// waits. Replies with 4xx codes and broken connections are temporary failures.
func markPermanent(err error, exceptions ...int) error {
	reply, ok := errors.AsType[*textproto.Error](err)
	if ok && reply.Code/100 == 5 && !slices.Contains(append(exceptions, 530, 534, 535, 538), reply.Code) {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	return err
}

func (s *Session) transmit(message []byte) error {
	w, err := s.client.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(message); err != nil {
		return err
	}
	return w.Close()
}

// Close ends the session.
func (s *Session) Close() {
	_ = s.client.Quit() // sent messages are already acknowledged
	s.stopWatching()
	_ = s.conn.Close()
}
