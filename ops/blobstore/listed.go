package blobstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/repo/store/backend"
)

// FetchListed is like Fetch, but reads directly from a volume of another repository. place is a volume
// location that the other repository's Directory lists, and genesis is the first block of that Directory.
// FetchListed does not write to the volume.
func FetchListed(
	ctx context.Context, r *plumbing.Repository, place string, genesis object.Hash, files Set,
) (missing []object.FileRef, err error) {
	if !backend.IsStore(place) && !filepath.IsAbs(place) {
		return nil, fmt.Errorf("%w: %q is not an absolute path on this system", ErrVolume, place)
	}
	fs, err := backend.OpenBelow(place, folderName(genesis), "")
	if err != nil {
		return nil, err
	}
	if c, ok := fs.(io.Closer); ok {
		defer func() { err = errors.Join(err, c.Close()) }()
	}
	if _, err := fs.Stat(volumeFile); err != nil {
		return nil, hint.With(fmt.Errorf("%w: %q does not have this repository's files: %w", ErrVolume, place, err),
			"mount the volume's disk, or leave out --volumes to ask the remotes")
	}

	disk, err := store.Open(fs, store.Options{CacheBytes: cacheBytes})
	if err != nil {
		return nil, fmt.Errorf("volume %q: %w", place, err)
	}
	missing, err = Fetch(ctx, r, disk, files)
	return missing, errors.Join(err, disk.Close())
}
