// Package accounts provides an OpenID Connect provider and an LDAP server that run inside a test process, on
// the loopback interface, and can be made to misbehave. They implement only as much of their protocols as
// signing in needs; `make interop SUITE=signin` tests against real servers.
package accounts

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"aergo/internal/test/must"
)

// The client ID and secret with which the host authenticates to the provider.
const (
	Client = "aergo"
	Secret = "the client's secret"
)

// Claims are the provider's assertions about a user.
type Claims = map[string]any

// Provider is an OpenID Connect provider that signs in, without a prompt, the user most recently set with
// Say.
type Provider struct {
	URL string

	mu           sync.Mutex
	key          *ecdsa.PrivateKey // the key that the provider publishes
	signer       *ecdsa.PrivateKey
	claims       Claims
	userInfo     Claims
	authRequests map[string]url.Values // authorization requests by code
}

// NewProvider starts a Provider that stops when the test ends.
func NewProvider(t testing.TB) *Provider {
	t.Helper()
	p := &Provider{key: newKey(t), authRequests: map[string]url.Values{}}
	p.signer = p.key

	server := httptest.NewServer(http.HandlerFunc(p.serveHTTP))
	t.Cleanup(server.Close)
	p.URL = server.URL
	return p
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Do(t, err)
	return k
}

// Say sets the claims of future ID tokens, which override the default claims, and the response of the
// userinfo endpoint.
func (p *Provider) Say(claims, userInfo Claims) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.claims, p.userInfo = claims, Claims{"sub": claims["sub"]}
	maps.Copy(p.userInfo, userInfo)
}

// Forge makes the provider sign tokens with a key other than the one it publishes.
func (p *Provider) Forge(t testing.TB) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.signer = newKey(t)
}

func (p *Provider) serveHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")

	var out any
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		out = Claims{
			"issuer": p.URL, "authorization_endpoint": p.URL + "/auth", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys",
			"userinfo_endpoint": p.URL + "/me", "id_token_signing_alg_values_supported": []string{"ES256"},
		}
	case "/keys":
		out = jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: p.key.Public()}}}
	case "/me":
		out = p.userInfo
	case "/auth":
		code, query := rand.Text(), r.URL.Query()
		p.authRequests[code] = query
		http.Redirect(w, r, query.Get("redirect_uri")+"?"+url.Values{"code": {code}, "state": query["state"]}.Encode(), http.StatusFound)
		return
	case "/token":
		out = p.exchangeCode(w, r)
	}
	_ = json.NewEncoder(w).Encode(out)
}

// exchangeCode redeems an authorization code for tokens. The code is valid once, and only with the client's
// secret and the matching PKCE verifier.
func (p *Provider) exchangeCode(w http.ResponseWriter, r *http.Request) Claims {
	authRequest := p.authRequests[r.FormValue("code")]
	delete(p.authRequests, r.FormValue("code"))
	challenge := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	if _, secret, _ := r.BasicAuth(); secret != url.QueryEscape(Secret) ||
		authRequest.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(challenge[:]) {
		w.WriteHeader(http.StatusBadRequest)
		return Claims{"error": "invalid_grant"}
	}

	claims := Claims{"iss": p.URL, "aud": Client, "nonce": authRequest.Get("nonce"), "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, p.claims)
	payload, _ := json.Marshal(claims)
	signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: p.signer}, nil)
	signed, _ := signer.Sign(payload)
	token, _ := signed.CompactSerialize()
	return Claims{"access_token": rand.Text(), "token_type": "Bearer", "id_token": token}
}
