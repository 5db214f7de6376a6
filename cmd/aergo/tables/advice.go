package tables

import (
	"errors"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/ops/importer/copies"
	"aergo/worktree"
	"aergo/worktree/owner"
)

// explainFile adds a hint to an error about a working file.
func explainFile(err error) error {
	if advice := fileAdvice(err); advice != "" {
		return cli.WithHint(advice, err)
	}
	unread, isUnread := errors.AsType[*worktree.ReadError](err)
	if isUnread && !unread.IsNewTable && errors.Is(err, format.ErrDuplicate) { // add --key is for new tables
		newKey := "aergo schema " + ui.Clean(cli.ShellWord(unread.Table)) + " --key COLUMN,..."
		return cli.WithDefaultHint("remove the duplicate rows, or choose other key columns with "+newKey, err)
	}
	return explainRead(err)
}

// referToAdd gives a hint to an error about a working file that a command such as commit or sync cannot read.
// The usual hint of such an error names options for reading a file, which these commands lack.
func referToAdd(err error) error {
	unread, ok := errors.AsType[*worktree.ReadError](err)
	if !ok {
		return err
	}

	add := "aergo add " + ui.Clean(cli.ShellWord(unread.Path))
	for _, remedy := range []struct {
		cause  error
		advice string
	}{
		{format.ErrEncoding, "save the file as UTF-8, or name its encoding, as in " + add + " --encoding windows-1252"},
		{format.ErrHeader, "put the key column back; if the names have moved or the separator has changed, run " + add +
			" with --header-row N or --delimiter CHARACTER"},
		{format.ErrLayout, "correct the line; if the table ends above it, run " + add + " --last-row N"},
		{format.ErrSheet, "choose the sheet or table with " + add + " --sheet NAME"},
		{format.ErrDecimal, "give the decimal separator: run " + add + " with --decimal . or --decimal ,"},
		{format.ErrMarks, "use one decimal separator throughout, or run " + add + " with --decimal . or --decimal ,"},
		{format.ErrDateOrder, "run " + add + " with --dates dmy if the day comes first, or --dates mdy if the month does"},
	} {
		if errors.Is(err, remedy.cause) {
			return cli.WithDefaultHint(remedy.advice, err)
		}
	}
	return err
}

// fileAdvice returns a hint for an error that keeps aergo from using a working file: this clone may not use
// the file, it is absent, or it has edits to a dropped table or column. It returns "" for other errors.
func fileAdvice(err error) string {
	if question, ok := errors.AsType[*copies.Question](err); ok && question.Base == "" {
		return questionAdvice(question)
	}
	if lines, ok := errors.AsType[*worktree.LineConflictError](err); ok {
		file := ui.Clean(cli.ShellWord(lines.Path))
		if lines.IsMarked {
			return "edit these places, and run aergo add " + file
		}
		return "aergo add " + file + " marks them in a text; with --as-is your version wins, and with aergo restore " + file + " the other"
	}
	if absent, ok := errors.AsType[*owner.AbsentError](err); ok {
		return absentAdvice(absent.Path)
	}
	if refusal, ok := errors.AsType[*owner.Error](err); ok {
		return ownerAdvice(refusal)
	}
	if conflict, ok := errors.AsType[*worktree.DroppedError](err); ok {
		return dropAdvice(conflict)
	}
	return ""
}

func ownerAdvice(refusal *owner.Error) string {
	file := ui.Clean(cli.ShellWord(refusal.Path))
	switch {
	case refusal.Problem == owner.LeftToGit:
		return "run git commit, and then aergo import-git . here; or to stop following it, run aergo add --take-over " + file
	case refusal.IsNew:
		return "to use it in this clone only, run aergo add --take-over " + file
	case refusal.Problem == owner.Unconfirmed:
		return "if another clone uses the file, run aergo sync there; otherwise run aergo add " + file
	case refusal.Problem == owner.UnknownBase:
		return "push from the clone that used it, pull here and try again; " +
			"or give the table the file's values: aergo add --take-over --as-is " + file
	default:
		return takeOverAdvice(refusal.Path)
	}
}

func takeOverAdvice(path string) string {
	file := ui.Clean(cli.ShellWord(path))
	return "to use it in this clone, run aergo add --take-over " + file + "; to stop using it here, run aergo add --untrack " + file
}

func dropAdvice(conflict *worktree.DroppedError) string {
	file := ui.Clean(cli.ShellWord(conflict.Path))
	if len(conflict.Columns) == 0 {
		return "to create the table again from the file: aergo add " + file + "; to accept the drop, delete or move the file"
	}
	return "to undo the drop and keep the edits: aergo add " + file + "; to accept it, delete the column in the file"
}

// InTheWayAdvice returns the hint for a file that keeps aergo from writing the working file of the same name.
func InTheWayAdvice(path string) string {
	file := ui.Clean(cli.ShellWord(path))
	return "to give the table the file's rows, run aergo add --as-is " + file +
		"; to get the table's rows, move the file away and run aergo restore " + file
}

// absentAdvice returns the hint for a missing file outside the clone's folder.
func absentAdvice(path string) string {
	return "if it is gone for good, run aergo add --untrack " + ui.Clean(cli.ShellWord(path))
}
