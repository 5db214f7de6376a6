package peer

import (
	"context"
	"io"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
)

func newIdentity(t testing.TB) Identity {
	t.Helper()
	i, err := NewIdentity(nil)
	must.Do(t, err)
	return i
}

// start starts a host. If opts has no identity or no file of known peers, start creates them.
func start(t testing.TB, opts Options) *Host {
	t.Helper()
	if opts.Identity.key == nil {
		opts.Identity = newIdentity(t)
	}
	if opts.Known == nil {
		opts.Known = OpenKnownPeers(memfs.New(), "known")
	}
	h, err := New(opts)
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, h.Close()) })
	return h
}

const echo = "/aergo/test-echo/1"

// startEcho starts a host that echoes the data it receives.
func startEcho(t testing.TB, opts Options) *Host {
	t.Helper()
	if opts.Listen == nil {
		opts.Listen = []string{"127.0.0.1:0"}
	}
	h := start(t, opts)
	h.Handle(echo, func(_ context.Context, _ ID, s Stream) {
		defer s.Close()
		_, _ = io.Copy(s, s)
	})
	return h
}

// roundTrip sends a word to the echo server at the address to, reads it back, and returns the server's ID.
func roundTrip(t testing.TB, h *Host, to Address) (ID, error) {
	t.Helper()
	s, id, err := h.Open(t.Context(), to, echo)
	if err != nil {
		return id, err
	}
	defer s.Close()
	if _, err := s.Write([]byte("word")); err != nil {
		return id, err
	}
	if c, ok := s.(interface{ CloseWrite() error }); ok {
		must.Do(t, c.CloseWrite())
	}
	got, err := io.ReadAll(s)
	if err == nil && string(got) != "word" {
		t.Errorf("echo of %q", got)
	}
	return id, err
}
