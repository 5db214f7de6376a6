// Package localweb shows one repository in a browser: to its owner on the same machine, and to the guests
// whom the owner names.
//
// The owner's URL signs in only the first browser that opens it, so it is useless to another user who finds
// it in a list of processes. The server listens on a loopback address, answers to no other host name, and
// accepts forms only from its own pages. Other users of the machine see nothing.
//
// Guests use another address, each with a separate secret. They can read, and edit sheets; each signs with a
// key that the owner keeps for them. The owner's secrets are not valid at that address.
//
// The pages are those of server/gateway. The package opens no repository itself.
package localweb

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/server/sheets"
	"aergo/server/workspace"
)

// Options configure a Server.
type Options struct {
	// Name is the repository's name on the pages. It must be valid for ref.ParseName.
	Name string
	// Owner is the identity that signs changes.
	Owner object.Identity
	// Open opens the repository for one request. The server closes it.
	Open func(ctx context.Context) (*repo.Repo, error)
	// Edit opens the repository for a change by identity, which is in the keyring that Open uses. Calls are
	// serialized. If command is not empty, everything that fn does is logged as one run of that command,
	// which a single undo reverts.
	Edit func(ctx context.Context, identity, command string, fn func(r repo.API) error) error
	// Clone gives access to the working files and the remotes.
	Clone workspace.Clone
	// Create is set if Clone.Folder does not exist yet: see workspace.Start. There can be no guests then.
	Create func(ctx context.Context, address string) error
	// Committed is called within Edit after an action on a web page has moved a branch or HEAD. It may be
	// nil.
	Committed func(ctx context.Context, r repo.API)
	// Guests are the names of other people who may read, and edit sheets. They connect to GuestsAt, which is
	// IP or IP:PORT.
	Guests   []string
	GuestsAt string
	// GuestsClear serves guests on other machines without TLS.
	GuestsClear bool
	// Port is the owner's port at 127.0.0.1. If it is 0, any free port of a loopback address will do.
	Port uint16
}

// Server serves a repository until it is closed.
type Server struct {
	opts          Options
	listener      net.Listener
	guestListener net.Listener // nil if there are no guests
	fingerprint   string       // see Fingerprint
	guests        []guest
	pages         *gateway.Gateway
	cookieName    string // includes the port, since browsers share cookies among a host's ports

	editing sync.Mutex // held during a change

	mu          sync.Mutex
	signInToken string // the owner's one-time token; empty once used
	session     string // value of the owner's session cookie
}

// Listen starts to listen, and adds new guests to the Directory.
func Listen(ctx context.Context, opts Options) (*Server, error) {
	if err := ref.Name(opts.Name).CheckPart(); err != nil {
		return nil, err
	}
	if opts.Create != nil && len(opts.Guests) > 0 {
		return nil, fmt.Errorf("%w: there is no repository yet", ErrGuests)
	}
	guests, err := newGuests(opts.Guests, opts.Owner.Name)
	if err != nil {
		return nil, err
	}

	s := &Server{opts: opts, guests: guests, signInToken: newSecret(), session: newSecret()}
	s.pages, err = gateway.New(gateway.Options{
		Repositories: singleRepository{opts}, Access: access{s}, Parts: s.parts(), Edit: s.edit,
		Timeout:      5 * time.Minute, // long enough for a sync
		MaxPerClient: 64,              // guests may all come through one tunnel
	})
	if err != nil {
		return nil, err
	}

	if s.listener, err = listen(opts.Port); err != nil {
		return nil, err
	}
	s.cookieName = fmt.Sprintf("aergo-%d", s.listener.Addr().(*net.TCPAddr).Port)
	if len(guests) > 0 {
		if s.guestListener, err = listenForGuests(opts.GuestsAt); err != nil {
			return nil, errors.Join(err, s.listener.Close())
		}
		if err = s.secureGuests(); err == nil {
			err = s.admitGuests(ctx)
		}
		if err != nil {
			return nil, errors.Join(err, s.listener.Close(), s.guestListener.Close())
		}
	}
	return s, nil
}

// edit implements gateway.Editor. It runs fn with the repository opened for a change by its owner.
func (s *Server) edit(ctx context.Context, _ string, fn func(r repo.API) error) error {
	return s.run(ctx, s.opts.Owner.Name, "", fn)
}

func (s *Server) run(ctx context.Context, identity, command string, fn func(r repo.API) error) error {
	s.editing.Lock()
	defer s.editing.Unlock()
	return s.opts.Edit(ctx, identity, command, fn)
}

// listen listens on a loopback address. On Linux, where all of 127.0.0.0/8 is loopback, it picks a random
// address in that range, because browsers send a host's cookies to all its ports, and other programs listen
// on 127.0.0.1. Whoever names a port needs the usual address, as for a tunnel.
func listen(port uint16) (net.Listener, error) {
	if port != 0 {
		l, err := net.Listen("tcp4", fmt.Sprintf("127.0.0.1:%d", port))
		return l, problem.WithHint("choose another port with --port, or leave the option out", err)
	}
	if runtime.GOOS == "linux" {
		var b [3]byte
		_, _ = rand.Read(b[:]) // rand.Read never fails
		if l, err := net.Listen("tcp4", net.JoinHostPort(net.IPv4(127, 1+b[0]%254, b[1], 1+b[2]%254).String(), "0")); err == nil {
			return l, nil
		}
	}
	return net.Listen("tcp4", "127.0.0.1:0")
}

func newSecret() string {
	var b [32]byte
	_, _ = rand.Read(b[:])
	return base64.RawURLEncoding.EncodeToString(b[:])
}

func (s *Server) host() string { return s.listener.Addr().String() }

