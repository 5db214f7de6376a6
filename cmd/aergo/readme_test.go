package main

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/gitserver"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

var updateReadme = flag.Bool("update-readme", false, "rewrite the generated parts of README.md and of the manual")

// TestReadmeMatchesProgramOutput runs the README's commands in a shell with the real program, and compares
// their output with the README. Hashes, keys and times are ignored.
func TestReadmeMatchesProgramOutput(t *testing.T) {
	runTour(t, "README.md", 10)
}

// TestMergingExamplesMatchProgramOutput runs the examples of docs/guides/conflicts.md and compares their
// output.
func TestMergingExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/conflicts.md", 14)
}

func TestMergesReferenceMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/reference/merges.md", 8)
}

func TestWorkingFilesReferenceMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/reference/working-files.md", 6)
}

func TestPostgresReferenceMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/reference/postgres.md#Migrations", 6)
}

// TestFromGitExamples runs the examples of docs/start/from-git.md and compares their output.
func TestFromGitExamples(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Log("the examples need git; .ci/run has it")
		return
	}
	runTour(t, "docs/start/from-git.md", 8)
}

func TestGitGuideMatchesProgramOutput(t *testing.T) {
	if gitserver.HasGit(t) {
		runTour(t, "docs/guides/git.md", 6)
	}
}

func TestTutorialMatchesProgramOutput(t *testing.T) {
	runTour(t, "docs/start/tutorial.md", 20)
}

func TestChaincodeExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/reference/languages.md#Fabric chaincode", 3)
}

func TestUndoingExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/guides/undoing.md", 12)
}

// readSection returns the text of a page, or of the section under a second-level heading if one is named.
// FIRST..LAST names a run of such sections.
func readSection(t *testing.T, page, heading string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	must.Do(t, err)
	if heading == "" {
		return string(text)
	}

	first, last, isRun := strings.Cut(heading, "..")
	if !isRun {
		last = first
	}
	start := strings.Index(string(text), "\n## "+first+"\n")
	lastStart := strings.Index(string(text), "\n## "+last+"\n")
	if start < 0 || lastStart < start {
		t.Fatalf("%s has no section %q", page, heading)
	}
	lastSection, _, _ := strings.Cut(string(text[lastStart+1:]), "\n## ")
	return string(text[start:lastStart+1]) + lastSection
}

// pageLock orders the writes of tests that update different sections of one page.
var pageLock sync.Mutex

// replaceText replaces a part of a page.
func replaceText(t *testing.T, page, old, updated string) {
	t.Helper()
	pageLock.Lock()
	defer pageLock.Unlock()
	text, err := os.ReadFile(page)
	must.Do(t, err)
	must.Do(t, os.WriteFile(page, []byte(strings.Replace(string(text), old, updated, 1)), 0o644))
}

// runTour runs the commands in the console blocks of PAGE or PAGE#HEADING in order, and compares their output
// with the page. It fails if there are fewer than minCommands. An SQL or TOML block whose first line is a
// comment with a file name is saved to that file.
func runTour(t *testing.T, name string, minCommands int, prepare ...func(*tour)) {
	t.Helper()
	file, heading, _ := strings.Cut(name, "#")
	page := filepath.Join("..", "..", filepath.FromSlash(file))
	text := readSection(t, page, heading)

	t.Parallel()
	tour := newTour(t)
	for _, p := range prepare {
		p(tour)
	}
	var out strings.Builder
	commands, at, documented := 0, 0, "" // documented is the page's output for the last command
	printed := ""
	inBlock, inOutput, outdated := false, false, false
	source := "" // a file that the page tells the reader to save
	compareOutput := func() {
		out.WriteString(printed)
		differs := normalize(documented) != normalize(printed)
		outdated = outdated || differs
		if differs && !*updateReadme {
			t.Errorf("%s, line %d: go test ./cmd/aergo -run %s -update-readme writes it anew\nit says\n%sthe program says\n%s",
				name, at, t.Name(), documented, printed)
		}
		documented, printed, inOutput = "", "", false
	}
	for line := range strings.Lines(text) {
		at++
		command, isCommand := strings.CutPrefix(line, "$ ")
		if inOutput && (isCommand || line == "```\n") {
			compareOutput()
		}
		if source != "" && line != "```\n" {
			source += line
		}
		switch {
		case line == "```sql\n", line == "```toml\n":
			source = "\n"
		case line == "```\n" && source != "":
			tour.save(source[1:])
			source = ""
		case line == "```console\n":
			inBlock = true
		case line == "```\n":
			inBlock = false
		case inBlock && isCommand:
			printed = tour.run(strings.TrimSuffix(command, "\n"))
			inOutput = true
			commands++
		case inOutput:
			documented += line
			continue
		}
		out.WriteString(line)
	}
	if commands < minCommands {
		t.Errorf("found %d commands only", commands)
	}
	// All outputs are replaced together, so that the hashes on a page come from one run.
	if *updateReadme && outdated && !t.Failed() {
		replaceText(t, page, text, out.String())
	}
}

