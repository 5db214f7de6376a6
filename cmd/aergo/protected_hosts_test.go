package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/net/rpc"
)

// withProtectedHosts lets a story that knows nothing of proposals run with master protected.
//
// The operator protects each repository as soon as a daemon serves it. A command
// that the story expects to succeed may then be refused for the protection, and its user does as the hint
// says: they propose their commits, which a reviewer approves and merges. Then the command must succeed. So
// a refusal fails the story if there is nothing to propose, or if the proposal does not help.
func withProtectedHosts(params testscript.Params) testscript.Params {
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		hosts := &protectedHosts{daemons: map[string]hostRoot{}, seen: map[string]bool{}, drafts: map[string]string{}}
		env.Values[protectedHostsKey{}] = hosts
		env.Defer(func() {
			t := env.T().(testing.TB)
			if !t.Failed() && hosts.protections == 0 {
				t.Error("nothing was protected; name the story in neverProtected")
			}
		})
		return setup(env)
	}

	params.Cmds["serve"] = func(ts *testscript.TestScript, neg bool, args []string) {
		cmdServe(ts, neg, args)
		root := hostRootOf(ts, args)
		hostsOf(ts).daemons[args[0]] = root
		for _, folder := range root.repositories(ts) {
			hostsOf(ts).protect(ts, root, folder)
		}
	}
	params.Cmds["aergo"] = func(ts *testscript.TestScript, neg bool, args []string) {
		if neg {
			cmdAergo(ts, neg, args)
			return
		}
		hostsOf(ts).run(ts, args)
		hostsOf(ts).protectNew(ts)
	}
	return params
}

type protectedHostsKey struct{}

// protectedHosts is the state that withProtectedHosts keeps while a story runs.
type protectedHosts struct {
	daemons     map[string]hostRoot // by the name that serve got
	seen        map[string]bool     // the folders of the repositories that have been protected
	drafts      map[string]string   // the branches that stand in for master, by the repository's folder
	protections int
}

func hostsOf(ts *testscript.TestScript) *protectedHosts {
	return ts.Value(protectedHostsKey{}).(*protectedHosts)
}

// hostRoot is the folder that a daemon serves.
type hostRoot struct {
	path     string
	operator func(string) string // the environment of the daemon
	mirror   string              // the repository that follows another host, and has that host's rules
}

// hostRootOf reads the arguments of the command serve.
func hostRootOf(ts *testscript.TestScript, args []string) hostRoot {
	operator := map[string]string{}
	for _, name := range []string{"AERGO_HOME", "AERGO_IDENTITY", "AERGO_TOKENS"} {
		operator[name] = ts.Getenv(name)
	}
	mirror, _, _ := strings.Cut(optionOf(args, "--mirror"), " ")
	return hostRoot{path: ts.MkAbs(optionOf(args, "--root")), operator: withVariables(ts, operator), mirror: mirror}
}

// optionOf returns the argument that follows an option, or "" if the option is absent.
func optionOf(args []string, option string) string {
	if at := slices.Index(args, option); at >= 0 {
		return args[at+1]
	}
	return ""
}

// repositories returns the folders of the repositories that are no mirrors.
func (root hostRoot) repositories(ts *testscript.TestScript) (folders []string) {
	ts.Check(filepath.WalkDir(root.path, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || !d.IsDir() || path == root.path:
			return err
		case strings.HasPrefix(d.Name(), ".") || path == filepath.Join(root.path, root.mirror):
			if d.Name() == rpc.RepositoryFolder {
				folders = append(folders, filepath.Dir(path))
			}
			return filepath.SkipDir
		}
		return nil
	}))
	return folders
}

// protectNew protects the repositories that are new to a running daemon. An empty repository must wait for
// its first push, which replaces it.
func (h *protectedHosts) protectNew(ts *testscript.TestScript) {
	maps.DeleteFunc(h.seen, func(folder string, _ bool) bool {
		_, err := os.Stat(folder)
		return err != nil // deleted or renamed, so that the name is free for another repository
	})

	for _, name := range slices.Sorted(maps.Keys(h.daemons)) {
		if storyOf(ts).services[name] == nil {
			continue
		}
		root := h.daemons[name]
		for _, folder := range root.repositories(ts) {
			if !h.seen[folder] && hasCommits(ts, root, folder) {
				h.protect(ts, root, folder)
			}
		}
	}
}

