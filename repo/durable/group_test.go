//go:build unix

package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
)

func wantMode(t *testing.T, at string, want fs.FileMode) {
	t.Helper()
	info, err := os.Stat(at)
	must.Do(t, err)
	if got := info.Mode() &^ fs.ModeDir; got != want {
		t.Errorf("%s has the mode %v, want %v", at, got, want)
	}
}

func TestFilesInheritPermissionsOfGroupFolder(t *testing.T) {
	folder := t.TempDir()
	must.Do(t, os.Chmod(folder, 0o700))
	d := Disk(folder)
	must.Do(t, Replace(d, "before", nil, 0o600))
	must.Do(t, GiveToGroup(folder, KeepGroup))

	must.Do(t, Replace(d, "a/b/file", nil, 0o644))
	must.Do(t, Replace(d, "private", nil, 0o600))
	must.Do(t, d.MkdirAll("c/d", 0o755))

	for name, want := range map[string]fs.FileMode{
		"before": 0o660, "a/b/file": 0o660, "private": 0o600, "a/b": fs.ModeSetgid | 0o770, "c/d": fs.ModeSetgid | 0o770,
	} {
		wantMode(t, filepath.Join(folder, name), want)
	}

	if err := Link(d, Disk(t.TempDir()), "before"); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a file that the group can change is linked: %v", err)
	}
}

func TestOnlyEmptyLeftoversAreReclaimed(t *testing.T) {
	folder := t.TempDir()
	must.Do(t, os.Chmod(folder, fs.ModeSetgid|0o770))
	in := func(name string) string { return filepath.Join(folder, name) }
	must.Do(t, errors.Join(
		os.WriteFile(in("empty"), nil, 0o644), os.WriteFile(in("full"), []byte("x"), 0o644),
		os.Mkdir(in("bare"), 0o755), os.MkdirAll(in("used/by"), 0o755),
	))

	for name, want := range map[string]bool{"empty": true, "full": false, "bare/new": true, "used/new": false, "used/by/new": false} {
		if got := reclaim(folder, in(name)); got != want {
			t.Errorf("%s: reclaimed is %v", name, got)
		}
	}
	wantMode(t, in("empty"), 0o660)
	wantMode(t, in("bare"), fs.ModeSetgid|0o770)
}

func TestFilesInheritNothingFromOtherFolders(t *testing.T) {
	folder := t.TempDir()
	must.Do(t, os.Chmod(folder, 0o777))
	must.Do(t, Replace(Disk(folder), "file", nil, 0o644))

	info, err := os.Stat(filepath.Join(folder, "file"))
	must.Do(t, err)
	if info.Mode()&0o022 != 0 {
		t.Errorf("the file has the mode %v", info.Mode())
	}
}
