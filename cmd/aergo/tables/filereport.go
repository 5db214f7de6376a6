package tables

import (
	"context"
	"slices"

	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/worktree"
)

// FileReport is the state of the working files.
type FileReport struct {
	Edited  []worktree.FileStatus
	Behind  []worktree.StaleFile
	Damaged []worktree.DamagedFile
	// InTheWay lists files that aergo neither reads nor updates, although they have the path of a tracked
	// working file, because aergo has not written them.
	InTheWay []worktree.UnwrittenFile
}

// ReportFiles reads the working files. After an error the report has the parts that were found before it.
func (a Commands) ReportFiles(ctx context.Context, r repo.API) (report FileReport, err error) {
	err = a.withFiles(r, func(t *worktree.Tree) error {
		if report.Edited, err = t.Status(ctx); err != nil {
			return err
		}
		report.Edited = worktree.WithoutRepeatedFiles(report.Edited)
		report.Damaged = t.DamagedFiles()
		if report.Behind, err = t.StaleFiles(ctx); err != nil {
			return err
		}
		unwritten, err := t.Unwritten(ctx)
		report.InTheWay = slices.DeleteFunc(unwritten, func(f worktree.UnwrittenFile) bool { return !f.IsInTheWay })
		return err
	})
	return report, err
}

// PrintFormulaConflicts lists the workbooks whose formulas did not merge, and returns their number.
func (a Commands) PrintFormulaConflicts(r repo.API) (n int, err error) {
	err = a.withFiles(r, func(t *worktree.Tree) error {
		for _, c := range t.FormulaConflicts() {
			a.UI.PrintWrapped("", ui.Bold, ui.Clean(c.Path+": "+c.String()))
			n++
		}
		return nil
	})
	return n, err
}

// PrintInTheWay lists the files that keep aergo from writing working files of the same names.
func (a Commands) PrintInTheWay(files []worktree.UnwrittenFile) {
	for _, f := range files {
		a.UI.Advise(ui.Yellow, ui.Clean(f.Path+" is not in use, because it was not written from table "+f.Table), InTheWayAdvice(f.Path))
	}
}
