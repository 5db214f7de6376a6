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
	"sync"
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
	// Fetches and Offers count the runs of git fetch and git push, and Pushes those that send a commit.
	Fetches, Offers, Pushes atomic.Int64

	mu        sync.Mutex
	intercept func(http.ResponseWriter, *http.Request) bool
}

// Intercept has fn see each request first, and answer it by returning true. nil ends that.
func (s *Server) Intercept(fn func(w http.ResponseWriter, r *http.Request) (hasAnswered bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = fn
}

// SetHook installs a shell script as a hook of the repository.
func (s *Server) SetHook(t testing.TB, name, script string) {
	must.Do(t, os.MkdirAll(filepath.Join(s.Folder, "hooks"), 0o777))
	must.Do(t, os.WriteFile(filepath.Join(s.Folder, "hooks", name), []byte("#!/bin/sh\n"+script+"\n"), 0o777))
}

// admit counts a request, and reports whether git is to answer it.
func (s *Server) admit(w http.ResponseWriter, r *http.Request) bool {
	switch service := r.URL.Query().Get("service"); {
	case service == "git-upload-pack":
		s.Fetches.Add(1)
	case service == "git-receive-pack":
		s.Offers.Add(1)
	case strings.HasSuffix(r.URL.Path, "receive-pack") && r.ContentLength > int64(len("0000")): // not a probe for credentials
		s.Pushes.Add(1)
	}
	s.mu.Lock()
	intercept := s.intercept
	s.mu.Unlock()
	return intercept == nil || !intercept(w, r)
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
		Stderr: io.Discard,
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // CGI takes no chunks
		r.Body, r.ContentLength, r.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
		s.Received.Add(r.ContentLength)
		if !s.admit(w, r) {
			return
		}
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
