//go:build unix && !solaris && !aix

package lock

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// TestReleasedThoughOpenElsewhere checks that a lock is released even while a duplicate of its descriptor is
// open, as it is in a child process that is started while the lock is held.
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
	unlockAndClose(f, true)
	free, holder, err := NewFile(path, "second").Try()
	if err != nil {
		t.Fatalf("%v: %q holds it", err, holder)
	}
	free()
}

// Any user who can open the lock file can hold the lock, so only users who may write in its folder may open
// it.
func TestOnlyWritersOpenTheLock(t *testing.T) {
	for folder, want := range map[os.FileMode]os.FileMode{0o755: 0o600, 0o775: 0o660, 0o777: 0o666, 0o700: 0o600} {
		path := filepath.Join(t.TempDir(), "lock")
		// Create the lock file with the permissive mode that older releases gave it.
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
