package accounts

import (
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// RunServer starts program and waits until it accepts connections at address. The program is killed when the
// test ends.
func RunServer(t *testing.T, address string, program *exec.Cmd) {
	t.Helper()
	var output strings.Builder // read only after the program has exited
	program.Stdout, program.Stderr = &output, &output
	must.Do(t, program.Start())
	t.Cleanup(func() {
		_ = program.Process.Kill()
		_ = program.Wait()
		if t.Failed() {
			t.Log(output.String())
		}
	})

	must.Become(t, program.Path+" answers", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// ldif returns entries in LDIF, with the object classes that OpenLDAP's schemas require.
func ldif(entries []Entry) string {
	var text strings.Builder
	text.WriteString("dn: dc=example\nobjectClass: dcObject\nobjectClass: organization\no: example\n")
	for _, e := range entries {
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

// slapdSettings configures slapd to require TLS, and to treat a bind without a password as anonymous.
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

// RunSlapd starts OpenLDAP with the given entries below dc=example. It returns the server's plain and TLS
// addresses, and the paths of its certificate and key.
func RunSlapd(t *testing.T, entries ...Entry) (plain, secure, certificate, key string) {
	slapd, err := exec.LookPath("slapd")
	if err != nil {
		slapd = "/usr/sbin/slapd"
	}
	folder := t.TempDir()
	certificate, key = Certificate(t)
	settings := filepath.Join(folder, "slapd.conf")
	must.Do(t, os.WriteFile(settings, fmt.Appendf(nil, slapdSettings, filepath.Join(slapd, "../../.."), folder, certificate, key), 0o600))

	add := exec.Command(slapd, "-T", "add", "-f", settings)
	add.Stdin = strings.NewReader(ldif(entries))
	if said, err := add.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	plain, secure = loopback.FreePort(t), loopback.FreePort(t)
	RunServer(t, secure, exec.Command(slapd, "-d", "none", "-f", settings, "-h", "ldap://"+plain+" ldaps://"+secure))
	return plain, secure, certificate, key
}

// ProviderProgram is the JavaScript source of an OpenID Connect provider that requires PKCE, and returns
// names and groups only if their scopes are requested. Its arguments are its address, the client secret, and
// the host's callback URL.
const ProviderProgram = `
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
