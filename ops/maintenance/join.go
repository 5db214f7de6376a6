package maintenance

import (
	"context"
	"path"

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
func JoinPacks(ctx context.Context, r *plumbing.Repository, many int) (bool, error) {
	infos, err := durable.List(r.FS, plumbing.PacksFolder)
	if err != nil {
		return false, err
	}
	for _, info := range infos {
		if path.Ext(info.Name()) == ".aergo" && info.Size() < smallPackBytes {
			many--
		}
	}
	if many > 0 {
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
	return true, r.Store.Join(ctx)
}
