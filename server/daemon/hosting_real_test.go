//go:build signin

package daemon

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/accounts"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// manual is the text of docs/operating/hosting.md, with its host names and paths rewritten for a simulated
// machine in a temporary folder.
type manual struct {
	t                    *testing.T
	text                 string
	machine, programs    string
	certificate, gateway string
}

// codeBlock returns the manual's first fenced code block in the given language.
func (m manual) codeBlock(language string) string {
	_, rest, _ := strings.Cut(m.text, "```"+language+"\n")
	code, _, _ := strings.Cut(rest, "```")
	return code
}

func (m manual) write(path, text string) {
	at := filepath.Join(m.machine, path)
	must.Do(m.t, os.MkdirAll(filepath.Dir(at), 0o700))
	must.Do(m.t, os.WriteFile(at, []byte(text), 0o600))
}

// shell returns a command that runs line as ada would type it. It expands the manual's alias aergo-host, but
// does not switch users.
func (m manual) shell(line string) *exec.Cmd {
	alias := regexp.MustCompile(`alias aergo-host='sudo -u aergo (.*)'`).FindStringSubmatch(m.text)[1]
	if rest, ok := strings.CutPrefix(line, "aergo-host"); ok {
		line = "exec " + alias + rest
	}

	cmd := exec.Command("sh", "-c", strings.TrimPrefix(line, "sudo "))
	cmd.Dir = filepath.Join(m.machine, "ada")
	cmd.Env = []string{
		"PATH=" + m.programs + ":" + os.Getenv("PATH"), "AERGO_HOME=" + filepath.Join(m.machine, "ada-home"), "AERGO_IDENTITY=ada",
		"AERGO_AUTHORITIES=" + m.certificate,
	}
	return cmd
}

// runLine runs the manual's first line that starts with beginning, and returns its output. It fails the test
// unless the output contains says.
func (m manual) runLine(beginning, says string) string {
	m.t.Helper()
	line := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(beginning) + `.*$`).FindString(m.text)
	var notes strings.Builder
	cmd := m.shell(line)
	cmd.Stderr = &notes

	out, err := cmd.Output()
	m.t.Logf("$ %s\n%s%s", line, &notes, out)
	if err != nil || line == "" || !strings.Contains(string(out), says) {
		m.t.Fatalf("%q: want %q: %v", beginning, says, err)
	}
	return string(out)
}

// serve starts the daemon as its systemd unit does, and returns a function that kills it.
func (m manual) serve() (kill func()) {
	must.Do(m.t, os.MkdirAll(filepath.Join(m.machine, "var/lib/aergo/root"), 0o700))
	daemon := m.shell("aergo-host daemon")
	accounts.RunServer(m.t, m.gateway, daemon)
	return func() {
		must.Do(m.t, daemon.Process.Kill())
		_ = daemon.Wait()
	}
}

// newManual starts the servers that the manual assumes, and follows the manual up to and including the proxy.
// It also returns the host's URL.
func newManual(t *testing.T) (m manual, site string) {
	m = manual{t: t, machine: t.TempDir(), programs: t.TempDir(), gateway: loopback.FreePort(t)}
	if said, err := exec.Command("go", "build", "-o", m.programs, "aergo/cmd/aergo").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}

	front, provider := loopback.FreePort(t), loopback.FreePort(t)
	site = "https://" + front
	_, directory, certificate, key := accounts.RunSlapd(t, staffEntries()...)
	program := strings.Replace(accounts.ProviderProgram, "{ben:", "{ada: ['staff'], ben:", 1)
	node := exec.Command("node", "--input-type=module", "-e", program, provider, accounts.Secret, site+"/signin-callback")
	node.Dir = os.Getenv("AERGO_NODE_MODULES")
	accounts.RunServer(t, provider, node)

	text, err := os.ReadFile("../../docs/operating/hosting.md")
	must.Do(t, err)
	m.certificate, m.text = certificate, strings.NewReplacer(
		"/etc/ssl/tables.example.org.crt", certificate, "/etc/ssl/tables.example.org.key", key, "listen 443", "listen "+front,
		"https://tables.example.org", site, "tables.example.org", "127.0.0.1", "https://id.example.org", "http://"+provider,
		"ldap.example.org", directory, "dc=example,dc=org", "dc=example", "/etc/aergo", m.machine+"/etc/aergo", "/var/", m.machine+"/var/",
		"127.0.0.1:7846", "127.0.0.1:0", "127.0.0.1:7847", "127.0.0.1:0", "127.0.0.1:7848", m.gateway,
	).Replace(string(text))

	m.write("etc/aergo/daemon.toml", m.codeBlock("toml")+fmt.Sprintf("signin_ca = %q\n", certificate))
	m.write("etc/aergo/oidc-secret", accounts.Secret)
	m.write("etc/aergo/ldap-password", "search's password")
	m.write("ada/prices.csv", "item,price\nbolt,0.20\nnut,0.05\n")
	m.write("nginx/nginx.conf", `daemon off; master_process off; pid nginx.pid; events {}
http { access_log off; client_body_temp_path b; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
`+m.codeBlock("nginx")+"}")

	nginx, _ := exec.LookPath("nginx")
	accounts.RunServer(t, front,
		exec.Command(cmp.Or(nginx, "/usr/sbin/nginx"), "-p", filepath.Join(m.machine, "nginx"), "-c", "nginx.conf", "-e", "stderr"))
	return m, site
}

