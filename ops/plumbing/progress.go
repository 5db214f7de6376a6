package plumbing

import (
	"context"
	"sync"
	"sync/atomic"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/execution"
)

// Progress reports how far a long operation has come.
type Progress struct {
	Phase string // such as "importing", "committing", "verifying" or "packing"
	Done  uint64
	Total uint64 // 0 if unknown
}

// CountProgress returns a function that reports one more step of a phase on each call. That function is not
// safe for concurrent use.
func (r *Repository) CountProgress(phase string, total int) (step func()) {
	p := Progress{Phase: phase, Total: uint64(total)}
	return func() {
		p.Done++
		r.Opts.Progress(p)
	}
}

// WithStoreProgress returns a context under which the store reports its progress through its pack files to
// r.Opts.Progress, with the given name of a phase.
func (r *Repository) WithStoreProgress(ctx context.Context, phase string) context.Context {
	return store.WithProgress(ctx, func(done, total int64) {
		r.Opts.Progress(Progress{Phase: phase, Done: uint64(done), Total: uint64(total)})
	})
}

// progressEvery is the number of transactions between two progress reports.
const progressEvery = 1 << 10

// WithProgress returns a copy of l that reports the number of executed transactions to Options.Progress.
func (r *Repository) WithProgress(l *branch.Ledger, phase string, total uint64) *branch.Ledger {
	out := *l
	all := &progressCounter{report: r.Opts.Progress, phase: phase, total: total}
	out.Runtime = &countingRuntime{l.Runtime, all}
	if l.Runtimes != nil {
		out.Runtimes = func(edition uint64) branch.Runtime { return &countingRuntime{l.Runtimes(edition), all} }
	}
	return &out
}

// countingRuntime counts the transactions that it runs.
type countingRuntime struct {
	branch.Runtime
	*progressCounter
}

// progressCounter counts the transactions of one task across the runtimes of all editions.
type progressCounter struct {
	report func(Progress)
	phase  string
	total  uint64

	done atomic.Uint64
	mu   sync.Mutex // held while reporting, so that the reported counts increase
	last uint64
}

// Run implements branch.Runtime.
func (c *countingRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	if n := c.done.Add(1); n%progressEvery == 0 {
		c.emit(n)
	}
	return c.Runtime.Run(tx, dict, view, m, out)
}

// emit reports n as the progress. Some transactions run more than once, so n is capped at the total.
func (c *progressCounter) emit(n uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n = min(n, c.total)
	if n > c.last {
		c.last = n
		c.report(Progress{Phase: c.phase, Done: n, Total: c.total})
	}
}
