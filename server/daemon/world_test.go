package daemon

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/peer"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/lock"
)

// world is a daemon's root folder, whose repositories ada owns, together with the keys of the test's users.
type world struct {
	t    testing.TB
	root string
	ring *key.Keyring
	log  *logBuffer
}

// logBuffer collects a daemon's log. It is safe for concurrent use.
type logBuffer struct {
	mu sync.Mutex
	b  strings.Builder
}

// Write implements io.Writer.
func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func newWorld(t testing.TB) *world {
	t.Helper()
	w := &world{t: t, root: t.TempDir(), ring: repotest.Keyring(t, "ada", "bob"), log: &logBuffer{}}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(w.log)
		}
	})
	return w
}

func (w *world) options(folder string) (repo.Options, error) {
	return repo.Options{
		Keys: w.ring, Identity: "ada", Who: "ada", Workers: 2, Lock: lock.NewFile(filepath.Join(folder, "lock"), "test"),
	}, nil
}

// init creates a repository with one row and returns its folder.
func (w *world) init(name string) string {
	w.t.Helper()
	folder := filepath.Join(w.root, filepath.FromSlash(name), repositoryFolder)
	must.Do(w.t, os.MkdirAll(folder, 0o777))
	opts, err := w.options(folder)
	must.Do(w.t, err)
	r, err := repo.Init(w.t.Context(), osfs.New(folder, osfs.WithBoundOS()), opts)
	must.Do(w.t, err)
	repotest.Put(w.t, r, "from "+name, "n", 1)
	must.Do(w.t, r.Close())
	return folder
}

func (w *world) settings() Settings {
	s := Defaults()
	s.Root, s.Listen, s.Status, s.LogLevel = w.root, []string{"127.0.0.1:0"}, "127.0.0.1:0", "debug"
	s.StatusTokenFile = hosttest.SecretFile(w.t, statusToken)
	return s
}

func (w *world) start(change func(*Options)) *Daemon {
	w.t.Helper()
	opts := Options{Settings: w.settings(), Repository: w.options, Log: w.log}
	if change != nil {
		change(&opts)
	}
	d, err := Start(w.t.Context(), opts)
	must.Do(w.t, err)
	w.t.Cleanup(func() { _ = d.Stop(context.Background()) })
	return d
}

// connect opens a connection to the daemon's repository name, authenticated as who.
func (w *world) connect(d *Daemon, who, name string) (*transfer.Client, error) {
	w.t.Helper()
	identity, err := peer.IdentityOf(repotest.Key(who))
	must.Do(w.t, err)
	h, err := peer.New(peer.Options{Identity: identity, Known: peer.OpenKnownPeers(faultfs.New(), "known")})
	must.Do(w.t, err)
	w.t.Cleanup(func() { _ = h.Close() })
	c, err := transfer.Open(w.t.Context(), func(ctx context.Context) (transfer.Stream, error) {
		s, _, err := h.Open(ctx, d.Addresses()[0], transfer.Protocol)
		return s, err
	}, name, transfer.ClientOptions{Spool: faultfs.New(), Attempts: -1, Signer: repotest.Key(who)})
	if err == nil {
		w.t.Cleanup(func() { _ = c.Close() })
	}
	return c, err
}

// clone clones a repository of a daemon into memory.
func (w *world) clone(d *Daemon, who, name string) (*repo.Repo, error) {
	w.t.Helper()
	opts, err := w.options("")
	must.Do(w.t, err)
	opts.Identity, opts.Who, opts.Lock = who, who, lock.NewMemory(who)
	opts.Dial = func(context.Context, string) (repo.Remote, error) { return w.connect(d, who, name) }
	r, _, err := repo.Clone(w.t.Context(), faultfs.New(), opts, repo.CloneRequest{From: "aergo://d/" + name})
	if err == nil {
		w.t.Cleanup(func() { _ = r.Close() })
	}
	return r, err
}
