package tables

import (
	"context"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/worktree"
	"aergo/worktree/book"
	"aergo/worktree/gitfiles"
)

// FileReport is the state of the working files.
type FileReport struct {
	Edited  []worktree.FileStatus
	Behind  []worktree.StaleFile
	Damaged []worktree.DamagedFile
	// InTheWay lists files that aergo neither reads nor updates, although they have the path of a tracked
	// working file, because aergo has not written them.
	InTheWay []worktree.UnwrittenFile
	Formulas []book.FormulaConflict
	InGit    []gitfiles.File
}

// ReportFiles reads the working files. After an error the report has the parts that were found before it.
func (a Commands) ReportFiles(ctx context.Context, r repo.API) (report FileReport, err error) {
	err = a.withFiles(r, func(t *worktree.Tree) error {
		if report.Edited, err = t.Status(ctx); err != nil {
			return err
		}
		report.Edited = worktree.WithoutRepeatedFiles(report.Edited)
		report.Damaged, report.Formulas = t.DamagedFiles(), t.FormulaConflicts()
		if report.Behind, err = t.StaleFiles(ctx); err != nil {
			return err
		}
		if report.InGit, err = t.Git().List(ctx); err != nil {
			return err
		}
		unwritten, err := t.Unwritten(ctx)
		report.InTheWay = slices.DeleteFunc(unwritten, func(f worktree.UnwrittenFile) bool { return !f.IsInTheWay })
		return err
	})
	return report, err
}

// PrintNotes prints the notes about a file. Urgent notes become warnings if --quiet would hide them.
func (a Commands) PrintNotes(prefix string, notes []string, isUrgent bool) {
	show := a.UI.Note
	if isUrgent && a.UI.Quiet {
		show = a.UI.Warn
	}
	for _, n := range notes {
		show("%s%s", prefix, n)
	}
}

// FormulaConflicts returns the workbooks whose formulas did not merge.
func (a Commands) FormulaConflicts(r repo.API) ([]book.FormulaConflict, error) {
	return fromFiles(a, r, func(t *worktree.Tree) ([]book.FormulaConflict, error) { return t.FormulaConflicts(), nil })
}

// PrintInTheWay lists the files that keep aergo from writing working files of the same names.
func (a Commands) PrintInTheWay(files []worktree.UnwrittenFile) {
	for _, f := range files {
		a.UI.Advise(ui.Yellow, ui.Clean(f.Path+" is not in use, because it was not written from table "+f.Table), InTheWayAdvice(f.Path))
	}
}

// PrintInGit names the files that aergo leaves to git.
func (a Commands) PrintInGit(files []gitfiles.File) {
	if len(files) > 0 {
		a.UI.Advise(ui.Plain, "Followed through git, so aergo never reads or writes: "+nameGitFiles(files), InGitAdvice)
	}
}

// InGitAdvice says how the edits of a file that aergo leaves to git reach its table.
const InGitAdvice = "to bring in edits of git's files, run git commit, and then aergo import-git ."

func nameGitFiles(files []gitfiles.File) string {
	const most = 3
	names := lists.Map(files[:min(len(files), most)], func(f gitfiles.File) string { return ui.Clean(f.Path) })
	if len(files) > most {
		return strings.Join(names, ", ") + " and " + cli.Count(len(files)-most, "more file", "")
	}
	return strings.Join(names, ", ")
}
