package erase

import (
	"context"

	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
)

// purgeStores makes object stores, a git remote or a site let go of the files that have been removed from the
// repository and its volumes.
func purgeStores(ctx context.Context, r *plumbing.Repository) error {
	volumes, err := blobstore.Open(r)
	if err != nil {
		return err
	}
	hasPurged := false
	for _, files := range append(volumes.Folders(), r.FS) {
		folder, ok := crypt.Stored(files).(interface{ Purge(context.Context) error })
		if !ok {
			continue
		}
		if err := folder.Purge(ctx); err != nil {
			return err
		}
		hasPurged = true
	}
	if hasPurged {
		r.Opts.Note("the remote no longer offers the erased values, but its host may keep copies; ask its operator to remove them")
	}
	return nil
}
