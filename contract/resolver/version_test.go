package resolver

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

const answersFile = "testdata/answers.txt"

var answer = flag.Bool("answer", false, "answer the rules in "+answersFile+" that have no answer yet")

// The answers and step counts of rules must stay as they have been since aergo 0.1. Both are recorded in
// blocks that every clone executes again, and both depend on SQLite. If this test fails with another version
// of go-sqlite3, that version cannot validate old blocks: see docs/dependencies.md.
func TestAnswersAndStepsMatchFirstRelease(t *testing.T) {
	text, err := os.ReadFile(answersFile)
	must.Do(t, err)
	c := cell(t, `{"v":10,"u":1,"tags":["a","x"]}`, `{"v":12,"u":5,"tags":["x","c","a"]}`, `{"v":"15","u":9,"tags":["b","x"]}`)
	var out strings.Builder
	for line := range strings.Lines(string(text)) {
		rule, want, answered := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		got := answerTo(t, rule, c)
		switch {
		case !answered && *answer:
			want = got
		case got != want:
			t.Errorf("%s\n got %s\nwant %s", rule, got, want)
		}
		out.WriteString(rule + "\t" + want + "\n")
	}
	if *answer {
		must.Do(t, os.WriteFile(answersFile, []byte(out.String()), 0o644))
	}
}

// answerTo returns a rule's answer to c with its step count. It omits error messages, because their wording
// may change.
func answerTo(t *testing.T, rule string, c *Case) string {
	t.Helper()
	r, err := Compile([]byte("on *: " + rule + ";"))
	if err != nil {
		return "is no rule"
	}
	s := r.NewSession()
	defer s.Close()
	a, err := s.Resolve(t.Context(), c)
	var e *Error
	if errors.As(err, &e) {
		return fmt.Sprintf("no answer after %d", e.Steps)
	}
	return formatWithSteps(a, err)
}
