package signin

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"aergo/server/gateway"
	"aergo/server/people"
	"aergo/server/people/ldap"
	"aergo/server/people/oidc"
)

const (
	attemptLifetime = 15 * time.Minute // time allowed for signing in at the provider
	maxNextBytes    = 1 << 10
	maxTypedBytes   = 256
)

// attempt is a sign-in that is in progress at the provider. Next is the path to return to afterwards.
type attempt struct {
	oidc.Attempt
	Next string
}

// signInView is the data for the sign-in page.
type signInView struct {
	Provider string // the OpenID provider's host name; empty for none
	LDAP     bool
	Next     string
	Name     string // the name from a failed attempt
	Problem  string
	Farewell string // see Service.Farewell
	IsNeeded bool   // the caller has asked for another page
	IsNew    bool   // the host has no people yet
}

func (s *Service) signInRoutes() []gateway.Route {
	page := func(name string, handle func(*gateway.Visit) (gateway.Answer, error), params ...string) gateway.Route {
		return gateway.Route{Name: name, Page: true, Host: true, Handle: handle, Params: params}
	}
	routes := []gateway.Route{page("signin", s.showSignIn, "next"), page("signin-token", askForToken)}
	routes = append(routes, gateway.Route{Name: "signout", Page: true, Host: true, Post: true, Handle: s.signOut})

	if s.provider != nil {
		callback := page("signin-callback", s.handleCallback)
		callback.AnyParams = true // RFC 6749, 4.1.2: a client ignores parameters that it does not know
		routes = append(routes, page("signin-oidc", s.redirectToProvider, "next"), callback)
	}
	if s.LDAP.URL != "" {
		routes = append(routes, gateway.Route{Name: "signin", Page: true, Host: true, Post: true, Handle: s.checkPassword})
	}
	return routes
}

