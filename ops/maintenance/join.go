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
)

// JoinPacks merges the small packs into a few large packs, and reports whether it did. The parameter many is
// the minimum number of small packs for it to do so. Small commits leave numerous packs over time, and
// reading all objects has to open each of them. Frames that were stored with fast compression are
// recompressed more tightly, and the rest are copied as they are. No object is removed.
//
// With fewer packs, it sorts those of small commits, but only once no pack has been added between two calls.
// So a burst of writes does not wait for that.
func JoinPacks(ctx context.Context, r *plumbing.Repository, many int) (bool, error) {
	infos, err := durable.List(r.FS, plumbing.PacksFolder)
	if err != nil {
		return false, err
	}
	newest := ""
	for _, info := range infos {
		if path.Ext(info.Name()) == ".aergo" && info.Size() < smallPackBytes {
			many, newest = many-1, max(newest, info.Name())
		}
	}
	watch := plumbing.Shared(r, func(*plumbing.Repository) *packWatch { return &packWatch{} })
	maySort := watch.hasSettled(newest) && len(infos) > 2 && r.IsDurableWhenSynced()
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

// packWatch remembers the newest small pack between calls of JoinPacks.
type packWatch struct {
	mu     sync.Mutex
	newest string
	looks  int
}

// hasSettled reports whether a pack is the newest for the second time.
func (w *packWatch) hasSettled(newest string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if newest != w.newest {
		w.newest, w.looks = newest, 0
	}
	w.looks++
	return w.looks == 2
}
