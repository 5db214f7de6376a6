package signin

import (
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"time"

	"aergo/server/gateway"
	"aergo/server/people"
)

const (
	// linkSessionLifetime is the longest that browsers keep a cookie. Using the host renews it.
	linkSessionLifetime = 400 * 24 * time.Hour
	renewAfter          = 24 * time.Hour
)

// session is the content of a session cookie. It identifies the signed-in person.
type session struct {
	// ID stays the same when the cookie is renewed, so that signing out ends its earlier copies too. Cookies
	// from before 0.8 have none, and end together.
	ID       string `json:",omitempty"`
	Key      string // the person's Key at sign-in
	Name     string
	Sessions uint64 // Person.Sessions at sign-in
	Renewed  int64  `json:",omitempty"` // when the cookie of a link was set, in Unix seconds
	// IsSecure is set if that browser has connected by HTTPS. Behind a proxy, only some requests show that.
	IsSecure bool `json:",omitempty"`
}

// Session returns the person who is signed in with the browser that sent a request, or nil.
func (s *Service) Session(r *http.Request) (*people.Person, error) {
	p, _, err := s.readSession(r, sessionCookie)
	if p != nil || err != nil {
		return p, err
	}
	p, _, err = s.readSession(r, s.cookies.linkKind())
	if p != nil && len(p.Accounts) > 0 { // from now on the provider decides how long they may stay
		return nil, err
	}
	return p, err
}

func (s *Service) readSession(r *http.Request, kind string) (*people.Person, session, error) {
	claimed, ok := readCookie[session](s.cookies, r, kind)
	if !ok {
		return nil, claimed, nil
	}
	p, err := s.registry.ByName(claimed.Name)
	if err != nil || p == nil || !p.IsActive() || p.Sessions != claimed.Sessions || p.Key.String() != claimed.Key {
		return nil, claimed, err
	}
	if slices.Contains(p.Ended, claimed.ID) {
		return nil, claimed, nil
	}
	return p, claimed, nil
}

// providerCookie returns the header that starts the session of a person whom a provider has vouched for.
func (s *Service) providerCookie(p *people.Person) [2]string {
	return s.cookies.set(sessionCookie, session{ID: rand.Text(), Key: p.Key.String(), Name: p.Name, Sessions: p.Sessions}, s.Lasts)
}

// linkCookie returns the header that signs in a browser that has accepted a link. The sign-in lasts, unless
// the person has an account at a provider, which must be asked again.
func (s *Service) linkCookie(p *people.Person, isSecure bool) [2]string {
	if len(p.Accounts) > 0 {
		return s.providerCookie(p)
	}
	return s.lastingCookie(p, rand.Text(), isSecure)
}

func (s *Service) lastingCookie(p *people.Person, id string, isSecure bool) [2]string {
	claim := session{id, p.Key.String(), p.Name, p.Sessions, s.cookies.now().Unix(), isSecure}
	return s.cookies.setFor(isSecure, s.cookies.linkKind(), claim, linkSessionLifetime)
}

func usesHTTPS(r *http.Request) bool { return strings.HasPrefix(gateway.OriginOf(r), "https:") }

// Farewell returns the reason why the browser that sent a request is no longer signed in, if its person has
// been removed or suspended. Otherwise it returns "".
func (s *Service) Farewell(r *http.Request) string {
	for _, kind := range []string{sessionCookie, s.cookies.linkKind()} {
		claimed, ok := readCookie[session](s.cookies, r, kind)
		if !ok {
			continue
		}
		p, _ := s.registry.ByName(claimed.Name) // the request itself reports an error
		if p != nil && p.Left {
			return "you were removed from this host"
		}
		if p != nil && !p.IsActive() && p.Key.String() == claimed.Key {
			return "your account on this host is suspended"
		}
	}
	return ""
}

// Renew extends the lasting sign-in of the browser that sent a request, once a day, and
// when the browser first turns out to use HTTPS.
func (s *Service) Renew(w http.ResponseWriter, r *http.Request) {
	p, old, _ := s.readSession(r, s.cookies.linkKind()) // the request itself reports an error
	isSecure := old.IsSecure || usesHTTPS(r)
	isDue := s.cookies.now().Sub(time.Unix(old.Renewed, 0)) > renewAfter || isSecure != old.IsSecure
	if p != nil && len(p.Accounts) == 0 && isDue {
		header := s.lastingCookie(p, old.ID, isSecure)
		w.Header().Add(header[0], header[1])
	}
}

// endSessions ends the sessions of the browser that sent a request, so that no copy of their cookies works.
func (s *Service) endSessions(r *http.Request) error {
	for _, kind := range []string{sessionCookie, s.cookies.linkKind()} {
		p, claimed, err := s.readSession(r, kind)
		if p != nil {
			err = s.registry.EndSession(r.Context(), p, claimed.ID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// signOut ends the sign-in of the caller's browser, or with the field "others" that of all their other ones.
func (s *Service) signOut(v *gateway.Visit) (gateway.Answer, error) {
	if !v.Request().PostForm.Has("others") {
		if err := s.endSessions(v.Request()); err != nil {
			return gateway.Answer{}, err
		}
		a := gateway.SeeOther("/")
		a.Header = append(a.Header, s.cookies.set(sessionCookie, "", -time.Second), s.cookies.set(s.cookies.linkKind(), "", -time.Second))
		return a, nil
	}

	p, err := s.Caller(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	if _, err := s.registry.Do(v.Context(), p.Name, people.Request{Verb: people.SignOut, Person: p.Name}); err != nil {
		return gateway.Answer{}, err
	}
	if p, err = s.registry.ByName(p.Name); err != nil {
		return gateway.Answer{}, err
	}
	a := gateway.SeeOther("/account?done=signed-out")
	if v.Token() == "" && len(p.Accounts) == 0 { // a token must not become a sign-in, nor a provider's session grow longer
		a.Header = append(a.Header, s.linkCookie(p, usesHTTPS(v.Request())))
	}
	return a, nil
}
