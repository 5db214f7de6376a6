package worktree

import (
	"cmp"

	"aergo/ops/importer/change"
)

// findEqualCount detects the only case in which a workbook that was opened before aergo first stamped it with
// a version is saved with the same rows as the newest version: aergo has changed a single counter, and the
// user has changed that counter by the same amount. It returns the index of the step that added the first
// stamp, and the counter as a conflict. Otherwise it returns -1.
func (e *edits) findEqualCount(steps []step, saved change.List) (int, change.Cells) {
	first := e.firstVersionStep(steps)
	if first < 0 || steps[first].IsBlind {
		return -1, nil
	}
	var written change.List
	isIncoming := false
	for _, s := range steps[:first+1] {
		written, isIncoming = s.Changes.Then(written), isIncoming || !s.Local
	}
	written = e.WithoutResults(e.File.Within(written))
	f := onlyCell(written)
	if f == nil || !change.CountersOf(e.Table.Schema).Columns[f.Name] || !isIncoming {
		return -1, nil
	}
	if row := saved.ByKey()[string(written[0].Tuple)]; row != nil && (row.Removed || change.FieldIn(row, f.Name) != nil) {
		return -1, nil
	}
	c := change.CellOf(written[0].Tuple, f.Name, f.After, f.After)
	c.From = cmp.Or(change.PlainText(f.Before), "0")
	return first, change.Cells{c}
}
