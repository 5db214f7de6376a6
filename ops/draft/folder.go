package draft

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
)

// Folder stores the drafts of a repository.
type Folder struct {
	fs    billy.Filesystem // contains plumbing.DraftsFolder
	locks string           // disk folder for the lock files; empty if no other process has access
}

// Of returns the [Folder] that stores a repository's drafts.
func Of(r *plumbing.Repository) Folder {
	f := Folder{crypt.Stored(r.FS), r.Opts.DerivedPath}
	if !r.IsDurableWhenSynced() && f.locks != "" {
		// An object store accepts changes only under its lock, and is too slow for a write per cell, so
		// drafts stay on the local disk.
		f.fs = durable.Disk(filepath.Dir(f.locks))
	}
	f.fs = r.Cipher().WrapMixed(f.fs) // another machine may have encrypted the object store
	return f
}

// Name is the path of a draft's file in the repository's folder.
type Name string

const fileSuffix = ".draft"

// NameOf returns the name of a person's draft on the branch with an ID.
func NameOf(branch object.Hash, who object.Identity) Name {
	return Name(prefixOf(branch) + hex.EncodeToString(who.Key[:16]) + fileSuffix)
}

func prefixOf(branch object.Hash) string {
	return plumbing.DraftsFolder + "/" + hex.EncodeToString(branch[:16]) + "-"
}

// Names returns the sorted names of the drafts on a branch, or on all branches if the ID is zero.
func (f Folder) Names(branch object.Hash) (names []Name, err error) {
	files, err := durable.Names(f.fs, plumbing.DraftsFolder)
	for _, file := range files {
		file = path.Join(plumbing.DraftsFolder, file)
		if path.Ext(file) == fileSuffix && (branch.IsZero() || strings.HasPrefix(file, prefixOf(branch))) {
			names = append(names, Name(file))
		}
	}
	slices.Sort(names)
	return names, plumbing.Ignore(err, fs.ErrNotExist)
}

// Bytes returns the contents of a draft's file. The result is empty if there is no such file, as after a
// commit.
func (f Folder) Bytes(name Name) ([]byte, error) {
	data, err := util.ReadFile(f.fs, string(name))
	if errors.Is(err, crypt.ErrSegment) {
		return nil, damagedError(name)
	}
	return data, plumbing.Ignore(err, fs.ErrNotExist)
}

// Read returns the named draft, or an empty draft without an author if there is none.
func (f Folder) Read(name Name) (*Draft, error) {
	data, err := f.Bytes(name)
	if err != nil || len(data) == 0 {
		return &Draft{}, err
	}

	d, err := decode(data)
	switch {
	case errors.Is(err, object.ErrLater):
		return nil, fmt.Errorf("%s: %w", name, err)
	case err != nil:
		return nil, damagedError(name)
	}
	return d, nil
}

type damagedError Name

func (d damagedError) Error() string { return "the draft " + string(d) + " is damaged" }
func (damagedError) Unwrap() error   { return object.ErrMalformed }

// Hint names the repair.
func (damagedError) Hint() string { return "aergo fsck --repair sets it aside" }

// SetAside renames a damaged draft, so that its author can begin another.
func (f Folder) SetAside(name Name) error {
	return f.fs.Rename(string(name), string(name)+inventory.DamagedSuffix)
}

// Lock prevents other local processes from changing a draft. It must be taken before any lock of the
// repository.
func (f Folder) Lock(ctx context.Context, name Name) (unlock func(), err error) {
	if f.locks == "" {
		return func() {}, nil
	}
	file := filepath.Join(f.locks, filepath.FromSlash(string(name))+".lock")
	return lock.AcquireFile(ctx, file, "a sheet", 0o777)
}

// Write makes a draft durable, or removes it if it is empty. The caller holds its lock.
func (f Folder) Write(name Name, d *Draft) error {
	if len(d.Rows) == 0 {
		err := f.fs.Remove(string(name))
		if err == nil {
			err = durable.Folder(f.fs, plumbing.DraftsFolder)
		}
		return plumbing.Ignore(err, fs.ErrNotExist)
	}

	if _, err := f.fs.Stat(plumbing.DraftsFolder); err != nil {
		if err := errors.Join(f.fs.MkdirAll(plumbing.DraftsFolder, 0o777), durable.Folder(f.fs, ".")); err != nil {
			return err
		}
	}
	return durable.Replace(f.fs, string(name), d.encode(), 0o666)
}
