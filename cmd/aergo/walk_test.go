//go:build unix

package main

import (
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/creack/pty"

	"aergo/internal/test/must"
)

// onTerminal runs aergo in a process on a pseudo-terminal that answers no query. Once the screen shows the
// text cue, it types keys. It returns all output, and the exit code.
func (d *runner) onTerminal(size pty.Winsize, cue, keys string, args ...string) (output string, code int) {
	d.t.Helper()
	return d.onTerminalAfter(size, cue, func() string { return keys }, args...)
}

// onTerminalAfter is like onTerminal, but calls keys once the cue is shown.
func (d *runner) onTerminalAfter(size pty.Winsize, cue string, keys func() string, args ...string) (output string, code int) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "aergo", args...)
	cmd.Dir = d.folder
	cmd.Env = append(os.Environ(), "TERM=xterm", "PAGER=", "AERGO_IDENTITY=ada", "AERGO_HOME="+filepath.Join(d.folder, "home"))
	terminal, err := pty.StartWithSize(cmd, &size)
	must.Do(d.t, err)
	defer terminal.Close()

	var screen bytes.Buffer
	for err == nil && !strings.Contains(ansi.Strip(screen.String()), cue) {
		_, err = io.CopyN(&screen, terminal, 1)
	}
	if err != nil {
		d.t.Fatalf("%q was never shown: %v\n%q", cue, err, screen.String())
	}
	_, err = terminal.WriteString(keys())
	must.Do(d.t, err)
	_, _ = io.Copy(&screen, terminal) // fails when the process closes its side
	_ = cmd.Wait()
	return screen.String(), cmd.ProcessState.ExitCode()
}

// newRunnerWithConflicts returns a repository with these conflicts, in the order in which they are listed: a
// transaction that waits for a/1, a row that this branch has deleted and that has a conflicting cell, and
// three cells, the first with three values.
func newRunnerWithConflicts(t *testing.T) *runner {
	d := newRunner(t)
	const transfer = `{"tx":[{"op":"put","table":"a","key":"1","fields":{"n":5}},{"op":"put","table":"a","key":"2","fields":{"n":5}}]}`
	must.Do(t, os.WriteFile(filepath.Join(d.folder, "transfer"), []byte(transfer), 0o644))
	for line := range strings.SplitSeq(`init; put a 1 n=10; put a 2 n=0; put t gone n=1; put t x n=1; put t y n=1; put t z n=1; commit -m base;
		branch deletes; branch third; checkout -b side; apply transfer; put t gone n=2; put t x n=2; put t y n=2; put t z n=2; commit -m side;
		checkout third; put t x n=4; put t gone n=4; commit -m third; checkout deletes; del t gone; commit -m deletes;
		checkout master; put a 1 n=7; put t x n=3; put t y n=3; put t z n=3; commit -m master; merge deletes; merge side; merge third`, ";") {
		d.must(strings.Fields(line)...)
	}
	return d
}

func (d *runner) wantValues(want map[string]string) {
	d.t.Helper()
	for row, n := range want {
		if got := strings.TrimSpace(d.must(append(strings.Fields("get "+row), "n")...)); got != n {
			d.t.Errorf("%s has %s, want %s", row, got, n)
		}
	}
}

func wantShown(t *testing.T, output string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(ansi.Strip(output), text) {
			t.Errorf("%q is not in the output:\n%s", text, ansi.Strip(output))
		}
	}
}

func TestResolveWalksThroughTheConflicts(t *testing.T) {
	t.Parallel()
	d := newRunnerWithConflicts(t)
	before := d.must("conflicts")

	// The keys apply the waiting transaction, keep the row deleted (which also resolves its cell), choose the
	// last value for x with the arrow keys, type a new value for y, and skip z.
	const up = "\x1b[A"
	output, code := d.onTerminal(pty.Winsize{Cols: 100, Rows: 30}, "q: quit", "tk"+up+up+"\re19\x7f8\rs", "resolve")
	if code != 0 {
		t.Fatalf("exit code %d:\n%s", code, output)
	}
	wantShown(t, output, "Conflict 1 of 6", "put a/1 n=5; put a/2 n=5", "Resolved t/gone on master", "Discarded:", "t/y n: 3", "t/y n: 2",
		"1 change has unresolved conflicts; run aergo conflicts")
	last := strings.Fields(before[strings.LastIndex(before[:strings.Index(before, "t/y n")], "other"):])[1]
	d.wantValues(map[string]string{"a 1": "5", "a 2": "5", "t x": last, "t y": "18", "t z": "3"})
	if left := d.must("conflicts"); !strings.HasPrefix(left, "t/z n\n") || strings.Count(left, "local") != 1 {
		t.Errorf("left open:\n%s", left)
	}
	d.must("verify")

	d.must("undo")
	if after := d.must("conflicts"); after != before {
		t.Errorf("after undo:\n%s\nwant\n%s", after, before)
	}
}

