package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/lists"
	"aergo/ops/access"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Verdict says whether a backup can be restored.
type Verdict struct {
	Path     string   `json:"path"`
	Problems []string `json:"problems"` // empty if the backup is intact
	// Locked says that only the checksums were compared, because the caller cannot decrypt the backup.
	Locked bool `json:"locked,omitempty"`
}

// List returns the folder and the names of the backups at a path, oldest first. The path is one backup, or a
// folder of them.
func List(path string) (folder string, names []string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", nil, err
	}
	if !info.IsDir() {
		return filepath.Dir(path), []string{filepath.Base(path)}, nil
	}

	numbers, err := SeriesNumbers(durable.Disk(path))
	if err == nil && len(numbers) == 0 {
		err = fmt.Errorf("%s: %w: the folder contains no backups", path, ErrIncomplete)
	}
	return path, lists.Map(numbers, SeriesName), err
}

// Verify reads every byte of a backup, and returns any damage that it finds. If followRefs is set, it also
// checks that the backup has every object that is reachable from its refs, which requires keys if the backup
// is encrypted. err reports a failure that says nothing about the backup's condition.
func Verify(ctx context.Context, folder, name string, verifier *Verifier, followRefs bool, keys *key.Keyring) (damage, err error) {
	backupFS, err := OpenArchive(durable.Disk(folder), name)
	if err == nil {
		err = verifier.Verify(backupFS)
	}
	isDamage := IsBroken(err) || errors.Is(err, fs.ErrNotExist)
	if err == nil && followRefs {
		err = checkComplete(ctx, backupFS, keys)
		isDamage = !errors.Is(err, object.ErrLater) && !errors.Is(err, crypt.ErrNoKey) && !errors.Is(err, crypt.ErrPassphrase)
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case isDamage:
		return err, nil
	}
	return nil, err
}

// checkComplete fails if a backup lacks an object that is reachable from its refs or its pending
// transactions. Checksums cannot reveal such a loss: the repository may have lost a whole pack before it was
// copied.
func checkComplete(ctx context.Context, backupFS billy.Filesystem, keys *key.Keyring) error {
	opts := plumbing.Options{Actor: access.LocalUser(), Keys: keys, Objects: blobstore.OpenObjects}
	opts.Packs.ReadOnly = true
	r, err := plumbing.Open(backupFS, opts)
	if err != nil {
		return err
	}
	return errors.Join(walk.CheckComplete(ctx, r), r.Close())
}

// FindIntact returns the name of the newest backup in a folder whose files are all intact, or "".
func FindIntact(ctx context.Context, folder string) string {
	_, names, _ := List(folder)
	var verifier Verifier
	for _, name := range slices.Backward(names) {
		if damage, err := Verify(ctx, folder, name, &verifier, false, nil); damage == nil && err == nil {
			return name
		}
	}
	return ""
}
