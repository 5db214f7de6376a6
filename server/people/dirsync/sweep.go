package dirsync

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"aergo/consensus/directory"
	"aergo/repo"
	"aergo/server/jobs"
	"aergo/server/people"
)

// pollInterval is how often the registry is checked for changes. Requests do not wait for the next check; see
// Admit.
const pollInterval = 200 * time.Millisecond

// Run synchronizes the repositories with the registry, one at a time, and keeps the report up to date until
// ctx is done.
func (f *Follower) Run(ctx context.Context) {
	s := sweeper{Follower: f}
	defer s.releaseLock()
	lastErr := ""
	sweep := func() {
		if err := s.sweep(ctx); err != nil && ctx.Err() == nil && err.Error() != lastErr {
			lastErr = err.Error()
			f.host.Log().Error("people", "error", lastErr)
		}
	}
	sweep()
	jobs.Every(ctx, pollInterval, sweep)
}

// Changed synchronizes a repository after it has changed, since its Directory may have granted a right to
// another team.
func (f *Follower) Changed(ctx context.Context, name string) {
	if _, err := f.registry.Last(); err == nil && !f.registry.IsEmpty() {
		f.syncRepository(ctx, name)
	}
}

// syncRepository synchronizes one repository, and records and logs a failure.
func (f *Follower) syncRepository(ctx context.Context, name string) {
	err := f.host.Peek(ctx, name, func(r *repo.Repo) error { return f.Sync(ctx, name, r) })
	if err != nil && ctx.Err() == nil && !errors.Is(err, repo.ErrNoRepository) {
		f.lookup(name)
		f.recordResult(name, syncResult{failed: time.Now(), problems: []string{err.Error()}})
		f.host.Log().Error("cannot update a repository's people and teams", "repository", name, "reason", err.Error())
	}
}

// sweeper holds the state of Run.
type sweeper struct {
	*Follower
	snapshot people.Snapshot // the snapshot of the last sweep
	report   Report          // the last report written
	release  func()          // releases the lock taken by announce
}

// sweep synchronizes the repositories that the registry's changes may affect, and the repositories that are
// due for a retry.
func (s *sweeper) sweep(ctx context.Context) error {
	if err := s.registry.RemoveOrphans(ctx); err != nil {
		return err
	}
	last, err := s.registry.Last()
	if err != nil || s.registry.IsEmpty() {
		return err
	}
	if err := s.announce(ctx); err != nil {
		return err
	}

	names := s.due()
	snapshot := s.snapshot
	if last != snapshot.Last {
		if snapshot, err = s.registry.Snapshot(); err != nil {
			return err
		}
		if names, err = s.affected(snapshot); err != nil {
			return err
		}
	}

	for _, name := range names {
		s.syncRepository(ctx, name)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	s.snapshot = snapshot
	return s.publish()
}

func (s *sweeper) due() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, known := range s.repos {
		if known.isDue() {
			names = append(names, name)
			known.failed = time.Time{} // the retry sets it again if it fails
			known.entry = 0
		}
	}
	return names
}

// affected returns the repositories to synchronize. First come the repositories that the sweeper does not
// know yet, or that name a person whose entry has changed, or grant a right to one of their teams. If a
// person's key has stopped being valid, all other repositories follow, since their Directories may list that
// key under another name.
func (s *sweeper) affected(current people.Snapshot) ([]string, error) {
	names, err := s.host.Names()
	if err != nil {
		return nil, err
	}
	changed, ended := changedSubjects(s.snapshot, current)

	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.repos, func(name string, _ *repoState) bool {
		_, there := slices.BinarySearch(names, name)
		return !there
	})

	var first, others []string
	for _, name := range names {
		known := s.repos[name]
		switch {
		case known == nil, known.entry == 0, slices.ContainsFunc(known.subjects, func(subject string) bool { return changed[subject] }):
			first = append(first, name)
		case known.entry > s.snapshot.Last && known.entry < current.Last: // a request synced it to a change that may since be undone
			first = append(first, name)
		case ended, len(known.problems) > 0:
			others = append(others, name)
		}
	}
	return append(first, others...), nil
}

// changedSubjects returns the people whose entries differ in what a Directory records, with their old and new
// teams, spelled as in a grant. ended reports whether a key was revoked or removed, or whether a person's
// Holders (the others who could sign as the person) or Suspensions have changed.
func changedSubjects(before, after people.Snapshot) (changed map[string]bool, ended bool) {
	earlier := map[string]*people.Person{}
	for _, p := range before.People {
		earlier[p.Name] = p
	}

	changed = map[string]bool{}
	for _, p := range after.People {
		was := cmp.Or(earlier[p.Name], &people.Person{Left: true})
		if was == p || was.IsActive() == p.IsActive() && len(was.Holders) == len(p.Holders) &&
			slices.Equal(was.Teams(), p.Teams()) && slices.Equal(was.Keys(), p.Keys()) && len(was.Former) == len(p.Former) {
			continue
		}

		ended = ended || len(was.Former) != len(p.Former) || len(was.Holders) != len(p.Holders) || len(was.Suspensions) != len(p.Suspensions)
		changed[p.Name] = true
		for _, team := range slices.Concat(was.Teams(), p.Teams(), []string{people.Everyone}) {
			changed[directory.RolePrefix+team] = true
		}
	}
	return changed, ended
}
