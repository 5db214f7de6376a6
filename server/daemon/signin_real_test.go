//go:build signin

package daemon

import (
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"testing"

	"aergo/internal/test/accounts"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/loopback"
	"aergo/internal/test/repotest"
	"aergo/server/people"
	"aergo/server/people/signin"
)

// These tests sign in at real servers on the loopback: make interop SUITE=signin. They need Debian's slapd,
// in PATH or /usr/sbin, and node with the package oidc-provider in the folder that AERGO_NODE_MODULES names.

func TestRealLDAPSignsInOnlyGroupMembersWithRightPassword(t *testing.T) {
	plain, secure, certificate, _ := accounts.RunSlapd(t, staffEntries()...)
	t.Run("StartTLS", func(t *testing.T) { checkLDAP(t, "ldap://"+plain, certificate) })
	t.Run("ldaps", func(t *testing.T) { checkLDAP(t, "ldaps://"+secure, certificate) })
}

func TestRealOpenIDSignsPeopleInUntilTheyAreRevoked(t *testing.T) {
	at := loopback.FreePort(t)
	c := newCompany(t, func(c *signin.Config) {
		c.OIDC.Issuer, c.OIDC.Client, c.OIDCSecretFile = "http://"+at, accounts.Client, hosttest.SecretFile(t, accounts.Secret)
		c.Require = signin.Anyone
	})
	c.visitor().Wants(502, "the request to the sign-in server failed", "/signin-oidc", nil)

	node := exec.Command("node",
		"--input-type=module", "-e", accounts.ProviderProgram, at, accounts.Secret, c.d.GatewayURL()+"/signin-callback")
	node.Dir = os.Getenv("AERGO_NODE_MODULES")
	accounts.RunServer(t, at, node)

	signIn := func(name string, status int, says string) *visitor {
		v := c.visitor()
		v.Wants(200, "Sign-in", "/signin-oidc?next=/account", nil)
		v.Wants(200, "Authorize", v.At.String(), url.Values{"prompt": {"login"}, "login": {name}, "password": {"any"}})
		v.Wants(status, says, v.At.String(), url.Values{"prompt": {"consent"}})
		return v
	}
	ben, cyd := signIn("ben", 200, "ben@example.org"), signIn("cyd", 200, "@"+people.Admins)

	program := c.visitor()
	program.Token = regexp.MustCompile(`aergo-[\w-]{43}`).FindString(ben.Wants(200, "shown only once", "/people/add-token", url.Values{}))
	program.Wants(200, "", submitToShop, repotest.PutLine("a", 1))
	ben.Wants(200, `"author":"ben"`, shopAPI+"blame?table=t&key=a", nil)

	cyd.Wants(200, "Restore ben", "/people/revoke", url.Values{"person": {"ben"}})
	ben.Wants(401, "", accountAPI, nil)
	program.Wants(401, "", accountAPI, nil)
	signIn("ben", 403, "the access of ben to this host was revoked")

	undecided := c.visitor()
	undecided.Wants(200, "Sign-in", "/signin-oidc", nil)
	undecided.Wants(403, "the provider returned", undecided.At.String()+"/abort", nil)
}
