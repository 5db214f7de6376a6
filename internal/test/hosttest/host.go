// Package hosttest runs a daemon's services without the daemon: repositories in a folder, the registry of
// people, and a gateway on the loopback interface. It has no peers, delegates or sockets, and seals no
// submissions.
package hosttest

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/server/people"
	"aergo/server/people/signin"
)

// Owner is the identity that owns all repositories.
const Owner = "ada"

// Host implements service.Host.
type Host struct {
	// Room is passed as repo.Options.Room to the repositories that are created after it is set.
	Room func(moreBytes int64) error

	// People is the registry of people, as a command on the host's machine would open it.
	People *people.Registry

	t    testing.TB
	root string
	ring *key.Keyring
	log  *slog.Logger

	drafts atomic.Int32 // the number of branches that OnMaster has made

	// These fields are replaced by each call of Start.
	services []service.Service
	people   *signin.Service
	parts    []gateway.Part
	server   *httptest.Server
	ready    chan struct{}
	ctx      context.Context
	cancel   context.CancelFunc
	work     sync.WaitGroup

	mu        sync.Mutex
	open      map[string]*repo.Repo
	listeners []chan string
	logged    strings.Builder
}

// New returns a host that has no repository yet, and runs no service.
func New(t testing.TB) *Host {
	h := &Host{t: t, root: t.TempDir(), ring: repotest.Keyring(t, Owner, reviewer), open: map[string]*repo.Repo{}}
	h.People = people.Open(h.root, people.Options{Own: h.ring})
	h.log = slog.New(slog.NewTextHandler(logWriter{h}, &slog.HandlerOptions{Level: slog.LevelDebug}))
	t.Cleanup(func() {
		h.Stop()
		for _, r := range h.open {
			_ = r.Close()
		}
		if t.Failed() {
			t.Log(h.Logged())
		}
	})
	return h
}

// NewShop returns a host that runs some services, and has the repository shop, which @finance may write to.
func NewShop(t testing.TB, services ...service.Service) *Host {
	t.Helper()
	h := New(t)
	h.Init("shop")
	h.Grant("shop", "role:finance", directory.Write)
	h.Start(services...)
	return h
}

// Start stops the running services and starts the given ones. If they include no sign-in service, Start adds
// one in front.
func (h *Host) Start(services ...service.Service) {
	h.t.Helper()
	h.Stop()
	h.people = service.Find[*signin.Service](services)
	if h.people == nil {
		h.people = signin.New()
		services = slices.Insert(services, 0, service.Service(h.people))
	}

	h.services, h.parts, h.ready = services, nil, make(chan struct{})
	h.ctx, h.cancel = context.WithCancel(context.Background())
	for _, each := range services {
		must.Do(h.t, each.Start(h))
	}

	pages, err := gateway.New(gateway.Options{
		Repositories: gatewayHost{h}, Access: gatewayHost{h}, Parts: h.parts, Session: gatewayHost{h}.session,
		Farewell: h.people.Farewell,
	})
	must.Do(h.t, err)
	h.server = httptest.NewServer(pages)
	close(h.ready)
}

// Stop closes the gateway, and waits for the work in the background to end.
func (h *Host) Stop() {
	if h.server == nil {
		return
	}
	h.server.Close()
	h.server = nil

	h.mu.Lock()
	h.cancel()
	h.listeners = nil
	h.mu.Unlock()
	h.work.Wait()
}

// URL returns the address of the gateway.
func (h *Host) URL() string { return h.server.URL }

type logWriter struct{ h *Host }

func (w logWriter) Write(b []byte) (int, error) {
	w.h.mu.Lock()
	defer w.h.mu.Unlock()
	return w.h.logged.Write(b)
}

// Logged returns the log output of all services so far.
func (h *Host) Logged() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.logged.String()
}

// Log implements service.Host.
func (h *Host) Log() *slog.Logger { return h.log }

// Root implements service.Host.
func (h *Host) Root() string { return h.root }

// Services implements service.Host.
func (h *Host) Services() []service.Service { return h.services }

// Keys implements service.Host.
func (h *Host) Keys() (*key.Keyring, error) { return h.ring, nil }

// Owner implements service.Host.
func (h *Host) Owner(context.Context) (object.Identity, error) { return repotest.Identity(Owner), nil }

// Show implements service.Host.
func (h *Host) Show(part gateway.Part) { h.parts = append(h.parts, part) }

// Folder implements service.Host.
func (h *Host) Folder(name string) (string, error) {
	at := filepath.Join(h.root, ".daemon", name)
	return at, os.MkdirAll(at, 0o700)
}

// Go implements service.Host.
func (h *Host) Go(work func(ctx context.Context)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ctx.Err() == nil {
		h.work.Go(func() {
			<-h.ready
			work(h.ctx)
		})
	}
}

// OnChange implements service.Host.
func (h *Host) OnChange(notify func(ctx context.Context, repository string)) {
	changed := make(chan string, 4096) // more changes than any test makes
	h.mu.Lock()
	h.listeners = append(h.listeners, changed)
	h.mu.Unlock()

	h.Go(func(ctx context.Context) {
		for {
			select {
			case name := <-changed:
				notify(ctx, name)
			case <-ctx.Done():
				return
			}
		}
	})
}

