package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/ops/plumbing"
	"aergo/repo/local"
	"aergo/worktree"
)

// watchFiles returns a function to call after a command, with its standard error. If the command has moved
// the head of its repository, each working file must be up to date or edited, unless the command has named
// it.
func watchFiles(ts *testscript.TestScript, args []string) func(errs []byte) {
	folder := ts.MkAbs(".")
	if len(args) > 1 && args[0] == "-C" {
		folder = ts.MkAbs(args[1])
	}
	own, _ := local.Find(folder) // the command may not need a repository
	if record, _ := os.ReadFile(filepath.Join(own, "files", "files.json")); !bytes.Contains(record, []byte(`"copy"`)) {
		return func([]byte) {}
	}

	before := readHead(own)
	if before == "" {
		ts.Fatalf("cannot read the head of %s", own)
	}
	return func(errs []byte) {
		if readHead(own) == before || len(storyOf(ts).services) > 0 { // a daemon moves heads by itself
			return
		}
		var status struct {
			Files  []worktree.FileStatus
			Behind []worktree.StaleFile `json:"files_behind"`
		}
		code, out, _ := runInProcess(ts, withoutStoryClock(ts), []string{"-C", folder, "status", "--json"})
		if code != 0 { // the story has damaged the repository
			return
		}
		ts.Check(json.Unmarshal(out, &status))
		for _, f := range status.Behind {
			isEdited := slices.ContainsFunc(status.Files, func(e worktree.FileStatus) bool { return e.Path == f.Path })
			if !isEdited && !bytes.Contains(errs, []byte(f.Path+" was not ")) {
				ts.Fatalf("the command has moved the head, and left %s out of date", f.Path)
			}
		}
	}
}

// readHead returns a text that changes when the head of a repository moves.
func readHead(own string) string {
	text, _ := os.ReadFile(filepath.Join(own, plumbing.RefFile("HEAD")))
	_, name, _ := strings.Cut(string(text), "\nbranch ")
	name, _, _ = strings.Cut(name, "\n")
	current, _ := os.ReadFile(filepath.Join(own, plumbing.RefFile("branches/"+name)))
	return string(text) + string(current)
}

// withoutStoryClock returns the story's environment for a command that must not advance its clock.
func withoutStoryClock(ts *testscript.TestScript) func(string) string {
	return func(name string) string {
		if strings.HasPrefix(name, "STORY_") {
			return ""
		}
		return ts.Getenv(name)
	}
}
