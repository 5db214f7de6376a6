package objectstore

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// Each runs a test on a Server, and on versitygw where that is installed. url is where the store listens.
func Each(t *testing.T, test func(t *testing.T, url string)) {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", Secret)
	t.Run("memory", func(t *testing.T) { test(t, New(t).URL) })
	if program, err := exec.LookPath("versitygw"); err == nil {
		t.Run("versitygw", func(t *testing.T) { test(t, versitygw(t, program)) })
	}
}

// Real returns where versitygw listens, which ends with the test. Where it is not installed, the test is
// about a Server.
func Real(t testing.TB) (url string) {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", Secret)
	program, err := exec.LookPath("versitygw")
	if err != nil {
		return New(t).URL
	}
	return versitygw(t, program)
}

// versitygw starts one over a folder, which ends with the test.
func versitygw(t testing.TB, program string) string {
	t.Helper()
	root, at := t.TempDir(), loopback.FreePort(t)
	must.Do(t, os.Mkdir(filepath.Join(root, Bucket), 0o777))
	ctx, cancel := context.WithCancel(context.Background())
	c := exec.CommandContext(ctx, program, "--port", at, "--access", KeyID, "--secret", Secret, "--quiet", "posix", root)
	must.Do(t, c.Start())
	t.Cleanup(func() {
		cancel()
		_ = c.Wait() // it was killed
	})
	must.Become(t, "versitygw listens", func() bool {
		conn, err := net.Dial("tcp", at)
		if err != nil {
			return false
		}
		return conn.Close() == nil
	})
	return "http://" + at
}