// options returns the options for opening the named repository as its owner.
func (h *Host) options(name string) repo.Options {
	changed := func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		for _, l := range h.listeners {
			l <- name
		}
	}
	fileLock := lock.NewFile(filepath.Join(h.root, name, ".aergo", "lock"), "test")
	return repo.Options{
		Keys: h.ring, Identity: Owner, Who: Owner, Workers: 1, Lock: fileLock, Changed: changed, Room: h.Room, Daemon: true,
	}
}

// Create implements service.Host.
func (h *Host) Create(_ context.Context, name string, fill func(billy.Filesystem, repo.Options) error) error {
	folder := filepath.Join(h.root, name, ".aergo")
	if err := os.MkdirAll(folder, 0o777); err != nil {
		return err
	}
	if err := fill(durable.Disk(folder), h.options(name)); err != nil {
		return err
	}

	r, err := repo.Open(durable.Disk(folder), h.options(name))
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open[name] = r
	return nil
}

// Replace implements service.Host. It is unsupported, because Move leaves the files where they are.
func (*Host) Replace(context.Context, string, func(billy.Filesystem, repo.Options) error, func() error) error {
	return errors.ErrUnsupported
}

// Move implements service.Host. The files stay where they are.
func (h *Host) Move(ctx context.Context, name, newName string, announce func() error) error {
	if err := announce(); err != nil {
		return err
	}
	h.mu.Lock()
	r := h.open[name]
	delete(h.open, name)
	if newName != "" {
		h.open[newName] = r
	}
	h.mu.Unlock()

	service.ReportMove(ctx, h, name, newName)
	if newName == "" {
		return r.Close()
	}
	return nil
}

// EditBranch implements service.Host.
func (h *Host) EditBranch(ctx context.Context, who object.Identity, name string, req repo.BranchEdit) (b ref.Branch, err error) {
	err = h.Use(ctx, name, func(r *repo.Repo) (err error) {
		b, err = sharing.ApplyBranchEdit(ctx, r.For(who.Key).Inside(), req)
		return err
	})
	return b, err
}

// Names implements service.Host.
func (h *Host) Names() ([]string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Sorted(maps.Keys(h.open)), nil
}

// Repository returns the named repository, opened as its owner, or nil if there is none.
func (h *Host) Repository(name string) *repo.Repo {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.open[name]
}

// Use implements service.Host.
func (h *Host) Use(_ context.Context, name string, fn func(*repo.Repo) error) error {
	if r := h.Repository(name); r != nil {
		return fn(r)
	}
	return repo.ErrNoRepository
}

// Peek implements service.Host.
func (h *Host) Peek(ctx context.Context, name string, fn func(*repo.Repo) error) error {
	return h.Use(ctx, name, fn)
}

// UseAs implements service.Host. It signs on behalf of people whose private keys the registry stores.
func (h *Host) UseAs(ctx context.Context, who object.Identity, name, verb string, fn func(*repo.Repo) error) error {
	p, err := h.People.ByKey(who.Key)
	if err != nil || p == nil {
		return cmp.Or(err, repo.ErrNotPermitted)
	}

	opts := h.options(name)
	opts.Identity, opts.Who, opts.Args = who.Name, who.Name, []string{verb}
	if p.Kept {
		private, err := h.People.PrivateKey(ctx, p)
		if err != nil {
			return err
		}
		opts.Keys = h.ring.With(who.Name, private)
	}

	return h.Use(ctx, name, func(r *repo.Repo) error {
		if err := h.people.Follower().Sync(ctx, name, r); err != nil {
			return err
		}
		as, err := r.For(who.Key).As(ctx, opts)
		if err != nil {
			return err
		}
		defer as.Close()
		return fn(as)
	})
}

// UseAPIAs implements service.Host.
func (h *Host) UseAPIAs(ctx context.Context, who object.Identity, name, verb string, fn func(*repo.Repo, repo.API) error) error {
	return h.UseAs(ctx, who, name, verb, func(r *repo.Repo) error { return fn(r, r) })
}

// Govern implements service.Host.
func (h *Host) Govern(
	ctx context.Context, who object.Identity, name string, req repo.DirectoryChange,
) (out repo.DirectoryChangeResult, err error) {
	change := func(r *repo.Repo) (err error) {
		out, err = r.ChangeDirectory(ctx, req)
		return err
	}
	if who == (object.Identity{}) {
		err = h.Use(ctx, name, change)
	} else {
		err = h.UseAs(ctx, who, name, "directory", change)
	}
	return out, err
}

// MayRead implements service.Host.
func (h *Host) MayRead(ctx context.Context, who object.Identity, name string, _ *repo.Repo) (bool, error) {
	err := gatewayHost{h}.Allow(ctx, who, name, gateway.Read, "")
	return err == nil, plumbing.Ignore(err, gateway.ErrDenied)
}
