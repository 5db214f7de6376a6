package store

import (
	"errors"
	"io/fs"
	"syscall"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
)

// exhaustedFS is the disk of a process that can open no more files.
type exhaustedFS struct{ billy.Filesystem }

func (exhaustedFS) Open(name string) (billy.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EMFILE}
}

// A commit must not be acknowledged while the name of its pack may still be lost.
func TestAFolderThatCannotBeOpenedIsNotSynced(t *testing.T) {
	if err := (&packDir{FS: exhaustedFS{memfs.New()}}).SyncNames(); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("on a disk: %v", err)
	}
	if err := (&packDir{FS: memfs.New()}).SyncNames(); err != nil {
		t.Errorf("in memory, where there is nothing to sync: %v", err)
	}
}