func hasCommits(ts *testscript.TestScript, root hostRoot, folder string) bool {
	return !strings.Contains(mustRun(ts, root.operator, "-C", folder, "log", "master", "-1", "--json"), `"height":0,`)
}

// protect protects a repository's master, and lets the reviewer in. A rule that master has already stays.
func (h *protectedHosts) protect(ts *testscript.TestScript, root hostRoot, folder string) {
	operate := func(args ...string) string {
		return mustRun(ts, root.operator, append([]string{"-C", folder}, args...)...)
	}
	h.seen[folder] = true
	h.protections++

	shown := operate("directory", "show", "--of", ".")
	if !strings.Contains(shown, "\nreviewer ") {
		operate("directory", "add", "reviewer", "--key", runAsReviewer(ts, "directory", "key"), "--grant", "write", "--of", ".")
	}
	if !strings.Contains(shown, "master can only be changed") {
		operate("proposals", "rule", "master", "--approvals", "1", "--here")
	}
	ts.Logf("protected the master of %s", folder)
}

// run runs a command that must succeed, by way of a proposal if master refuses it.
func (h *protectedHosts) run(ts *testscript.TestScript, args []string) {
	folder, command := ts.MkAbs("."), args
	if len(args) > 2 && args[0] == "-C" {
		folder, command = ts.MkAbs(args[1]), args[2:]
	}

	code, out, errs := runChecked(ts, args)
	sendsCommits := command[0] == "push" || command[0] == "sync"
	if code != 0 && strings.Contains(string(errs), "master is protected") && (sendsCommits || h.seen[folder]) {
		ts.Logf("refused, so it takes a proposal:\n%s%s", out, errs)
		if h.seen[folder] {
			h.drafts[folder] = fmt.Sprint("draft", commandCount(ts.Getenv("STORY_CLOCK")))
			mustRun(ts, ts.Getenv, "-C", folder, "checkout", "-b", h.drafts[folder])
		} else {
			mergeByProposal(ts, folder, remoteOf(ts, folder, command))
		}
		code, out, errs = runChecked(ts, args)
	}

	_, _ = ts.Stdout().Write(out)
	_, _ = ts.Stderr().Write(errs)
	if code != 0 {
		ts.Fatalf("exit code %d", code)
	}
	if h.drafts[folder] != "" && (command[0] == "commit" || command[0] == "sync") {
		h.mergeDraft(ts, folder)
	}
}

// mergeDraft brings the commits that were made in a host's own folder to master.
func (h *protectedHosts) mergeDraft(ts *testscript.TestScript, folder string) {
	number := propose(ts, "-C", folder, "--here")
	mustRun(ts, ts.Getenv, "-C", folder, "checkout", "master")

	reviewer := reviewerVariables(ts)
	encryptionKey := filepath.Join(ts.Getenv("AERGO_HOME"), rpc.KeysFolder, "encryption")
	if _, err := os.Stat(encryptionKey); err == nil { // the folder may be encrypted
		reviewer["AERGO_ENCRYPTION_KEY"] = encryptionKey
	}
	mustRun(ts, withVariables(ts, reviewer), "-C", folder, "proposals", "approve", number, "--here")
	mustRun(ts, ts.Getenv, "-C", folder, "proposals", "merge", number, "--here")
	mustRun(ts, ts.Getenv, "-C", folder, "branch", "-d", h.drafts[folder])
	delete(h.drafts, folder)
}

// remoteOf returns the remote that a push or a sync names, as in push origin:master. An address gets
// a name, since a proposal needs one.
func remoteOf(ts *testscript.TestScript, clone string, command []string) string {
	if len(command) < 2 || strings.HasPrefix(command[1], "-") {
		return "origin"
	}
	remote := strings.TrimSuffix(command[1], ":master")
	if !strings.Contains(remote, "://") {
		return remote
	}
	mustRun(ts, ts.Getenv, "-C", clone, "remote", "add", "reviewed", remote)
	return "reviewed"
}
