package maintenance

import (
	"context"
	"fmt"
	"slices"

	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
)

// repairFiles repairs the contents of files, and fetches missing contents from the same sources as objects.
// Contents that no source has stay missing, and Fsck reports them.
func (rj *repairJob) repairFiles(ctx context.Context) error {
	r := rj.repo
	if _, err := r.FS.Stat(plumbing.ContentsFolder); err != nil && len(r.Config().Volumes) == 0 {
		return nil //nolint:nilerr // there have never been any
	}
	if err := rj.repairVolumes(ctx); err != nil {
		return err
	}
	for _, from := range append(slices.Clone(rj.from), "") {
		got, err := remote.FilesOf(r).FetchFiles(ctx, remote.FilesRequest{Remote: from})
		if err == nil && got.Files > got.Missing {
			rj.reportf("%s: fetched the contents of %d files", plumbing.ContentsFolder, got.Files-got.Missing)
		}
	}
	return ctx.Err()
}

// repairVolumes repairs the locations that store the contents of files. It does nothing if it has already
// succeeded during this repair.
func (rj *repairJob) repairVolumes(ctx context.Context) error {
	if rj.volumesDone {
		return nil
	}
	if _, err := blobstore.Repair(ctx, rj.repo, ""); err != nil {
		return fmt.Errorf("%s: %w", plumbing.ContentsFolder, err)
	}
	rj.volumesDone = true
	return nil
}
