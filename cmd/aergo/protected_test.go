package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/internal/test/must"
)

// neverProtected names the stories that start a daemon and cannot run with master protected, each with its
// reason.
var neverProtected = map[string]string{
	"daemon":             "it checks how a host merges a push to master",
	"revoked_daemon":     "it checks how a host merges a push to master; proposals_revoked has the proposal",
	"sync_numbered_rows": "it checks how a host merges a push to master",
	"merge_entrances":    "it merges into master by every entrance",
	"ci":                 "its jobs push to master at the same moment",
	"daemon_submit":      "it submits to master, and a submission has no approvals",
	"sync_daemon":        "it submits to master, and a submission has no approvals",
	"agent":              "its agents write to master without a review",

	"links_daemon":   "the daemon advances a link on master, without a review",
	"topology":       "the daemon advances a link on master, without a review",
	"witness_daemon": "the daemon advances a link on master, without a review",
	"private_sale":   "the daemon advances a link on master, without a review",

	"commit_replaced_node": "delegates run its repository; long/proposals_network protects one",
	"network_free_start":   "delegates run its repository; long/proposals_network protects one",
	"network_schemas":      "delegates run its repository; long/proposals_network protects one",
	"release_eighth_host":  "delegates run one of its repositories, and the other is protected already",

	"outdated_unasked":   "its repository awaits an upgrade, and takes no rule",
	"upgrade_team":       "its repository awaits an upgrade, and takes no rule",
	"clone_old_settings": "the host lacks the key of the repository's owner",
	"slashes":            "one of its repositories has no master",
	"daemon_init":        "its host has no repository",
	"release_people":     "its host has no repository",
}

var (
	startsDaemon   = regexp.MustCompile(`(?m)^serve `)
	protectsItself = regexp.MustCompile(`(?m)^\[protected\] (protect |.* proposals rule master --approvals [1-9])`)
	protectsAlways = regexp.MustCompile(`(?m)^(aergo .*proposals rule master --approvals [1-9]|visit .*/-/protections )`)
)

// TestStoriesProtected runs the stories about hosts again with master protected, which must lead to no dead
// end. Every story that starts a daemon takes part, unless neverProtected names it, or it protects master in
// its first run already.
//
// A story may say when master is protected, in a line that begins with [protected], and which work needs a
// proposal, with the command land. In the other stories, the harness sees to both: see withProtectedHosts.
func TestStoriesProtected(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob(filepath.Join(storyFolder, "*.txtar"))
	must.Do(t, err)

	explicit, implicit := protectedParams(t), withProtectedHosts(protectedParams(t))
	unmatched := maps.Clone(neverProtected)
	for _, file := range files {
		text, err := os.ReadFile(file)
		must.Do(t, err)

		name := strings.TrimSuffix(filepath.Base(file), ".txtar")
		switch {
		case protectsItself.Match(text):
			explicit.Files = append(explicit.Files, file)
		case !startsDaemon.Match(text): // it has no host
		case protectsAlways.Match(text): // TestStories has run it protected
		case neverProtected[name] == "":
			implicit.Files = append(implicit.Files, file)
		default:
			delete(unmatched, name)
		}
	}
	for name := range unmatched {
		t.Errorf("neverProtected names %s, which is no story that would run", name)
	}

	testscript.Run(t, explicit)
	testscript.Run(t, implicit)
}

// protectedParams returns the parameters for stories in which the condition [protected] holds.
func protectedParams(t *testing.T) testscript.Params {
	params := storyParams(t, false)
	params.Dir, params.UpdateScripts = "", false
	params.Setup = withInventoryCheck(params.Setup)

	others := params.Condition
	params.Condition = func(cond string) (bool, error) {
		if cond == "protected" {
			return true, nil
		}
		return others(cond)
	}
	return params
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
		mergeByProposal(ts, args[0], "origin")
	}
	cmdAergo(ts, false, []string{"-C", args[0], "sync"})
}

// mergeByProposal proposes a clone's commits for the master of a remote. The reviewer approves and merges
// them.
func mergeByProposal(ts *testscript.TestScript, clone, remote string) {
	number := propose(ts, "-C", clone, "--remote", remote, "--into", "master")
	folder := storyOf(ts).t.TempDir()
	runAsReviewer(ts, "clone", mustRun(ts, ts.Getenv, "-C", clone, "remote", "get-url", remote), folder)
	runAsReviewer(ts, "-C", folder, "proposals", "approve", number)
	runAsReviewer(ts, "-C", folder, "proposals", "merge", number)
}

// propose opens a proposal, and returns its number.
func propose(ts *testscript.TestScript, args ...string) string {
	var opened struct{ Number json.Number }
	ts.Check(json.Unmarshal([]byte(mustRun(ts, ts.Getenv, append([]string{"propose", "--json"}, args...)...)), &opened))
	return opened.Number.String()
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
	return mustRun(ts, withVariables(ts, reviewerVariables(ts)), args...)
}

func reviewerVariables(ts *testscript.TestScript) map[string]string {
	return map[string]string{"AERGO_HOME": ts.Getenv("WORK") + "/reviewer.home", "AERGO_IDENTITY": "reviewer", "AERGO_TOKENS": ""}
}

// withVariables returns the story's environment with some variables replaced.
func withVariables(ts *testscript.TestScript, own map[string]string) (getenv func(string) string) {
	return func(name string) string {
		if value, isOwn := own[name]; isOwn {
			return value
		}
		return ts.Getenv(name)
	}
}

// mustRun returns the output of an aergo command, and ends the story if that fails.
func mustRun(ts *testscript.TestScript, getenv func(string) string, args ...string) string {
	code, out, errs := runInProcess(ts, getenv, args)
	if code != 0 {
		ts.Fatalf("aergo %s exits with %d:\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return strings.TrimSpace(string(out))
}
