package hold

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/migration"
)

// A computed UPDATE (migration.Update) that is run row by row is a transaction for each, which merges by
// itself. But if the statement has missed a row, they all wait under that row, with the later definitions of
// their table. They are then one group, and so one question.

func beginsUpdate(c *change) bool {
	_, has := object.FindExtension(c.Body.Extensions, object.ExtensionUpdates)
	return has
}

// noteUpdate makes m the leader for its cell, if it begins a computed UPDATE.
func (g *graph) noteUpdate(m *member) {
	if !beginsUpdate(m.change) {
		return
	}
	if at := g.findWaitingCell(m.change); at.row != "" && g.updates[at] == nil {
		g.updates[at] = m
	}
}

// findUpdateLink returns the link to a computed UPDATE that c waits with, if any.
func (g *graph) findUpdateLink(c *change) link {
	if len(g.updates) == 0 || migration.ReadRecord(c.Body.Extensions).HasDataStep() {
		return link{}
	}
	at := g.findWaitingCell(c)
	if m := g.updates[at]; m != nil && g.past.Saw(c.Tx, m.Tx) {
		return link{on: m, kind: followsMigration, row: at.row}
	}
	return link{}
}

func (g *graph) findWaitingCell(c *change) cell {
	s := g.Status(c.Tx)
	return cell{s.Row, s.Field}
}

// FindUpdatedTables returns the tables of the computed UPDATE statements that the block in has, and notIn
// lacks. It keeps no transaction in memory.
func FindUpdatedTables(ctx context.Context, l *branch.Ledger, past *cellwise.Outcome, in, notIn cellmerge.Block) (map[string]bool, error) {
	runs := map[object.Hash][]object.Run{}
	err := branch.EachMissing(ctx, l.Verdicts(past.Header(notIn)), l.Verdicts(past.Header(in)), func(e branch.BatchVerdicts) error {
		runs[e.Batch] = slices.Clone(e.Runs)
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, tx := range past.LackedBy(notIn, in) {
		runs[tx.Batch] = append(runs[tx.Batch], object.Run{First: tx.Index, Count: 1})
	}

	tables, chunks := map[string]bool{}, branch.ChunkReader{Chain: l.Chain}
	note := func(t branch.StoredTx) error {
		for _, u := range migration.ReadUpdates(t.Tx.Extensions) {
			tables[u.Table] = true
		}
		return nil
	}
	for _, id := range slices.SortedFunc(maps.Keys(runs), object.Hash.Compare) {
		if err := chunks.Each(ctx, id, runs[id], note); err != nil {
			return nil, err
		}
	}
	return tables, past.Err()
}
