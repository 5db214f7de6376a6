package daemon

import (
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/accounts"
	"aergo/internal/test/must"
	"aergo/net/people"
	"aergo/net/people/reception"
)

func withProvider(t *testing.T, p *accounts.Provider) func(*reception.Config) {
	return func(c *reception.Config) {
		c.OIDC.Issuer, c.OIDC.Client, c.OIDCSecretFile = p.URL, accounts.Client, secretFile(t, accounts.Secret)
	}
}

func claimsOf(name string, groups ...string) accounts.Claims {
	return accounts.Claims{"sub": "id of " + name, "preferred_username": name, "groups": append([]string{}, groups...)}
}

func TestSignInByOpenID(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	c := newCompany(t, withProvider(t, provider))
	ben := c.visitor()
	ben.wants(404, "", shopAPI+"status", nil)
	ben.wants(200, "/signin-oidc?next=%2faccount", "/account", nil)

	provider.Say(accounts.Claims{"sub": "id of ben"}, accounts.Claims{
		"preferred_username": "ben", "email": "ben@example.org", "groups": []string{"/finance", "Domain Users", "everyone"},
	})
	ben.wants(200, "@finance", "/signin-oidc?next=/account", nil)
	ben.wants(200, `"email":"ben@example.org","teams":["finance"]`, accountAPI, nil)
	ben.wants(200, "", shopAPI+"status", nil)

	// A session outlasts the daemon. The account is the person, whatever it is called later; its groups are read anew.
	must.Do(t, c.d.Stop(t.Context()))
	c.open(withProvider(t, provider))
	ben.wants(200, "", shopAPI+"status", nil)
	provider.Say(accounts.Claims{"sub": "id of ben", "preferred_username": "benjamin", "groups": "sales", "email": "x@y", "email_verified": false}, nil)
	other := c.visitor()
	other.wants(200, `"name":"ben","state":"active","email":"","teams":["sales"]`, "/signin-oidc?next="+accountAPI, nil)
	ben.wants(404, "", shopAPI+"status", nil)

	ben.wants(200, "Sign in", "/people/sign-out", url.Values{})
	other.wants(401, "", accountAPI, nil)

	for _, elsewhere := range []string{provider.URL, "//" + strings.TrimPrefix(provider.URL, "http://"), `/\x`} {
		if ben.wants(200, "", "/signin-oidc?next="+url.QueryEscape(elsewhere), nil); ben.at.String() != c.d.GatewayURL()+"/" {
			t.Errorf("next=%s leads to %s", elsewhere, ben.at)
		}
	}

	c.do(people.Request{Verb: people.Revoke, Person: "ben"})
	ben.wants(401, "", accountAPI, nil)
	ben.wants(403, "ben has left", "/signin-oidc", nil)
}

func TestAnswersOfAProviderThatProveNothing(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	c := newCompany(t, withProvider(t, provider))
	c.hire("cyd")

	for says, change := range map[string]accounts.Claims{
		"for another sign-in":   {"nonce": "an earlier one"},
		"expected audience":     {"aud": "another client"},
		"for another program":   {"aud": []string{accounts.Client, "other"}, "azp": "other"},
		"different provider":    {"iss": provider.URL + "/other"},
		"expired":               {"exp": time.Now().Add(-time.Hour).Unix()},
		"no preferred_username": {"preferred_username": ""},
		"bad identity name":     {"preferred_username": "<b>ben"},
		"the name cyd is taken": {"preferred_username": "CYD"},
		"key of the daemon":     {"preferred_username": "Ada"},
	} {
		claims := claimsOf("ben")
		maps.Copy(claims, change)
		provider.Say(claims, nil)
		c.visitor().wants(403, says, "/signin-oidc", nil)
	}
	provider.Say(accounts.Claims{"sub": "id of ben"}, claimsOf("eve"))
	c.visitor().wants(403, "somebody else", "/signin-oidc", nil)

	// The way back is taken by the browser that began it, with its own code.
	provider.Say(claimsOf("ben"), nil)
	begin := func(v *visitor) (back *url.URL) {
		v.client.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			if back = r.URL; back.Path == "/signin-callback" {
				return http.ErrUseLastResponse
			}
			return nil
		}
		v.wants(302, "", "/signin-oidc", nil)
		v.client.CheckRedirect = nil
		return back
	}
	ben, eve := c.visitor(), c.visitor()
	bens, eves := begin(ben), begin(eve)
	c.visitor().wants(403, "not begun in this browser", bens.String(), nil)
	eve.wants(403, "not begun in this browser", bens.String(), nil)
	eve.wants(403, "does not take its code", "/signin-callback?state="+eves.Query().Get("state")+"&code="+bens.Query().Get("code"), nil)

	provider.Forge(t)
	c.visitor().wants(403, "signature", "/signin-oidc", nil)
	if roll, err := c.book.Roll(); err != nil || len(roll.People) != 1 {
		t.Errorf("the people are %v: %v", roll.People, err)
	}
}

func TestASessionIsTheHostsOwn(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	provider.Say(claimsOf("ben"), nil)
	here, there := newCompany(t, withProvider(t, provider)), newCompany(t, withProvider(t, provider))
	there.visitor().wants(200, "", "/signin-oidc", nil)
	ben := here.visitor()
	ben.wants(200, "", "/signin-oidc", nil)

	ben.wants(401, "", there.d.GatewayURL()+accountAPI, nil) // cookies know no ports
	ben.header.Set("Sec-Fetch-Site", "cross-site")
	ben.wants(403, "another site", "/people/add-token", url.Values{})
	ben.wants(403, "another site", "/api/v1/people/add-token", people.Request{})

	behindProxy := here.visitor()
	behindProxy.header.Set("X-Forwarded-For", "127.0.0.2")
	behindProxy.wants(403, "signin_url", "/signin", nil)
}

