package plumbing

import (
	"context"

	"aergo/contract/vm"
)

// Offloader hands contract calls and aggregates to other processes. It changes no result, and is safe for
// concurrent use. Package net/worker implements it.
type Offloader interface {
	vm.CallRunner
	// Concurrency returns how many pieces of an aggregate over the given number of rows should run at once in
	// other processes, or 0 if the aggregate should stay in this process.
	Concurrency(rows uint64) int
	// Summarize makes another process run job with columnar.RunSummary, and calls answer for each request
	// that the process sends back. Jobs with the same affinity go to the same process. If ok is false, the
	// caller must run the job itself.
	Summarize(ctx context.Context, affinity, job []byte, answer func(question []byte) ([]byte, error)) (result []byte, ok bool)
}

// Offloader returns the offloader with which the repository was opened, or nil.
func (r *Repository) Offloader() Offloader {
	return r.Base().opener.Opts.Offloader
}
