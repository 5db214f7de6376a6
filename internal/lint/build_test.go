package lint

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// listPackages returns the lines that go list prints.
func listPackages(t *testing.T, args ...string) []string {
	t.Helper()
	enterRoot(t)
	list := exec.CommandContext(t.Context(), "go", append([]string{"list"}, args...)...)
	list.Stderr = t.Output()
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

// If a package has internal tests, Go compiles again all packages between it and its external tests.
func TestNoTestRecompilesManyPackages(t *testing.T) {
	const limit = 12
	recompiled := map[string]int{}
	for _, line := range listPackages(t, "-deps", "-test", "-f", "{{if .ForTest}}{{.ForTest}} {{.ImportPath}}{{end}}", "aergo/...") {
		if names := strings.Fields(line); strings.TrimSuffix(names[1], "_test") != names[0] {
			recompiled[names[0]]++
		}
	}
	for tested, n := range recompiled {
		if n > limit {
			t.Errorf("the tests of %s recompile %d other packages; move those that import higher layers to internal/e2e", tested, n)
		}
	}
}

func TestImportingRepoCompilesNoContainerAgain(t *testing.T) {
	archive, err := os.ReadFile(listPackages(t, "-export", "-f", "{{.Export}}", "./testdata/client")[0])
	if err != nil {
		t.Fatal(err)
	}
	// The symbols of a generic type's methods look like path.(*Type[arguments]).Method.
	methods := regexp.MustCompile(`(\w+)\.\(\*(\w+)\[`).FindAllSubmatch(archive, -1)
	if len(methods) == 0 {
		t.Fatal("not even atomic.Pointer is compiled: Go names its symbols differently, or no longer needs this test")
	}
	reported := map[string]bool{"Pointer": true} // atomic.Pointer is tiny
	for _, m := range methods {
		if !reported[string(m[2])] {
			reported[string(m[2])] = true
			t.Errorf("every importer of repo compiles %s.%s again; see package internal/cache", m[1], m[2])
		}
	}
}

func TestEditNeedsNoFileFormat(t *testing.T) {
	if slices.Contains(listPackages(t, "-deps", "aergo/ops/edit"), "aergo/format/formats") {
		t.Error("ops/edit depends on format/formats, so a change of any format recompiles all operations")
	}
}
