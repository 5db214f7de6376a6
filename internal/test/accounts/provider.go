// Package accounts has a provider of OpenID Connect and an LDAP server that run in a test's process, on the
// loopback, and can be told to misbehave. They know as much of their protocols as a sign-in takes;
// `make interop SUITE=signin` has the real ones.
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

// What the provider knows the host by.
const (
	Client = "aergo"
	Secret = "the client's secret"
)

// Claims are what a provider says of somebody.
type Claims = map[string]any

// Provider signs in whoever it was last told to, without asking.
type Provider struct {
	URL string

	mu       sync.Mutex
	key      *ecdsa.PrivateKey // that it publishes
	signer   *ecdsa.PrivateKey
	claims   Claims
	userInfo Claims
	asked    map[string]url.Values // by the code
}

// NewProvider starts one.
func NewProvider(t testing.TB) *Provider {
	t.Helper()
	p := &Provider{key: newKey(t), asked: map[string]url.Values{}}
	p.signer = p.key

	server := httptest.NewServer(http.HandlerFunc(p.answer))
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

// Say sets what tokens say, in the place of what they would, and what is told beside them.
func (p *Provider) Say(claims, userInfo Claims) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.claims, p.userInfo = claims, Claims{"sub": claims["sub"]}
	maps.Copy(p.userInfo, userInfo)
}

// Forge has tokens signed by a key that is not the provider's.
func (p *Provider) Forge(t testing.TB) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.signer = newKey(t)
}

func (p *Provider) answer(w http.ResponseWriter, r *http.Request) {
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
		code, asked := rand.Text(), r.URL.Query()
		p.asked[code] = asked
		http.Redirect(w, r, asked.Get("redirect_uri")+"?"+url.Values{"code": {code}, "state": asked["state"]}.Encode(), http.StatusFound)
		return
	case "/token":
		out = p.tokens(w, r)
	}
	_ = json.NewEncoder(w).Encode(out)
}

// tokens takes a code once, from the client, with the verifier that belongs to it.
func (p *Provider) tokens(w http.ResponseWriter, r *http.Request) Claims {
	asked := p.asked[r.FormValue("code")]
	delete(p.asked, r.FormValue("code"))
	challenge := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	if _, secret, _ := r.BasicAuth(); secret != url.QueryEscape(Secret) ||
		asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(challenge[:]) {
		w.WriteHeader(http.StatusBadRequest)
		return Claims{"error": "invalid_grant"}
	}

	claims := Claims{"iss": p.URL, "aud": Client, "nonce": asked.Get("nonce"), "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, p.claims)
	payload, _ := json.Marshal(claims)
	signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: p.signer}, nil)
	signed, _ := signer.Sign(payload)
	token, _ := signed.CompactSerialize()
	return Claims{"access_token": rand.Text(), "token_type": "Bearer", "id_token": token}
}
