package tables

import (
	"strconv"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo/worktree"
)

// printTaken says what has become of a file. later are those that the command has taken after it.
func (a Commands) printTaken(done *worktree.Taken, later []worktree.Taken) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(done)
	}
	for _, n := range done.Notes {
		a.UI.Note("%s", n)
	}
	a.noteGrown(done)
	a.noteRenamed(done)
	what := rowsChanged(done.Added, done.Changed, done.Removed)
	if done.Made {
		what = "new table " + done.Table + " of " + cli.Count(done.Added, "row", "")
	}
	if done.KeyFound {
		what += "\n  its key is " + ui.Clean(done.Key[0]) + "; for another one: " + undoBefore(later) + ", then aergo add FILE --key COLUMN"
	}
	return a.UI.Printf("%s: %s\n", done.Path, what)
}

// undoBefore returns the command that takes back a new working file, and those that came after it: each is
// an operation.
func undoBefore(later []worktree.Taken) string {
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
