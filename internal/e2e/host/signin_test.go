package host_test

import (
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/accounts"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/server/daemon/setting"
	"aergo/server/people"
	"aergo/server/people/signin"
)

const accountAPI = "/api/v1/account"

func withProvider(t *testing.T, p *accounts.Provider) *signin.Service {
	s := signin.New()
	s.OIDC.Issuer, s.OIDC.Client, s.OIDCSecretFile = p.URL, accounts.Client, hosttest.SecretFile(t, accounts.Secret)
	s.Require = signin.Anyone
	return s
}

func claimsOf(name string, groups ...string) accounts.Claims {
	return accounts.Claims{"sub": "id of " + name, "preferred_username": name, "groups": append([]string{}, groups...)}
}

func TestAnswersOfAProviderThatProveNothing(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	h := hosttest.NewShop(t, withProvider(t, provider))
	h.Hire("cyd")

	for says, change := range map[string]accounts.Claims{
		"for another sign-in":           {"nonce": "an earlier one"},
		"expected audience":             {"aud": "another client"},
		"for another client":            {"aud": []string{accounts.Client, "other"}, "azp": "other"},
		"token is for another client":   {"aud": []string{accounts.Client, "other"}},
		"different provider":            {"iss": provider.URL + "/other"},
		"expired":                       {"exp": time.Now().Add(-time.Hour).Unix()},
		"the claim preferred_username":  {"preferred_username": ""},
		"invalid identity name":         {"preferred_username": "<b>ben"},
		"the name cyd is already taken": {"preferred_username": "CYD"},
		"the daemon&#39;s own keys":     {"preferred_username": "Ada"},
	} {
		claims := claimsOf("ben")
		maps.Copy(claims, change)
		provider.Say(claims, nil)
		h.Visitor().Wants(403, says, "/signin-oidc", nil)
	}
	provider.Say(accounts.Claims{"sub": "id of ben"}, claimsOf("eve"))
	h.Visitor().Wants(403, "a different user", "/signin-oidc", nil)

	// The callback is accepted only from the browser that began the sign-in, and only with that browser's
	// authorization code.
	provider.Say(claimsOf("ben"), nil)
	begin := func(v *hosttest.Visitor) (back *url.URL) {
		v.Client.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			back = r.URL
			if back.Path == "/signin-callback" {
				return http.ErrUseLastResponse
			}
			return nil
		}
		v.Wants(302, "", "/signin-oidc", nil)
		v.Client.CheckRedirect = nil
		return back
	}
	ben, eve := h.Visitor(), h.Visitor()
	bens, eves := begin(ben), begin(eve)
	h.Visitor().Wants(403, "not started in this browser", bens.String(), nil)
	eve.Wants(403, "not started in this browser", bens.String(), nil)
	eve.Wants(403, "rejected the authorization code",
		"/signin-callback?state="+eves.Query().Get("state")+"&code="+bens.Query().Get("code"), nil)

	provider.Forge(t)
	h.Visitor().Wants(403, "signature", "/signin-oidc", nil)
	if roll, err := h.People.Snapshot(); err != nil || len(roll.People) != 1 {
		t.Errorf("the people are %v: %v", roll.People, err)
	}
}

func TestSessionIsBoundToItsHost(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	provider.Say(claimsOf("ben"), nil)
	here, there := hosttest.NewShop(t, withProvider(t, provider)), hosttest.NewShop(t, withProvider(t, provider))
	there.Visitor().Wants(200, "", "/signin-oidc", nil)
	ben := here.Visitor()
	ben.Wants(200, "", "/signin-oidc", nil)

	ben.Wants(401, "", there.URL()+accountAPI, nil) // cookies are shared between ports
	ben.Header.Set("Sec-Fetch-Site", "cross-site")
	ben.Wants(403, "another site", "/people/add-token", url.Values{})
	ben.Wants(403, "another site", "/api/v1/people/add-token", people.Request{})

	behindProxy := here.Visitor()
	behindProxy.Header.Set("X-Forwarded-For", "127.0.0.2")
	behindProxy.Wants(403, "signin_url", "/signin", nil)
}

func TestASessionEnds(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	provider.Say(claimsOf("ben"), nil)
	s := withProvider(t, provider)
	s.Lasts = time.Nanosecond // too short for a cookie expiry, so the browser keeps the cookie
	h := hosttest.NewShop(t, s)
	h.Visitor().Wants(401, "", "/signin-oidc?next="+accountAPI, nil)
}

func TestCookiesOfAHostWithHTTPS(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	s := withProvider(t, provider)
	s.URL = "https://ledger.example.org/"
	h := hosttest.NewShop(t, s)

	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := client.Get(h.URL() + "/signin-oidc")
	must.Do(t, errors.Join(err, res.Body.Close()))
	to, err := res.Location()
	must.Do(t, err)
	if got := to.Query().Get("redirect_uri"); got != "https://ledger.example.org/signin-callback" {
		t.Errorf("the way back is %s", got)
	}
	if cookie := res.Cookies()[0]; !cookie.Secure || !cookie.HttpOnly || !strings.HasPrefix(cookie.Name, "__Host-") {
		t.Errorf("the cookie is %s", cookie)
	}
}

func TestInvalidSignInSettingsAreRefused(t *testing.T) {
	t.Parallel()
	const ldap = "ldap_url = 'ldaps://a'\nldap_base = 'dc=a'\n"
	for _, file := range []string{
		"signin_url = 'http://ledger.example.org'", "signin_url = 'https://a/b'", "signin_lasts = '0s'", "signin_groups = ['[']",
		"signin_groups = ['a=b c']", "oidc_issuer = 'https://a'", "oidc_client = 'a'\noidc_issuer = 'http://id.example.org'",
		"ldap_url = 'ldaps://a'", "ldap_base = 'dc=a'\nldap_url = 'ldapi:///'", ldap + "ldap_bind = 'cn=a'",
		ldap + "ldap_filter = '(uid=ben)'", ldap + "ldap_groups = '(member={dn}'",
		ldap + "signin_require = ''", "oidc_client = 'a'\noidc_issuer = 'https://a'\nsignin_require = ''",
	} {
		lines := strings.Split(file, "\n")
		name := strings.Fields(lines[len(lines)-1])[0]
		s := signin.New()
		must.Do(t, setting.Load(s.Settings(), setting.Sources{File: file, Environment: func(string) string { return "" }}))
		if err := s.Check(); !errors.Is(err, setting.ErrBad) || !strings.HasPrefix(err.Error(), name) {
			t.Errorf("%s: error is %v", file, err)
		}
	}
}
