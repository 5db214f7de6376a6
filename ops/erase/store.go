package erase

import (
	"context"

	"aergo/ops/plumbing"
	"aergo/repo/crypt"
)

// purgeStore makes an object store, a git remote or a site let go of the files that have been removed.
func purgeStore(ctx context.Context, r *plumbing.Repository) error {
	folder, ok := crypt.Stored(r.FS).(interface {
		Purge(ctx context.Context) (isDropped bool, err error)
	})
	if !ok {
		return nil
	}
	isDropped, err := folder.Purge(ctx)
	if isDropped && err == nil {
		r.Opts.Note("the remote no longer offers the erased values, but its host may keep copies; ask its operator to remove them")
	}
	return err
}
