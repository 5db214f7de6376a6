package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/backoff"
	"aergo/internal/problem"
	"aergo/ops/contracts"
	"aergo/repo"
	"aergo/server/jobs"
)

// A job polls for work twice a second. After each consecutive error the delay doubles, up to maxRetryDelay.
const (
	pollInterval  = 500 * time.Millisecond
	maxRetryDelay = 5 * time.Minute
)

// Outcome is the result of something that an agent has done, such as running a task or making a call.
type Outcome string

// The outcomes that an agent reports for its own start, for a task, and for the call that answers a task.
const (
	Started Outcome = "started" // the agent has started; Source is its address, if it listens
	Done    Outcome = "done"    // the action succeeded
	Failed  Outcome = "failed"  // the task failed permanently
	Waiting Outcome = "waiting" // the task failed, and will be retried
	Written Outcome = "written" // the call is final
	Refused Outcome = "refused" // the contract has refused the call
)

// Report describes one step of a job.
type Report struct {
	Job     string  `json:"job,omitempty"`
	Outcome Outcome `json:"outcome"`
	ID      string  `json:"id,omitempty"`
	Place   string  `json:"place,omitempty"`
	Source  string  `json:"source,omitempty"`
	Call    string  `json:"call,omitempty"`
	Block   string  `json:"block,omitempty"`
	Error   string  `json:"error,omitempty"`
	Hint    string  `json:"hint,omitempty"`
}

// Agent runs the jobs of its settings.
type Agent struct {
	Settings *Settings
	// Open opens the repository. Each job opens it separately, and closes it.
	Open func(ctx context.Context) (repo.API, error)
	// State is the folder named by Settings.State. No other agent may use it at the same time.
	State billy.Filesystem
	// Report is called with each outcome that the agent reports, such as the result of a task. It is never
	// called concurrently.
	Report func(Report)
	// Now is the clock for timers and delays; nil means time.Now.
	Now func() time.Time

	reportMu sync.Mutex
}

func (a *Agent) now() time.Time {
	if a.Now == nil {
		return time.Now()
	}
	return a.Now()
}

func (a *Agent) report(r Report) {
	a.reportMu.Lock()
	defer a.reportMu.Unlock()

	r.Error = a.Settings.redact(r.Error)
	a.Report(r)
}

// reportWaiting reports that a job has to try again. The report has a hint only if waiting will not help.
func (a *Agent) reportWaiting(ctx context.Context, job string, err error) {
	r := Report{Job: job, Outcome: Waiting, Error: err.Error()}
	if errors.Is(err, contracts.ErrPosition) || errors.Is(err, repo.ErrNotPermitted) {
		r.Hint = problem.Of(ctx, err).Hint
	}
	a.report(r)
}

// loadJobs returns the jobs that follow events or a timer, each with its saved state.
func (a *Agent) loadJobs() (all []*job, err error) {
	for _, settings := range a.Settings.jobs {
		if settings.SignIn {
			continue
		}

		j := &job{jobSettings: settings, agent: a}
		if err := j.loadState(); err != nil {
			return nil, err
		}
		all = append(all, j)
	}
	return all, nil
}

// Once runs the tasks that are due, one job after another, and does not serve sign-in. A job that cannot
// continue is reported as Waiting, and causes no error.
func (a *Agent) Once(ctx context.Context) error {
	loaded, err := a.loadJobs()
	for _, j := range loaded {
		err := j.runRound(ctx)
		j.close()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			a.reportWaiting(ctx, j.name, err)
		}
	}
	return err
}

// Run runs all jobs concurrently until ctx ends, and then returns nil. Actions in progress finish first.
func (a *Agent) Run(ctx context.Context) error {
	loaded, err := a.loadJobs()
	if err != nil {
		return err
	}
	var listener net.Listener
	if a.Settings.Listen != "" {
		if listener, err = new(net.ListenConfig).Listen(ctx, "tcp", a.Settings.Listen); err != nil {
			return fmt.Errorf("listen: %w", err)
		}
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var all sync.WaitGroup
	a.report(Report{Outcome: Started, Source: a.Settings.address(listener)})
	if listener != nil {
		all.Go(func() { cancel(a.serve(ctx, listener)) })
	}
	for _, j := range loaded {
		all.Go(func() { j.run(ctx) })
	}

	all.Wait()
	if failed, ok := errors.AsType[*net.OpError](context.Cause(ctx)); ok {
		return failed
	}
	return nil
}

func (j *job) run(ctx context.Context) {
	defer j.close()

	failures := 0
	jobs.Repeat(ctx, 0, func() time.Duration {
		if err := j.runRound(ctx); err == nil {
			failures = 0
		} else if ctx.Err() == nil {
			j.agent.reportWaiting(ctx, j.name, err)
			failures++
		}
		return backoff.Delay(pollInterval, min(maxRetryDelay, j.GiveUp), failures)
	})
}