// tour is a shell session that keeps its working folder between commands.
type tour struct {
	t        *testing.T
	home     string
	folder   string
	ports    map[string]string // real addresses, by the address on the page
	exported []string          // the variables that the page has exported, as NAME=VALUE
	killed   bool              // the page has stopped its daemons
}

func newTour(t *testing.T) *tour {
	t.Helper()
	home, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	r := &tour{t: t, home: home, folder: home, ports: map[string]string{}}
	t.Cleanup(r.stopDaemons)
	return r
}

// programs returns the folder that comes first in the shell's PATH.
func (r *tour) programs() string { return filepath.Join(r.home, ".programs") }

// save stores a file whose first line is a comment with its name.
func (r *tour) save(source string) {
	r.t.Helper()
	first, _, _ := strings.Cut(source, "\n")
	mark, name, _ := strings.Cut(first, " ")
	if kind := mark + filepath.Ext(name); kind != "--.sql" && kind != "#.toml" {
		return
	}
	if err := os.WriteFile(filepath.Join(r.folder, name), []byte(source), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// stopDaemons stops each daemon whose process ID is in a file NAME.pid, unless the page has already done so.
// It waits until NAME.log records the stop.
func (r *tour) stopDaemons() {
	files, _ := filepath.Glob(filepath.Join(r.home, "*.pid"))
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	limit := time.After(5 * time.Minute)
	for _, file := range files {
		text, _ := os.ReadFile(file)
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			continue
		}
		if p, err := os.FindProcess(pid); err == nil && !r.killed { // a second signal would prevent the log line
			_ = p.Signal(syscall.SIGTERM)
		}
		for log := strings.TrimSuffix(file, ".pid") + ".log"; !logContains(log, "msg=stopped"); {
			select {
			case <-again.C:
			case <-limit:
				r.t.Fatalf("after 5 minutes %s does not say that its daemon has stopped", log)
			}
		}
	}
}

func logContains(log, words string) bool {
	text, _ := os.ReadFile(log)
	return bytes.Contains(text, []byte(words))
}

// withFreeAddresses replaces the loopback addresses in a line of the page with unused addresses.
func (r *tour) withFreeAddresses(line string) string {
	return regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllStringFunc(line, func(at string) string {
		if r.ports[at] == "" {
			r.ports[at] = loopback.FreePort(r.t)
		}
		return r.ports[at]
	})
}

// run runs a command line of a page, and returns its standard output and standard error together.
func (r *tour) run(line string) string {
	r.t.Helper()
	r.killed = r.killed || strings.HasPrefix(line, "kill ")
	where := filepath.Join(r.home, ".folder")
	cmd := exec.Command("sh", "-c", r.withFreeAddresses(line)+"\nstatus=$?\npwd >"+where+"\nexit $status")
	cmd.Dir = r.folder
	cmd.Env = []string{
		"PATH=" + r.programs() + string(os.PathListSeparator) + os.Getenv("PATH"),
		"HOME=" + r.home, "XDG_CONFIG_HOME=" + filepath.Join(r.home, ".config"), "AERGO_IDENTITY=ada", "TZ=UTC", "LC_ALL=C",
		"GOCOVERDIR=" + os.Getenv("GOCOVERDIR"), // without it, the program of make cover prints a warning
	}
	if setting, ok := strings.CutPrefix(line, "export "); ok && !strings.ContainsAny(setting, " $") {
		r.exported = append(r.exported, setting)
	}
	cmd.Env = append(cmd.Env, r.exported...)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		r.t.Fatalf("%s: %v\n%s", line, err, &out)
	}
	folder, err := os.ReadFile(where)
	if err != nil {
		r.t.Fatal(err)
	}
	r.folder = strings.TrimSpace(string(folder))
	text := strings.ReplaceAll(out.String(), r.home, "~")
	for page, here := range r.ports {
		text = strings.ReplaceAll(text, here, page)
	}
	return text
}

// normalize masks the parts of text that differ between runs. These include the heights of Directory commits,
// which depend on when the delegates announce the editions that they support.
func normalize(text string) string {
	changing := regexp.MustCompile(`\b([0-9a-f]{8}|[0-9a-f]{64}|20\d\d-\d\d-\d\d[ T]\d\d:\d\d(:\d\dZ)?|12D3KooW\w+)\b` +
		`|Directory commit \w+, #\d+` +
		// the status of a network
		`|at height \d+ on\b|At (rest|work): .*|Slot .*, term .*|Next slots: .*|LAST VOTE +CLOCK` +
		`| +[\d,]+( +(none yet|\S+ ago) +\S+)? +(under 1 ms|\d+ ms|online|this node)\b`)
	waited := regexp.MustCompile(`(?m)^waiting for aergo daemon .*\n`) // the daemon may briefly hold the lock
	return changing.ReplaceAllString(waited.ReplaceAllString(text, ""), "\x00")
}
