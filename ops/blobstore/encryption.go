package blobstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
)

// Volumes are encrypted with the keys of their repository. The files that record a volume's owner are not,
// because rewriting them would change their fileIdentity.

// OwnedFolders returns the raw file system of each volume outside the repository's folder. It fails if a
// volume is offline, or may be in use by another copy of the repository.
func OwnedFolders(r *plumbing.Repository) ([]billy.Filesystem, error) {
	var all []billy.Filesystem
	for _, location := range volumeLocations(r) {
		if location == OwnLocation {
			continue
		}
		v, err := openVolume(r, location)
		if err != nil {
			return nil, err
		}
		if !v.isPresent() {
			return nil, hint.With(fmt.Errorf("%w: %s is offline", ErrVolume, location), "mount its disk, and run the command again")
		}

		may, err := accessTo(r, v)
		if err != nil {
			return nil, err
		}
		if may != mayFree {
			return nil, hint.With(fmt.Errorf("%w: other copies of this repository may use %s", ErrVolume, location),
				"give this copy its own folder there: aergo store repair "+location)
		}
		all = append(all, crypt.Stored(v.fs))
	}
	return all, nil
}

// RewriteVolume encrypts the stored files of a volume with the newest key.
func RewriteVolume(ctx context.Context, w crypt.Rewriter, stored billy.Filesystem) error {
	w.Skip = func(name string) bool { return name == volumeFile }
	return w.Rewrite(ctx, stored, ".")
}

// encryptLeftovers encrypts any data that a volume still holds from a time when the repository was
// unencrypted, or had another key.
func encryptLeftovers(ctx context.Context, r *plumbing.Repository, location string) error {
	if r.Cipher() == nil || location == OwnLocation {
		return nil
	}
	end, err := claimedSuffix(r, location)
	if err != nil {
		return err
	}
	v, err := openNamed(r, location, end)
	if err != nil {
		return err
	}
	err = RewriteVolume(ctx, crypt.Rewriter{Cipher: r.Cipher()}, crypt.Stored(v.fs))
	if errors.Is(err, crypt.ErrChanged) {
		return hint.With(fmt.Errorf("%w: %s has an old copy, whose key is retired", ErrVolume, location),
			"delete this repository's folder there, and run aergo store add again")
	}
	if err != nil {
		return err
	}
	_, err = reopenVolume(r, location, end)
	return err
}
