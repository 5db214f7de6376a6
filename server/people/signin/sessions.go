package signin

import (
	"net/http"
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
	Key      string // the person's Key at sign-in
	Name     string
	Sessions uint64 // Person.Sessions at sign-in
	Renewed  int64  `json:",omitempty"` // when the cookie of a link was set, in Unix seconds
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
	return p, claimed, nil
}

// providerCookie returns the header that starts the session of a person whom a provider has vouched for.
func (s *Service) providerCookie(p *people.Person) [2]string {
	return s.cookies.set(sessionCookie, session{Key: p.Key.String(), Name: p.Name, Sessions: p.Sessions}, s.Lasts)
}

// linkCookie returns the header that signs in a browser that has accepted a link. The sign-in lasts, unless
// the person has an account at a provider, which must be asked again.
func (s *Service) linkCookie(p *people.Person) [2]string {
	if len(p.Accounts) > 0 {
		return s.providerCookie(p)
	}
	return s.cookies.set(s.cookies.linkKind(), session{p.Key.String(), p.Name, p.Sessions, s.cookies.now().Unix()}, linkSessionLifetime)
}

// Renew extends the lasting sign-in of the browser that sent a request, at most once a day.
func (s *Service) Renew(w http.ResponseWriter, r *http.Request) {
	p, old, _ := s.readSession(r, s.cookies.linkKind()) // the request itself reports an error
	if p != nil && len(p.Accounts) == 0 && s.cookies.now().Sub(time.Unix(old.Renewed, 0)) > renewAfter {
		header := s.linkCookie(p)
		w.Header().Add(header[0], header[1])
	}
}

// signOut ends the sign-in of the caller's browser, or with the field "others" that of all their other ones.
func (s *Service) signOut(v gateway.Visit) (gateway.Answer, error) {
	if !v.Request().PostForm.Has("others") {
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
		a.Header = append(a.Header, s.linkCookie(p))
	}
	return a, nil
}
