package simulation

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"aergo/cmd/aergo/cli"
	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/local"
)

func (w *world) repositoryPath(s *site) string { return w.path(s.folder, rpc.RepositoryFolder) }

// open opens the repository in the simulated folder s for a command.
func (w *world) open(ctx context.Context, s *site, env cli.Environment, by local.User) (repo.API, error) {
	path := w.repositoryPath(s)
	switch {
	case w.disk != nil:
		return w.openWithHub(s, by.Options(path), by)
	case s.repo == nil || s == w.hub && w.daemon != nil: // aergo share replaces the repository, or the daemon serves it
		return local.Open(ctx, path, by)
	case w.Called != nil:
		return w.openThroughServer(ctx, s, env, by)
	}
	return w.openWithHub(s, by.Options(path), by)
}

// openWithHub opens one simulated person's repository with openFolder. It makes that repository use
// openFolder too when it opens the repository that all people share (the hub).
func (w *world) openWithHub(s *site, opts repo.Options, by local.User) (repo.API, error) {
	openOther := opts.OpenPath
	opts.OpenPath = func(ctx context.Context, typed string) (*repo.Repo, error) {
		if typed == w.path(hubFolder) {
			return w.openFolder(w.hub, by.Options(w.repositoryPath(w.hub)))
		}
		return openOther(ctx, typed)
	}
	r, err := w.openFolder(s, opts)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// openFolder opens a site's repository. If the plan has StaysOpen, all callers share its objects and caches.
func (w *world) openFolder(s *site, opts repo.Options) (*repo.Repo, error) {
	opts = w.withWorkers(opts)
	if w.disk != nil && slices.Contains(w.disk.mounted, s) {
		return w.disk.open(s, opts)
	}
	folder, err := w.filesOf(s)
	if err != nil {
		return nil, err
	}
	if !w.plan.StaysOpen || w.isInStore(s) {
		return repo.Open(folder, opts)
	}
	if s.shared == nil {
		r, err := repo.Open(folder, w.withWorkers(repo.Options{Workers: 1, Keys: w.keysOf(s)}))
		if err != nil {
			return nil, err
		}
		s.shared = r
	}
	return s.shared.As(w.ctx, opts)
}

// closeFolders closes the repositories that have stayed open, before their files are changed from outside.
func (w *world) closeFolders() {
	for _, s := range w.sites() {
		w.closeFolder(s)
	}
}

func (w *world) closeFolder(s *site) {
	if s.shared != nil {
		w.check(s.shared.Close())
		s.shared = nil
	}
}

// inspect opens a site's repository for reading, without advancing the clock.
func (w *world) inspect(s *site, read func(r *repo.Repo) error) error {
	r, err := w.openFolder(s, repo.Options{Clock: w.now, Keys: w.keysOf(s)})
	if err != nil {
		return err
	}
	if w.daemon != nil { // it has a handle of its own, and may have erased through that
		r.Inside().RefreshErasures(w.ctx)
	}
	return errors.Join(read(r), r.Close())
}

// servedAPI is an API client that also stops its server when it is closed.
type servedAPI struct {
	repo.API
	stop func() error
}

// Close implements io.Closer.
func (s servedAPI) Close() error { return errors.Join(s.API.Close(), s.stop()) }

// openThroughServer opens a repository through the RPC server of a daemon's socket. The server dispatches by
// reflection, so it reports the calls of every method, including methods that are added to the API later.
func (w *world) openThroughServer(ctx context.Context, s *site, env cli.Environment, by local.User) (repo.API, error) {
	path := w.repositoryPath(s)
	listener, err := rpc.Listen(path)
	if err != nil {
		return nil, err
	}
	server := rpc.Server{
		Open: func(_ context.Context, caller rpc.Caller, notes rpc.Notes) (repo.API, error) {
			return w.openWithHub(s, env.Options(caller, path, notes), by)
		},
		Called: func(_ rpc.Caller, method string, _ time.Duration, err error) {
			if err == nil {
				w.Called(method)
			}
		},
		Grace: time.Minute,
	}

	serving, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(serving, listener) }()
	stop := sync.OnceValue(func() error {
		cancel()
		return <-ended
	})

	client, err := local.Open(ctx, path, by)
	if err != nil {
		return nil, errors.Join(err, stop())
	}
	return servedAPI{client, stop}, nil
}
