package durable_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/durable"
)

// TestStampDetectsChangedOrRemovedFile checks that a stamp detects every way in which another process can
// change a file.
func TestStampDetectsChangedOrRemovedFile(t *testing.T) {
	folder := t.TempDir()
	fs, path := durable.Disk(folder), filepath.Join(folder, "file")
	write := func(text string, age time.Duration) {
		t.Helper()
		must.Do(t, durable.Replace(fs, "file", []byte(text), 0o644))
		then := time.Now().Add(-age)
		must.Do(t, os.Chtimes(path, then, then))
	}
	if durable.StampOf(fs, "file").Holds(fs, "file") {
		t.Error("a file that is not there looks the same")
	}
	write("one", 0)
	if durable.StampOf(fs, "file").Holds(fs, "file") {
		t.Error("a new file is trusted at once")
	}
	write("one", time.Hour)
	stamp := durable.StampOf(fs, "file")
	if !stamp.Holds(fs, "file") {
		t.Error("an old file is not trusted")
	}
	for name, change := range map[string]func(){
		"replaced": func() { write("two", time.Hour) },
		"written in place": func() {
			must.Do(t, os.WriteFile(path, []byte("two"), 0o644))
		},
		"longer": func() {
			info, err := os.Stat(path)
			must.Do(t, err)
			must.Do(t, os.WriteFile(path, []byte("three"), 0o644))
			must.Do(t, os.Chtimes(path, info.ModTime(), info.ModTime()))
		},
		"gone": func() { must.Do(t, os.Remove(path)) },
	} {
		write("one", time.Hour)
		stamp := durable.StampOf(fs, "file")
		change()
		if stamp.Holds(fs, "file") {
			t.Errorf("%s: it looks the same", name)
		}
	}
}
