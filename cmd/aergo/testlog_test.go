package main

import (
	"errors"
	"flag"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// pruneTestLog shortens the log of the files that the tests have accessed, by which go test decides whether a
// cached result is valid. Stories access temporary files about 400,000 times. go test ignores files outside
// the module, but takes seconds to filter them out, after each run and at each use of the cache.
func pruneTestLog() {
	file := flag.Lookup("test.testlogfile")
	if file == nil || file.Value.String() == "" {
		return
	}
	text, err := os.ReadFile(file.Value.String())
	if errors.Is(err, fs.ErrNotExist) { // -list writes no log
		return
	}
	if err == nil {
		err = os.WriteFile(file.Value.String(), []byte(withoutRemoved(string(text), os.TempDir())), 0o666)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// withoutRemoved drops the lines about folders in temp that have been removed. It keeps the other lines
// because the module itself may be in temp.
func withoutRemoved(testLog, temp string) string {
	const separator = string(filepath.Separator)
	prefix := filepath.Clean(temp) + separator
	gone := map[string]bool{}
	var kept strings.Builder
	for line := range strings.Lines(testLog) {
		verb, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if below, ok := strings.CutPrefix(name, prefix); ok && (verb == "open" || verb == "stat") {
			folder, _, _ := strings.Cut(below, separator)
			if _, known := gone[folder]; !known {
				_, err := os.Lstat(prefix + folder)
				gone[folder] = errors.Is(err, fs.ErrNotExist)
			}
			if gone[folder] {
				continue
			}
		}
		kept.WriteString(line)
	}
	return kept.String()
}

func TestTestLogKeepsWhatResultsDependOn(t *testing.T) {
	temp := t.TempDir()
	must.Do(t, os.Mkdir(filepath.Join(temp, "module"), 0o777))
	removed := filepath.Join(temp, "story", "config.json")
	want := "# test log\ngetenv TZ\nopen ../../README.md\nchdir " + filepath.Dir(removed) + "\n" +
		"stat " + filepath.Join(temp, "module", "not-written-yet.md") + "\n"
	if got := withoutRemoved(want+"open "+removed+"\nstat "+removed+"\n", temp); got != want {
		t.Errorf("left is\n%swant\n%s", got, want)
	}
}
