package durable_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
	"aergo/repo/durable"
)

// TestDiskKeepsEveryPathInsideItsFolder checks that Disk writes and finds files inside its folder, and that
// no path leads outside it.
func TestDiskKeepsEveryPathInsideItsFolder(t *testing.T) {
	around := t.TempDir()
	folder := filepath.Join(around, "inside")
	d := durable.Disk(folder)
	must.Do(t, util.WriteFile(d, "a/b/file", []byte("text"), 0o600))
	must.Do(t, d.Rename("a/b/file", "c/file"))
	below, err := d.Chroot("c")
	must.Do(t, err)
	for _, name := range []string{"file", "./file", "../../file"} {
		if info, err := below.Stat(name); err != nil || info.Size() != 4 {
			t.Errorf("%s: %v", name, err)
		}
	}
	must.Do(t, os.WriteFile(filepath.Join(around, "secret"), nil, 0o600))
	if _, err := d.Open("../secret"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a name leads out of the folder: %v", err)
	}
	f, err := below.Open("file")
	must.Do(t, err)
	if _, syncs := f.(interface{ Sync() error }); !syncs {
		t.Error("files cannot be synced")
	}
	must.Do(t, f.Close())
	must.Do(t, durable.Folder(d, "c"))
	must.Do(t, below.Remove("file"))
	if err := below.Remove("."); err == nil {
		t.Error("it removes itself")
	}
	if infos, err := d.ReadDir("."); err != nil || len(infos) != 2 {
		t.Errorf("there are %d folders, %v", len(infos), err)
	}
}
