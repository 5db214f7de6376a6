package main

import (
	"debug/buildinfo"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/cmd/aergo/ui"
	"aergo/internal/test/must"
)

var updateStart = flag.Bool("update-start", false, "record the work of a start anew, in testdata/start")

// startGrowth is how much a command may take longer than when its work was recorded.
const startGrowth = 500 * time.Microsecond

// work is what a process has done. It stands for its time, and is the same on a busy machine as on an idle
// one.
type work struct {
	Packages   int `json:"packages"` // of others, that are initialised before main
	Allocs     int `json:"allocs"`
	Bytes      int `json:"bytes"`
	Statements int `json:"statements"` // of ours
}

// beyond returns the time that w takes more than before. The prices cover the dearest kinds of work
// that were timed (docs/benchmarks/start.md). What has shrunk pays for nothing else, as it may have been
// cheap.
func (w work) beyond(before work) time.Duration {
	more := func(now, before, nanos int) time.Duration { return time.Duration(max(now-before, 0) * nanos) }
	return more(w.Packages, before.Packages, 20_000) + more(w.Allocs, before.Allocs, 1200) +
		more(w.Bytes, before.Bytes, 1) + more(w.Statements, before.Statements, 3)
}

// starts is what testdata/start records.
type starts struct {
	Commands map[string]work `json:"commands"`
	// Modules are those of others that run code before main. What they compute cannot be counted.
	Modules []string `json:"modules"`
}

// TestStart counts statements in the packages of the commands. To count them in all packages, these have to
// be compiled a second time, which is left to TestLongStart.
func TestStart(t *testing.T) {
	t.Parallel()
	holdStart(t, "commands.json", "aergo/cmd/...")
}

// holdStart compares the work of commands that need next to nothing with its record.
func holdStart(t *testing.T, file, counted string) {
	t.Helper()
	p := buildCounted(t, counted)
	p.makeRepository()
	now := starts{Commands: map[string]work{}}
	var trace string
	for _, line := range []string{"version", "--help", "status", "get accounts ada"} { // the help makes all commands
		now.Commands[line], trace = p.count(line)
	}
	now.Modules = p.modulesIn(trace)

	file = filepath.Join("..", "..", "testdata", "start", file)
	if *updateStart {
		text, err := json.MarshalIndent(now, "", "\t")
		must.Do(t, err)
		must.Do(t, os.WriteFile(file, append(text, '\n'), 0o666))
	}
	var recorded starts
	text, err := os.ReadFile(file)
	must.Do(t, err)
	must.Do(t, json.Unmarshal(text, &recorded))
	const advice = "do it at its first use, or in a program of its own; see docs/benchmarks/start.md"
	for _, line := range slices.Sorted(maps.Keys(now.Commands)) {
		is, was := now.Commands[line], recorded.Commands[line]
		t.Logf("aergo %s: %+v, %v more than %+v", line, is, is.beyond(was), was)
		if is.beyond(was) > startGrowth {
			t.Errorf("aergo %s does work for more than %v beyond its record: %s", line, startGrowth, advice)
		}
	}
	for _, module := range now.Modules {
		if !slices.Contains(recorded.Modules, module) {
			t.Errorf("%s runs code at every start, which nobody has timed: %s", module, advice)
		}
	}
}

// countedProgram is the program, built so that it reports its work. This test's own binary would not do: it
// starts the packages of tests, too.
type countedProgram struct {
	t            *testing.T
	path, folder string
	covdata      string // the tool that reads counts of statements
}

func buildCounted(t *testing.T, counted string) countedProgram {
	t.Helper()
	p := countedProgram{t: t, path: filepath.Join(t.TempDir(), "aergo"), folder: t.TempDir()}
	p.tool("go", "build", "-buildvcs=false", "-ldflags=-s -w", "-tags=counted", "-covermode=atomic", "-coverpkg="+counted, "-o", p.path, ".")
	p.covdata = strings.TrimSpace(p.tool("go", "tool", "-n", "covdata"))
	return p
}

func (p countedProgram) tool(name string, args ...string) string {
	p.t.Helper()
	var complaints strings.Builder
	cmd := exec.CommandContext(p.t.Context(), name, args...)
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", cmd, err, &complaints)
	}
	return string(out)
}

