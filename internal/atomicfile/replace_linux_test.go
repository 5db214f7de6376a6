package atomicfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"aergo/internal/test/must"
)

func TestReplaceKeepsGroupModeAndAttributes(t *testing.T) {
	name := filepath.Join(t.TempDir(), "stock.csv")
	must.Do(t, os.WriteFile(name, []byte("old"), 0o600))
	// Set as much as this user and this disk can.
	groups, _ := os.Getgroups()
	for _, group := range append(groups, 4711) {
		os.Chown(name, -1, group)
	}
	syscall.Setxattr(name, "user.colour", []byte("red"), 0)
	must.Do(t, os.Chmod(name, 0o460))
	describe := func() string {
		var stat syscall.Stat_t
		must.Do(t, syscall.Stat(name, &stat))
		colour := make([]byte, 3)
		syscall.Getxattr(name, "user.colour", colour)
		return fmt.Sprintf("%o %d %q", stat.Mode, stat.Gid, colour)
	}

	before := describe()
	for _, c := range []struct {
		failure error
		want    string
	}{{io.ErrShortWrite, "old"}, {nil, "new"}} {
		err := Replace(OS{}, name, Options{}, func(f *os.File) error {
			f.WriteString("new")
			return c.failure
		})
		text, _ := os.ReadFile(name)
		files, _ := os.ReadDir(filepath.Dir(name))
		if !errors.Is(err, c.failure) || string(text) != c.want || describe() != before || len(files) != 1 {
			t.Errorf("got %v, %q with %s in %v; want %q with %s", err, text, describe(), files, c.want, before)
		}
	}
}
