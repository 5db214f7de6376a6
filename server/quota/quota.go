// Package quota limits a host's storage: the bytes of each repository, the bytes of all repositories
// together, and the number of repositories that one person creates. [Retention] prunes history on a schedule.
//
// It measures folders on the daemon's disk, and so does not count volumes and object stores. It frees only
// the space of deleted branches, and does not limit commands that write to a folder while no daemon serves
// it.
package quota

import (
	"context"
	"fmt"
	"maps"
	"math"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"aergo/internal/bytesize"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
	"aergo/server/jobs"
)

const (
	// For small writes, the measured size of a repository is reused until the measurement is older than
	// freshFor, or until writes of freshBytes in total have been requested since the measurement.
	freshFor   = time.Second
	freshBytes = 64 << 10

	measureInterval = time.Minute // detects changes made outside the daemon
)

// Service enforces the quotas. It is a service.Service, and safe for concurrent use once it has started.
type Service struct {
	Repository []string // each is SIZE or PATTERN=SIZE
	Host       string   // SIZE
	PerPerson  int

	host      service.Host
	rules     []rule
	hostBytes int64
	reclaimed map[string]uint64 // newest operation that reclaim has seen, by repository; used only by noteChange

	mu        sync.Mutex
	usage     map[string]usage // by the repository's name
	creations map[string]int   // number of creations in progress, by person
}

// rule is the quota of the repositories whose names match pattern. An empty pattern matches all.
type rule struct {
	pattern string
	bytes   int64
}

// usage is the measured disk usage of a repository.
type usage struct {
	bytes          int64
	at             time.Time // time of the measurement
	requestedBytes int64     // bytes requested since the measurement
}

// Settings implements service.Configurable.
func (s *Service) Settings() []setting.Setting {
	return []setting.Setting{
		{
			Name: "quota_repository", Help: "limit each repository to `SIZE` on disk, such as 10GB, or some by PATTERN=SIZE, where the last match wins; may be repeated", Into: &s.Repository,
		},
		{Name: "quota_host", Help: "limit all repositories together to `SIZE`", Into: &s.Host},
		{Name: "quota_person", Help: "let each person create at most `N` repositories (default: no limit)", Into: &s.PerPerson},
	}
}

// Check implements service.Configurable.
func (s *Service) Check() (err error) {
	s.rules, s.hostBytes = nil, 0
	for _, typed := range s.Repository {
		var r rule
		size := typed
		if pattern, rest, ok := strings.CutLast(typed, "="); ok {
			r.pattern, size = strings.TrimSpace(pattern), rest
		}

		if _, err := path.Match(r.pattern, ""); err != nil {
			return setting.Invalidf("quota_repository", "%q is not a valid pattern", r.pattern)
		}
		if r.bytes, err = bytesize.Parse(size); err != nil {
			return setting.Invalidf("quota_repository", "%v", err)
		}
		s.rules = append(s.rules, r)
	}

	if s.Host != "" {
		if s.hostBytes, err = bytesize.Parse(s.Host); err != nil {
			return setting.Invalidf("quota_host", "%v", err)
		}
	}
	if s.PerPerson < 0 {
		return setting.Invalidf("quota_person", "it must not be negative")
	}
	return nil
}

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	s.host, s.usage, s.creations = host, map[string]usage{}, map[string]int{}
	if err := s.Check(); err != nil || !s.countsBytes() {
		return err
	}

	s.reclaimed = map[string]uint64{}
	host.OnChange(s.noteChange)
	host.Go(s.measureLoop)
	return s.measureAll()
}

func (s *Service) countsBytes() bool { return s != nil && (len(s.rules) > 0 || s.hostBytes > 0) }

func (s *Service) folder(repository string) string {
	return filepath.Join(s.host.Root(), filepath.FromSlash(repository), ".aergo")
}

func (s *Service) measureLoop(ctx context.Context) {
	jobs.Every(ctx, measureInterval, func() {
		if err := s.measureAll(); err != nil {
			s.host.Log().Warn("quota", "error", err)
		}
	})
}

// measureAll measures all repositories, and forgets the repositories that have been removed.
func (s *Service) measureAll() error {
	began := time.Now()
	names, err := s.host.Names()
	if err != nil {
		return err
	}
	for _, name := range names {
		s.recordSize(name, sizeOf(s.folder(name)))
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.usage, func(_ string, u usage) bool { return u.at.Before(began) })
	return nil
}

