//go:build planted

package simulation

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/planted"
	"aergo/internal/test/random"
)

var (
	budget  = flag.Duration("budget", 10*time.Minute, "the processor time in which the planted bugs must be found, all together")
	program = flag.String("program", "", "these tests, already compiled with the planted bugs")
)

// maxMissed is the number of planted bugs that may stay hidden.
const maxMissed = 2

// TestPlantedBugsAreFound measures the simulation. It plays histories on a product that has all bugs of
// package planted. When one fails, it finds the bug that does that alone, and removes it.
func TestPlantedBugsAreFound(t *testing.T) {
	const root = "../../.."
	mutants, err := planted.List(root)
	must.Do(t, err)
	if *program == "" {
		folder := t.TempDir()
		overlay, err := planted.WriteOverlay(root, folder)
		must.Do(t, err)
		*program = filepath.Join(folder, "simulation.test")
		if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-overlay", overlay, "-o", *program).CombinedOutput(); err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
	}
	var hidden []string
	for _, m := range mutants {
		hidden = append(hidden, m.Name)
	}

	var used time.Duration // by the search, without the runs that tell which bug it has found
	first := random.Seed(t)
	for seed := first; len(hidden) > 0 && used < *budget; {
		promise, cost := playWithBugs(t, seed, hidden)
		used += cost
		bug := ""
		if promise != "" {
			bug, promise = findCulprit(t, seed, hidden)
		}
		if bug == "" {
			seed++
			continue
		}
		t.Logf("%4.0f s, history %3d: %s breaks the promise %q", used.Seconds(), seed-first+1, bug, promise)
		hidden = slices.DeleteFunc(hidden, func(name string) bool { return name == bug })
	}

	t.Logf("found %d of %d in %.0f s of processor time; still hidden: %v", len(mutants)-len(hidden), len(mutants), used.Seconds(), hidden)
	if len(hidden) > maxMissed {
		t.Errorf("%d bugs are still hidden, want at most %d", len(hidden), maxMissed)
	}
}

// findCulprit returns a bug that alone makes a history fail, and the promise that it breaks. The history
// must fail with all of bugs. The result is empty if it needs several of them.
func findCulprit(t *testing.T, seed uint64, bugs []string) (bug, promise string) {
	t.Helper()
	for len(bugs) > 1 {
		half := len(bugs) / 2
		promise, _ = playWithBugs(t, seed, bugs[:half])
		if promise != "" {
			bugs = bugs[:half]
		} else {
			bugs = bugs[half:]
		}
	}
	if promise == "" {
		promise, _ = playWithBugs(t, seed, bugs)
	}
	if broken, _ := playWithBugs(t, seed, nil); broken != "" {
		t.Errorf("seed %d breaks the promise %q without a planted bug", seed, broken)
		return "", ""
	}
	if promise == "" {
		return "", ""
	}
	return bugs[0], promise
}

// playWithBugs plays one history in a process of its own. It returns the broken promise, if any, and the
// processor time.
func playWithBugs(t *testing.T, seed uint64, bugs []string) (promise string, cost time.Duration) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), *program, "-test.run", "TestHistories$", "-histories", "1", "-shrink=false")
	cmd.Env = append(os.Environ(), fmt.Sprint("AERGO_SEED=", seed), planted.Variable+"="+strings.Join(bugs, " "), "GOMAXPROCS=1")
	out, err := cmd.CombinedOutput()
	if match := regexp.MustCompile(`#!/bin/sh\s+# ([^:]+):`).FindSubmatch(out); match != nil {
		promise = string(match[1])
	} else if err != nil {
		t.Fatalf("seed %d with the bugs %v ends without a verdict: %v\n%s", seed, bugs, err, out)
	}
	return promise, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}
