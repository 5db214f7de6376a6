package daemon

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"aergo/net/rpc"
	"aergo/ops/maintenance"
	"aergo/repo"
	"aergo/server/jobs"
)

// socketSet serves the API of each repository to commands on this machine, by one socket in the repository's
// folder.
type socketSet struct {
	d      *Daemon
	ctx    context.Context
	cancel context.CancelFunc
	all    sync.WaitGroup

	mu   sync.Mutex
	open map[string]*socket // keyed by repository name
}

// socket serves the API of one repository.
type socket struct {
	listener net.Listener
	end      context.CancelFunc
}

// scanInterval is how often the root is scanned for new repositories. Until a repository is found, commands
// open it themselves, as they do without a daemon.
const scanInterval = 5 * time.Second

// startSockets opens the sockets of all repositories, and keeps looking for new repositories.
func (d *Daemon) startSockets() error {
	s := &socketSet{d: d, open: map[string]*socket{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if err := s.refresh(); err != nil {
		s.cancel()
		return err
	}
	d.sockets = s
	s.all.Go(func() {
		var unerased []string
		jobs.Every(s.ctx, scanInterval, func() {
			if err := s.refresh(); err != nil {
				d.log.Warn("cannot scan for repositories", "error", err)
			}
			unerased = d.sweepFiles(s.ctx, unerased)
		})
	})
	s.all.Go(func() {
		jobs.Repeat(s.ctx, scanInterval, func() time.Duration {
			d.joinPacks(s.ctx)
			return scanInterval/2 + rand.N(scanInterval) // or all nodes of a network would slow down at once
		})
	})
	return nil
}

// joinPacks combines the pack files of the open repositories, so that their number stays bounded.
func (d *Daemon) joinPacks(ctx context.Context) {
	for _, name := range d.repositories.Open() {
		joined, err := withRepo(ctx, servedRepo{d: d, name: name}, func(r *repo.Repo) (bool, error) {
			return maintenance.JoinPacks(ctx, r.Inside(), maintenance.ManyPacks)
		})
		if err != nil && ctx.Err() == nil {
			d.log.Log(ctx, logLevel(ctx, err), "cannot combine pack files", "repository", name, "error", err)
		} else if joined {
			d.log.Info("combined pack files", "repository", name)
		}
	}
}

// refresh opens the sockets of new repositories, and closes the sockets of removed repositories.
func (s *socketSet) refresh() error {
	names, err := s.d.repositories.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		s.listen(name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, sock := range s.open {
		if _, exists := slices.BinarySearch(names, name); !exists {
			sock.end()
			delete(s.open, name)
		}
	}
	return nil
}

// listen opens the socket of a repository, unless it is open.
func (s *socketSet) listen(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sock := s.open[name]; sock != nil {
		if rpc.Listens(sock.listener) {
			return
		}
		sock.end() // the repository was replaced
	}
	folder, err := s.d.repositories.folder(name)
	if err != nil {
		return // the repository was just removed
	}
	l, err := rpc.Listen(folder)
	if err != nil {
		level := s.d.log.Warn
		if errors.Is(err, rpc.ErrServed) {
			level = s.d.log.Debug
		}
		level("cannot open the repository's socket", "repository", name, "error", err)
		return
	}
	ctx, end := context.WithCancel(s.ctx)
	sock := &socket{l, end}
	s.open[name] = sock
	server := rpc.Server{
		Open: func(ctx context.Context, caller rpc.Caller, notes rpc.Notes) (repo.API, error) {
			return s.d.openForSocket(ctx, name, folder, caller, notes)
		},
		Program: s.d.opts.Program,
		Grace:   s.d.opts.Settings.StopWait,
		Called: func(_ rpc.Caller, operation string, took time.Duration, err error) {
			s.d.metrics.calls.WithLabelValues(operation, outcomeLabel(err)).Observe(took.Seconds())
			if err != nil && logLevel(s.ctx, err) == slog.LevelError {
				s.d.log.Error("call", "repository", name, "verb", operation, "error", err)
			}
		},
	}
	s.all.Go(func() {
		if err := server.Serve(ctx, l); err != nil {
			s.d.log.Error("socket", "repository", name, "error", err)
		}
		end()
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.open[name] == sock {
			delete(s.open, name) // the next refresh reopens the socket if it is still needed
		}
	})
}

// stop closes the sockets, and waits for the calls in progress.
func (s *socketSet) stop() {
	s.cancel()
	s.all.Wait()
}

// socketRepo is a repository as one caller of its socket sees it. The repository stays open until Close.
type socketRepo struct {
	*repo.Repo
	daemon  *Daemon
	name    string
	release func()
}

// Network returns the status of the repository's network. The status is complete only if the daemon is a
// node.
func (d *socketRepo) Network(ctx context.Context) (repo.NetworkInfo, error) {
	return d.daemon.networks.info(ctx, d.name, d.Repo)
}

// Close implements io.Closer.
func (d *socketRepo) Close() error {
	err := d.Repo.Close()
	d.release()
	return err
}

// openForSocket opens a repository for a caller of its socket. If the repository has been replaced, it opens
// the new one.
func (d *Daemon) openForSocket(ctx context.Context, name, folder string, caller rpc.Caller, notes rpc.Notes) (repo.API, error) {
	for {
		if err := d.repositories.Check(name); err != nil {
			return nil, err
		}
		o, err := d.repositories.acquire(ctx, name)
		if err != nil {
			return nil, err
		}
		as, err := o.repo.As(ctx, d.opts.Caller(caller, filepath.Clean(folder), notes))
		if err == nil {
			as.Inside().RefreshErasures(ctx) // a push to the repository's folder may have brought one
			out := &socketRepo{
				Repo: as, daemon: d, name: name, release: sync.OnceFunc(func() { d.repositories.release(name, o) }),
			}
			if m := d.networks.await(ctx, name); m != nil {
				return &delegatedRepo{socketRepo: out, member: m}, nil
			}
			return out, nil
		}
		d.repositories.release(name, o)
		if !errors.Is(err, repo.ErrReplaced) {
			return nil, err
		}
		d.repositories.evict(name, o)
	}
}
