package durable_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
	"aergo/repo/durable"
)

// TestNamesListsFolderSortedOnDiskAndInMemory checks that Names lists a folder alike on disk and in memory.
func TestNamesListsFolderSortedOnDiskAndInMemory(t *testing.T) {
	for _, d := range []billy.Filesystem{durable.Disk(t.TempDir()), memfs.New()} {
		for _, name := range []string{"b", "a", "c"} {
			must.Do(t, util.WriteFile(d, "folder/"+name, nil, 0o600))
		}
		if names, err := durable.Names(d, "folder"); err != nil || !slices.Equal(names, []string{"a", "b", "c"}) {
			t.Errorf("%v, %v", names, err)
		}
		if names, err := durable.Names(d, "none"); len(names) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a folder that is not there: %v, %v", names, err)
		}
	}
}

// TestFoldersAreListedWhileOthersChangeThem checks that a listing always includes a permanent file while
// other files in its folder are created, renamed and removed.
func TestFoldersAreListedWhileOthersChangeThem(t *testing.T) {
	d := durable.Disk(t.TempDir())
	must.Do(t, util.WriteFile(d, "folder/stays", nil, 0o600))
	var done atomic.Bool
	changed := make(chan error)
	go func() {
		var err error
		for i := 0; err == nil && !done.Load(); i++ {
			name := fmt.Sprintf("folder/%d", i%10)
			err = errors.Join(util.WriteFile(d, name+".new", nil, 0o600), d.Rename(name+".new", name), d.Remove(name))
		}
		changed <- err
	}()
	for range 2000 {
		infos, err := durable.List(d, "folder")
		if err != nil || !slices.ContainsFunc(infos, func(info os.FileInfo) bool { return info.Name() == "stays" }) {
			t.Errorf("%d files, %v", len(infos), err)
		}
		if names, err := durable.Names(d, "folder"); err != nil || !slices.Contains(names, "stays") || !slices.IsSorted(names) {
			t.Errorf("%q, %v", names, err)
		}
	}
	done.Store(true)
	must.Do(t, <-changed)
}

// vanishingFS fails a given number of ReadDir calls with fs.ErrNotExist, as osfs does when a file is removed
// during the listing.
type vanishingFS struct {
	billy.Filesystem
	vanishing int
}

func (b *vanishingFS) ReadDir(name string) ([]os.FileInfo, error) {
	b.vanishing--
	if b.vanishing >= 0 {
		return nil, fs.ErrNotExist
	}
	return b.Filesystem.ReadDir(name)
}

// TestFullFolderIsNeverTakenForNone checks that List never reports an existing folder as missing, although
// ReadDir does so when a file in it vanishes.
func TestFullFolderIsNeverTakenForNone(t *testing.T) {
	b := &vanishingFS{memfs.New(), 5}
	must.Do(t, util.WriteFile(b, "folder/file", nil, 0o600))
	if infos, err := durable.List(b, "folder"); err != nil || len(infos) != 1 {
		t.Errorf("%d files, %v", len(infos), err)
	}
	b.vanishing = 1 << 30
	for folder, there := range map[string]bool{"folder": true, "none": false} {
		if _, err := durable.List(b, folder); err == nil || errors.Is(err, fs.ErrNotExist) == there {
			t.Errorf("%s: %v", folder, err)
		}
	}
}
