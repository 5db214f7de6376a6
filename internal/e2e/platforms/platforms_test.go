//go:build platforms

package platforms

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/internal/test/must"
)

var isWine = flag.Bool("wine", false, "aergo, cmd and hold in PATH start Windows programs")

// TestStoriesPassOnThisPlatform runs the stories for all systems, and those in the folder of the program's
// system.
func TestStoriesPassOnThisPlatform(t *testing.T) {
	folders := []string{".", runtime.GOOS}
	if *isWine {
		folders = []string{".", "windows", "wine"}
	}
	var files []string
	for _, folder := range folders {
		found, _ := filepath.Glob(filepath.Join("testdata", folder, "*.txtar"))
		files = append(files, found...)
	}
	testscript.Run(t, testscript.Params{Files: files, Setup: func(env *testscript.Env) error {
		env.Setenv("AERGO_HOME", filepath.Join(env.WorkDir, "home"))
		env.Setenv("WINEPREFIX", os.Getenv("WINEPREFIX"))
		env.Setenv("PATHEXT", ".EXE;.BAT")
		return nil
	}})
}

func TestReadmeCommandsPrintTheDocumentedOutput(t *testing.T) { playPage(t, "README.md") }

func TestTutorialCommandsPrintTheDocumentedOutput(t *testing.T) {
	playPage(t, "docs/start/tutorial.md")
}

// playPage runs the console blocks of a page, and compares their output but for hashes, times and paths.
func playPage(t *testing.T, page string) {
	text, err := os.ReadFile(filepath.Join("../../..", page))
	must.Do(t, err)
	var script, want strings.Builder
	for _, block := range regexp.MustCompile("(?ms)^```console\n(.*?)^```").FindAllStringSubmatch(string(text), -1) {
		for line := range strings.Lines(block[1]) {
			if command, ok := strings.CutPrefix(line, "$ "); ok {
				script.WriteString(command)
			} else {
				want.WriteString(line)
			}
		}
	}

	shell := exec.Command("sh", "-e", "page.sh")
	shell.Dir = t.TempDir()
	shell.Env = append(os.Environ(), "AERGO_HOME="+filepath.Join(shell.Dir, "home"), "AERGO_IDENTITY=ada")
	must.Do(t, os.WriteFile(filepath.Join(shell.Dir, "page.sh"), []byte(script.String()), 0o600))
	got, err := shell.CombinedOutput()
	varying := regexp.MustCompile(`\b[0-9a-f]{8}\b|\d{4}-\d\d-\d\d \d\d:\d\d| (~/|/|[A-Z]:\\)[^\s,]+`)
	if err != nil || want.Len() == 0 || varying.ReplaceAllString(string(got), "") != varying.ReplaceAllString(want.String(), "") {
		t.Errorf("%v; the page says\n%s\nand the program says\n%s", err, &want, got)
	}
}
