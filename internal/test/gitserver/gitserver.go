// Package gitserver runs the real git for tests, as a client and as a server on loopback.
package gitserver

import (
	"bytes"
	"io"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/internal/gitcmd"
	"aergo/internal/test/must"
)

// HasGit reports whether git is installed.
func HasGit(t testing.TB) bool {
	_, err := exec.LookPath("git")
	if err != nil {
		t.Log("the test does less without git; .ci/run has it")
	}
	return err == nil
}

// Carriers returns the prefixes of the carriers' addresses that work on this machine.
func Carriers() []string {
	if _, err := exec.LookPath("git"); err != nil {
		return []string{"site://"}
	}
	return []string{"site://", "git+"}
}

// Try runs git in a folder, without the user's settings.
func Try(t testing.TB, folder string, args ...string) (string, error) {
	cmd := gitcmd.Command(t.Context(), append([]string{"-C", folder, "-c", "user.name=a", "-c", "user.email=a@example.org"}, args...)...)
	cmd.Env = append(cmd.Env, "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1")
	out, err := gitcmd.Output(cmd)
	return string(out), err
}

// Git is like Try for a command that must succeed.
func Git(t testing.TB, folder string, args ...string) string {
	t.Helper()
	out, err := Try(t, folder, args...)
	must.Do(t, err)
	return out
}

// Server is git http-backend with one repository.
type Server struct {
	URL, Folder string
	Received    atomic.Int64 // the bytes in the bodies of requests
	// LostAnswer counts pushes down. The push that makes it 0 happens, but its answer is an error.
	LostAnswer atomic.Int64
}

// New starts a server for the duration of a test.
func New(t testing.TB) *Server {
	root := t.TempDir()
	s := &Server{Folder: filepath.Join(root, "prices.git")}
	Git(t, root, "init", "--bare", s.Folder)
	Git(t, s.Folder, "config", "receive.fsckObjects", "true")
	program, err := exec.LookPath("git")
	must.Do(t, err)
	backend := &cgi.Handler{
		Path: program, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1", "REMOTE_USER=a"},
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // CGI takes no chunks
		r.Body, r.ContentLength, r.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
		s.Received.Add(r.ContentLength)
		if strings.HasSuffix(r.URL.Path, "receive-pack") && s.LostAnswer.Add(-1) == 0 {
			w.WriteHeader(http.StatusBadGateway)
			w = httptest.NewRecorder()
		}
		backend.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s.URL = server.URL + "/prices.git"
	return s
}