func (s *Service) recordSize(repository string, sizeBytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.usage[repository] = usage{bytes: sizeBytes, at: time.Now()}
}

// OnMove implements service.MoveListener.
func (s *Service) OnMove(_ context.Context, name, newName string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if used, isKnown := s.usage[name]; isKnown && newName != "" {
		s.usage[newName] = used
	}
	delete(s.usage, name)
}

// limitOf returns the quota of a repository in bytes, 0 for none.
func (s *Service) limitOf(repository string) (limit int64) {
	for _, r := range s.rules {
		if fits, _ := path.Match(r.pattern, repository); fits || r.pattern == "" {
			limit = r.bytes
		}
	}
	return limit
}

// remaining returns how many more bytes a repository of sizeBytes may use, which can be negative, and the
// error to return if that is exceeded. The error reveals nothing about other repositories.
func (s *Service) remaining(repository string, sizeBytes int64) (leftBytes int64, full error) {
	leftBytes = math.MaxInt64
	if limit := s.limitOf(repository); limit > 0 && repository != "" {
		leftBytes, full = limit-sizeBytes, fmt.Errorf("%w: %s is limited to %s", plumbing.ErrQuota, repository, bytesize.Format(limit))
	}
	if s.hostBytes == 0 {
		return leftBytes, full
	}

	hostLeft := s.hostBytes - sizeBytes
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, u := range s.usage {
		if name != repository {
			hostLeft -= u.bytes
		}
	}
	if hostLeft < leftBytes {
		return hostLeft, fmt.Errorf("%w: the host's repositories are limited to %s in total", plumbing.ErrQuota, bytesize.Format(s.hostBytes))
	}
	return leftBytes, full
}

// Remaining returns how many more bytes a repository may use, and the error to return if that is exceeded.
// The error is nil if no quota applies. An empty name means a new repository, to which only the host's quota
// applies.
func (s *Service) Remaining(repository string) (leftBytes int64, full error) {
	if !s.countsBytes() {
		return math.MaxInt64, nil
	}
	return s.remaining(repository, sizeOf(s.folder(repository)))
}

// SpaceCheck returns a function that fails if the repository may not grow by moreBytes, for use as
// repo.Options.Room. It returns nil if no quota limits bytes.
func (s *Service) SpaceCheck(repository string) func(moreBytes int64) error {
	if !s.countsBytes() {
		return nil
	}

	return func(moreBytes int64) error {
		if used, fresh := s.cachedSize(repository, moreBytes); fresh {
			if left, _ := s.remaining(repository, used); moreBytes <= left {
				return nil
			}
		}

		// Record the size only if the change is allowed. The measurement includes the change's own data,
		// which is removed if it is refused.
		used := sizeOf(s.folder(repository))
		if left, full := s.remaining(repository, used); moreBytes > left {
			return full
		}
		s.recordSize(repository, used)
		return nil
	}
}

// cachedSize returns the last measured size of a repository, and whether it is fresh enough for checking a
// write of moreBytes.
func (s *Service) cachedSize(repository string, moreBytes int64) (usedBytes int64, fresh bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	u, known := s.usage[repository]
	if !known || moreBytes == 0 || moreBytes > freshBytes-u.requestedBytes || time.Since(u.at) > freshFor {
		return 0, false
	}

	u.requestedBytes += moreBytes
	s.usage[repository] = u
	return u.bytes, true
}

// SpaceCheckForNew is SpaceCheck for a repository that is being created in a folder, and does not have its
// name yet.
func (s *Service) SpaceCheckForNew(repository, folder string) func(moreBytes int64) error {
	if !s.countsBytes() {
		return nil
	}

	return func(moreBytes int64) error {
		if left, full := s.remaining(repository, sizeOf(folder)); moreBytes > left {
			return full
		}
		return nil
	}
}

// errTooMany returns the error for a person who has reached the limit on repositories.
func errTooMany(person string, limit int) error {
	err := fmt.Errorf("%w: %s has reached the limit of %d repositories per person", plumbing.ErrQuota, person, limit)
	return problem.WithHint("ask the host's operator to remove one, or to raise the limit with aergo daemon --quota-person N", err)
}
