package aergo_test

import (
	"strings"
	"testing"
)

// maxUntestedLines is the size up to which a package may leave its tests to those that use it.
const maxUntestedLines = 300

// TestLargePackagesHaveTests has a bug found where it lies, rather than minutes later by a story.
func TestLargePackagesHaveTests(t *testing.T) {
	lines, isTested := map[string]int{}, map[string]bool{}
	for _, s := range sources(t) {
		if s.isTest() || strings.HasPrefix(s.path, machinery) {
			isTested[s.folder()] = true
		} else {
			lines[s.folder()] += s.lines
		}
	}

	for folder, n := range lines {
		if n > maxUntestedLines && !isTested[folder] {
			t.Errorf("%s has %d lines, more than %d, and no tests of its own", folder, n, maxUntestedLines)
		}
	}
}
