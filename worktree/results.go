package worktree

import (
	"bytes"
	"context"
	"maps"

	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// hasNewResults reports whether a workbook with formulas has been saved since aergo stored its copy. Even if
// no cell has changed, the save may confirm formula results that were marked as stale.
func (e *edits) hasNewResults() bool {
	return len(e.Calculations) > 0 && !bytes.Equal(e.File.Data, e.Copy.Data)
}

// planResults plans how the values that a workbook's formulas have calculated change its table, in addition
// to the user's edits.
func (fp *formPlanner) planResults(ctx context.Context, p *plan, e *edits, edits change.List) (importer.ResultPlan, error) {
	if !e.File.IsWorkbook() {
		return importer.ResultPlan{}, nil
	}
	age, err := fp.formAge(ctx, p.Path, p.state, e)
	if err != nil {
		return importer.ResultPlan{}, err
	}
	return e.PlanResults(ctx, edits, age)
}

// formAge returns how a working file's form compares with the form that the repository stores for all clones:
// it is current, it is behind, or the user has saved the file with an older form again. An unresolved
// conflict about the form counts as being behind.
func (fp *formPlanner) formAge(ctx context.Context, name string, w *record.File, e *edits) (importer.FormAge, error) {
	if filename.IsOtherTable(name) {
		main, err := fp.comparer.edits(ctx, filename.Path(name))
		if err != nil {
			return importer.FormBehind, err
		}
		return fp.formAge(ctx, filename.Path(name), fp.record.Files[filename.Path(name)], main)
	}
	if e.hasOldForm {
		return importer.FormReverted, nil
	}
	if fp.record.SharesOnlyRows(name) {
		return importer.FormCurrent, nil
	}
	shared, err := fp.tracking.Details(ctx, name)
	if err != nil || fp.tracking.HasNewerForm(name, w) || !maps.Equal(shared, w.Form.Details) {
		return importer.FormBehind, err
	}

	age := importer.FormCurrent
	err = fp.api.OpenCells(ctx, repo.OpenCellsRequest{Table: repo.TrackedFilesTable}, func(c repo.OpenCell) error {
		if len(c.Key) == 1 && c.Key[0].String() == name {
			age = importer.FormBehind
		}
		return nil
	})
	return age, plumbing.Ignore(err, repo.ErrNoTable) // the table is not committed yet
}

// recordFirstResults records the results of formulas after the import of a new workbook. After a crash
// between the two steps, the results are ordinary values until the workbook is saved again.
func (fp *formPlanner) recordFirstResults(ctx context.Context, p *plan) error {
	if !p.NewlyTracked || !formats.HasForm(filename.Format(p.Path)) {
		return nil
	}
	e := &edits{}
	if err := fp.comparer.readCopy(ctx, p.state, e); err != nil {
		return err
	}
	e.File = e.Copy
	results, err := e.PlanResults(ctx, nil, importer.FormCurrent)
	if err != nil || len(results.Record) == 0 {
		return err
	}
	p.Transactions += uint64(len(results.Record))
	_, err = fp.api.Apply(ctx, record.AddOperation, results.Record)
	return err
}
