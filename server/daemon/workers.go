package daemon

import (
	"fmt"
	"runtime"
	"time"

	"aergo/net/worker"
	"aergo/repo"
	"aergo/server/daemon/setting"
)

// WorkerSettings configure a daemon's workers, and the work that is handed to them.
type WorkerSettings struct {
	Addresses   []string
	Secret      string // path of the file with the shared secret
	Steps, Rows int64
	Jobs        int
	Timeout     time.Duration
}

// maxWorkerJobs is the largest value of the setting worker_jobs. Each job that the setting allows takes a
// goroutine in every open repository, and a connection.
const maxWorkerJobs = 1024

func defaultWorkerSettings() WorkerSettings {
	return WorkerSettings{Steps: 10_000, Rows: 100_000, Jobs: 16, Timeout: 10 * time.Second}
}

func (s *WorkerSettings) settings() []setting.Setting {
	return []setting.Setting{
		{Name: "workers", Help: "hand costly work to the workers at `HOST:PORT`; may be repeated; see aergo help worker", Into: &s.Addresses},
		{Name: "worker_secret", Help: "read the secret that the workers share from `FILE`", Into: &s.Secret, IsPath: true},
		{Name: "worker_steps", Help: "hand over calls of functions that take at least `N` steps", Into: &s.Steps},
		{Name: "worker_rows", Help: "hand over aggregates of at least `N` rows", Into: &s.Rows},
		{Name: "worker_jobs", Help: "run `N` jobs of a block or an aggregate at once", Into: &s.Jobs},
		{Name: "worker_timeout", Help: "give up a worker that is silent for `DURATION`", Into: &s.Timeout},
	}
}

func (s *WorkerSettings) check() error {
	switch {
	case (len(s.Addresses) == 0) != (s.Secret == ""):
		return fmt.Errorf("%w: workers and worker_secret must be set together", ErrBadSetting)
	case s.Steps < 0 || s.Rows < 0:
		return fmt.Errorf("%w: worker_steps and worker_rows must not be negative", ErrBadSetting)
	case s.Jobs < 1 || s.Jobs > maxWorkerJobs:
		return setting.Invalidf("worker_jobs", "it must be between 1 and %d", maxWorkerJobs)
	case s.Timeout <= 0:
		return setting.Invalidf("worker_timeout", "it must be positive")
	}
	for _, address := range s.Addresses {
		if err := worker.CheckAddress(address); err != nil {
			return setting.Invalidf("workers", "%v", err)
		}
	}
	return nil
}

// startWorkers sets up the pool of workers, if the daemon has any. It does not wait for them.
func (d *Daemon) startWorkers() error {
	s := d.opts.Settings.Workers
	if len(s.Addresses) == 0 {
		return nil
	}
	secret, err := worker.ReadSecret(s.Secret)
	if err != nil {
		return err
	}

	d.workers = worker.NewPool(worker.PoolOptions{
		Addresses: s.Addresses, Secret: secret, Version: d.opts.Program, Log: d.log,
		MinSteps: uint64(s.Steps), MinRows: uint64(s.Rows), Jobs: s.Jobs, Timeout: s.Timeout,
	})
	d.hosting.Go(d.workers.Run)
	return nil
}

// useWorkers configures a repository to hand costly work to the workers. A goroutine waits for each call on a
// worker, so the repository needs more goroutines than this machine has processors.
func (d *Daemon) useWorkers(opts *repo.Options) {
	if d.workers != nil {
		opts.Offloader = d.workers
		opts.Workers = max(d.opts.Settings.Workers.Jobs, runtime.GOMAXPROCS(0))
	}
}
