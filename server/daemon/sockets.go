package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"aergo/net/rpc"
	"aergo/ops/maintenance"
	"aergo/repo"
	"aergo/server/daemon/service"
)

// sockets are the doors of the repositories for commands on this machine: one socket in the
// folder of each.
type sockets struct {
	d      *Daemon
	ctx    context.Context
	cancel context.CancelFunc
	all    sync.WaitGroup

	mu   sync.Mutex
	open map[string]*socket // by the repository's name
}

// socket is the door of one repository.
type socket struct {
	listener net.Listener
	end      context.CancelFunc
}

// lookEvery is how often the root is searched for repositories that are new. Until they are
// found commands open them themselves, as they do without a daemon.
const lookEvery = 5 * time.Second

// startSockets opens the doors of all repositories, and goes on looking for new ones.
func (d *Daemon) startSockets() error {
	s := &sockets{d: d, open: map[string]*socket{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if err := s.look(); err != nil {
		s.cancel()
		return err
	}
	d.sockets = s
	s.all.Go(func() {
		service.Every(s.ctx, lookEvery, func() {
			if err := s.look(); err != nil {
				d.log.Warn("looking for repositories", "error", err.Error())
			}
			d.joinPacks(s.ctx)
		})
	})
	return nil
}

// joinPacks keeps the repositories that are open from having ever more files.
func (d *Daemon) joinPacks(ctx context.Context) {
	for _, name := range d.repositories.Open() {
		joined, err := using(ctx, served{d, name}, func(r *repo.Repo) (bool, error) {
			return maintenance.JoinPacks(ctx, r.Inside(), maintenance.ManyPacks)
		})
		if err != nil && ctx.Err() == nil {
			d.log.Log(ctx, levelOf(ctx, err), "joining packs", "repository", name, "error", err.Error())
		} else if joined {
			d.log.Info("packs joined", "repository", name)
		}
	}
}

// look opens the doors of repositories that are new, and closes those of repositories that
// are gone.
func (s *sockets) look() error {
	names, err := s.d.repositories.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		s.begin(name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, door := range s.open {
		if _, there := slices.BinarySearch(names, name); !there {
			door.end()
			delete(s.open, name)
		}
	}
	return nil
}

// begin opens the door of a repository, unless it is open.
func (s *sockets) begin(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if door := s.open[name]; door != nil {
		if rpc.Listens(door.listener) {
			return
		}
		door.end() // another repository is there now
	}
	folder, err := s.d.repositories.folder(name)
	if err != nil {
		return // it has just gone
	}
	l, err := rpc.Listen(folder)
	if err != nil {
		level := s.d.log.Warn
		if errors.Is(err, rpc.ErrServed) {
			level = s.d.log.Debug
		}
		level("no socket", "repository", name, "error", err.Error())
		return
	}
	ctx, end := context.WithCancel(s.ctx)
	door := &socket{l, end}
	s.open[name] = door
	server := rpc.Server{
		Open: func(ctx context.Context, caller rpc.Caller, tell rpc.Notes) (repo.Door, error) {
			return s.d.door(ctx, name, folder, caller, tell)
		},
		Program: s.d.opts.Program,
		Grace:   s.d.opts.Settings.StopWait,
		Called: func(_ rpc.Caller, verb string, took time.Duration, err error) {
			s.d.metrics.calls.WithLabelValues(verb, outcome(err)).Observe(took.Seconds())
			if err != nil && levelOf(s.ctx, err) == slog.LevelError {
				s.d.log.Error("call", "repository", name, "verb", verb, "error", err.Error())
			}
		},
	}
	s.all.Go(func() {
		if err := server.Serve(ctx, l); err != nil {
			s.d.log.Error("socket", "repository", name, "error", err.Error())
		}
		end()
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.open[name] == door {
			delete(s.open, name) // so that it is opened again, if it is still wanted
		}
	})
}

// stop closes the doors, and waits for those who are inside.
func (s *sockets) stop() {
	s.cancel()
	s.all.Wait()
}

// door is a repository as a caller sees it. It stays open as long as that.
type door struct {
	*repo.Repo
	daemon *Daemon
	name   string
	leave  func()
}

// Network says where the repository's network stands: all of it if the daemon is a node.
func (d *door) Network(ctx context.Context) (repo.NetworkInfo, error) {
	return d.daemon.networks.info(ctx, d.name, d.Repo)
}

// Close implements io.Closer.
func (d *door) Close() error {
	err := d.Repo.Close()
	d.leave()
	return err
}

// door returns a repository for a caller. If another one has taken its place, it is that.
func (d *Daemon) door(ctx context.Context, name, folder string, caller rpc.Caller, tell rpc.Notes) (repo.Door, error) {
	for {
		if err := d.repositories.Check(name); err != nil {
			return nil, err
		}
		o, err := d.repositories.take(ctx, name)
		if err != nil {
			return nil, err
		}
		as, err := o.repo.As(ctx, d.opts.Caller(caller, filepath.Clean(folder), tell))
		if err == nil {
			out := &door{
				Repo: as, daemon: d, name: name, leave: sync.OnceFunc(func() { d.repositories.giveBack(name, o) }),
			}
			if m := d.networks.await(ctx, name); m != nil {
				return &delegated{door: out, member: m}, nil
			}
			return out, nil
		}
		d.repositories.giveBack(name, o)
		if !errors.Is(err, repo.ErrReplaced) {
			return nil, err
		}
		d.repositories.forget(name, o)
	}
}
