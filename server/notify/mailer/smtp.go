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

// timeout bounds the making of a connection, and the sending of each message.
const timeout = time.Minute

var (
	// ErrRejected says that a message will never be taken.
	ErrRejected = hint.With(errors.New("the mail server rejected the message"),
		"check the recipient's address, and the daemon's smtp settings with aergo daemon --show-config")
	// ErrClear says that a server could only be spoken to in the clear.
	ErrClear = hint.With(errors.New("the server does not offer STARTTLS, and the daemon's setting smtp_clear is off"),
		"use an smtps:// address, or turn smtp_clear on if the network is trusted")
)

// Server is a mail server that takes messages.
type Server struct {
	URL            string // smtps://HOST[:465] for TLS, smtp://HOST[:587] for STARTTLS
	Clear          bool   // smtp:// does without STARTTLS
	User, Password string
	Roots          *x509.CertPool // nil for the system's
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

// Session is a connection to a server. It is for one goroutine.
type Session struct {
	conn   net.Conn
	client *smtp.Client
	forget func() bool // the end of the context
}

// Dial connects and logs in. The session is cut when ctx ends.
func (s *Server) Dial(ctx context.Context) (*Session, error) {
	u, err := s.address()
	if err != nil {
		return nil, err
	}
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", u.Host)
	if err != nil {
		return nil, err
	}

	session := &Session{conn: conn, forget: context.AfterFunc(ctx, func() { _ = conn.Close() })}
	if session.client, err = s.greet(conn, u); err != nil {
		session.forget()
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

// loginAuth is the mechanism LOGIN, which some servers have in the place of PLAIN.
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

// Send hands a message over. The error wraps ErrRejected if trying again is of no use. After an error the
// session is only to be closed.
func (s *Session) Send(l *Message) error {
	message, err := l.Bytes()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	if err := s.conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	if err := s.client.Mail(l.From.Address); err != nil {
		return markPermanent(err)
	}

	const tooManyRecipients = 552 // RFC 5321, 4.5.3.1.10, has a client take it for temporary here
	if err := s.client.Rcpt(l.To); err != nil {
		return markPermanent(err, tooManyRecipients)
	}
	return markPermanent(s.transmit(message))
}

// markPermanent wraps ErrRejected around a reply of class 5, unless it is one of the exceptions or asks for a
// login, which the operator can correct while the message waits. Class 4 and broken connections are
// temporary.
func markPermanent(err error, exceptions ...int) error {
	said := new(textproto.Error)
	if errors.As(err, &said) && said.Code/100 == 5 && !slices.Contains(append(exceptions, 530, 534, 535, 538), said.Code) {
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
	_ = s.client.Quit() // what was sent has been acknowledged
	s.forget()
	_ = s.conn.Close()
}
