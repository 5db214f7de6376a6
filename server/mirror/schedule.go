// Package mirror makes a daemon fetch and merge periodically: a mirror follows all branches of another
// repository, and a merge brings one branch into another. The state of each schedule is stored in a file, and
// shown by a route and a page.
//
// The package resolves no conflict and removes no branch: a conflict is recorded in the branch, as by every
// merge, and counted here until a user resolves it. Only the operator's settings create schedules, since they
// fetch with the daemon's key.
package mirror

import (
	"context"
	"slices"
	"sync"
	"time"

	"aergo/internal/problem"
	"aergo/repo/crypt"
	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
	"aergo/server/jobs"
)

// maxRunning limits how many scheduled tasks run at a time.
const maxRunning = 4

// Service periodically runs the mirror and merge rules in the daemon's settings. It implements
// [service.Service].
type Service struct {
	Mirrors, Merges []string // the rules from the settings

	host    service.Host
	folder  string
	running chan struct{}

	mu     sync.Mutex
	states []State // in the order of the jobs
	runs   map[Outcome]int
}

// Settings implements service.Configurable.
func (s *Service) Settings() []setting.Setting {
	return []setting.Setting{
		{
			Name: "mirror", Help: "keep a copy of another repository, by a `RULE` such as 'prices from https://HOST/prices every 10m'; may be repeated", Into: &s.Mirrors,
		},
		{
			Name: "merge", Help: "merge periodically, by a `RULE` such as 'prices:ours from origin:master every 1h'; may be repeated",
			Into: &s.Merges,
		},
	}
}

// Check implements service.Configurable.
func (s *Service) Check() error {
	_, err := s.parseJobs()
	return err
}

func (s *Service) parseJobs() ([]job, error) {
	var all []job
	for _, kind := range []struct {
		name  string
		lines []string
		parse func(string) (job, error)
	}{{"mirror", s.Mirrors, parseMirror}, {"merge", s.Merges, parseMerge}} {
		for i, line := range kind.lines {
			j, err := kind.parse(line)
			if err != nil {
				return nil, setting.Invalidf(kind.name, "rule %d: %v", i+1, err)
			}
			if slices.ContainsFunc(all, func(other job) bool { return newState(other).isSameSchedule(newState(j)) }) {
				return nil, setting.Invalidf(kind.name, "rule %d duplicates an earlier rule", i+1)
			}
			all = append(all, j)
		}
	}
	return all, nil
}

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	all, err := s.parseJobs()
	if err != nil {
		return err
	}
	s.host, s.running, s.runs = host, make(chan struct{}, maxRunning), map[Outcome]int{}
	host.Show(s.part())
	if s.folder, err = host.Folder(Folder); err != nil {
		return err
	}

	kept, err := Read(s.folder)
	if err != nil { // the conflicts are in the repositories, and the next runs count them again
		host.Log().Warn("cannot read the saved state of the schedules; starting over", "error", err.Error())
	}
	if len(all) == 0 && len(kept) == 0 && err == nil {
		return nil
	}

	s.states = restoreStates(all, kept, time.Now().UTC())
	for i, j := range all {
		host.Go(func(ctx context.Context) { s.runSchedule(ctx, i, j) })
	}
	return writeStates(s.folder, s.states)
}

// restoreStates returns a state for each job. It reuses the job's saved state from kept if there is one, and
// schedules the next run.
func restoreStates(all []job, kept []State, now time.Time) []State {
	states := make([]State, len(all))
	for i, j := range all {
		states[i] = newState(j)
		if at := slices.IndexFunc(kept, states[i].isSameSchedule); at >= 0 {
			states[i] = kept[at]
			states[i].Every = j.every.String()
		}
		states[i].planNextRun(j.every, now)
	}
	return states
}

// States returns the current state of all schedules. The caller must not modify their Branches.
func (s *Service) States() []State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.states)
}

// runSchedule runs job j, whose state has index i, whenever it is due, until ctx is done.
func (s *Service) runSchedule(ctx context.Context, i int, j job) {
	untilDue := func() time.Duration { return time.Until(s.States()[i].Next) }
	jobs.Repeat(ctx, untilDue(), func() time.Duration {
		branches, err := s.runThrottled(ctx, j)
		if ctx.Err() == nil { // an interrupted run is still due when the daemon starts again
			s.record(ctx, i, j, branches, err)
		}
		return untilDue()
	})
}

func (s *Service) runThrottled(ctx context.Context, j job) ([]Branch, error) {
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
		return s.run(ctx, j)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// record saves the outcome of a run, schedules the next run, and logs failures, new conflicts and changed
// branches.
func (s *Service) record(ctx context.Context, i int, j job, branches []Branch, failed error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state, before := &s.states[i], s.states[i]
	log := s.host.Log().With("kind", state.Kind, "repository", j.repository, "branch", string(j.into), "from", state.From)

	state.Tried = time.Now().UTC()
	if len(branches) > 0 {
		state.Branches = branches
	}
	if failed != nil {
		state.Outcome, state.Failures, state.Error, state.Hint = Failed, state.Failures+1, failed.Error(), problem.Of(ctx, failed).Hint
		if crypt.HostAbove(s.folder) != "" {
			state.Error, state.Hint = service.Brief(failed), ""
		}
		log.Error("schedule failed", "failures", state.Failures, "error", state.Error)
	} else {
		state.Outcome, state.Succeeded, state.Failures, state.Error, state.Hint = Current, state.Tried, 0, "", ""
	}
	if failed == nil && state.Open() > 0 {
		state.Outcome = Conflicts
	}
	state.planNextRun(j.every, state.Tried)

	s.runs[state.Outcome]++
	if state.Failures == 1 {
		service.Report(s.host, service.Trouble{Kind: service.ScheduleFailed, Repository: j.repository, Branch: j.into, Err: failed})
	}

	switch {
	case state.Open() > before.Open():
		log.Warn("schedule has conflicts", "open", state.Open())
	case !slices.Equal(state.Branches, before.Branches):
		log.Info("schedule finished", "open", state.Open())
	}
	if err := writeStates(s.folder, s.states); err != nil {
		log.Error("cannot save the state of a schedule", "error", err.Error())
	}
}