func TestAnInterruptedWalkKeepsItsDecisions(t *testing.T) {
	t.Parallel()
	d := newRunnerWithConflicts(t)
	// The terminal reports no size. Keeping the row leaves its cell in conflict, which is the next question.
	output, code := d.onTerminal(pty.Winsize{}, "q: quit", "kte7\r\x03", "resolve")
	if code != 130 {
		t.Errorf("exit code %d:\n%s", code, output)
	}
	wantShown(t, output, "Discarded:", "Resolved t/gone n on master")
	d.wantValues(map[string]string{"a 1": "7", "a 2": "0", "t gone": "7"})
}

func TestTheWalkTakesNoValueThatItHasNotShown(t *testing.T) {
	t.Parallel()
	d := newRunner(t)
	run := func(lines string) {
		for line := range strings.SplitSeq(lines, ";") {
			d.must(strings.Fields(line)...)
		}
	}
	run(`init; put t a n=0; commit -m base; checkout -b side; put t a n=2; commit -m side;
		checkout master; put t a n=1; commit -m master; merge side`)

	output, _ := d.onTerminalAfter(pty.Winsize{Cols: 100, Rows: 30}, "q: quit", func() string {
		run("checkout side; put t a n=99; commit -m later; checkout master; merge side")
		return "tq"
	}, "resolve")
	wantShown(t, output, "an answer was not applied, since t/a n had changed meanwhile", "1 change has unresolved conflicts")
	d.wantValues(map[string]string{"t a": "1"})
}

func TestTheWalkDecidesRowsApartFromTheirCells(t *testing.T) {
	t.Parallel()
	d := newRunner(t)
	for line := range strings.SplitSeq(`init; put t 1 n=1; commit -m base; branch deletes; checkout -b side; put t 1 n=2; put u 7 n=2;
		commit -m side; checkout deletes; del t 1; commit -m deletes; checkout master; put t 1 n=3; put u 7 n=3; commit -m master;
		merge side; merge deletes`, ";") {
		d.must(strings.Fields(line)...)
	}

	// Keeping the edited row leaves its cell to the next question. The two new rows are both kept.
	output, code := d.onTerminal(pty.Winsize{Cols: 100, Rows: 30}, "q: quit", "ktb", "resolve")
	if code != 0 {
		t.Fatalf("exit code %d:\n%s", code, output)
	}
	wantShown(t, output, "Conflict 1 of 3", "no conflicts")
	d.wantValues(map[string]string{"t 1": "2"})
	if rows := d.must("export", "u"); !strings.Contains(rows, "2") || !strings.Contains(rows, "3") {
		t.Errorf("the new rows are:\n%s", rows)
	}
}

func TestTheWalkPutsSchemaConflictsIntoWords(t *testing.T) {
	t.Parallel()
	d := newRunner(t)
	for line := range strings.SplitSeq(`init; schema t id=text qty=integer --key id; put t a qty=1; commit -m base; checkout -b side;
		schema t --rename qty=amount; commit -m side; checkout master; schema t --rename qty=count; commit -m master; merge side`, ";") {
		d.must(strings.Fields(line)...)
	}

	output, code := d.onTerminal(pty.Winsize{Cols: 100, Rows: 30}, "q: quit", "t", "resolve")
	if code != 0 {
		t.Fatalf("exit code %d:\n%s", code, output)
	}
	wantShown(t, output, "renamed qty to count", "no conflicts")
	if got := d.must("get", "t", "a", "amount"); got != "1\n" {
		t.Errorf("the column that was chosen holds %q", got)
	}
}

func TestOtherCommandsLeaveTheTerminalAlone(t *testing.T) {
	t.Parallel()
	d := newRunner(t)
	d.must("init")
	for args, cue := range map[string]string{"status": "master", "resolve": "no conflicts"} {
		output, code := d.onTerminal(pty.Winsize{Cols: 100, Rows: 30}, cue, "", args)
		if code != 0 || strings.Contains(output, "\x1b]") || strings.Contains(output, "\x1b[?") || strings.Contains(output, "\x1b[6n") {
			t.Errorf("%s: exit code %d, output %q", args, code, output)
		}
	}
}
