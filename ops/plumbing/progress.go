package plumbing

import (
	"sync"
	"sync/atomic"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table/execution"
)

// Progress says how far long work has come.
type Progress struct {
	Phase string // "reading", "importing", "verifying", "fetching", "merging"
	Done  uint64
	Total uint64 // 0 if it is not known
}

// Counting returns a function that reports one more step of a phase each time it is called. It is for one
// goroutine.
func (r *Repository) Counting(phase string, total int) (step func()) {
	p := Progress{Phase: phase, Total: uint64(total)}
	return func() {
		p.Done++
		r.Opts.Progress(p)
	}
}

// progressEvery is how many transactions run between two reports.
const progressEvery = 1 << 10

// WithProgress returns a ledger like l that reports to the caller how many transactions it has run.
func (r *Repository) WithProgress(l *branch.Ledger, phase string, total uint64) *branch.Ledger {
	out := *l
	all := &counter{report: r.Opts.Progress, phase: phase, total: total}
	out.Runtime = &countingRuntime{l.Runtime, all}
	if l.Runtimes != nil {
		out.Runtimes = func(edition uint64) branch.Runtime { return &countingRuntime{l.Runtimes(edition), all} }
	}
	return &out
}

// countingRuntime counts the transactions that it runs.
type countingRuntime struct {
	branch.Runtime
	*counter
}

// counter counts what the runtimes of one task run.
type counter struct {
	report func(Progress)
	phase  string
	total  uint64

	done atomic.Uint64
	mu   sync.Mutex // held while reporting, so that reports ascend
	last uint64
}

// Run implements branch.Runtime.
func (c *countingRuntime) Run(tx *object.Transaction, dict any, view execution.View, m *execution.Merging, out *execution.Outcome) error {
	if n := c.done.Add(1); n%progressEvery == 0 {
		c.tell(n)
	}
	return c.Runtime.Run(tx, dict, view, m, out)
}

// tell reports progress. Some transactions run more than once, so the count stops at the total.
func (c *counter) tell(n uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n = min(n, c.total); n > c.last {
		c.last = n
		c.report(Progress{Phase: c.phase, Done: n, Total: c.total})
	}
}
