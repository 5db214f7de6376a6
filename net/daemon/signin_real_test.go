//go:build signin

package daemon

import (
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/accounts"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/people"
	"aergo/net/people/reception"
)

// These tests sign in at real servers on the loopback: make signin. They need Debian's slapd, in PATH or /usr/sbin, and
// node with the package oidc-provider in the folder that AERGO_NODE_MODULES names.

// runServer starts a program, and waits until it answers at an address.
func runServer(t *testing.T, at string, program *exec.Cmd) {
	t.Helper()
	var said logged
	program.Stdout, program.Stderr = &said, &said
	must.Do(t, program.Start())
	t.Cleanup(func() {
		_ = program.Process.Kill()
		_ = program.Wait()
		if t.Failed() {
			t.Log(said.String())
		}
	})

	must.Become(t, program.Path+" answers", func() bool {
		conn, err := net.Dial("tcp", at)
		return err == nil && conn.Close() == nil
	})
}

// ldif writes staffEntries as OpenLDAP's schemas want them.
func ldif() string {
	var text strings.Builder
	text.WriteString("dn: dc=example\nobjectClass: dcObject\nobjectClass: organization\no: example\n")
	for _, e := range staffEntries() {
		class := "groupOfNames"
		if e["uid"] != nil {
			class, e["sn"] = "inetOrgPerson", e["uid"]
		}

		fmt.Fprintf(&text, "\ndn: %s\nobjectClass: %s\n", e["dn"][0], class)
		delete(e, "dn")
		for _, name := range slices.Sorted(maps.Keys(e)) {
			for _, v := range e[name] {
				fmt.Fprintf(&text, "%s: %s\n", name, v)
			}
		}
	}
	return text.String()
}

// slapdSettings let nobody in without TLS, and take a bind without a password for one of anybody.
const slapdSettings = `include %[1]s/etc/ldap/schema/core.schema
include %[1]s/etc/ldap/schema/cosine.schema
include %[1]s/etc/ldap/schema/inetorgperson.schema
modulepath %[1]s/usr/lib/ldap
moduleload back_mdb
TLSCertificateFile %[3]s
TLSCertificateKeyFile %[4]s
security tls=1
allow bind_anon_dn
database mdb
suffix dc=example
directory %[2]s
access to attrs=userPassword by anonymous auth
access to * by dn.exact="cn=search,dc=example" read by anonymous auth
`

// runSlapd starts a server with staffEntries, and returns its addresses, and the files of its certificate.
func runSlapd(t *testing.T) (plain, secure, certificate, key string) {
	slapd, err := exec.LookPath("slapd")
	if err != nil {
		slapd = "/usr/sbin/slapd"
	}
	folder := t.TempDir()
	certificate, key = accounts.Certificate(t)
	settings := filepath.Join(folder, "slapd.conf")
	must.Do(t, os.WriteFile(settings, fmt.Appendf(nil, slapdSettings, filepath.Join(slapd, "../../.."), folder, certificate, key), 0o600))

	add := exec.Command(slapd, "-T", "add", "-f", settings)
	add.Stdin = strings.NewReader(ldif())
	if said, err := add.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	plain, secure = loopback.FreePort(t), loopback.FreePort(t)
	runServer(t, secure, exec.Command(slapd, "-d", "none", "-f", settings, "-h", "ldap://"+plain+" ldaps://"+secure))
	return plain, secure, certificate, key
}

func TestRealLDAP(t *testing.T) {
	plain, secure, certificate, _ := runSlapd(t)
	t.Run("StartTLS", func(t *testing.T) { checkLDAP(t, "ldap://"+plain, certificate) })
	t.Run("ldaps", func(t *testing.T) { checkLDAP(t, "ldaps://"+secure, certificate) })
}

// providerProgram is a provider that insists on PKCE, and tells names and groups only when it is asked for them. Its
// arguments are its address, the client's secret, and the way back to the host.
const providerProgram = `
import Provider from 'oidc-provider';
const [at, secret, callback] = process.argv.slice(1);
const groups = {ben: ['finance'], cyd: ['aergo-admins']};
new Provider('http://' + at, {
  clients: [{client_id: 'aergo', client_secret: secret, redirect_uris: [callback]}],
  pkce: {required: () => true},
  claims: {profile: ['preferred_username'], email: ['email', 'email_verified'], groups: ['groups']},
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({sub: id, preferred_username: id, email: id + '@example.org', email_verified: true, groups: groups[id]}),
  }),
}).listen(at.split(':')[1], '127.0.0.1');
`

func TestRealOpenID(t *testing.T) {
	at := loopback.FreePort(t)
	c := newCompany(t, func(c *reception.Config) {
		c.OIDC.Issuer, c.OIDC.Client, c.OIDCSecretFile = "http://"+at, accounts.Client, secretFile(t, accounts.Secret)
	})
	c.visitor().wants(502, "cannot be asked", "/signin-oidc", nil)

	node := exec.Command("node", "--input-type=module", "-e", providerProgram, at, accounts.Secret, c.d.GatewayURL()+"/signin-callback")
	node.Dir = os.Getenv("AERGO_NODE_MODULES")
	runServer(t, at, node)

	signIn := func(name string, status int, says string) *visitor {
		v := c.visitor()
		v.wants(200, "Sign-in", "/signin-oidc?next=/account", nil)
		v.wants(200, "Authorize", v.at.String(), url.Values{"prompt": {"login"}, "login": {name}, "password": {"any"}})
		v.wants(status, says, v.at.String(), url.Values{"prompt": {"consent"}})
		return v
	}
	ben, cyd := signIn("ben", 200, "ben@example.org"), signIn("cyd", 200, "@"+people.Admins)

	program := c.visitor()
	program.token = regexp.MustCompile(`aergo-[\w-]{43}`).FindString(ben.wants(200, "shown once", "/people/add-token", url.Values{}))
	program.wants(200, "", submitToShop, repotest.PutLine("a", 1))
	ben.wants(200, `"author":"ben"`, shopAPI+"blame?table=t&key=a", nil)

	cyd.wants(200, "has left", "/people/revoke", url.Values{"person": {"ben"}})
	ben.wants(401, "", accountAPI, nil)
	program.wants(401, "", accountAPI, nil)
	signIn("ben", 403, "has left")

	undecided := c.visitor()
	undecided.wants(200, "Sign-in", "/signin-oidc", nil)
	undecided.wants(403, "the provider says", undecided.at.String()+"/abort", nil)
}
