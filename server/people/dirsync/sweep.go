package dirsync

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"aergo/repo"
	"aergo/server/jobs"
	"aergo/server/people"
)

// lookEvery is how often the registry is looked at. No request waits for that: see Admit.
const lookEvery = 200 * time.Millisecond

// Run follows the registry until ctx ends, one repository after the other, and keeps the report.
func (f *Follower) Run(ctx context.Context) {
	s := sweeper{Follower: f}
	defer s.resign()
	complaint := ""
	sweep := func() {
		if err := s.sweep(ctx); err != nil && ctx.Err() == nil && err.Error() != complaint {
			complaint = err.Error()
			f.host.Log().Error("people", "error", complaint)
		}
	}
	sweep()
	jobs.Every(ctx, lookEvery, sweep)
}

// Changed follows the registry in a repository that has changed: its Directory may grant a team something
// now.
func (f *Follower) Changed(ctx context.Context, name string) {
	if _, err := f.registry.Last(); err == nil && !f.registry.IsEmpty() {
		f.syncRepository(ctx, name)
	}
}

// syncRepository follows the registry in one repository, and notes if that fails.
func (f *Follower) syncRepository(ctx context.Context, name string) {
	err := f.host.Peek(ctx, name, func(r *repo.Repo) error {
		_, err := f.follow(ctx, name, r)
		return err
	})
	if err != nil && ctx.Err() == nil && !errors.Is(err, repo.ErrNoRepository) {
		f.lookup(name)
		f.recordResult(name, syncResult{failed: time.Now(), troubles: []string{err.Error()}})
		f.host.Log().Error("cannot update a repository's people and teams", "repository", name, "reason", err.Error())
	}
}

// sweeper is the work in the background.
type sweeper struct {
	*Follower
	roll    people.Snapshot // that was followed last
	report  Report          // that was written last
	release func()          // of the lock that says that it runs
}

// sweep visits the repositories that the registry's changes may affect, and those that are due for another
// try.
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
	roll := s.roll
	if last != roll.Last {
		if roll, err = s.registry.Snapshot(); err != nil {
			return err
		}
		if names, err = s.affected(roll); err != nil {
			return err
		}
	}

	for _, name := range names {
		if s.syncRepository(ctx, name); ctx.Err() != nil {
			return ctx.Err()
		}
	}
	s.roll = roll
	return s.publish()
}

func (s *sweeper) due() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, known := range s.known {
		if known.isDue() {
			names = append(names, name)
			known.failed = time.Time{} // its visit says anew, unless it is gone
			known.entry = 0
		}
	}
	return names
}

// affected returns the repositories that grant something to a team of somebody who has changed, or that are
// not known yet. If a key has ended, all others follow: they may know it by itself.
func (s *sweeper) affected(now people.Snapshot) ([]string, error) {
	names, err := s.host.Names()
	if err != nil {
		return nil, err
	}
	teams, ended := changedTeams(s.roll, now)

	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.known, func(name string, _ *repoState) bool {
		_, there := slices.BinarySearch(names, name)
		return !there
	})

	var first, others []string
	for _, name := range names {
		known := s.known[name]
		switch {
		case known == nil, known.entry == 0, slices.ContainsFunc(known.granted, func(team string) bool { return teams[team] }):
			first = append(first, name)
		case known.entry > s.roll.Last && known.entry < now.Last: // a request has brought it a change that may be undone now
			first = append(first, name)
		case ended, len(known.troubles) > 0:
			others = append(others, name)
		}
	}
	return append(first, others...), nil
}

// changedTeams returns the teams, before and after, of those whose teams or keys have changed, and whether a
// key has ended or has changed in another way that matters to grants by name.
func changedTeams(before, now people.Snapshot) (teams map[string]bool, ended bool) {
	earlier := map[string]*people.Person{}
	for _, p := range before.People {
		earlier[p.Name] = p
	}

	teams = map[string]bool{}
	for _, p := range now.People {
		was := earlier[p.Name]
		if was == nil {
			was = &people.Person{Left: true}
		}
		if was == p || was.IsActive() == p.IsActive() && len(was.Holders) == len(p.Holders) &&
			slices.Equal(was.Teams(), p.Teams()) && slices.Equal(was.Keys(), p.Keys()) && len(was.Former) == len(p.Former) {
			continue
		}

		ended = ended || len(was.Former) != len(p.Former) || len(was.Holders) != len(p.Holders) || len(was.Suspensions) != len(p.Suspensions)
		for _, team := range slices.Concat(was.Teams(), p.Teams(), []string{people.Everyone}) {
			teams[team] = true
		}
	}
	return teams, ended
}
