// Package signin is the service that signs people in to a daemon. It recognises their sessions, serves the
// routes and pages that manage people, invitations, teams and grants, and keeps the repositories in step with
// the registry of people.
//
// It stores no passwords, and for sessions only the key that signs their cookies, and which have ended. Each
// repository's Directory decides what a person may do there.
package signin

import (
	"embed"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"syscall"

	"aergo/internal/problem"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/server/people"
	"aergo/server/people/dirsync"
	"aergo/server/people/ldap"
	"aergo/server/people/oidc"
)

//go:embed web
var files embed.FS

// Service implements service.Service. Once it has started it is safe for concurrent use.
type Service struct {
	Config

	host     service.Host
	registry *people.Registry
	follower *dirsync.Follower
	provider *oidc.Provider // nil without OpenID Connect
	cookies  *cookieCodec
	pages    atomic.Pointer[string] // see SetPages
	guesses  ldap.GuessLimiter
}

// New returns the service with its default settings.
func New() *Service { return &Service{Config: defaults()} }

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	own, err := host.Keys()
	if err != nil {
		return err
	}
	s.host, s.registry = host, people.Open(host.Root(), people.Options{Own: own})
	if _, err := s.registry.Last(); err != nil {
		return err
	}

	if err := errors.Join(s.registry.LimitTokens(s.TokenDays), s.registry.Reserve()); err != nil {
		host.Log().Error("people", "error", err.Error()) // a daemon must start on a full disk
	}

	if err := s.startSignIn(); err != nil {
		return err
	}
	routes := slices.Concat(s.signInRoutes(), s.peopleRoutes(), s.grantRoutes(), s.linkRoutes())
	host.Show(gateway.Part{Routes: routes, Tabs: s.tabs(), Files: files, SignIn: s.askToSignIn, PersonName: s.registry.ShowName})

	s.follower = dirsync.New(s.registry, host)
	host.Go(s.follower.Run)
	host.OnChange(s.follower.Changed)
	return nil
}

func (s *Service) startSignIn() (err error) {
	if err := s.readFiles(); err != nil {
		return err
	}
	if s.OIDC.Issuer != "" {
		s.provider = oidc.New(s.OIDC)
	}

	cipher, err := s.registry.Cipher()
	if err != nil {
		return err
	}
	s.cookies, err = openCookies(s.registry.Folder(), s.URL, cipher)
	if problem.Is(err, syscall.ENOSPC) {
		s.host.Log().Error("sign-ins will end when the daemon stops", "error", err.Error())
	} else if err != nil {
		return err
	}
	if s.LDAP.URL != "" && s.LDAPCheck > 0 {
		s.host.Go(s.watchDirectory)
	}
	return nil
}

// hasProvider reports whether people can sign in with OpenID Connect or LDAP.
func (c *Config) hasProvider() bool { return c.OIDC.Issuer != "" || c.LDAP.URL != "" }

func (s *Service) tabs() []gateway.Tab {
	is := func(team string) func(v *gateway.Visit) bool {
		return func(v *gateway.Visit) bool {
			p, _ := s.Caller(v)
			return p != nil && p.In(team)
		}
	}
	return []gateway.Tab{
		{Title: "People", Page: "people", Host: true, Shown: is(people.Admins)},
		{Title: "Account", Page: "account", Host: true, Shown: is(people.Everyone)},
		{Title: "Access", Page: "access", Shown: is(people.Everyone)},
	}
}

// Registry returns the people of the host.
func (s *Service) Registry() *people.Registry { return s.registry }

// Follower returns the component that updates the repositories' Directories to match the host's registry of
// people.
func (s *Service) Follower() *dirsync.Follower { return s.follower }

// Caller returns the person who sent a request. It fails if the sender is anonymous, or is not an active
// person in the registry.
func (s *Service) Caller(v *gateway.Visit) (*people.Person, error) {
	if err := v.RequireSignIn(); err != nil {
		return nil, err
	}
	p, err := s.registry.ByKey(v.Who().Key)
	if err != nil {
		return nil, err
	}

	if p == nil || !p.Has(v.Who().Key) {
		return nil, forbidden(v.Who().Name+" has no account on this host",
			"ask the operator to run aergo people add "+v.Who().Name)
	}
	return p, nil
}

// checkAdmin returns an error unless the caller manages people and teams.
func (s *Service) checkAdmin(v *gateway.Visit) error {
	p, err := s.Caller(v)
	if err == nil && !p.In(people.Admins) {
		return errNotAdmin(p)
	}
	return err
}

func errNotAdmin(p *people.Person) error {
	return forbidden(p.Name+" is not an administrator of this host",
		"ask the operator to run aergo people join "+p.Name+" "+people.Admins)
}

func forbidden(message, hint string) error {
	return gateway.NewError(http.StatusForbidden, "not-permitted", message, hint)
}