// browser returns a client that trusts the proxy's certificate and sends site as its Origin header.
func (m manual) browser(site string) *visitor {
	certificate, err := os.ReadFile(m.certificate)
	must.Do(m.t, err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(certificate)

	v := (&company{world: &world{t: m.t}}).visitor()
	v.Client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}
	v.Header.Set("Origin", site)
	return v
}

func firstSubmatch(t *testing.T, pattern, page string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(page)
	if match == nil {
		t.Fatalf("%s is not in %s", pattern, page)
	}
	return match[1]
}

// TestRealHostingGuideWorksFromSetupToRestoredBackup follows docs/operating/hosting.md from an empty machine
// to a merged proposal, then wipes the machine and restores a backup. It needs Debian's nginx in addition to
// the sign-in servers. It skips the steps that need root: the package, systemd, and the user aergo.
func TestRealHostingGuideWorksFromSetupToRestoredBackup(t *testing.T) {
	m, site := newManual(t)
	began, pages, api := time.Now(), site+"/r/prices/-/", site+"/api/v1/repositories/prices/-/"
	kill := m.serve()
	m.runLine("aergo-host people add", "ada was added")

	ada := m.browser(site)
	ada.Wants(200, "Sign in", site, nil)
	ada.Wants(200, "Sign-in", site+"/signin-oidc?next=/account", nil)
	ada.Wants(200, "Authorize", ada.At.String(), url.Values{"prompt": {"login"}, "login": {"ada"}, "password": {"any"}})
	ada.Wants(200, "@aergo-admins", ada.At.String(), url.Values{"prompt": {"consent"}})
	ada.Wants(200, "laptop", site+"/people/add-key",
		url.Values{"key": {strings.TrimSpace(m.runLine("aergo people prove", ""))}, "label": {"laptop"}})

	for _, command := range []string{"aergo init", "aergo add", "aergo commit", "aergo create"} {
		m.runLine(command, "")
	}
	ada.Wants(200, "@finance", pages+"access", url.Values{"who": {"@finance"}, "may": {"propose"}, "confirmed": {"yes"}})
	ada.Wants(200, "1 approval", pages+"protections", url.Values{"branch": {"master"}, "approvals": {"1"}})

	ben := m.browser(site)
	ben.Wants(200, "/r/prices", site+"/signin", signInForm("ben", "ben's password"))
	ben.Wants(200, "", pages+"sheet?table=prices", nil)
	bolt := firstSubmatch(t, `"id":"(\w+)"`, ben.Wants(200, "bolt", api+"sheet?table=prices", nil))
	ben.Wants(200, "", api+"draft?table=prices",
		map[string]any{"edits": []map[string]string{{"do": "set", "row": bolt, "column": "price", "text": "0.25"}}})
	ben.Wants(200, `"proposal":1`, api+"draft-commit", map[string]string{"message": "Bolts cost more"})

	ada.Wants(200, "Bolts cost more", pages+"proposals", nil)
	head := firstSubmatch(t, `name="head" value="(\w+)"`, ada.Wants(200, "0.25", pages+"proposals/1", nil))
	ada.Wants(200, "", pages+"proposals/1", url.Values{"kind": {"approve"}, "head": {head}})
	ada.Wants(200, "merged", pages+"proposals/1", url.Values{"kind": {"merge"}, "head": {head}})
	m.runLine("aergo pull", "")
	if file, err := os.ReadFile(filepath.Join(m.machine, "ada/prices.csv")); err != nil || !strings.Contains(string(file), "bolt,0.25") {
		t.Errorf("ada's file is %s: %v", file, err)
	}
	t.Logf("from the daemon's start to the merged proposal in ada's file: %v", time.Since(began))

	program := m.browser(site)
	program.Token = firstSubmatch(t, `(aergo-[\w-]{43})`, ben.Wants(200, "shown only once", site+"/people/add-token", url.Values{}))
	m.runLine("aergo-host daemon audit --who", "Bolts cost more")
	m.runLine("aergo-host daemon audit --kind", `"ada","access","grant","prices","'@finance"`)
	m.runLine("aergo-host daemon search", "bolt")
	trail := ada.Wants(200, `"verb":"approve"`, site+"/api/v1/audit", nil)
	ada.Wants(200, "master now requires 1 approval", site+"/audit", nil)

	m.runLine("aergo-host daemon backup", "1 repository")
	kill()
	must.Do(t, os.RemoveAll(filepath.Join(m.machine, "var/lib")))
	must.Do(t, os.RemoveAll(filepath.Join(m.machine, "etc")))
	m.write("etc/aergo/daemon.toml", fmt.Sprintf("root = %q", filepath.Join(m.machine, "var/lib/aergo/root"))) // as in the package
	m.runLine("aergo-host daemon restore", "1 repository")
	m.runLine("sudo sh -c 'cp", "")
	m.serve()

	ada.Wants(200, trail, site+"/api/v1/audit", nil)
	program.Wants(200, "0.25", site+"/api/v1/search?q=0.25", nil)
	ben.Wants(200, "Still me", pages+"proposals/1", url.Values{"kind": {"comment"}, "text": {"Still me"}})
	m.browser(site).Wants(200, "/r/prices", site+"/signin", signInForm("ben", "ben's password"))
	m.runLine("aergo pull", "")

	m.runLine("aergo-host people revoke", "ben was revoked")
	program.Wants(401, "", site+accountAPI, nil)
}
