package goapi_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/goapi"
	"aergo/internal/test/must"
)

const moduleRoot = "../../.."

var (
	record = flag.String("record", "", "store the API as that of release `VERSION`")
	source = flag.String("source", moduleRoot, "`DIR` with the source of the release to record")
)

var promise = goapi.Promise{
	Module: "aergo",
	Packages: []string{
		"contract/table", "contract/value", "dtt", "repo", "repo/diagram", "repo/durable", "repo/gather", "repo/key", "repo/local",
		"repo/lock", "repo/object", "repo/oplog", "repo/ref", "repo/shape", "repo/sqlquery/param", "repo/state", "repo/state/key",
		"repo/store", "repo/words", "sql/param", "table", "table/value",
	},
	// These names are exempt from the promise, since only daemons and delegates use them; see
	// docs/reference/go.md.
	Except: []string{"repo.Over", "repo.Repo.Inside", "repo/local.UserOf"},
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must.Do(t, err)
	return string(text)
}

func TestAPIIsCompatibleWithEveryRelease(t *testing.T) {
	current, err := goapi.Describe(t.Context(), *source, promise)
	must.Do(t, err)
	if *record != "" {
		must.Do(t, os.WriteFile(filepath.Join("testdata", *record+".txt"), []byte(current.String()), 0o644))
		return
	}

	releaseRow := regexp.MustCompile(`(?m)^\| (\d+\.\d+) \| [0-9a-f]{7,} \|$`)
	releases := releaseRow.FindAllStringSubmatch(readFile(t, moduleRoot, "docs/operating/upgrading.md"), -1)
	if len(releases) < 3 {
		t.Fatalf("docs/operating/upgrading.md lists the releases %q, want at least 0.1 to 0.3", releases)
	}
	accepted := readAccepted(t)
	for _, release := range releases {
		old, err := goapi.Parse(readFile(t, "testdata", release[1]+".txt"))
		must.Do(t, err)
		for _, change := range goapi.Compare(old, current) {
			subject, _, _ := strings.Cut(change, ":")
			line := release[1] + " " + subject
			if !accepted[line] {
				t.Errorf("since %s: %s", release[1], change)
			}
			delete(accepted, line)
		}
	}
	for line := range accepted {
		t.Errorf("testdata/accepted.txt lists %q, which is compatible", line)
	}
}

// readAccepted returns the lines of the file that lists the accepted incompatibilities.
func readAccepted(t *testing.T) map[string]bool {
	t.Helper()
	accepted := map[string]bool{}
	for line := range strings.Lines(readFile(t, "testdata", "accepted.txt")) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			accepted[line] = true
		}
	}
	return accepted
}

func TestPromisedPackagesAreDocumented(t *testing.T) {
	page := readFile(t, moduleRoot, "docs/reference/go.md")
	for _, name := range promise.Packages {
		if !regexp.MustCompile("(?m)^\\|[^|]*`" + name + "`").MatchString(page) {
			t.Errorf("the table of docs/reference/go.md lacks %s", name)
		}
	}
	for _, name := range promise.Except {
		if short := strings.TrimPrefix(name, "repo/"); !strings.Contains(page, "`"+short+"`") {
			t.Errorf("docs/reference/go.md does not say that %s may change", short)
		}
	}
}
