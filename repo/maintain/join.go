package maintain

import (
	"context"
	"path"

	"aergo/repo/durable"
	"aergo/repo/plumbing"
)

const (
	// smallPackBytes is below what packs are joined to.
	smallPackBytes = 8 << 20
	// ManyPacks is how many small packs a repository may have before JoinPacks joins them.
	ManyPacks = 32
)

// JoinPacks makes a few large packs of the small ones if there are at least so many, and says whether it has. Commits that
// are small leave many of them in time, and whoever reads all has as many files open. What was written in a hurry is packed well
// with them, and the rest is copied as it lies. Nothing is removed.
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
	if _, err := r.Chain(); err != nil { // which opens the store
		return false, err
	}
	disk, ok := r.Store.(interface {
		Join(ctx context.Context) error
	})
	if !ok {
		return false, nil
	}
	return true, disk.Join(ctx)
}
