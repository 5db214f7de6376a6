package blobstore

import (
	"maps"
	"os"
	"sync"

	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// IncompleteFile exists while the repository names files whose contents have yet to be fetched, as after a
// clone.
const IncompleteFile = plumbing.ContentsFolder + "/incomplete"

// IsIncomplete reports whether file contents have yet to be fetched.
func IsIncomplete(r *plumbing.Repository) bool {
	_, err := r.FS.Stat(IncompleteFile)
	return err == nil
}

// SetIncomplete records whether file contents have yet to be fetched. The record is not cleared while any
// file that was passed to Defer has not been passed to Settle.
func SetIncomplete(r *plumbing.Repository, yes bool) error {
	d := deferredOf(r)
	d.mu.Lock()
	defer d.mu.Unlock()
	if !yes && len(d.files) == 0 {
		return plumbing.Ignore(r.FS.Remove(IncompleteFile), os.ErrNotExist)
	}
	if err := r.FS.MkdirAll(plumbing.ContentsFolder, 0o755); err != nil {
		return err
	}
	f, err := r.FS.Create(IncompleteFile)
	if err != nil {
		return err
	}
	return f.Close()
}

// deferredFiles holds the files whose fetch a node has postponed. The node accepts the block that refers to
// these files before that block is reachable from any ref. Without this set, a search for missing files in
// that interval would find none, and would mark the repository as complete.
type deferredFiles struct {
	mu    sync.Mutex
	files Set
}

func deferredOf(r *plumbing.Repository) *deferredFiles {
	return plumbing.Shared(r, func(*plumbing.Repository) *deferredFiles { return &deferredFiles{files: Set{}} })
}

// Defer records files whose contents are still missing, and marks the repository as incomplete until Settle
// is called with these files.
func Defer(r *plumbing.Repository, files []object.FileRef) error {
	d := deferredOf(r)
	d.mu.Lock()
	maps.Copy(d.files, SetOf(files...))
	d.mu.Unlock()
	return SetIncomplete(r, true)
}

// WithDeferred returns the union of files and the files whose download has been postponed by [Defer].
func WithDeferred(r *plumbing.Repository, files Set) Set {
	d := deferredOf(r)
	d.mu.Lock()
	defer d.mu.Unlock()
	all := maps.Clone(d.files)
	maps.Copy(all, files)
	return all
}

// Settle records that the given files have been fetched. It marks the repository as complete unless other
// files have been deferred meanwhile.
func Settle(r *plumbing.Repository, files Set) error {
	d := deferredOf(r)
	d.mu.Lock()
	for ref := range files {
		delete(d.files, ref)
	}
	d.mu.Unlock()
	return SetIncomplete(r, false)
}