// localPath returns next if it is a path on this host, and "/" otherwise, so that a sign-in cannot redirect
// to another site.
func localPath(next string) string {
	u, err := url.Parse(next)
	if err != nil || len(next) > maxNextBytes || !strings.HasPrefix(next, "/") || strings.HasPrefix(u.Path, "//") || u.Host != "" ||
		strings.HasPrefix(next, "//") || strings.Contains(next, `\`) {
		return "/"
	}
	return next
}

// origin returns the URL by which the request's browser reaches the host. Without signin_url the browser must
// be on this machine, since passwords and cookies might otherwise travel unencrypted.
func (s *Service) origin(v *gateway.Visit) (string, error) {
	if s.URL != "" {
		return strings.TrimRight(s.URL, "/"), nil
	}

	r := v.Request()
	at := &url.URL{Scheme: "http", Host: r.Host}
	if !oidc.IsSafe(at) || r.Header.Get("X-Forwarded-For") != "" {
		return "", forbidden("signing in from other machines is not set up", "ask the operator to set signin_url")
	}
	if r.TLS != nil {
		at.Scheme = "https"
	}
	return at.String(), nil
}

func (s *Service) showSignIn(v *gateway.Visit) (gateway.Answer, error) {
	if v.Token() != "" && !s.hasProvider() {
		return askForToken(v)
	}
	return s.renderSignIn(v, http.StatusOK, signInView{Next: localPath(v.Param("next"))})
}

// askToSignIn shows how to sign in, instead of a page that an anonymous caller may not see.
func (s *Service) askToSignIn(v *gateway.Visit) (gateway.Answer, error) {
	page := signInView{Next: "/", IsNeeded: true}
	if v.Request().Method != http.MethodPost {
		page.Next = localPath(v.Request().URL.RequestURI())
	}
	return s.renderSignIn(v, http.StatusUnauthorized, page)
}

func (s *Service) renderSignIn(v *gateway.Visit, status int, page signInView) (gateway.Answer, error) {
	if _, err := s.origin(v); err != nil && s.hasProvider() {
		return gateway.Answer{}, err
	}
	if issuer, ok := safeURL(s.OIDC.Issuer); ok {
		page.Provider = issuer.Hostname()
	}
	page.Farewell = s.Farewell(v.Request())
	page.LDAP, page.IsNew = s.LDAP.URL != "", s.IsNew()

	a, err := v.Render(gateway.Page{Template: "reception", Title: "Sign in", Main: page})
	a.Status = status
	return a, err
}

// askForToken makes a browser ask for a token.
func askForToken(v *gateway.Visit) (gateway.Answer, error) {
	if v.RequireSignIn() != nil {
		return gateway.Answer{}, gateway.ErrAskForToken
	}
	return v.Render(gateway.Page{Template: "signin", Title: "Signed in"})
}

func (s *Service) redirectToProvider(v *gateway.Visit) (gateway.Answer, error) {
	origin, err := s.origin(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	to, begun, err := s.provider.Begin(v.Context(), origin+"/signin-callback")
	if err != nil {
		return gateway.Answer{}, s.reportFailure(err)
	}

	a := gateway.SeeOther(to)
	a.Header = append(a.Header, s.cookies.set(attemptCookie, attempt{begun, localPath(v.Param("next"))}, attemptLifetime))
	return a, nil
}

func (s *Service) handleCallback(v *gateway.Visit) (gateway.Answer, error) {
	begun, _ := readCookie[attempt](s.cookies, v.Request(), attemptCookie) // without the cookie, Finish rejects any state
	account, err := s.provider.Finish(v.Context(), begun.Attempt, v.Request().URL.Query())
	if err != nil {
		return gateway.Answer{}, s.reportFailure(err)
	}
	return s.startSession(v, account, begun.Next)
}

func (s *Service) checkPassword(v *gateway.Visit) (gateway.Answer, error) {
	if _, err := s.origin(v); err != nil {
		return gateway.Answer{}, err
	}
	form := v.Request().PostForm
	page := signInView{
		Next: localPath(form.Get("next")), Name: strings.TrimSpace(form.Get("name")), Problem: "Wrong name or password.",
	}
	if len(page.Name) > maxTypedBytes {
		page.Name = ""
	}
	if !s.guesses.Try(page.Name, s.cookies.now()) {
		page.Problem = "Too many failed attempts. Try again in five minutes."
		return s.renderSignIn(v, http.StatusTooManyRequests, page)
	}

	account, err := s.LDAP.SignIn(v.Context(), page.Name, form.Get("password"))
	if errors.Is(err, ldap.ErrPassword) {
		s.host.Log().Warn("sign-in refused", "reason", err.Error()) // omit the name: it may be a mistyped password
		return s.renderSignIn(v, http.StatusForbidden, page)
	}
	if err != nil {
		return gateway.Answer{}, s.reportFailure(err)
	}

	s.guesses.Forget(page.Name)
	return s.startSession(v, account, page.Next)
}

// reportFailure logs why a sign-in at a provider has failed, and returns the error for the browser.
func (s *Service) reportFailure(err error) error {
	if errors.Is(err, oidc.ErrRefused) {
		s.host.Log().Warn("sign-in refused", "reason", err.Error())
		return forbidden(err.Error(), "sign in again")
	}
	s.host.Log().Error("sign-in", "error", err.Error())
	return gateway.NewError(http.StatusBadGateway, "unreachable",
		"the request to the sign-in server failed", "see the daemon's log")
}

// startSession begins the session of an account that a provider has vouched for.
func (s *Service) startSession(v *gateway.Visit, account people.Account, next string) (gateway.Answer, error) {
	var p *people.Person
	err := forbidden(fmt.Sprintf("%.80q is not in the group %s", account.Name, s.Require),
		"ask your account administrator to add you to that group")
	s.warnOfGroups(account)
	isIn, isKnown := s.checkRequired(account)
	if !isKnown {
		err = forbidden("the provider's answer leaves open whether you are in the group "+s.Require, "ask the operator to see the daemon's log")
	}
	if isIn {
		p, err = s.registry.Admit(v.Context(), s.withTeams(account))
	} else {
		err = cmp.Or(s.applyAccount(v.Context(), account), err)
	}
	if err != nil {
		s.host.Log().Warn("sign-in refused", "account", account.ID, "reason", err.Error())
		return gateway.Answer{}, err
	}

	s.host.Log().Info("signed in", "identity", p.Name, "account", account.ID)
	a := gateway.SeeOther(next)
	a.Header = append(a.Header, s.providerCookie(p))
	return a, nil
}