// openPath is the prefix of sign-in URLs. The token follows it.
const openPath = "/open/"

// URL returns the address that signs in the first browser to open it.
func (s *Server) URL() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return "http://" + s.host() + openPath + s.signInToken
}

// shutdownTimeout is how long requests in progress may take to finish when the server stops.
const shutdownTimeout = 5 * time.Second

// Serve serves requests until ctx is done.
func (s *Server) Serve(ctx context.Context) error {
	server := s.pages.Server()
	server.Handler = s
	served := make(chan error, 2)
	go func() { served <- server.Serve(s.listener) }()
	if s.guestListener != nil {
		go func() { served <- server.Serve(s.guestListener) }()
	}
	select {
	case err := <-served:
		return errors.Join(err, server.Close())
	case <-ctx.Done():
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if server.Shutdown(ctx) != nil {
		return server.Close()
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Distinguish the owner from guests by the listener, since any client can forge the Host header.
	at, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	isOwner := at != nil && at.String() == s.host()
	if isOwner && r.Host != s.host() || !isOwner && r.Host != s.guestHost() {
		writeRefusal(w, http.StatusMisdirectedRequest, "Open this page with the exact address that aergo web printed.")
		return
	}

	token, opens := strings.CutPrefix(r.URL.Path, openPath)
	if shown, err := r.Cookie(s.cookieName); err == nil && !opens {
		token = shown.Value
	}
	_, isGuest := s.findGuestBySecret(token)

	switch {
	case isOwner && opens:
		s.signInOwner(w, r, token)
	case isOwner && !equalSecrets(token, s.session):
		writeRefusal(w, http.StatusUnauthorized,
			"Open the address that aergo web has printed. It works once: to open another browser, run aergo web again.")
	case !isOwner && !isGuest:
		writeRefusal(w, http.StatusUnauthorized, "Ask the owner of this table for your address. It changes each time aergo web starts.")
	case opens:
		s.signIn(w, r, token, http.SameSiteLaxMode, gateway.Link(s.opts.Name, "sheet")) // a guest follows a link in a mail
	case (r.URL.Path == "/" || strings.HasPrefix(r.URL.Path, gateway.Link(s.opts.Name, ""))) && s.lacksRepository():
		http.Redirect(w, r, workspace.StartPath, http.StatusSeeOther)
	case r.URL.Path == workspace.StartPath && !s.lacksRepository():
		http.Redirect(w, r, gateway.Link(s.opts.Name, ""), http.StatusSeeOther)
	default:
		r.Header.Set("Authorization", "Bearer "+token)
		s.pages.ServeHTTP(w, r)
	}
}

// lacksRepository reports whether the repository has yet to be created, by a page or in a terminal.
func (s *Server) lacksRepository() bool {
	if s.opts.Create == nil {
		return false
	}
	_, err := os.Stat(s.opts.Clone.Folder)
	return err != nil
}

func equalSecrets(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// signInOwner signs in the first browser that presents the one-time token, and refuses all later ones.
func (s *Server) signInOwner(w http.ResponseWriter, r *http.Request, token string) {
	s.mu.Lock()
	first := s.signInToken != "" && equalSecrets(token, s.signInToken)
	if first {
		s.signInToken = ""
	}
	s.mu.Unlock()
	if !first {
		writeRefusal(w, http.StatusForbidden,
			"This address was already used, or is not valid. Run aergo web again. If someone else used it, stop the running aergo web first.")
		return
	}
	s.signIn(w, r, s.session, http.SameSiteStrictMode, gateway.Link(s.opts.Name, ""))
}

// signIn gives a browser its cookie, and redirects it.
func (s *Server) signIn(w http.ResponseWriter, r *http.Request, session string, sameSite http.SameSite, to string) {
	http.SetCookie(w, &http.Cookie{Name: s.cookieName, Value: session, Path: "/", HttpOnly: true, Secure: r.TLS != nil, SameSite: sameSite})
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Referrer-Policy", "no-referrer")
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusSeeOther)
}

// writeRefusal responds with a plain-text message that reveals nothing about the repository.
func writeRefusal(w http.ResponseWriter, status int, message string) {
	w.Header().Set("Cache-Control", "no-store")
	http.Error(w, message, status)
}

// access lets the owner do everything, and guests read and edit sheets. It implements gateway.Access.
type access struct{ s *Server }

func (a access) Authenticate(_ context.Context, token string) (object.Identity, error) {
	if who, isGuest := a.s.findGuestBySecret(token); isGuest {
		return who, nil
	}
	if !equalSecrets(token, a.s.session) {
		return object.Identity{}, gateway.ErrBadToken
	}
	return a.s.opts.Owner, nil
}

func (a access) Allow(_ context.Context, who object.Identity, _ string, action gateway.Action, _ ref.Name) error {
	isGuest := slices.ContainsFunc(a.s.guests, func(g guest) bool { return g.user == who })
	if isGuest && (action == gateway.Read || action == sheets.Edit || action == sheets.Decide) {
		return nil
	}
	if who != a.s.opts.Owner {
		return gateway.ErrDenied
	}
	return nil
}

// singleRepository implements gateway.Repositories for one repository.
type singleRepository struct{ opts Options }

func (r singleRepository) Names(context.Context) ([]string, error) { return []string{r.opts.Name}, nil }

func (r singleRepository) Open(ctx context.Context, who object.Identity, name string) (gateway.Repository, func(), error) {
	if name != r.opts.Name {
		return nil, nil, fmt.Errorf("%s: %w", name, repo.ErrNoRepository)
	}
	open, err := r.opts.Open(ctx)
	if err != nil {
		return nil, nil, err
	}
	return open.For(who.Key), func() { _ = open.Close() }, nil
}
