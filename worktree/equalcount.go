package worktree

import (
	"cmp"

	"aergo/ops/importer/change"
)

// findEqualCount looks for the one case in which a workbook from before its first version has the same rows
// as the newest: aergo has changed a single counter, and the user has changed it by as much. It returns the
// index of the first step, and the counter as a conflict, or -1.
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
