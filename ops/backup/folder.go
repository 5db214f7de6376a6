package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/atomicfile"
	"aergo/ops/plumbing"
	"aergo/ops/sharing"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/ref"
)

// stageSuffix is appended to the name of a repository's folder until the copy is complete.
const stageSuffix = ".restoring"

// ToFolder returns a repository's folder on disk, which must not exist yet, as a Destination. The folder
// appears only when it is complete. The files of a backup that an interrupted copy has left are checked and
// kept. The copy of a shared folder belongs to a Unix group, which may be durable.KeepGroup.
func ToFolder(path string, group int) Destination { return folderTarget{path, group} }

type folderTarget struct {
	path  string
	group int
}

func (t folderTarget) receive(ctx context.Context, j *copyJob) error {
	parent, stage := filepath.Dir(t.path), t.path+stageSuffix
	_, missing := os.Lstat(parent)
	if err := os.MkdirAll(parent, 0o777); err != nil {
		return err
	}
	// Two copies would otherwise mix their files.
	unlock, err := lock.NewFile(stage+".lock", "aergo copy").Acquire(ctx, nil)
	if err != nil {
		return err
	}
	defer func() {
		unlock()
		_ = os.Remove(stage + ".lock") // whoever waits for it finds the folder
	}()
	if _, err := os.Lstat(t.path); err == nil {
		return fmt.Errorf("%s: %w", t.path, plumbing.ErrExists)
	}

	err = t.fill(ctx, j, stage, missing != nil)
	if _, resumes := j.from.(archiveSource); err != nil && (!resumes || IsBroken(err)) {
		return errors.Join(err, os.RemoveAll(stage))
	}
	if err != nil {
		return err
	}
	if err := atomicfile.Rename(atomicfile.OS{}, stage, t.path); err != nil {
		return err
	}
	return durable.Folder(durable.Disk(parent), ".")
}

// fill makes the complete copy in the folder stage.
func (t folderTarget) fill(ctx context.Context, j *copyJob, stage string, isParentNew bool) error {
	if err := removeLeftovers(j.from, stage); err != nil {
		return err
	}
	if err := durable.MakeOwnFolder(stage); err != nil {
		return err
	}
	if j.IsShared {
		if err := sharing.RestrictToGroup(stage, isParentNew, t.group); err != nil {
			return err
		}
	}
	if err := j.writeFiles(ctx, durable.Disk(stage)); err != nil || !j.IsShared {
		return err
	}
	return sharing.GiveToGroup(stage, t.group)
}

// removeLeftovers removes the files that an interrupted copy has left, except those that a backup has too.
func removeLeftovers(from Source, stage string) error {
	backup, resumes := from.(archiveSource)
	if _, err := os.Lstat(stage); err != nil || !resumes {
		return os.RemoveAll(stage)
	}
	return fs.WalkDir(os.DirFS(stage), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if info, err := backup.archive.Stat(name); err == nil && info.IsDir() == d.IsDir() {
			return nil
		}
		if err := os.RemoveAll(filepath.Join(stage, filepath.FromSlash(name))); err != nil || !d.IsDir() {
			return err
		}
		return fs.SkipDir
	})
}

// writeFiles durably writes the copy into a folder, and checks it. The configuration gets its name last,
// because a folder without it is not recognized as a repository.
func (j *copyJob) writeFiles(ctx context.Context, to billy.Filesystem) error {
	const newConfig = plumbing.ConfigFile + ".new"
	folders := map[string]bool{".": true}
	err := j.transfer(ctx, func(f storedFile) (string, bool, error) {
		name := storedName(to, f.name)
		if name == plumbing.ConfigFile {
			name = newConfig
		}
		for at := path.Dir(name); !folders[at]; at = path.Dir(at) {
			folders[at] = true
		}
		return writeFile(to, name, f)
	})
	if err != nil {
		return err
	}

	if j.IsNode {
		if err := durable.Replace(to, plumbing.RestoredFile, []byte(j.Made.Format(time.RFC3339)), 0o644); err != nil {
			return err
		}
	}
	if err := MarkRestore(to, j.backedUp); err != nil {
		return err
	}
	for folder := range folders {
		if err := durable.Folder(to, folder); err != nil {
			return err
		}
	}
	if err := durable.Install(to, newConfig, plumbing.ConfigFile, nil); err != nil {
		return err
	}
	return j.check(ctx, to)
}

// MarkRestore makes the next proposal of the repository in a folder skip the numbers that may have been
// issued since the time of its backup. That time is zero for a copy that is no restore.
func MarkRestore(to billy.Filesystem, backedUp time.Time) error {
	if backedUp.IsZero() {
		return nil
	}
	return durable.Replace(to, plumbing.SkipsNumbersFile, []byte(backedUp.UTC().Format(time.RFC3339)), 0o666)
}

// storedName returns the path of a file on a disk that may not tell the tags Q1 and q1 apart.
func storedName(to billy.Filesystem, name string) string {
	if plumbing.HasRefName(name) || plumbing.HasRefName(path.Dir(name)) {
		return ref.Locate(to, name)
	}
	return name
}

// writeFile durably copies a file, unless the folder already has an intact copy.
func writeFile(to billy.Filesystem, name string, from storedFile) (checksum string, isNew bool, err error) {
	sum := sha256.New()
	if f, err := to.OpenFile(name, os.O_RDWR, 0); err == nil {
		if _, err := io.Copy(sum, f); err == nil && hexSum(sum) == from.sha256 {
			return from.sha256, false, durable.Close(f, nil) // the earlier copy may have ended before it synced the file
		}
		_ = f.Close()
		sum.Reset()
	}

	f, err := to.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return "", false, err
	}
	_, err = io.CopyN(io.MultiWriter(f, sum), from.content, from.bytes)
	return hexSum(sum), true, durable.Close(f, err)
}
