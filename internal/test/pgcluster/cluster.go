//go:build unix

// Package pgcluster runs a real PostgreSQL server for a test. It needs Debian's package postgresql.
package pgcluster

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// Programs is the folder of the server and its clients.
const Programs = "/usr/lib/postgresql/15/bin"

// nobody is the user and group ID that runs the server if the test runs as root, because Postgres refuses to
// run as root.
const nobody = 65534

// Start starts an empty server on loopback until the test ends, and returns the address of its database. Like
// aergo, the server sorts texts by their bytes and starts in the zone UTC. The options go to the server.
func Start(t testing.TB, options ...string) string {
	t.Helper()
	database, _ := StartProcess(t, options...)
	return database
}

// StartProcess is like Start, and also returns the ID of the server's first process.
func StartProcess(t testing.TB, options ...string) (database string, pid int) {
	t.Helper()
	folder, err := os.MkdirTemp("", "postgres") //nolint:usetesting // other users cannot enter a test's folders
	must.Do(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })

	user := new(syscall.SysProcAttr)
	if os.Getuid() == 0 {
		user.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		must.Do(t, os.Chown(folder, nobody, nobody))
	}
	command := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(Programs, name), args...)
		cmd.Dir, cmd.SysProcAttr, cmd.Env = folder, user, []string{"TZ=UTC"}
		return cmd
	}

	out, err := command("initdb", "-D", "data", "-U", "ada", "-A", "trust", "-N", "-E", "UTF8", "--locale", "C.UTF-8").CombinedOutput()
	if err != nil {
		t.Fatalf("initdb of Debian's package postgresql: %v\n%s", err, out)
	}

	address := loopback.FreePort(t)
	host, port, _ := net.SplitHostPort(address)
	server := command("postgres", "-D", "data", "-h", host, "-p", port, "-k", "", "-F", "-c", "jit=off")
	server.Args = append(server.Args, options...)
	must.Do(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGQUIT) // SIGQUIT also ends the server's child processes
		_ = server.Wait()
	})
	must.Become(t, "Postgres is ready", func() bool { return command("pg_isready", "-h", host, "-p", port, "-U", "ada").Run() == nil })
	return "postgres://ada@" + address + "/postgres?sslmode=disable", server.Process.Pid
}
