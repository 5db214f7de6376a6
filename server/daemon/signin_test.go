package daemon

import (
	"net/url"
	"strings"
	"testing"

	"aergo/internal/test/accounts"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/server/people"
	"aergo/server/people/signin"
)

func withProvider(t *testing.T, p *accounts.Provider) func(*signin.Config) {
	return func(c *signin.Config) {
		c.OIDC.Issuer, c.OIDC.Client, c.OIDCSecretFile = p.URL, accounts.Client, hosttest.SecretFile(t, accounts.Secret)
		c.Require = signin.Anyone
	}
}

func TestSignInByOpenID(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	c := newCompany(t, withProvider(t, provider))
	ben := c.visitor()
	ben.Wants(404, "", shopAPI+"status", nil)
	ben.Wants(200, "/signin-oidc?next=%2faccount", "/account", nil)

	provider.Say(accounts.Claims{"sub": "id of ben"}, accounts.Claims{
		"preferred_username": "ben", "email": "ben@example.org", "groups": []string{"/finance", "Domain Users", "everyone"},
	})
	ben.Wants(200, "@finance", "/signin-oidc?next=/account", nil)
	ben.Wants(200, `"email":"ben@example.org","teams":["finance"]`, accountAPI, nil)
	ben.Wants(200, "", shopAPI+"status", nil)

	// A session survives a restart of the daemon. The provider's account ID identifies the person even if the
	// user name changes, and the groups are read again at each sign-in.
	must.Do(t, c.d.Stop(t.Context()))
	c.open(withProvider(t, provider))
	ben.Wants(200, "", shopAPI+"status", nil)
	provider.Say(accounts.Claims{
		"sub": "id of ben", "preferred_username": "benjamin", "groups": "sales", "email": "x@y", "email_verified": false,
	}, nil)
	other := c.visitor()
	other.Wants(200, `"name":"ben","state":"active","email":"ben@example.org","teams":["sales"]`, "/signin-oidc?next="+accountAPI, nil)
	ben.Wants(404, "", shopAPI+"status", nil)

	ben.Wants(200, "Sign in", "/people/sign-out", url.Values{})
	other.Wants(401, "", accountAPI, nil)

	for _, elsewhere := range []string{provider.URL, "//" + strings.TrimPrefix(provider.URL, "http://"), `/\x`} {
		ben.Wants(200, "", "/signin-oidc?next="+url.QueryEscape(elsewhere), nil)
		if ben.At.String() != c.d.GatewayURL()+"/" {
			t.Errorf("next=%s leads to %s", elsewhere, ben.At)
		}
	}

	c.do(people.Request{Verb: people.Revoke, Person: "ben"})
	ben.Wants(401, "", accountAPI, nil)
	ben.Wants(403, "the access of ben to this host was revoked", "/signin-oidc", nil)
}

// staffEntries returns the people and groups of the test LDAP server.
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

func withLDAP(t *testing.T, url, certificate string) func(*signin.Config) {
	return func(c *signin.Config) {
		c.LDAP.URL, c.LDAP.Base, c.CA = url, "dc=example", certificate
		c.LDAP.Bind, c.LDAPPasswordFile = "cn=search,dc=example", hosttest.SecretFile(t, "search's password")
		c.Groups, c.Require = []string{"fin*", "Domain Admins=" + people.Admins}, "staff"
	}
}

// checkLDAP checks signing in against the LDAP server at url, which must contain staffEntries.
func checkLDAP(t *testing.T, url, certificate string) {
	c := newCompany(t, withLDAP(t, url, certificate))
	v := c.visitor()
	for _, wrong := range [][2]string{
		{"ben", ""}, {"ben", "cyd's password"}, {"", ""}, {"nobody", "x"}, {"be*", "ben's password"}, {"*", "ben's password"},
		{"ben)(uid=*", "ben's password"}, {"ben\x00", "ben's password"}, {"twin", "twin's password"},
	} {
		v.Wants(403, "Wrong name or password", "/signin", signInForm(wrong[0], wrong[1]))
	}
	v.Wants(403, "not in the group staff", "/signin", signInForm("dan", "dan's password"))

	v.Wants(200, "shop", "/signin", signInForm("BEN", "ben's password"))
	v.Wants(200, `"name":"ben","state":"active","email":"ben@example.org","teams":["finance"]`, accountAPI, nil)
	v.Wants(403, "is not an administrator of this host", "/people", nil)
	v.Wants(200, "", "/signin", signInForm("cyd", "cyd's password"))
	v.Wants(200, "ben@example.org", "/people", nil)

	for range 10 {
		v.Wants(403, "", "/signin", signInForm("ben", "a guess"))
	}
	v.Wants(429, "Too many", "/signin", signInForm(" Ben", "ben's password"))

	another, _ := accounts.Certificate(t)
	mistrusting := newCompany(t, withLDAP(t, url, another))
	mistrusting.visitor().Wants(502, "the request to the sign-in server failed", "/signin", signInForm("ben", "ben's password"))
	if log := c.log.String() + mistrusting.log.String(); !strings.Contains(log, "certificate") || strings.Contains(log, "'s password") {
		t.Errorf("the log is %s", log)
	}
}

func TestSignInByLDAP(t *testing.T) {
	t.Parallel()
	url, certificate := accounts.NewDirectory(t, staffEntries()...)
	checkLDAP(t, url, certificate)
}
