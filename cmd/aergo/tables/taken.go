package tables

import (
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo/shape"
	"aergo/table/hiddenkey"
	"aergo/worktree"
)

// TakenJSON is the result of aergo add for one file.
type TakenJSON struct {
	worktree.StageResult
	Counters []shape.Counter `json:"counters,omitempty"`
}

// PrintStaged prints the result of adding a file.
func (a Commands) PrintStaged(done *worktree.StageResult) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(TakenJSON{*done, shape.OfCounters(done.Counters)})
	}
	a.PrintNotes("", done.Notes, done.IsUrgent)
	a.noteColumns(done)
	what := rowsChanged(done.IsPlain, done.Added, done.Changed, done.Removed) + describeFileChanges(done.RenamedFrom, done.Order, done.Form)
	if done.Made && done.IsPlain {
		what = "new plain file with " + cli.Count(done.Added, "line", "")
	} else if done.Made {
		what = "new table " + ui.Clean(done.Table) + " with " + cli.Count(done.Added, "row", "")
	}
	if done.KeyFound {
		what += detectedKeyLine(done.Key[0], "aergo undo, then aergo add FILE")
	}
	for _, name := range done.MayCount {
		what += "\n  to sum concurrent edits of \"" + ui.Clean(name) + "\", run " +
			ui.Clean("aergo schema "+cli.ShellWord(done.Table)+" --counter "+cli.ShellWord(name))
	}
	a.UI.Printf("%s: %s\n%s", ui.Clean(done.Path), what, cli.CounterLines(done.Counters))
	return nil
}

// detectedKeyLine returns an extra output line that names the detected key column and how to choose another,
// or "" if column is empty. again is the command to repeat with --key.
func detectedKeyLine(column, again string) string {
	switch column {
	case "":
		return ""
	case hiddenkey.Column:
		return "\n  no column is a key, so the rows get hidden keys; to choose key columns, run " + again + " --key COLUMN,..."
	}
	return "\n  its key is " + ui.Clean(column) + "; to choose another, run " + again + " --key COLUMN"
}
