package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/internal/test/must"
)

// TestStoriesProtected runs the stories about hosts again with master protected, which must lead to no dead
// end. A story takes part if it has a line that begins with [protected].
func TestStoriesProtected(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(storyFolder, "*.txtar"))
	must.Do(t, err)

	params, takesPart := storyParams(t, false), regexp.MustCompile(`(?m)^\[protected\] `)
	params.Dir = ""
	for _, file := range files {
		text, err := os.ReadFile(file)
		must.Do(t, err)
		if takesPart.Match(text) {
			params.Files = append(params.Files, file)
		}
	}

	others := params.Condition
	params.Setup = withInventoryCheck(params.Setup)
	params.Condition = func(cond string) (bool, error) {
		if cond == "protected" {
			return true, nil
		}
		return others(cond)
	}
	testscript.Run(t, params)
}

// cmdProtect makes the master of a clone's origin need one approval, and lets a reviewer in: protect CLONE
func cmdProtect(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: protect CLONE")
	}
	key := runAsReviewer(ts, "directory", "key")
	mustRun(ts, ts.Getenv, "-C", args[0], "directory", "add", "reviewer", "--key", key, "--grant", "write", "--of", "origin")
	mustRun(ts, ts.Getenv, "-C", args[0], "proposals", "rule", "master", "--approvals", "1")
	storyOf(ts).isProtected = true
}

// cmdLand brings a clone's commits to the master of its origin, and syncs: land CLONE
// Once the story has used protect, they go there as a proposal, which the reviewer approves and merges.
func cmdLand(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: land CLONE")
	}
	if storyOf(ts).isProtected {
		number := regexp.MustCompile(`"number":(\d+)`).FindStringSubmatch(mustRun(ts, ts.Getenv, "-C", args[0], "propose", "--json"))[1]
		folder := storyOf(ts).t.TempDir()
		runAsReviewer(ts, "clone", mustRun(ts, ts.Getenv, "-C", args[0], "remote", "get-url", "origin"), folder)
		runAsReviewer(ts, "-C", folder, "proposals", "approve", number)
		runAsReviewer(ts, "-C", folder, "proposals", "merge", number)
	}
	cmdAergo(ts, false, []string{"-C", args[0], "sync"})
}

// cmdKeepNumber stores the number of the proposal that propose has just printed: keep-number VARIABLE
func cmdKeepNumber(ts *testscript.TestScript, neg bool, args []string) {
	found := regexp.MustCompile(`roposal (\d+)`).FindStringSubmatch(ts.ReadFile("stdout"))
	if neg || len(args) != 1 || found == nil {
		ts.Fatalf("usage: keep-number VARIABLE, after aergo propose")
	}
	ts.Setenv(args[0], found[1])
}

func runAsReviewer(ts *testscript.TestScript, args ...string) string {
	own := map[string]string{"AERGO_HOME": ts.MkAbs(ts.Getenv("WORK") + "/reviewer.home"), "AERGO_IDENTITY": "reviewer"}
	return mustRun(ts, func(name string) string {
		if value, isOwn := own[name]; isOwn {
			return value
		}
		return ts.Getenv(name)
	}, args...)
}

// mustRun returns the output of an aergo command, and ends the story if that fails.
func mustRun(ts *testscript.TestScript, getenv func(string) string, args ...string) string {
	code, out, errs := runInProcess(ts, getenv, args)
	if code != 0 {
		ts.Fatalf("aergo %s exits with %d:\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return strings.TrimSpace(string(out))
}
