package edit

import (
	"sync/atomic"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// A checkedPool identifies the last pool that has met the constraints at each step in this process. Its
// commit need not check its rows again. Any other pool may come from an earlier release.
type checkedPool struct {
	base, lastChunk object.Hash
	count           uint64
	openBytes       int
}

func identifyPool(p *branch.PendingBatch) checkedPool {
	id := checkedPool{base: p.Base, count: p.Count(), openBytes: p.Open.SizeBytes()}
	if len(p.Closed) > 0 {
		id.lastChunk = p.Closed[len(p.Closed)-1].Hash
	}
	return id
}

func lastCheckedPool(r *plumbing.Repository) *atomic.Pointer[checkedPool] {
	return plumbing.Shared(r, func(*plumbing.Repository) *atomic.Pointer[checkedPool] { return new(atomic.Pointer[checkedPool]) })
}

// isChecked reports whether p is known to meet the constraints on head. Calls run again at another time.
func isChecked(r *plumbing.Repository, p *branch.PendingBatch, head branch.Block) bool {
	last := lastCheckedPool(r).Load()
	return p.Count() == 0 || p.Base == head.ID && p.Calls == nil && last != nil && *last == identifyPool(p)
}

// noteChecked records that the transactions which on.Pending has beyond the pool before break no constraint.
func noteChecked(r *plumbing.Repository, before *branch.PendingBatch, on Base) {
	if isChecked(r, before, on.Head) {
		lastCheckedPool(r).Store(new(identifyPool(on.Pending)))
	}
}
