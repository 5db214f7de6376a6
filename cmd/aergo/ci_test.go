package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
	"go.yaml.in/yaml/v3"

	"aergo/cmd/aergo/merges"
)

// cmdKeepLine puts the only line of stdout into a variable: keep-line VARIABLE
func cmdKeepLine(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: keep-line VARIABLE")
	}
	ts.Setenv(args[0], strings.TrimSuffix(ts.ReadFile("stdout"), "\n"))
}

// cmdRecipe writes a script of docs/guides/ci.md to a file: recipe NAME
func cmdRecipe(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: recipe NAME")
	}
	text, err := os.ReadFile("../../docs/guides/ci.md")
	ts.Check(err)
	found := regexp.MustCompile("(?ms)^```[a-z]+ " + regexp.QuoteMeta(args[0]) + "\n(.*?)^```$").FindSubmatch(text)
	if found == nil {
		ts.Fatalf("docs/guides/ci.md has no script %s", args[0])
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), found[1], 0o666))
}

// cmdSteps writes the commands that a workflow runs for an event to EVENT.sh: steps WORKFLOW EVENT
func cmdSteps(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: steps WORKFLOW EVENT")
	}
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ If, Run string } }
	}
	ts.Check(yaml.Unmarshal([]byte(ts.ReadFile(args[0])), &workflow))
	var script []byte
	for _, step := range workflow.Jobs["check"].Steps {
		if step.If == "" || step.If == "github.event_name == '"+args[1]+"'" {
			script = append(script, step.Run...)
		}
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[1]+".sh"), script, 0o666))
}

// storyEnviron returns the environment for a story's programs, with add appended.
func storyEnviron(ts *testscript.TestScript, add ...string) []string {
	var env []string
	for _, name := range strings.Fields("AERGO_HOME AERGO_IDENTITY AERGO_KEY STORY_CLOCK STORY_TIME STORY_SERVER STORY_EDITION TZ PATH GORACE") {
		env = append(env, name+"="+ts.Getenv(name))
	}
	return append(env, add...)
}

// cmdJobs runs COUNT copies of a script concurrently, each in its own folder: jobs COUNT SCRIPT. Each job has
// its number in JOB, and all jobs must succeed.
func cmdJobs(ts *testscript.TestScript, neg bool, args []string) {
	var count int
	if neg || len(args) != 2 || json.Unmarshal([]byte(args[0]), &count) != nil {
		ts.Fatalf("usage: jobs COUNT SCRIPT")
	}
	var all sync.WaitGroup
	failures := make([]string, count)
	for i := range count {
		cmd := exec.Command("sh", "-e", ts.MkAbs(args[1]))
		cmd.Dir = ts.MkAbs(fmt.Sprint("job-", i))
		ts.Check(os.Mkdir(cmd.Dir, 0o777))
		cmd.Env = storyEnviron(ts, fmt.Sprint("JOB=", i), "LEDGER="+ts.Getenv("LEDGER"))
		all.Go(func() {
			if out, err := cmd.CombinedOutput(); err != nil {
				failures[i] = fmt.Sprintf("job %d: %v\n%s", i, err, out)
			}
		})
	}
	all.Wait()
	if failed := strings.Join(failures, ""); failed != "" {
		ts.Fatalf("%s", failed)
	}
}

// cmdAccounted checks that the exclusions that the jobs' pushes reported are exactly the exclusions that a
// repository lists: accounted COUNT FOLDER
func cmdAccounted(ts *testscript.TestScript, neg bool, args []string) {
	var count int
	if neg || len(args) != 2 || json.Unmarshal([]byte(args[0]), &count) != nil {
		ts.Fatalf("usage: accounted COUNT FOLDER")
	}
	const each = 3 // transactions per job
	var reported []string
	for i := range count {
		text, err := os.ReadFile(filepath.Join(ts.MkAbs(fmt.Sprint("job-", i)), "pushed.json"))
		ts.Check(err)
		var said merges.PushedJSON
		ts.Check(json.Unmarshal(text, &said))
		if int(said.Applied)+len(said.Excluded) != each || len(said.Excluded) > 1 {
			ts.Fatalf("job %d is told of %d applied and %v", i, said.Applied, said.Excluded)
		}
		for _, x := range said.Excluded {
			if x.Table != "state" || x.Reason == "" {
				ts.Fatalf("job %d: excluded %+v", i, x)
			}
			reported = append(reported, fmt.Sprint(x.Transaction))
		}
	}
	cmd := exec.Command("aergo", "-C", args[1], "excluded", "--json")
	cmd.Dir, cmd.Env = ts.MkAbs("."), storyEnviron(ts)
	out, err := cmd.Output()
	ts.Check(err)
	var listed []string
	for line := range strings.Lines(string(out)) {
		var x struct {
			TX string `json:"tx"`
		}
		ts.Check(json.Unmarshal([]byte(line), &x))
		listed = append(listed, x.TX)
	}
	slices.Sort(reported)
	slices.Sort(listed)
	if !slices.Equal(reported, listed) {
		ts.Fatalf("the jobs were told that these are left out:\n%v\nthe ledger says:\n%v", reported, listed)
	}
	ts.Logf("%d of %d transactions were left out", len(reported), each*count)
}
