//go:build unix && !solaris && !aix

package lock

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// TestReleasedThoughOpenElsewhere has the lock's file open a second time, as it is in a process that is
// being started while the lock is held.
func TestReleasedThoughOpenElsewhere(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	f, err := NewFile(path, "first").acquireFile(t.Context(), func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	inherited, err := unix.Dup(int(f.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(inherited)
	unlockAndClose(f)
	free, holder, err := NewFile(path, "second").Try()
	if err != nil {
		t.Fatalf("%v: %q holds it", err, holder)
	}
	free()
}

// Whoever can open the lock's file can hold it, so nobody can who may not write in its folder.
func TestOnlyWritersOpenTheLock(t *testing.T) {
	for folder, want := range map[os.FileMode]os.FileMode{0o755: 0o600, 0o775: 0o660, 0o777: 0o666, 0o700: 0o600} {
		path := filepath.Join(t.TempDir(), "lock")
		// as earlier versions made it
		if err := errors.Join(os.Chmod(filepath.Dir(path), folder), os.WriteFile(path, nil, 0o600), os.Chmod(path, 0o666)); err != nil {
			t.Fatal(err)
		}
		release, _, err := NewFile(path, "writer").Try()
		if err != nil {
			t.Fatal(err)
		}
		release()
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("in a folder of mode %o: %v, %v, want %o", folder, info.Mode(), err, want)
		}
	}
}
