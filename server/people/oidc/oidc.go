// Package oidc signs users in at an OpenID Connect provider, by the authorization code flow with PKCE, state
// and nonce.
//
// It stores nothing between the two halves of a sign-in, and none of the provider's tokens afterwards. It
// uses an unencrypted connection only to this machine.
package oidc

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	openid "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"aergo/internal/hint"
	"aergo/server/people"
)

const timeout = 10 * time.Second // for one request to the provider

var (
	// ErrRefused means that the provider's answer, as the browser has relayed it, does not prove a sign-in.
	ErrRefused = hint.With(errors.New("sign-in was refused"),
		"start the sign-in again; if it keeps failing, ask the operator to check the provider's settings")
	// ErrProvider means that the provider is unreachable, or does not follow the protocol.
	ErrProvider = hint.With(errors.New("the request to the sign-in provider failed"),
		"try again later; if it keeps failing, ask the operator to check the provider's address")
)

// Config holds the provider's address and the host's client credentials.
type Config struct {
	Issuer         string
	Client, Secret string
	NameClaim      string
	GroupsClaim    string
	TLS            *tls.Config // nil for the default configuration
}

// Provider is a client of an OpenID Connect provider. It is safe for concurrent use.
type Provider struct {
	config     Config
	client     *http.Client
	discovered atomic.Pointer[openid.Provider] // set at the first sign-in, so the daemon can start without the provider
}

// New returns a Provider. It does not contact the provider yet.
func New(c Config) *Provider {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: c.TLS, IdleConnTimeout: time.Minute}
	return &Provider{config: c, client: &http.Client{Transport: safeTransport{transport}, Timeout: timeout}}
}

// IsSafe reports whether secrets can be sent to an address: by HTTPS, or to this machine.
func IsSafe(u *url.URL) bool {
	at, err := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" && u.Host != "" || u.Scheme == "http" && (u.Hostname() == "localhost" || err == nil && at.IsLoopback())
}

// safeTransport refuses requests to URLs that fail IsSafe, even if the provider has named them.
type safeTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (g safeTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !IsSafe(r.URL) {
		return nil, hint.With(errors.New("the sign-in provider's address must start with https://"),
			"ask the operator to check the sign-in provider's addresses; http:// is allowed only on this machine")
	}
	return g.next.RoundTrip(r)
}

// Attempt holds the values that tie the identity provider's response to the sign-in request that caused it.
// Only the browser that began the sign-in may have these values.
type Attempt struct {
	State, Nonce, Verifier string
	Callback               string // where the provider sends the browser back to
}

// Begin starts a sign-in. It returns the URL to redirect the browser to, and the Attempt to pass to Finish
// when the browser returns to callback.
func (p *Provider) Begin(ctx context.Context, callback string) (to string, a Attempt, err error) {
	_, flow, err := p.flow(ctx, callback)
	if err != nil {
		return "", a, err
	}

	a = Attempt{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(), Callback: callback}
	return flow.AuthCodeURL(a.State, openid.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)), a, nil
}

// flow returns the provider and the OAuth 2 configuration for callback. It discovers the provider's endpoints
// on first use.
func (p *Provider) flow(ctx context.Context, callback string) (*openid.Provider, *oauth2.Config, error) {
	found := p.discovered.Load()
	if found == nil {
		var err error
		if found, err = openid.NewProvider(openid.ClientContext(ctx, p.client), p.config.Issuer); err != nil {
			return nil, nil, fmt.Errorf("%w: %w", ErrProvider, err)
		}
		p.discovered.Store(found)
	}

	// Some providers send groups only when asked, and others refuse a scope that they do not know.
	scopes := []string{openid.ScopeOpenID, "profile", "email"}
	var offers struct {
		Scopes []string `json:"scopes_supported"`
	}
	if found.Claims(&offers) == nil && slices.Contains(offers.Scopes, "groups") {
		scopes = append(scopes, "groups")
	}

	flow := &oauth2.Config{
		ClientID: p.config.Client, ClientSecret: p.config.Secret, Endpoint: found.Endpoint(), RedirectURL: callback, Scopes: scopes,
	}
	return found, flow, nil
}

