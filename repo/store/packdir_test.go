package store

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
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

// Callers pass over an object that is damaged or absent, and may then discard the objects that it names.
func TestFailedReadIsNeitherDamageNorAbsence(t *testing.T) {
	disk := faultfs.New()
	d := mustOpen(t, disk, smallOptions())
	all := randomChunks(rand.New(rand.NewPCG(1, 1)), 400)
	w := begin(t, d)
	for _, o := range all {
		put(t, w, o)
	}
	must.Do(t, errors.Join(w.Commit(bg), d.Close()))

	for _, o := range [...]sampleObject{all[0], all[len(all)-1]} {
		for n, hasFailed := 0, true; hasFailed; n++ {
			d := mustOpen(t, disk, smallOptions())
			disk.FailRead(n)
			_, err := d.Get(bg, o.hash())
			hasFailed = disk.EndReadFault()
			if errors.Is(err, ErrCorrupt) || errors.Is(err, ErrNotFound) {
				t.Errorf("read %d: %v", n, err)
			}
			must.Do(t, d.Close())
		}
	}
}
