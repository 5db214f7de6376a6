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

// Each runs test against a Server, and also against versitygw if that is installed. url is the store's
// address.
func Each(t *testing.T, test func(t *testing.T, url string)) {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", Secret)
	t.Run("memory", func(t *testing.T) { test(t, New(t).URL) })
	if program, err := exec.LookPath("versitygw"); err == nil {
		t.Run("versitygw", func(t *testing.T) { test(t, versitygw(t, program)) })
	}
}

// Real starts versitygw for the duration of the test, and returns its URL. If versitygw is not installed,
// Real starts a Server instead.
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

// versitygw starts the S3 server program over a temporary folder, and returns its URL. The server stops when
// the test ends.
func versitygw(t testing.TB, program string) string {
	t.Helper()
	root, at := t.TempDir(), loopback.FreePort(t)
	must.Do(t, os.Mkdir(filepath.Join(root, Bucket), 0o777))
	ctx, cancel := context.WithCancel(context.Background())
	c := exec.CommandContext(ctx, program, "--port", at, "--access", KeyID, "--secret", Secret, "--quiet", "posix", root)
	must.Do(t, c.Start())
	t.Cleanup(func() {
		cancel()
		_ = c.Wait() // the error only reports the kill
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
