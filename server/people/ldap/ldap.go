// Package ldap checks a name and a password against a directory server, and looks up groups and entries.
//
// It keeps no password and no connection, follows no referral, and uses an unencrypted connection only to
// this machine.
package ldap

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	client "github.com/go-ldap/ldap/v3"

	"aergo/internal/hint"
	"aergo/server/people"
)

const (
	timeout       = 10 * time.Second // for a whole sign-in
	maxTypedBytes = 256
)

// AccountPrefix is the prefix of the IDs of LDAP accounts.
const AccountPrefix = "ldap "

var (
	// ErrPassword is returned if the name is unknown or the password is wrong.
	ErrPassword = hint.With(errors.New("wrong name or password"), "check both, and sign in again")
	// ErrServer is wrapped if the server does not answer, or does not behave as the settings expect.
	ErrServer = hint.With(errors.New("the request to the LDAP server failed"),
		"check that the LDAP server is running at the configured address, and try again")
)

// Server describes an LDAP server, and how to find people and groups in it.
type Server struct {
	URL            string // ldaps://, or ldap:// for StartTLS
	Bind, Password string // the search account; empty to search anonymously
	Base           string // base DN of people and groups
	Filter         string // finds a person; {name} is what was typed
	NameAttribute  string
	GroupFilter    string      // finds the groups of a person, with {dn} and {name}; empty for none
	GroupBase      string      // base DN of groups; empty for Base
	TLS            *tls.Config // nil for the defaults, and no TLS for ldap:// on loopback
}

// CheckURL returns an error unless typed is a valid ldap:// or ldaps:// URL.
func CheckURL(typed string) error {
	u, err := url.Parse(typed)
	if err != nil || u.Scheme != "ldap" && u.Scheme != "ldaps" || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" {
		return errors.New("it must be ldaps://HOST[:PORT] or ldap://HOST[:PORT]")
	}
	return nil
}

// CheckFilter returns an error if a filter is invalid, or has no placeholder.
func CheckFilter(filter string) error {
	filled := fillFilter(filter, "name", "dn")
	if _, err := client.CompileFilter(filled); err != nil || filled == filter {
		return errors.New("it must be an LDAP filter that contains {name} or {dn}, such as (uid={name})")
	}
	return nil
}

// fillFilter replaces {name} and {dn} in a filter. It escapes the values, so that they cannot inject filter
// syntax.
func fillFilter(filter, name, dn string) string {
	return strings.NewReplacer("{name}", client.EscapeFilter(name), "{dn}", client.EscapeFilter(dn)).Replace(filter)
}

// SignIn returns the account with a name, if the password is right. The error wraps ErrPassword or ErrServer.
func (s Server) SignIn(ctx context.Context, name, password string) (people.Account, error) {
	// Many servers treat a bind without a password as anonymous, and report success.
	if name == "" || password == "" || len(name) > maxTypedBytes || len(password) > maxTypedBytes {
		return people.Account{}, ErrPassword
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	a, err := s.authenticate(ctx, name, password)
	if err != nil && !errors.Is(err, ErrPassword) {
		err = fmt.Errorf("%w: %w", ErrServer, err)
	}
	return a, err
}

func (s Server) authenticate(ctx context.Context, name, password string) (people.Account, error) {
	conn, err := s.connect(ctx)
	if err != nil {
		return people.Account{}, err
	}
	defer func() { _ = conn.Close() }()
	if err := s.bindSearcher(conn); err != nil {
		return people.Account{}, err
	}

	found, err := s.search(conn, fillFilter(s.Filter, name, ""), s.attributes()...)
	if err != nil {
		return people.Account{}, err
	}
	if len(found) != 1 || hasEnded(found[0], time.Now()) { // not every server refuses an expired account
		return people.Account{}, ErrPassword
	}
	person := found[0]

	err = conn.Bind(person.DN, password)
	if client.IsErrorAnyOf(err, client.LDAPResultInvalidCredentials, client.LDAPResultInappropriateAuthentication) {
		return people.Account{}, ErrPassword
	}
	if err != nil {
		return people.Account{}, err
	}

	a := s.accountOf(person)
	if err := s.bindSearcher(conn); err != nil { // without a search account, stay bound as the person
		return a, err
	}
	err = s.readGroups(conn, &a, person.DN, map[string][]string{})
	return a, err
}

// connect returns a connection that is closed when ctx is done.
func (s Server) connect(ctx context.Context) (*client.Conn, error) {
	u, err := url.Parse(s.URL)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.TLS != nil {
		config = s.TLS.Clone()
	}
	config.ServerName = u.Hostname()

	secure, port := u.Scheme == "ldaps", "389"
	if secure {
		port = "636"
	}
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = raw.Close() })

	stream := raw
	if secure {
		secured := tls.Client(raw, config)
		if err := secured.HandshakeContext(ctx); err != nil {
			return nil, err
		}
		stream = secured
	}
	conn := client.NewConn(stream, secure)
	conn.Start()

	if !secure && (s.TLS != nil || !isLoopback(raw.RemoteAddr())) {
		if err := conn.StartTLS(config); err != nil {
			_ = conn.Close()
			return nil, fmt.Errorf("cannot start TLS: %w", err)
		}
	}
	return conn, nil
}

func isLoopback(at net.Addr) bool {
	parsed, err := netip.ParseAddrPort(at.String())
	return err == nil && parsed.Addr().Unmap().IsLoopback()
}

func (s Server) bindSearcher(conn *client.Conn) error {
	if s.Bind == "" {
		return nil
	}
	if err := conn.Bind(s.Bind, s.Password); err != nil {
		return fmt.Errorf("bind as %s: %w", s.Bind, err)
	}
	return nil
}

func (s Server) search(conn *client.Conn, filter string, attributes ...string) ([]*client.Entry, error) {
	found, err := conn.Search(&client.SearchRequest{
		BaseDN: s.Base, Scope: client.ScopeWholeSubtree, TimeLimit: int(timeout.Seconds()), Filter: filter, Attributes: attributes,
	})
	if err != nil {
		return nil, fmt.Errorf("search below %s: %w", s.Base, err)
	}
	return found.Entries, nil
}
