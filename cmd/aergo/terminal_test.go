package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"

	"aergo/cmd/aergo/ui"
)

// TestOutputFitsATerminal checks that output with long values and wide characters fits 80 columns, has
// colours, and lists fields in the order of the table's columns.
func TestOutputFitsATerminal(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a long 説明 ", 12)
	d := newRunner(t)
	d.must("init")
	d.must("schema", "stock", "id=text", "name=text", "price=integer", "about=text", "--key", "id")
	d.must("put", "stock", "pen", "name=Blue pen", "price=12", "about=short")
	d.must("commit", "-m", long)
	d.must("checkout", "-b", "side")
	d.must("put", "stock", "pen", "price=13", "about="+long+"theirs")
	d.must("commit", "-m", long)
	d.must("checkout", "master")
	d.must("put", "stock", "pen", "price=14", "about="+long+"ours")
	d.must("commit", "-m", long)
	d.must("merge", "side")
	d.must("put", "stock", "ink", "price=1")

	d.streams = ui.Streams{IsTerminal: true, Color: true, Width: 80}
	for command, want := range map[string]string{
		"status":                `Uncommitted changes.*\n  stock: 1 row added\n1 change has unresolved conflicts`,
		"diff HEAD~2 HEAD":      `~ stock/pen \(Blue pen\)\n    price  12 → 14\n    about  - short\n +\+ a long (?s:.*)ours\n`,
		"log":                   `COMMIT +DATE +AUTHOR +MESSAGE\n[0-9a-f]{8}  2026-01-02 03:04  ada `,
		"log --graph --oneline": `\* [0-9a-f]{8} \(HEAD -> master\) Merge side into master`,
		"log -p":                `price  12 → 14`,
		"conflicts":             `stock/pen \(Blue pen\) price\n(?s:.*)\(Blue pen\) about\n  local .*\n.*説明 ours\n  other .*\n.*説明 theirs\n`,
	} {
		out := d.must(strings.Fields(command)...)
		plain := ansi.Strip(out)
		if plain == out || !regexp.MustCompile(want).MatchString(plain) {
			t.Errorf("%s has no colours, or does not match %s:\n%s", command, want, out)
		}
		for line := range strings.SplitSeq(plain, "\n") {
			if ansi.StringWidth(line) > 80 {
				t.Errorf("%s: long line %q", command, line)
			}
		}
	}
}

// TestSlowCommandsShowTheTimeLeft runs commands on a clock that makes every step slow.
func TestSlowCommandsShowTheTimeLeft(t *testing.T) {
	t.Parallel()
	rows := []byte("id,n\n")
	for id := range 5000 {
		rows = fmt.Appendf(rows, "%d,1\n", id)
	}
	d := newRunner(t)
	d.must("init")
	d.streams.In = strings.NewReader(string(rows))
	d.must("import", "-", "--table", "t", "--key", "id")

	d.must("commit", "-m", "Rows")

	now := time.Unix(0, 0)
	d.streams = ui.Streams{ErrIsTerminal: true, Width: 80, Now: func() time.Time {
		now = now.Add(time.Second)
		return now
	}}
	for _, step := range []struct {
		phase string
		args  []string
	}{
		{"exporting", []string{"export", "t", "-o", "t.csv"}},
		{"updating", []string{"sql", "UPDATE t SET n = 2"}},
		{"verifying", []string{"verify"}},
		{"packing", []string{"gc"}},
		{"checking", []string{"backup", "all.backup"}},
	} {
		d.must(step.args...)
		if !regexp.MustCompile(step.phase + `  [━─]+  \d+%  \w+s left`).MatchString(d.err.String()) {
			t.Errorf("%s shows %q", step.args[0], d.err.String())
		}
	}
}