func TestASessionEnds(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	provider.Say(claimsOf("ben"), nil)
	c := newCompany(t, func(c *reception.Config) {
		withProvider(t, provider)(c)
		c.Lasts = time.Nanosecond // so short that the browser is not told, and keeps the cookie
	})
	c.visitor().wants(401, "", "/signin-oidc?next="+accountAPI, nil)
}

func TestCookiesOfAHostWithHTTPS(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	c := newCompany(t, func(c *reception.Config) {
		withProvider(t, provider)(c)
		c.URL = "https://ledger.example.org/"
	})

	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := client.Get(c.d.GatewayURL() + "/signin-oidc")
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

// staffEntries are those of the company's LDAP server.
func staffEntries() []accounts.Entry {
	person := func(dn, name string) accounts.Entry {
		return accounts.Entry{"dn": {dn}, "uid": {name}, "userPassword": {name + "'s password"}, "mail": {name + "@example.org"}}
	}
	group := func(name string, members ...string) accounts.Entry {
		return accounts.Entry{"dn": {"cn=" + name + ",dc=example"}, "cn": {name}, "member": members}
	}
	const ben, cyd = "cn=Ben (finance),dc=example", "cn=cyd,dc=example"
	return []accounts.Entry{
		person("cn=search,dc=example", "search"), person(ben, "ben"), person(cyd, "cyd"), person("cn=dan,dc=example", "dan"),
		person("cn=twin1,dc=example", "twin"), person("cn=twin2,dc=example", "twin"),
		group("staff", ben, cyd), group("finance", ben), group("choir", ben), group("Domain Admins", cyd),
	}
}

func withLDAP(t *testing.T, url, certificate string) func(*reception.Config) {
	return func(c *reception.Config) {
		c.LDAP.URL, c.LDAP.Base, c.CA = url, "dc=example", certificate
		c.LDAP.Bind, c.LDAPPasswordFile = "cn=search,dc=example", secretFile(t, "search's password")
		c.Groups, c.Require = []string{"fin*", "Domain Admins=" + people.Admins}, "staff"
	}
}

// checkLDAP holds a server with staffEntries to all that a sign-in promises.
func checkLDAP(t *testing.T, url, certificate string) {
	c := newCompany(t, withLDAP(t, url, certificate))
	v := c.visitor()
	for _, wrong := range [][2]string{
		{"ben", ""}, {"ben", "cyd's password"}, {"", ""}, {"nobody", "x"}, {"be*", "ben's password"}, {"*", "ben's password"},
		{"ben)(uid=*", "ben's password"}, {"ben\x00", "ben's password"}, {"twin", "twin's password"},
	} {
		v.wants(403, "The name or the password is wrong", "/signin", password(wrong[0], wrong[1]))
	}
	v.wants(403, "not in the group staff", "/signin", password("dan", "dan's password"))

	v.wants(200, "shop", "/signin", password("BEN", "ben's password"))
	v.wants(200, `"name":"ben","state":"active","email":"ben@example.org","teams":["finance"]`, accountAPI, nil)
	v.wants(403, "does not manage", "/people", nil)
	v.wants(200, "", "/signin", password("cyd", "cyd's password"))
	v.wants(200, "ben@example.org", "/people", nil)

	for range 10 {
		v.wants(403, "", "/signin", password("ben", "a guess"))
	}
	v.wants(429, "Too many", "/signin", password(" Ben", "ben's password"))

	another, _ := accounts.Certificate(t)
	mistrusting := newCompany(t, withLDAP(t, url, another))
	mistrusting.visitor().wants(502, "cannot be asked", "/signin", password("ben", "ben's password"))
	if log := c.log.String() + mistrusting.log.String(); !strings.Contains(log, "certificate") || strings.Contains(log, "'s password") {
		t.Errorf("the log is %s", log)
	}
}

func TestSignInByLDAP(t *testing.T) {
	t.Parallel()
	url, certificate := accounts.NewDirectory(t, staffEntries()...)
	checkLDAP(t, url, certificate)
}

func TestSettingsOfSignInThatMakeNoSense(t *testing.T) {
	t.Parallel()
	const ldap = "ldap_url = 'ldaps://a'\nldap_base = 'dc=a'\n"
	for _, file := range []string{
		"signin_url = 'http://ledger.example.org'", "signin_url = 'https://a/b'", "signin_lasts = '0s'", "signin_groups = ['[']",
		"signin_groups = ['a=b c']", "oidc_issuer = 'https://a'", "oidc_client = 'a'\noidc_issuer = 'http://id.example.org'",
		"ldap_url = 'ldaps://a'", "ldap_base = 'dc=a'\nldap_url = 'ldapi:///'", ldap + "ldap_bind = 'cn=a'",
		ldap + "ldap_filter = '(uid=ben)'", ldap + "ldap_groups = '(member={dn}'",
	} {
		lines := strings.Split(file, "\n")
		name := strings.Fields(lines[len(lines)-1])[0]
		if _, _, err := Load(Sources{File: file, Environment: func(string) string { return "" }}); !errors.Is(err, ErrBadSetting) || !strings.HasPrefix(err.Error(), name) {
			t.Errorf("%s: error is %v", file, err)
		}
	}
}
