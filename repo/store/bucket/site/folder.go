// Package site keeps a [bucket.Folder] as plain files, which any web server can publish. A [Folder] writes
// them, and a [Client] reads them over HTTP. Only the file root ever changes, and its hash is its tag.
package site

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/store/bucket"
)

// Scheme begins the address of a Folder. A path follows it.
const Scheme = "site://"

// Folder is a [bucket.Carrier] on this machine. Old parts stay until a commit forgets them, since caches of
// the web may still serve an old root.
type Folder struct {
	bucket.Unsupported
	path string

	mu     sync.Mutex
	unused map[string]bool // the hashes of the created parts that no commit has had
}

// OpenFolder returns the folder at a path. The first write creates it.
func OpenFolder(path string) *Folder { return &Folder{path: path, unused: map[string]bool{}} }

// Close removes the parts of failed changes, so that these are not published.
func (f *Folder) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for hash := range f.unused {
		_ = os.Remove(filepath.Join(f.path, "parts", hash))
	}
}

// Load implements bucket.Objects.
func (f *Folder) Load(_ context.Context, name, tag string) ([]byte, string, error) {
	data, err := os.ReadFile(filepath.Join(f.path, name))
	if errors.Is(err, fs.ErrNotExist) {
		err = bucket.ErrNotExist
	}
	if err != nil {
		return nil, "", err
	}
	if len(data) > 0 && !bucket.IsRoot(data) {
		return nil, "", bucket.Reword(bucket.ErrOccupied, filepath.Join(f.path, name)+" is not aergo's",
			"choose a folder of its own, as in aergo share site://FOLDER/data")
	}
	return withTag(data, tag)
}

func withTag(data []byte, known string) ([]byte, string, error) {
	now := object.Sum(data).String()
	if now == known {
		return nil, now, bucket.ErrUnchanged
	}
	return data, now, nil
}

// Range implements bucket.Objects.
func (f *Folder) Range(_ context.Context, name string, at, sizeBytes int64) ([]byte, error) {
	data, err := bucket.ReadRange(filepath.Join(f.path, name), at, sizeBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, bucket.Reword(bucket.ErrNotExist, err.Error(), "restore the site's files, or share the repository in a new folder")
	}
	return data, err
}

// Create implements bucket.Carrier.
func (f *Folder) Create(_ context.Context, name string, data []byte) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unused[filepath.Base(name)] = true
	return "", durable.Replace(durable.Disk(f.path), name, data, 0o644)
}

// Commit implements bucket.Carrier.
func (f *Folder) Commit(ctx context.Context, c bucket.Commit) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := os.MkdirAll(filepath.Join(f.path, "parts"), 0o777); err != nil {
		return "", refusal(err)
	}
	release, err := lock.NewFile(filepath.Join(f.path, ".lock"), "aergo").Acquire(ctx, nil)
	if err != nil {
		return "", refusal(err)
	}
	defer release()

	if _, now, err := f.Load(ctx, "root", ""); err != nil && !errors.Is(err, bucket.ErrNotExist) {
		return "", err
	} else if now != c.Tag {
		return "", bucket.ErrRaced
	}
	for hash := range c.Parts {
		if !f.unused[hash] {
			continue
		}
		if _, err := os.Stat(filepath.Join(f.path, "parts", hash)); err != nil { // another process's commit has forgotten it
			return "", bucket.ErrConflict
		}
		delete(f.unused, hash)
	}
	err = durable.Replace(durable.Disk(f.path), "root", c.Root, 0o644)
	if err == nil && c.Forgets {
		err = f.removeParts(c.Parts)
	}
	return object.Sum(c.Root).String(), err
}

// ForgetsAtomically implements bucket.Carrier. Old parts are removed after the root is replaced.
func (*Folder) ForgetsAtomically() bool { return false }

// refusal returns the error for a write that the disk has not taken.
func refusal(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return bucket.Reword(bucket.ErrRefused, err.Error(), "check with ls -l that you may write in the site's folder")
	}
	return err
}

// removeParts removes all parts but the kept ones. It leaves the site's other files alone.
func (f *Folder) removeParts(kept map[string]bool) error {
	entries, err := os.ReadDir(filepath.Join(f.path, "parts"))
	for _, e := range entries {
		if _, isPart := bucket.PartOf("parts/" + e.Name()); isPart && !kept[e.Name()] {
			err = errors.Join(err, os.Remove(filepath.Join(f.path, "parts", e.Name())))
		}
	}
	if err != nil { // after another kind of error, the new root would count as success
		return bucket.Reword(bucket.ErrRefused, err.Error(), "delete that file, and run aergo sync again")
	}
	return nil
}
