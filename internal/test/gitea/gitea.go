//go:build unix

// Package gitea runs Gitea, a real application with over a hundred tables, on a Postgres database. It stays
// on loopback, and fetches nothing.
package gitea

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// Program returns the path of gitea, or "" if it is not in PATH.
func Program() string {
	found, _ := exec.LookPath("gitea")
	return found
}

// A Site is an installation of Gitea.
type Site struct {
	t               testing.TB
	folder, address string
	user            *syscall.SysProcAttr
}

const settings = `[database]
DB_TYPE = postgres
HOST = %s
NAME = %s
USER = %s
PASSWD = %s
DB_RETRIES = 1
[server]
HTTP_ADDR = %s
HTTP_PORT = %s
OFFLINE_MODE = true
DISABLE_SSH = true
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
`

// nobody is the ID of the user who runs Gitea in place of root, whom it refuses.
const nobody = 65534

// New configures a site for the database with the given URL.
func New(t testing.TB, database string) *Site {
	t.Helper()
	if Program() == "" {
		t.Fatal("gitea is not in PATH")
	}
	folder, err := os.MkdirTemp("", "gitea") //nolint:usetesting // other users cannot enter a test's folders
	must.Do(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	s := &Site{t: t, folder: folder, address: loopback.FreePort(t), user: new(syscall.SysProcAttr)}

	u, err := url.Parse(database)
	must.Do(t, err)
	password, _ := u.User.Password()
	host, port, _ := net.SplitHostPort(s.address)
	must.Do(t, os.WriteFile(s.settingsFile(), fmt.Appendf(nil, settings, u.Host, u.Path[1:], u.User.Username(), password, host, port), 0o600))
	if os.Getuid() == 0 {
		s.user.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		must.Do(t, errors.Join(os.Chown(folder, nobody, nobody), os.Chown(s.settingsFile(), nobody, nobody)))
	}
	return s
}

func (s *Site) settingsFile() string { return filepath.Join(s.folder, "app.ini") }

func (s *Site) command(args ...string) *exec.Cmd {
	cmd := exec.Command(Program(), append([]string{"-w", s.folder, "-c", s.settingsFile()}, args...)...)
	cmd.Dir, cmd.SysProcAttr, cmd.Env = s.folder, s.user, []string{"HOME=" + s.folder, "PATH=" + filepath.Dir(cmd.Path) + ":/usr/bin:/bin"}
	return cmd
}

// Run runs a command of Gitea, which must succeed. The command migrate installs or upgrades the tables.
func (s *Site) Run(args ...string) {
	s.t.Helper()
	if out, err := s.command(args...).CombinedOutput(); err != nil {
		s.t.Fatalf("gitea %q: %v\n%s", args, err, out)
	}
}

// Visit starts the web server, returns one of its pages, and stops it again.
func (s *Site) Visit(path string) string {
	s.t.Helper()
	var log bytes.Buffer
	server, ended := s.command("web"), make(chan struct{})
	server.Stdout, server.Stderr = &log, &log
	must.Do(s.t, server.Start())
	go func() {
		_ = server.Wait()
		close(ended)
	}()
	defer func() {
		_ = server.Process.Kill()
		<-ended
	}()

	must.Become(s.t, "Gitea listens", func() bool {
		select {
		case <-ended:
			s.t.Fatalf("gitea web has ended:\n%s", &log)
		default:
		}
		conn, err := net.Dial("tcp", s.address)
		return err == nil && conn.Close() == nil
	})
	answer, err := http.Get("http://" + s.address + path)
	must.Do(s.t, err)
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	must.Do(s.t, err)
	if answer.StatusCode != http.StatusOK {
		s.t.Fatalf("%s: %s\n%s", path, answer.Status, page)
	}
	return string(page)
}
