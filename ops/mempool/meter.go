package mempool

import (
	"sync/atomic"
	"time"

	"aergo/ops/plumbing"
)

// Stage is one step on the way from a submission to its final block, such as verifying signatures.
type Stage int

// The stages, in the order in which a submission passes them.
const (
	StageDecode   Stage = iota // a submission is read
	StageIntake                // a submission waits for its receipt; this spans the next three stages
	StageVerify                // the signatures of a group of submissions are checked
	StageRehearse              // submissions are executed for their receipts
	StageStore                 // a group of submissions is made durable
	StagePropose               // this node makes the blocks of its turn
	StageFetch                 // the objects of another node's blocks are fetched
	StageExecute               // another node's blocks are validated
	StageCommit                // the refs move to the accepted and the final blocks
	count
)

// String returns the name of the stage, one word in lower case.
func (s Stage) String() string {
	return [count]string{"decode", "intake", "verify", "rehearse", "store", "propose", "fetch", "execute", "commit"}[s]
}

// Meter counts the work of one open repository. It is safe for concurrent use.
type Meter [count]struct{ active, done, nanos atomic.Int64 }

// MeterOf returns the [Meter] that counts the work of an open repository.
func MeterOf(r *plumbing.Repository) *Meter {
	return plumbing.Shared(r, func(*plumbing.Repository) *Meter { return &Meter{} })
}

// Begin records that a piece of work enters the processing step s. The caller must call end once when the
// work leaves that step, even if the work has failed.
func (m *Meter) Begin(s Stage) (end func()) {
	began := time.Now()
	m[s].active.Add(1)

	return func() {
		m[s].nanos.Add(int64(time.Since(began)))
		m[s].done.Add(1)
		m[s].active.Add(-1)
	}
}

// MeterReading is a snapshot of the counters of one [Stage], accumulated since the repository was opened.
type MeterReading struct {
	Stage  Stage
	Active int64         // pieces of work that are in the stage now
	Done   int64         // pieces of work that have left the stage
	Took   time.Duration // total time of the finished pieces
}

// Read returns the current measurements of each [Stage], in the order of the stages.
func (m *Meter) Read() []MeterReading {
	all := make([]MeterReading, count)
	for s := range count {
		all[s] = MeterReading{Stage: s, Active: m[s].active.Load(), Done: m[s].done.Load(), Took: time.Duration(m[s].nanos.Load())}
	}
	return all
}
