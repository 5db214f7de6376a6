package goapi_test

import (
	"flag"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"testing"

	"aergo/internal/test/changelog"
	"aergo/internal/test/goapi"
	"aergo/internal/test/must"
)

const (
	moduleRoot = "../../.."
	goPage     = "docs/reference/go.md"
)

var record = flag.String("record", "", "store the API of the source in `DIR` as that of the last release")

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must.Do(t, err)
	return string(text)
}

// describeSource returns the promised API of the source in dir.
func describeSource(t *testing.T, dir string) (goapi.Promise, goapi.Description) {
	t.Helper()
	promise, err := goapi.ParsePromise(readFile(t, moduleRoot, goPage))
	must.Do(t, err)
	described, err := goapi.Describe(t.Context(), dir, "aergo", promise)
	must.Do(t, err)
	return promise, described
}

func TestEveryBreakSinceTheLastReleaseHasAStep(t *testing.T) {
	changes, err := changelog.Parse(readFile(t, moduleRoot, "CHANGELOG.md"))
	must.Do(t, err)
	file := filepath.Join("testdata", changes.Release+".txt")
	if *record != "" {
		_, released := describeSource(t, *record)
		must.Do(t, os.WriteFile(file, []byte(released.String()), 0o644))
	}

	released, err := goapi.Parse(readFile(t, file))
	must.Do(t, err)
	_, current := describeSource(t, moduleRoot)
	for _, fault := range goapi.Check(released, current, changes.Steps) {
		t.Errorf("CHANGELOG.md, since %s: %s", changes.Release, fault)
	}
}

func TestPageAndGeneratedClientsUseOnlyPromisedNames(t *testing.T) {
	promise, current := describeSource(t, moduleRoot)
	isPromised := current.Names()
	for _, file := range []string{goPage, "internal/test/clients/bank/bank.go", "internal/test/clients/coin/coin.go"} {
		text := readFile(t, moduleRoot, file)
		for _, m := range regexp.MustCompile(`"aergo/(.+)"`).FindAllStringSubmatch(text, -1) {
			if current[m[1]] == nil {
				t.Errorf("%s imports %s, which is not promised", file, m[0])
			}
		}
		for pkg := range promise {
			for _, m := range regexp.MustCompile(`[^\w/.](`+path.Base(pkg)+`\.[A-Z]\w*)`).FindAllStringSubmatch(text, -1) {
				if !isPromised[m[1]] {
					t.Errorf("%s uses %s, which is not promised", file, m[1])
				}
			}
		}
	}
}