// makeRepository makes one with a single row, and with the same keys and hashes every time.
func (p countedProgram) makeRepository() {
	p.t.Helper()
	env := systemEnvironment()
	env.Getenv = func(name string) string {
		return map[string]string{"AERGO_HOME": filepath.Join(p.folder, "home"), "AERGO_IDENTITY": "ada"}[name]
	}
	env.WorkFolder = func() (string, error) { return p.folder, nil }
	for n, line := range []string{"init", "put accounts ada balance=10", "commit -m Open"} {
		env.Clock, env.Random = func() time.Time { return storyTime(n) }, storyRandom(n)
		var said strings.Builder
		if run(p.t.Context(), strings.Fields(line), &ui.Streams{Out: &said, Err: &said}, env) != 0 {
			p.t.Fatalf("aergo %s: %s", line, &said)
		}
	}
}

// run runs a command, and returns what it prints and the folder with its counts of statements. What would
// make its work depend on the machine is off: collections, further processors, and tables for their
// extensions.
func (p countedProgram) run(line string) (printed, counts string) {
	p.t.Helper()
	counts = p.t.TempDir()
	cmd := exec.CommandContext(p.t.Context(), p.path, strings.Fields(line)...)
	cmd.Dir = p.folder
	cmd.Env = []string{
		"HOME=" + p.folder, "AERGO_HOME=" + filepath.Join(p.folder, "home"), "AERGO_IDENTITY=ada", "TZ=UTC", "GOCOVERDIR=" + counts,
		"GOGC=off", "GOMAXPROCS=1", "GODEBUG=inittrace=1,cpu.all=off,memprofilerate=0",
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("aergo %s: %v\n%s", line, err, out)
	}
	return string(out), counts
}

// count returns the work of a command, and what it has printed.
func (p countedProgram) count(line string) (work, string) {
	p.t.Helper()
	var printed, counts string
	w := work{Allocs: math.MaxInt, Bytes: math.MaxInt}
	for range 5 { // the runtime fills some caches at random, with a few allocations
		printed, counts = p.run(line)
		var bytes, allocs int
		_, last, _ := strings.Cut(printed, "exit with ")
		_, err := fmt.Sscanf(last, "%d bytes, %d allocs", &bytes, &allocs)
		must.Do(p.t, err)
		w.Bytes, w.Allocs = min(w.Bytes, bytes), min(w.Allocs, allocs)
	}
	w.Packages = len(initialised(printed))

	profile := filepath.Join(counts, "profile")
	p.tool(p.covdata, "textfmt", "-i", counts, "-o", profile)
	text, err := os.ReadFile(profile)
	must.Do(p.t, err)
	for block := range strings.Lines(string(text)) { // its place, its statements, how often it has run
		if f := strings.Fields(block); len(f) == 3 {
			statements, err := strconv.Atoi(f[1])
			must.Do(p.t, err)
			times, err := strconv.Atoi(f[2])
			must.Do(p.t, err)
			w.Statements += statements * times
		}
	}
	if w.Packages == 0 || w.Statements == 0 {
		p.t.Fatalf("aergo %s: not all is counted: %+v", line, w)
	}
	return w, printed
}

// initialised returns the packages that GODEBUG=inittrace=1 has named, but for ours: counting their
// statements has all of them initialised.
func initialised(trace string) []string {
	var packages []string
	for _, m := range regexp.MustCompile(`(?m)^init (\S+) @`).FindAllStringSubmatch(trace, -1) {
		if !strings.HasPrefix(m[1], "aergo/") {
			packages = append(packages, m[1])
		}
	}
	return packages
}

// modulesIn returns the modules of others that have a package in a trace.
func (p countedProgram) modulesIn(trace string) []string {
	p.t.Helper()
	info, err := buildinfo.ReadFile(p.path)
	must.Do(p.t, err)
	packages := initialised(strings.ReplaceAll(trace, "%2e", ".")) // as the linker writes a point in the last element
	var modules []string
	for _, m := range info.Deps {
		if slices.ContainsFunc(packages, func(name string) bool { return strings.HasPrefix(name+"/", m.Path+"/") }) {
			modules = append(modules, m.Path)
		}
	}
	return modules
}
