package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/atomicfile"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/ref"
)

// stageSuffix is appended to the name of a repository's folder until the restore is complete.
const stageSuffix = ".restoring"

// Restore restores a backup into an empty folder, and verifies every file. The configuration is written last,
// because a folder without it is not recognized as a repository.
func Restore(ctx context.Context, from *ArchiveFolder, to billy.Filesystem) error {
	if err := plumbing.CheckUnused(to); err != nil {
		return err
	}
	return restoreFiles(ctx, from, to)
}

// RestoreInto is Restore for a folder on disk that does not exist yet. The folder appears only when it is
// complete. If an earlier call was interrupted, the files that it has restored are checked and kept.
func RestoreInto(ctx context.Context, from *ArchiveFolder, folder string) error {
	stage := folder + stageSuffix
	if err := os.MkdirAll(stage, 0o777); err != nil {
		return err
	}
	err := removeForeignFiles(from, stage)
	if err == nil {
		err = restoreFiles(ctx, from, durable.Disk(stage))
	}
	if IsBroken(err) { // a retry would fail in the same way
		return errors.Join(err, os.RemoveAll(stage))
	}
	if err != nil {
		return err
	}

	if err := atomicfile.Rename(atomicfile.OS{}, stage, folder); err != nil {
		return err
	}
	return durable.Folder(durable.Disk(filepath.Dir(folder)), ".")
}

// removeForeignFiles removes the files that the interrupted restore of another backup has left in a folder.
func removeForeignFiles(from *ArchiveFolder, stage string) error {
	return fs.WalkDir(os.DirFS(stage), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if info, err := from.Stat(name); err == nil && info.IsDir() == d.IsDir() {
			return nil
		}
		if err := os.RemoveAll(filepath.Join(stage, filepath.FromSlash(name))); err != nil || !d.IsDir() {
			return err
		}
		return fs.SkipDir
	})
}

func restoreFiles(ctx context.Context, from *ArchiveFolder, to billy.Filesystem) error {
	folders := map[string]bool{".": true}
	var config *Entry
	for i, e := range from.Manifest.Files {
		if e.Name == plumbing.ConfigFile {
			config = &from.Manifest.Files[i]
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := restoreFile(from, to, e); err != nil {
			return err
		}
		for at := path.Dir(storedName(to, e)); !folders[at]; at = path.Dir(at) {
			folders[at] = true
		}
	}
	if config == nil {
		return ErrIncomplete
	}

	if IsOfNode(from) {
		if err := durable.Replace(to, plumbing.RestoredFile, []byte(from.Manifest.Made.Format(time.RFC3339)), 0o644); err != nil {
			return err
		}
	}
	for folder := range folders {
		if err := durable.Folder(to, folder); err != nil {
			return err
		}
	}
	if err := restoreFile(from, to, *config); err != nil {
		return err
	}
	return durable.Folder(to, ".")
}

// storedName returns the path of a backup's file on a disk that may not tell the tags Q1 and q1 apart.
func storedName(to billy.Filesystem, e Entry) string {
	if plumbing.HasRefName(e.Name) || plumbing.HasRefName(path.Dir(e.Name)) {
		return ref.Locate(to, e.Name)
	}
	return e.Name
}

// restoreFile durably copies a file from the backup, unless the folder already has an intact copy.
func restoreFile(from *ArchiveFolder, to billy.Filesystem, e Entry) error {
	name := storedName(to, e)
	if f, err := to.OpenFile(name, os.O_RDWR, 0); err == nil {
		sum := sha256.New()
		if _, err := io.Copy(sum, f); err == nil && hex.EncodeToString(sum.Sum(nil)) == e.SHA256 {
			return durable.Close(f, nil) // the earlier restore may have ended before it synced the file
		}
		_ = f.Close()
	}

	f, err := to.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	return durable.Close(f, from.Copy(f, e))
}

// IsOfNode reports whether a backup holds a node of a network.
func IsOfNode(from *ArchiveFolder) bool {
	c, err := plumbing.ReadConfig(from)
	return from.Manifest.IsNode || err == nil && c.Network
}

// DelegateWarning says what the operator of a restored node confirms by starting it.
const DelegateWarning = "start it only if the original never runs again; a backup lacks a delegate's votes, so if other " +
	"delegates still run, give it a new key with aergo network replace; if all are restored, they continue from " +
	"the newest backup, and later commits are lost"

// RestoreMark returns the time of the backup from which a network node was restored, or "" if it has run
// since or was not restored.
func RestoreMark(r *plumbing.Repository) (made string) {
	text, _ := plumbing.ReadFile(crypt.Stored(r.FS), plumbing.RestoredFile, 64)
	return string(text)
}

// SetRestoreMark marks a node as if it had just been restored.
func SetRestoreMark(r *plumbing.Repository) error {
	return durable.Replace(crypt.Stored(r.FS), plumbing.RestoredFile, []byte(r.Opts.Clock().Format(time.RFC3339)), 0o644)
}

// RemoveRestoreMark records that a restored node runs again.
func RemoveRestoreMark(r *plumbing.Repository) error {
	return plumbing.Ignore(r.FS.Remove(plumbing.RestoredFile), os.ErrNotExist)
}
