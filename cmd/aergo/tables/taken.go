package tables

import (
	"strconv"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format/keyless"
	"aergo/repo/shape"
	"aergo/worktree"
)

// TakenJSON is what has become of a file.
type TakenJSON struct {
	worktree.StageResult
	Counters []shape.Counter `json:"counters,omitempty"`
}

// printTaken says what has become of a file. later are those that the command has taken after it.
func (a Commands) printTaken(done *worktree.StageResult, later []worktree.StageResult) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(TakenJSON{*done, shape.OfCounters(done.Counters)})
	}
	for _, n := range done.Notes {
		a.UI.Note("%s", n)
	}
	a.noteColumns(done)
	what := rowsChanged(done.Added, done.Changed, done.Removed) + describeFileChanges(done.RenamedFrom, done.Order, done.Form)
	if done.Made {
		what = "new table " + done.Table + " with " + cli.Count(done.Added, "row", "")
	}
	if done.KeyFound {
		what += detectedKeyLine(done.Key[0], undoCommand(later)+", then aergo add FILE")
	}
	for _, name := range done.MayCount {
		what += "\n  to sum concurrent edits of \"" + ui.Clean(name) + "\", run " +
			ui.Clean("aergo schema "+cli.ShellWord(done.Table)+" --counter "+cli.ShellWord(name))
	}
	a.UI.Printf("%s: %s\n%s", done.Path, what, cli.CounterLines(done.Counters))
	return nil
}

// detectedKeyLine returns a further line that names the key which was found, if one was, and the command that
// takes another.
func detectedKeyLine(column, again string) string {
	switch column {
	case "":
		return ""
	case keyless.Column:
		return "\n  no column is unique, so the rows get hidden keys; to choose key columns, run " + again + " --key COLUMN,..."
	}
	return "\n  its key is " + ui.Clean(column) + "; to choose another, run " + again + " --key COLUMN"
}

// undoCommand returns the command that takes back a new working file, and those that came after it: each is
// an operation.
func undoCommand(later []worktree.StageResult) string {
	n := 1
	for i := range later {
		if later[i].Tied && later[i].Transactions > 0 {
			n++
		}
	}
	if n == 1 {
		return "aergo undo"
	}
	return "aergo undo " + strconv.Itoa(n)
}
