package daemon

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"aergo/internal/wake"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/server/gateway/networkpage"
)

// serviceHost implements service.Host, the view of the daemon that its services get.
type serviceHost struct {
	d      *Daemon
	ctx    context.Context // ends when the daemon stops
	cancel context.CancelFunc
	ready  chan struct{} // closed when the daemon is ready
	work   sync.WaitGroup
	parts  []gateway.Part

	changes changeCounters

	mu        sync.Mutex
	listeners []*changeListener
}

// changeListener is a subscriber to changes.
type changeListener struct {
	changed []string // changed repositories not yet reported, without duplicates
	wake    chan struct{}
}

func newServiceHost(d *Daemon) *serviceHost {
	h := &serviceHost{d: d, ready: make(chan struct{})}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.Show(networkpage.Part(d.visitedNetwork))
	return h
}

// start starts the services.
func (h *serviceHost) start() error {
	if err := os.RemoveAll(FolderOf(h.Root(), unfinishedFolder)); err != nil { // left by a daemon that was killed
		return err
	}

	for _, each := range h.Services() {
		if err := each.Start(h); err != nil {
			return err
		}
	}
	return nil
}

// stop cancels the background work of the services, and waits for it.
func (h *serviceHost) stop() {
	h.mu.Lock()
	h.cancel()
	h.mu.Unlock()
	h.work.Wait()
}

// Log implements service.Host.
func (h *serviceHost) Log() *slog.Logger { return h.d.log }

// Root implements service.Host.
func (h *serviceHost) Root() string { return h.d.opts.Settings.Root }

// Services implements service.Host.
func (h *serviceHost) Services() []service.Service { return h.d.opts.Settings.Services }

// Names implements service.Host.
func (h *serviceHost) Names() ([]string, error) { return h.d.repositories.Names() }

// Folder implements service.Host.
func (h *serviceHost) Folder(name string) (string, error) {
	at := FolderOf(h.Root(), name)
	return at, os.MkdirAll(at, 0o700)
}

// FolderOf returns the path of a service's folder in a root. The folder need not exist.
func FolderOf(root, name string) string { return filepath.Join(root, ownFolder, name) }

// Use implements service.Host.
func (h *serviceHost) Use(ctx context.Context, repository string, fn func(*repo.Repo) error) error {
	if err := h.d.repositories.Check(repository); err != nil {
		return err
	}
	return h.d.repositories.Use(ctx, repository, fn)
}

// UseAs implements service.Host.
func (h *serviceHost) UseAs(ctx context.Context, who object.Identity, repository, operation string, fn func(*repo.Repo) error) error {
	opts, err := h.d.optionsAs(ctx, who, repository, operation)
	if err != nil {
		return err
	}
	return h.Use(ctx, repository, func(r *repo.Repo) error { return actAs(ctx, r.For(who.Key), opts, fn) })
}

// actAs runs fn with a view of a repository that uses opts, so that it signs with another key or records
// another name in the operation log.
func actAs(ctx context.Context, r *repo.Repo, opts repo.Options, fn func(*repo.Repo) error) error {
	as, err := r.As(ctx, opts)
	if err != nil {
		return err
	}
	defer as.Close()
	as.Inside().Opts.Actor = r.Inside().Opts.Actor // As turns the host into a local user, as a socket needs
	return fn(as)
}

// UseAPIAs implements service.Host.
func (h *serviceHost) UseAPIAs(
	ctx context.Context, who object.Identity, repository, operation string, fn func(*repo.Repo, repo.API) error,
) error {
	m := h.d.networks.await(ctx, repository)
	return h.UseAs(ctx, who, repository, operation, func(r *repo.Repo) error {
		if m == nil {
			return fn(r, r)
		}
		return fn(r, &delegatedRepo{socketRepo: &socketRepo{Repo: r, daemon: h.d, name: repository, release: func() {}}, member: m})
	})
}

// MayRead implements service.Host.
func (h *serviceHost) MayRead(ctx context.Context, who object.Identity, repository string, r *repo.Repo) (bool, error) {
	err := h.d.allow(ctx, r, Request{Who: who.Key, Repository: repository, Action: transfer.Read})
	if errors.Is(err, transfer.ErrDenied) {
		return false, nil
	}
	return err == nil, err
}

// Show implements service.Host.
func (h *serviceHost) Show(part gateway.Part) { h.parts = append(h.parts, part) }

// Go implements service.Host.
func (h *serviceHost) Go(work func(ctx context.Context)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ctx.Err() != nil {
		return
	}

	h.work.Go(func() {
		defer h.recoverPanic()
		select {
		case <-h.ready:
			work(h.ctx)
		case <-h.ctx.Done():
		}
	})
}

// recoverPanic must be deferred. It keeps a panic in a service from ending the daemon.
func (h *serviceHost) recoverPanic() {
	if bug := recover(); bug != nil {
		h.d.reportBug(bug)
	}
}

// OnChange implements service.Host.
func (h *serviceHost) OnChange(onChange func(ctx context.Context, repository string)) {
	l := &changeListener{wake: make(chan struct{}, 1)}
	h.mu.Lock()
	h.listeners = append(h.listeners, l)
	h.mu.Unlock()

	deliver := func(ctx context.Context, repository string) {
		defer h.recoverPanic()
		onChange(ctx, repository)
	}
	h.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			if repository, ok := h.nextChanged(l); ok {
				deliver(ctx, repository)
				continue
			}
			select {
			case <-l.wake:
			case <-ctx.Done():
			}
		}
	})
}

// nextChanged removes and returns the oldest entry in a listener's queue of changed repositories.
func (h *serviceHost) nextChanged(l *changeListener) (repository string, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(l.changed) == 0 {
		return "", false
	}
	repository, l.changed = l.changed[0], l.changed[1:]
	return repository, true
}

// nameAt returns the name of the repository in a folder below the root.
func (h *serviceHost) nameAt(folder string) string {
	name, _ := filepath.Rel(h.Root(), filepath.Dir(folder))
	return filepath.ToSlash(name)
}

// markChanged notes for all listeners that the repository in a folder has changed.
func (h *serviceHost) markChanged(folder string) {
	name := h.nameAt(folder)
	h.changes.increment(name)

	h.mu.Lock()
	defer h.mu.Unlock()
	for _, l := range h.listeners {
		if !slices.Contains(l.changed, name) {
			l.changed = append(l.changed, name)
		}
		wake.Ring(l.wake)
	}
}
