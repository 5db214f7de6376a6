package worktree

import (
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// The disks of Windows and macOS take Stock.csv for stock.csv, and those of macOS take both Unicode forms of
// an accented letter for one. A working file keeps the name under which it is tracked, however a program
// saves it or a user types it.

// looksAlike reports whether some disk takes two names for one.
func looksAlike(a, b string) bool { return strings.EqualFold(norm.NFC.String(a), norm.NFC.String(b)) }

// isOtherSpelling reports whether two names differ, but this disk takes them for one.
func (t *Tree) isOtherSpelling(a, b string) bool {
	if a == b || !looksAlike(a, b) {
		return false
	}
	first, err := os.Lstat(t.absolute(a))
	second, otherErr := os.Lstat(t.absolute(b))
	return err == nil && otherErr == nil && os.SameFile(first, second)
}

// trackedSpelling returns the working file of which name is another spelling, or "".
func (t *Tree) trackedSpelling(name string) string {
	for _, files := range []map[string]*fileState{t.record.Files, t.record.Plain} {
		for other := range files {
			if t.isOtherSpelling(name, other) {
				return other
			}
		}
	}
	return ""
}

// respell returns the name under which a file is tracked, or else the name that its folder lists.
func (t *Tree) respell(name string) string {
	if t.record.stateOf(name) != nil {
		return name
	}
	if tracked := t.trackedSpelling(name); tracked != "" {
		return tracked
	}

	listed := name
	for _, e := range t.listFolder(parentOf(name)) {
		other := joinPath(parentOf(name), e.Name())
		if other == name {
			return name
		}
		if t.isOtherSpelling(name, other) {
			listed = other
		}
	}
	return listed
}

// relativeTo returns the path of a file within a folder, with slashes. It returns false for a file elsewhere,
// such as on another drive.
func relativeTo(folder, file string) (string, bool) {
	for above := file; ; above = filepath.Dir(above) {
		if above == folder || looksAlike(above, folder) && isSameFile(above, folder) {
			name, err := filepath.Rel(above, file)
			return filepath.ToSlash(name), err == nil
		}
		if above == filepath.Dir(above) {
			return "", false
		}
	}
}