// Finish completes a sign-in with the query parameters of the callback, and returns the account. The error
// wraps ErrRefused or ErrProvider.
func (p *Provider) Finish(ctx context.Context, a Attempt, answer url.Values) (people.Account, error) {
	switch {
	case a.State == "" || !equalSecrets(answer.Get("state"), a.State):
		return people.Account{}, fmt.Errorf("%w: it was not started in this browser", ErrRefused)
	case answer.Has("iss") && answer.Get("iss") != p.config.Issuer:
		return people.Account{}, fmt.Errorf("%w: the response came from a different provider", ErrRefused)
	case answer.Has("error"):
		return people.Account{}, fmt.Errorf("%w: the provider returned %.200q",
			ErrRefused, cmp.Or(answer.Get("error_description"), answer.Get("error")))
	}

	ctx = openid.ClientContext(ctx, p.client)
	found, flow, err := p.flow(ctx, a.Callback)
	if err != nil {
		return people.Account{}, err
	}
	tokens, err := flow.Exchange(ctx, answer.Get("code"), oauth2.VerifierOption(a.Verifier))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.ErrorCode == "invalid_grant" {
		return people.Account{}, fmt.Errorf("%w: the provider rejected the authorization code", ErrRefused)
	}
	if err != nil {
		return people.Account{}, fmt.Errorf("%w: %w", ErrProvider, err)
	}

	signed, _ := tokens.Extra("id_token").(string)
	id, err := found.Verifier(&openid.Config{ClientID: p.config.Client}).Verify(ctx, signed)
	switch {
	case err != nil:
		return people.Account{}, fmt.Errorf("%w: %w", ErrRefused, err)
	case !equalSecrets(id.Nonce, a.Nonce) || id.Subject == "":
		return people.Account{}, fmt.Errorf("%w: the provider's token is for another sign-in", ErrRefused)
	}

	claims, err := p.claims(ctx, found, id, tokens)
	if err != nil {
		return people.Account{}, err
	}
	return p.account(id.Subject, claims)
}

func equalSecrets(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// claims returns the claims of the ID token. If the name or the groups are missing, it adds the claims from
// the UserInfo endpoint.
func (p *Provider) claims(ctx context.Context, found *openid.Provider, id *openid.IDToken, tokens *oauth2.Token) (claimSet, error) {
	var claims claimSet
	if err := id.Claims(&claims); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProvider, err)
	}
	if party, named := claims["azp"]; (named || len(id.Audience) > 1) && party != any(p.config.Client) {
		return nil, fmt.Errorf("%w: the provider's token is for another client", ErrRefused)
	}
	if findClaim(claims, p.config.NameClaim) != nil && findClaim(claims, p.config.GroupsClaim) != nil || found.UserInfoEndpoint() == "" {
		return claims, nil
	}

	var more claimSet
	info, err := found.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err == nil {
		err = info.Claims(&more)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProvider, err)
	}
	if info.Subject != id.Subject {
		return nil, fmt.Errorf("%w: the provider returned a different user", ErrRefused)
	}

	addClaims(claims, more)
	return claims, nil
}

// account builds an account from a subject's claims.
func (p *Provider) account(subject string, claims claimSet) (people.Account, error) {
	if verified := claims["email_verified"]; verified == any(false) || verified == any("false") {
		delete(claims, "email") // an unverified address may be another person's
	}

	a := people.Account{ID: "oidc " + p.config.Issuer + " " + subject}
	a.Email, _ = claims["email"].(string)
	a.Name, _ = findClaim(claims, p.config.NameClaim).(string)
	if a.Name == "" {
		return a, hint.With(
			fmt.Errorf("%w: the provider did not send the claim %s, which oidc_name requires", ErrRefused, p.config.NameClaim),
			"ask the operator to set oidc_name to a claim that the provider sends")
	}

	readGroups(&a, claims, p.config.GroupsClaim)
	return a, nil
}
