package merges

import (
	"context"
	"slices"

	"aergo/cmd/aergo/ui"
	"aergo/ops/choices"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo"
)

// printSizes says what each choice of a conflict would do, if that is more than its sides show.
func printSizes(s *ui.Streams, c *choices.Conflict) {
	if !c.IsLarge() || c.Kind == choices.InLines {
		return
	}
	for _, choice := range c.Typable() {
		s.PrintWrapped("    ", ui.Plain, choice.Option+" "+choice.Size)
	}
}

// triedMax is the number of unresolved changes up to which the report of a merge tries its choices. With
// more, people turn to aergo conflicts, which tries them too.
const triedMax = 100

// countedMax is the number of conflicts, new or old, up to which the report of a merge counts them by table
// and column. Counting reads them all, which would add half to the time of a large merge and more to a small
// one, so the report then leaves it to aergo conflicts.
const countedMax = 500

// tryChoices finds out which choices the printed report of a merge can offer. The merge is done, so an error
// is only a warning.
func (a Commands) tryChoices(ctx context.Context, r repo.API, m *repo.MergeResult) {
	if m.CellCount > 1 && max(m.CellCount, m.Open) <= countedMax && !m.DryRun && !a.UI.JSON && !a.UI.IsMuted() {
		m.Counts, _ = r.CountConflicts(ctx, repo.OpenCellsRequest{At: m.Block.String()}) // the report does without
	}
	if len(m.Cells) == 0 || m.DryRun || max(m.Open, countOpen(*m)) > triedMax || a.UI.JSON || a.UI.IsMuted() {
		return
	}
	req := repo.OpenCellsRequest{At: m.Block.String(), Rows: new(exchange.RowList), TriesChoices: true}
	for _, c := range m.Cells {
		req.Rows.Keys = append(req.Rows.Keys, exchange.RowKey{Table: c.Table, Key: c.Key})
	}
	err := r.OpenCells(ctx, req, func(tried repo.OpenCell) error {
		if at := slices.IndexFunc(m.Cells, func(c repo.OpenCell) bool { return cellID(c) == cellID(tried) }); at >= 0 {
			m.Cells[at] = tried
		}
		return nil
	})
	if err != nil && !plumbing.IsLacking(err) {
		a.UI.Warn("cannot tell which choices would succeed: %v", err)
	}
	for i, c := range m.Cells {
		m.Cells[i] = withLocalLines(ctx, r, c)
	}
}
