package aergo_test

import (
	"slices"
	"strings"
	"testing"
)

// maxUntestedLines is the size up to which a package may leave its tests to those that use it.
const maxUntestedLines = 300

// untested are larger packages that only others test so far. The list may only shrink.
var untested = []string{
	"cmd/aergo/care",
	"cmd/aergo/contracts",
	"cmd/aergo/files",
	"cmd/aergo/ledgers",
	"cmd/aergo/operator",
	"cmd/aergo/proposals",
	"cmd/aergo/sqlcommand",
	"cmd/aergo/staff",
	"cmd/aergo/tables",
	"net/audit",
	"net/hostbackup",
	"net/localnet",
	"net/news/herald",
	"net/people/follow",
	"net/people/reception",
	"net/postgres/database",
	"net/quota",
	"net/review",
	"net/sheets",
	"repo/charter",
	"repo/contents",
	"repo/finality",
	"repo/imports",
	"repo/links/bitcoinnode",
}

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
	lacksTests := func(folder string) bool { return lines[folder] > maxUntestedLines && !isTested[folder] }

	for folder, n := range lines {
		if lacksTests(folder) && !slices.Contains(untested, folder) {
			t.Errorf("%s has %d lines, more than %d, and no tests of its own", folder, n, maxUntestedLines)
		}
	}
	for _, folder := range untested {
		if !lacksTests(folder) {
			t.Errorf("%s lacks no tests: take it off the list of untested packages", folder)
		}
	}
}
