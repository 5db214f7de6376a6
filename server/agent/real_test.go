//go:build signin

package agent

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"aergo/internal/test/accounts"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// These tests run the examples with real servers on the loopback: make interop SUITE=agents. They need
// Debian's slapd, postgresql and exim4-daemon-light, and node with the package oidc-provider in the folder
// that AERGO_NODE_MODULES names.

const nobody = 65534

// unprivilegedDir returns a folder, and a function that creates commands to run there as a user other than
// root, as the servers require.
func unprivilegedDir(t *testing.T) (folder string, command func(program string, args ...string) *exec.Cmd) {
	folder, err := os.MkdirTemp("", "server") //nolint:usetesting // nobody else may enter the folders of a test
	must.Do(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })

	as := new(syscall.SysProcAttr)
	if os.Getuid() == 0 {
		as.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		must.Do(t, os.Chown(folder, nobody, nobody))
	}
	return folder, func(program string, args ...string) *exec.Cmd {
		c := exec.Command(program, args...)
		c.Dir, c.SysProcAttr = folder, as
		return c
	}
}

func output(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	var complaints strings.Builder
	c.Stderr = &complaints
	said, err := c.Output()
	if err != nil {
		t.Fatalf("%v: %v: %s", c, err, &complaints)
	}
	return string(said)
}

func TestRealPostgresJobExecutesOnceAndBindsValues(t *testing.T) {
	folder, command := unprivilegedDir(t)
	programs, at := strings.TrimSpace(output(t, exec.Command("pg_config", "--bindir"))), loopback.FreePort(t)
	must.Do(t, os.WriteFile(folder+"/password", []byte(databasePassword), 0o644))
	output(t, command(programs+"/initdb", "-D", "data", "-U", "agent", "-A",
		"scram-sha-256", "--pwfile", "password", "-N", "-E", "UTF8", "--locale", "C"))

	host, port, _ := strings.Cut(at, ":")
	accounts.RunServer(t, at, command(programs+"/postgres", "-D", "data", "-h", host, "-p", port, "-k", ""))
	must.Become(t, "postgres is ready", func() bool {
		return command(programs+"/pg_isready", "-h", host, "-p", port, "-U", "agent").Run() == nil
	})

	w := newWorld(t)
	checkDatabase(w, "postgres://agent@"+at+"/postgres?sslmode=disable")
	w.call(w.shop, []any{"oracle.ask", "odd", "look", "a\x00b"})
	w.wantEqual("a text that the server does not take", w.runOnce(), "failed")
}

// eximSettings configures no router, so that messages stay in the queue. The server accepts mail only with
// TLS and a password.
const eximSettings = `spool_directory = %[1]s/spool
log_file_path = %[1]s/%%slog
pid_file_path = %[1]s/pid
exim_user = %[2]d
exim_group = %[2]d
primary_hostname = localhost
keep_environment = LD_LIBRARY_PATH
local_interfaces = 127.0.0.1.%[3]s
tls_certificate = %[1]s/certificate
tls_privatekey = %[1]s/key
queue_only
acl_smtp_rcpt = receivers
begin acl
receivers:
  deny local_parts = nobody
  accept encrypted = *
         authenticated = *
begin authenticators
plain:
  driver = plaintext
  public_name = PLAIN
  server_prompts = :
  server_condition = ${if eq{$auth3}{the password of the shop}}
`

func TestRealMailJobDeliversOnlyToAllowedRecipients(t *testing.T) {
	folder, command := unprivilegedDir(t)
	certificate, key := accounts.Certificate(t)
	at, user := loopback.FreePort(t), os.Getuid()
	if user == 0 {
		user = nobody
	}
	_, port, _ := strings.Cut(at, ":")
	must.Do(t, os.WriteFile(folder+"/exim.conf", fmt.Appendf(nil, eximSettings, folder, user, port), 0o644))
	for name, from := range map[string]string{"certificate": certificate, "key": key} {
		text, err := os.ReadFile(from)
		must.Do(t, err)
		must.Do(t, os.WriteFile(filepath.Join(folder, name), text, 0o644))
	}
	accounts.RunServer(t, at, command("exim4", "-C", folder+"/exim.conf", "-bdf"))

	w, seen := newWorld(t), map[string]bool{}
	w.write("password", "the password of the shop")
	checkMail(w, fmt.Sprintf("ca = %q", certificate),
		"smtp://"+at+"\"\nmail.user = 'shop'\nmail.password = '{file:password}' #", func() (all []string) {
			queued, _ := filepath.Glob(folder + "/spool/input/*-H")
			for _, file := range queued {
				if id := strings.TrimSuffix(filepath.Base(file), "-H"); !seen[id] {
					seen[id], all = true, append(all, output(t, command("exim4", "-C", folder+"/exim.conf", "-Mvc", id)))
				}
			}
			return all
		})
}

func TestRealDirectoryAndSignIn(t *testing.T) {
	plain, secure, certificate, _ := accounts.RunSlapd(t, staff()...)
	checkDirectory(newWorld(t), "ldap://"+plain, certificate)

	provider, listen := loopback.FreePort(t), loopback.FreePort(t)
	node := exec.Command("node",
		"--input-type=module", "-e", accounts.ProviderProgram, provider, accounts.Secret, "http://"+listen+"/guests/callback")
	node.Dir = os.Getenv("AERGO_NODE_MODULES")
	accounts.RunServer(t, provider, node)

	at := servers{"ldaps://" + secure, certificate, "http://" + provider, listen}
	checkSignIn(newWorld(t), at, func(browser *http.Client, address string) (*http.Response, error) {
		res, err := browser.Get(address)
		for _, form := range []url.Values{{"prompt": {"login"}, "login": {"cyd"}, "password": {"any"}}, {"prompt": {"consent"}}} {
			must.Do(t, err)
			must.Do(t, res.Body.Close())
			res, err = browser.PostForm(res.Request.URL.String(), form)
		}
		return res, err
	})
}
