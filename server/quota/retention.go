package quota

import (
	"context"
	"errors"
	"path"
	"sync"
	"time"

	"aergo/internal/bytesize"
	"aergo/repo"
	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
	"aergo/server/jobs"
)

// Retention prunes repositories. It is a service.Service, and does nothing unless Keep is set.
type Retention struct {
	Keep   string        // in the syntax of repo.ParseRetention
	Every  time.Duration // interval between rounds over all repositories
	Growth string        // a size; a repository that has grown by this much is pruned immediately
	Except []string      // patterns of repositories that keep their history

	host        service.Host
	keep        repo.Retention
	growthBytes int64

	mu    sync.Mutex       // held while pruning, so that only one repository is pruned at a time
	sizes map[string]int64 // size of each repository's packs after its last pruning
}

// NewRetention returns a Service with the default settings.
func NewRetention() *Retention { return &Retention{Every: 24 * time.Hour} }

// Settings implements service.Configurable.
func (s *Retention) Settings() []setting.Setting {
	return []setting.Setting{
		{Name: "gc_keep", Help: "prune all history but `AMOUNT`: an age such as 90d, or a number of commits (default: keep all)", Into: &s.Keep},
		{Name: "gc_every", Help: "prune at the start, and then every `DURATION`", Into: &s.Every},
		{Name: "gc_growth", Help: "also prune a repository whose history has grown by `SIZE`", Into: &s.Growth},
		{Name: "gc_except", Help: "never prune the repositories that match `PATTERN`; may be repeated", Into: &s.Except},
	}
}

// Check implements service.Configurable.
func (s *Retention) Check() (err error) {
	if s.Keep == "" {
		if s.Growth != "" || len(s.Except) > 0 {
			return setting.Invalidf("gc_keep", "it is required with gc_growth and gc_except")
		}
		return nil
	}

	if s.keep, err = repo.ParseRetention(s.Keep); err != nil {
		return setting.Invalidf("gc_keep", "%v", err)
	}
	if s.Every <= 0 {
		return setting.Invalidf("gc_every", "it must be positive")
	}
	for _, pattern := range s.Except {
		if _, err := path.Match(pattern, ""); err != nil {
			return setting.Invalidf("gc_except", "%q is not a valid pattern, such as archive/*", pattern)
		}
	}
	if s.Growth == "" {
		return nil
	}
	if s.growthBytes, err = bytesize.Parse(s.Growth); err != nil {
		return setting.Invalidf("gc_growth", "%v", err)
	}
	return nil
}

// Start implements service.Service.
func (s *Retention) Start(host service.Host) error {
	if err := s.Check(); err != nil || s.Keep == "" {
		return err
	}
	s.host, s.sizes = host, map[string]int64{}

	host.Go(func(ctx context.Context) {
		s.pruneAll(ctx)
		jobs.Every(ctx, s.Every, func() { s.pruneAll(ctx) })
	})
	if s.growthBytes > 0 {
		host.OnChange(func(ctx context.Context, repository string) { s.prune(ctx, repository, s.growthBytes) })
	}
	return nil
}

func (s *Retention) pruneAll(ctx context.Context) {
	names, err := s.host.Names()
	if err != nil {
		s.host.Log().Warn("cannot list the repositories to prune", "error", err)
	}
	for _, name := range names {
		s.prune(ctx, name, 0)
	}
}

// prune prunes a repository, unless growthBytes is set and it has grown by less.
func (s *Retention) prune(ctx context.Context, repository string, growthBytes int64) {
	if setting.MatchesAny(s.Except, repository) || ctx.Err() != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()

	err := s.host.Peek(ctx, repository, func(r *repo.Repo) error {
		if r.Inside().IsFiltered() || growthBytes > 0 && storedBytes(r)-s.sizes[repository] < growthBytes {
			return nil
		}
		began := time.Now()
		report, err := r.Prune(ctx, repo.PruneRequest{Keep: s.keep, IfNeeded: true})
		s.sizes[repository] = storedBytes(r) // even on failure, to avoid a retry at every change
		if err == nil {
			s.report(repository, report, time.Since(began))
		}
		return err
	})
	if err != nil && ctx.Err() == nil && !errors.Is(err, repo.ErrNoRepository) {
		s.host.Log().Error("cannot prune", "repository", repository, "error", err)
	}
}

func (s *Retention) report(repository string, p repo.PruneReport, elapsed time.Duration) {
	if p.BytesBefore > 0 {
		s.host.Log().Info("pruned", "repository", repository, "commits", p.Commits, "freed", p.FreedBytes(), "bytes", p.BytesAfter,
			"elapsed", elapsed)
	}
	for _, h := range p.Holds {
		s.host.Log().Warn("old commits are kept for a merge", "repository", repository, "source", h.Source, "target", h.Target,
			"commits", h.Commits)
	}
}

// storedBytes returns the size of a repository's packs, or 0 if they cannot be read. Prune reports that.
func storedBytes(r *repo.Repo) int64 {
	if _, err := r.Inside().Chain(); err != nil { // opens the store
		return 0
	}
	n, _ := r.Inside().Store.StoredBytes()
	return n
}
