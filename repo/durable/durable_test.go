package durable_test

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/must"
	"aergo/repo/durable"
)

// syncCounter counts the syncs of files and folders.
type syncCounter struct {
	billy.Filesystem
	syncs *int
}

// failingSyncFS is a file system whose opened files and folders fail to sync with err.
type failingSyncFS struct {
	billy.Filesystem
	err error
}

func (w failingSyncFS) Open(name string) (billy.File, error) {
	f, err := w.Filesystem.Open(name)
	return countedFile{f, new(int), w.err}, err
}

// TestFoldersWithoutSync checks that Folder ignores errors that mean that the file system cannot sync
// folders, and returns real failures.
func TestFoldersWithoutSync(t *testing.T) {
	fs := osfs.New(t.TempDir(), osfs.WithBoundOS())
	for errno, fails := range map[syscall.Errno]bool{
		syscall.EINVAL: false, syscall.ENOTSUP: false, syscall.ENOSYS: false, syscall.EIO: true, syscall.ENOSPC: true,
	} {
		if err := durable.Folder(failingSyncFS{fs, errno}, "."); (err != nil) != fails {
			t.Errorf("%v: %v", errno, err)
		}
	}
}

type countedFile struct {
	billy.File
	syncs *int
	err   error
}

func (f countedFile) Sync() error { *f.syncs++; return f.err }

func (c syncCounter) Open(name string) (billy.File, error) {
	f, err := c.Filesystem.Open(name)
	return countedFile{f, c.syncs, nil}, err
}

func TestSyncOnDiskSucceedsOrReturnsTheError(t *testing.T) {
	fs := osfs.New(t.TempDir(), osfs.WithBoundOS())
	syncs := 0
	if err := durable.Folder(syncCounter{fs, &syncs}, "."); err != nil || syncs != 1 {
		t.Errorf("a folder: %d syncs, %v", syncs, err)
	}
	if err := durable.Folder(fs, "absent"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("an absent folder: error is %v", err)
	}
	f, err := fs.Create("file")
	must.Do(t, err)
	defer f.Close()
	if err := durable.File(f); err != nil {
		t.Errorf("a file: %v", err)
	}
	if err := durable.File(countedFile{f, &syncs, syscall.EIO}); !errors.Is(err, syscall.EIO) {
		t.Errorf("a file that cannot be synced: error is %v", err)
	}
}

// Syncing succeeds on a file system that has nothing to sync.
func TestSyncSucceedsOnInMemoryFileSystem(t *testing.T) {
	fs := memfs.New()
	f, err := fs.Create("folder/file")
	must.Do(t, err)
	if err := durable.File(f); err != nil {
		t.Errorf("a file: %v", err)
	}
	for _, folder := range []string{".", "folder"} {
		if err := durable.Folder(fs, folder); err != nil {
			t.Errorf("folder %s: %v", folder, err)
		}
	}
}
