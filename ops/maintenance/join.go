package maintenance

import (
	"context"
	"path"
	"sync"

	"aergo/ops/plumbing"
	"aergo/repo/durable"
)

const (
	// smallPackBytes is the size below which a pack counts as small, and so may be merged with other packs by
	// JoinPacks.
	smallPackBytes = 8 << 20
	// ManyPacks is the number of small packs from which JoinPacks should join them.
	ManyPacks = 32
	// calmBytes is how much the packs may grow between two calls of JoinPacks for writes to count as rare.
	calmBytes = 32 << 10
)

// JoinPacks merges the small packs into a few large packs, and reports whether it did. The parameter many is
// the minimum number of small packs for it to do so. Small commits leave numerous packs over time, and
// reading all objects has to open each of them. Frames that were stored with fast compression are
// recompressed more tightly, and the rest are copied as they are. No object is removed.
//
// With fewer packs, it sorts those of small commits, but only once little has been written between two calls.
// Sorting holds the lock, and would stall a steady stream of writes.
func JoinPacks(ctx context.Context, r *plumbing.Repository, many int) (bool, error) {
	infos, err := durable.List(r.FS, plumbing.PacksFolder)
	if err != nil {
		return false, err
	}
	newest, total := "", int64(0)
	for _, info := range infos {
		total += info.Size()
		if path.Ext(info.Name()) == ".aergo" && info.Size() < smallPackBytes {
			many, newest = many-1, max(newest, info.Name())
		}
	}
	watch := plumbing.Shared(r, func(*plumbing.Repository) *packWatch { return &packWatch{} })
	maySort := watch.hasSettled(newest, total) && len(infos) > 2 && r.IsDurableWhenSynced()
	if many > 0 && !maySort {
		return false, nil
	}

	unlock, err := r.Acquire(ctx)
	if err != nil {
		return false, err
	}
	defer unlock()
	if _, err := r.Chain(); err != nil { // called to open the store
		return false, err
	}
	if many > 0 {
		return false, r.Store.JoinSmall(ctx)
	}
	return true, r.Store.Join(ctx)
}

// packWatch remembers the packs between calls of JoinPacks.
type packWatch struct {
	mu      sync.Mutex
	total   int64
	settled string // the newest small pack when hasSettled was last true
}

// hasSettled reports whether the total size of the packs has hardly grown since the last call. It is true
// only once for each newest small pack. After a join, the size of the packs tells nothing about writes.
func (w *packWatch) hasSettled(newest string, total int64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	isCalm := w.total <= total && total <= w.total+calmBytes
	w.total = total
	if !isCalm || newest == w.settled {
		return false
	}
	w.settled = newest
	return true
}
