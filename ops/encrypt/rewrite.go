package encrypt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/store"
	"aergo/repo/store/bucket"
)

// Names in a repository's folder that other packages write directly, bypassing Repository.FS.
const (
	copiesFolder  = "files" // copies of working files
	copiesLock    = copiesFolder + "/lock"
	derivedFolder = "derived"
	spoolFolder   = "spool"
	cacheFolder   = "cache" // local cache of an object store
)

func staysPlain(name string) bool { return inventory.Of(name).Has(inventory.Plain) }

// localFolder returns the path of the repository's folder on this machine, or "" if it is unknown.
func localFolder(r *plumbing.Repository) string {
	if filepath.Base(r.Opts.DerivedPath) != derivedFolder {
		return ""
	}
	return filepath.Dir(r.Opts.DerivedPath)
}

// lockAll takes every lock under which files of the repository change, in the order that commands do.
func lockAll(ctx context.Context, r *plumbing.Repository) (func(), error) {
	locks := []lock.Lock{r.Opts.Lock, r.Opts.Intake}
	if local := localFolder(r); local != "" {
		if _, err := os.Stat(filepath.Join(local, copiesFolder)); err == nil {
			locks = slices.Insert(locks, 0, lock.Lock(lock.NewFile(filepath.Join(local, copiesLock), "aergo encryption")))
		}
	}

	var held []func()
	unlock := func() {
		for _, release := range slices.Backward(held) {
			release()
		}
	}
	for _, l := range locks {
		release, err := l.Acquire(ctx, r.Opts.Waiting)
		if err != nil {
			unlock()
			return nil, err
		}
		held = append(held, release)
	}
	return unlock, nil
}

// rewriteAll encrypts all files with the newest key, and removes the caches and leftovers that were written
// with older keys.
func rewriteAll(ctx context.Context, r *plumbing.Repository, cipher *crypt.Cipher, volumes []billy.Filesystem) error {
	progress := plumbing.Progress{Phase: "encrypting"}
	w := crypt.Rewriter{Cipher: cipher, Skip: staysPlain, Done: func(sizeBytes int64) {
		progress.Done += uint64(sizeBytes)
		r.Opts.Progress(progress)
	}}

	if err := closePacks(r); err != nil {
		return err
	}

	// Rewrite the configuration first: when other processes see that it has changed, they learn that their
	// key is outdated.
	stored := crypt.Stored(r.FS)
	for _, name := range [...]string{crypt.SealedConfig, "."} {
		if err := inOneCommit(ctx, stored, func() error { return w.Rewrite(ctx, stored, name) }); err != nil {
			return err
		}
	}
	for _, volume := range volumes {
		if err := blobstore.RewriteVolume(ctx, w, volume); err != nil {
			return err
		}
	}
	var remain error
	for _, folder := range append(volumes, stored) {
		err := deleteOldParts(ctx, r, folder)
		if errors.Is(err, errOldObjects) {
			remain = err
		} else if err != nil {
			return err
		}
	}

	local := stored
	if at := localFolder(r); at != "" && !r.IsDurableWhenSynced() { // the repository is in an object store
		local = durable.Disk(at)
		if err := errors.Join(w.Rewrite(ctx, local, copiesFolder), w.Rewrite(ctx, local, plumbing.DraftsFolder)); err != nil {
			return err
		}
	}
	return cmp.Or(removeCaches(local), remain)
}

// inOneCommit calls fn. In a git remote or a site, where each synced file would be a commit, it publishes
// fn's writes together.
func inOneCommit(ctx context.Context, stored billy.Filesystem, fn func() error) error {
	if folder, ok := stored.(*bucket.FS); ok && folder.IsCarried() {
		return folder.Whole(ctx, "", fn)
	}
	return fn()
}

// closePacks closes the stores for good. On exFAT and network drives, Windows replaces no open file.
func closePacks(r *plumbing.Repository) error {
	if r.Store == nil {
		return nil
	}
	volumes, err := blobstore.Open(r)
	if err != nil {
		return err
	}
	return errors.Join(r.Store.Close(), volumes.EachStore(func(_ string, disk *store.Disk) error { return disk.Close() }))
}

// errOldObjects means that all files are rewritten, while their earlier versions can still be read.
var errOldObjects = hint.With(
	fmt.Errorf("the data is encrypted anew, but its old objects remain readable in the object store: deleting them: %w", fs.ErrPermission),
	"run aergo encryption rotate with credentials that may list and delete objects")

// deleteOldParts deletes the replaced files of a folder in an object store. Garbage collection would keep
// them for a day for the sake of readers, but after a key change readers must reopen the repository anyway.
func deleteOldParts(ctx context.Context, r *plumbing.Repository, folder billy.Filesystem) error {
	store, ok := folder.(*bucket.FS)
	if !ok {
		return nil
	}
	now := r.Opts.Clock()
	for _, at := range [...]time.Time{now.Add(-bucket.Grace), now} { // the first sweep marks, the second deletes
		_, err := store.Sweep(ctx, at)
		if errors.Is(err, fs.ErrPermission) {
			return errOldObjects
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// removeCaches removes the local data that can be rebuilt or fetched again. It keeps the counters of
// sequences, which cannot be rebuilt, and the lock files of drafts, which may be in use.
func removeCaches(local billy.Filesystem) error {
	obsolete := []string{spoolFolder, cacheFolder}
	names, err := durable.Names(local, derivedFolder)
	if err := plumbing.Ignore(err, fs.ErrNotExist); err != nil {
		return err
	}
	for _, name := range names {
		if name != "sequences" && name != plumbing.DraftsFolder {
			obsolete = append(obsolete, path.Join(derivedFolder, name))
		}
	}

	for _, name := range obsolete {
		if err := util.RemoveAll(local, name); err != nil {
			return err
		}
	}
	if len(names) > 0 {
		return durable.Folder(local, derivedFolder)
	}
	return nil
}
