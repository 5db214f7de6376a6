package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

func TestCompareFindsOnlyBreaks(t *testing.T) {
	const one, other = `"11aa22bb"`, `"33cc44dd"`
	for _, c := range []struct {
		name          string
		before, after answer
		want          string
	}{
		{"exit code", answer{}, answer{Exit: 9}, "exit"},
		{"no answer", answer{}, answer{Line: 1}, "missing"},
		{"new field", answer{Stdout: `{"a":1}`}, answer{Stdout: `{"a":1,"b":2}`}, ""},
		{"lost field", answer{Stdout: `{"a":{"b":1}}`}, answer{Stdout: `{"a":{}}`}, ".a.b"},
		{"value", answer{Stdout: `{"a":[{"b":1}]}`}, answer{Stdout: `{"a":[{"b":2}]}`}, ".a.b"},
		{"type", answer{Stdout: `{"a":1}`}, answer{Stdout: `{"a":"1"}`}, ".a"},
		{"length", answer{Stdout: `{"a":[1]}`}, answer{Stdout: `{"a":[1,2]}`}, ".a"},
		{"text for JSON", answer{Stdout: `{"a":1}`}, answer{Stdout: "done"}, "output"},
		{"text", answer{Stdout: "done"}, answer{Stdout: "Done"}, ""},
		{"error code", answer{Stderr: `{"error":{"code":"a"}}`}, answer{Stderr: `{"error":{"code":"b"}}`}, ".error.code"},
		{"error message", answer{Stderr: `{"error":{"message":"a"}}`}, answer{Stderr: `{"error":{"message":"b"}}`}, ""},
		{"commit message", answer{Stdout: `{"message":"a"}`}, answer{Stdout: `{"message":"b"}`}, ".message"},
		{"hash and size", answer{Stdout: `{"h":` + one + `,"bytes":1}`}, answer{Stdout: `{"h":` + other + `,"bytes":2}`}, ""},
		{"order", answer{Stdout: `{"a":[1,2]}`}, answer{Stdout: `{"a":[2,1]}`}, ".a"},
		{"order by hash", answer{Stdout: `[1,2,` + one + `]`}, answer{Stdout: `[2,1,` + other + `]`}, ""},
		{"no permutation", answer{Stdout: `{"a":[1,1,` + one + `]}`}, answer{Stdout: `{"a":[1,2,` + other + `]}`}, ".a"},
		{"race", answer{Stdout: `{"a":1,"b":[1],"c":1}`, IsRacy: true}, answer{Stdout: `{"a":2,"b":[]}`}, ""},
		{"required in a race", answer{Stdout: `{"a":0}`, IsRacy: true}, answer{Stdout: `{}`}, ".a"},
		{"type in a race", answer{Stdout: `{"a":1}`, IsRacy: true}, answer{Stdout: `{"a":"1"}`}, ".a"},
	} {
		var subjects []string
		for _, d := range compareStory("story", []answer{c.before}, []answer{c.after}) {
			subjects = append(subjects, d.subject)
		}
		if got := strings.Join(subjects, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestCheckWantsExactlyTheAcceptedDifferences(t *testing.T) {
	record := func(exit int) string {
		folder := t.TempDir()
		line, err := json.Marshal(answer{Line: 3, Args: []string{"-C", "r", "merge", "x"}, Exit: exit})
		must.Do(t, err)
		must.Do(t, os.WriteFile(filepath.Join(folder, "story.jsonl"), line, 0o644))
		return folder
	}
	before, after, file := record(0), record(9), filepath.Join(t.TempDir(), "accepted")

	for accepted, want := range map[string]string{
		"# Why.\n0.6 story merge exit\n": "",
		"# Why.\n0.6 sto* * *\n":         "",
		"":                               "story merge exit: line 3",
		"# Why.\n0.5 story merge exit\n": "story merge exit: line 3",
		"# Why.\n0.6 story merge exit\n0.6 gone * exit\n": "accepted:3: this difference no longer occurs",
		"# Why.\n\n0.6 story merge exit\n":                "gives no reason",
		"# Why.\n0.6 story\n":                             "want VERSION",
	} {
		must.Do(t, os.WriteFile(file, []byte(accepted), 0o644))
		faults, _, err := check("0.6", "*", before, after, file)
		if err != nil {
			faults = append(faults, err.Error())
		}
		isWanted := func(fault string) bool { return strings.Contains(fault, want) }
		if want == "" && faults != nil || want != "" && (len(faults) != 1 || !slices.ContainsFunc(faults, isWanted)) {
			t.Errorf("%q: got %q, want %q", accepted, faults, want)
		}
	}
}

func TestListOfDifferencesIsWellFormed(t *testing.T) {
	text, err := os.ReadFile("../../testdata/differences.txt")
	must.Do(t, err)
	_, err = parseAccepted(string(text), "")
	must.Do(t, err)
}
