package explain

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table/cellmerge"
)

// firstConflicts summarizes the open cells after a merge of two branches that had no conflicts before,
// provided that no transaction waits and no schema is in conflict. The merge has then opened every cell
// itself, so there is nothing to compare, and one streaming pass over the records is enough for the report.
type firstConflicts struct {
	listed  runset.Set // the transactions whose values the cells list; report sorts the runs
	count   uint64
	leading []*OpenRecord // the first cells in the order of rows and fields, without their values
}

// findFirstConflicts summarizes the cells that the merge has left in conflict. It returns nil unless neither
// branch had conflicts before the merge, no transaction waits, and no schema is in conflict; see
// [firstConflicts].
func (g MergeBlocks) findFirstConflicts(ctx context.Context, l *branch.Ledger) (*firstConflicts, error) {
	for i, b := range [...]branch.Block{g.Before, g.Source, g.After} {
		tree := l.State(b)
		anyOpen, errOpen := conflicts.AnyOpen(ctx, tree)
		anyStatus, errStatus := conflicts.AnyStatus(ctx, tree)
		if err := cmp.Or(errOpen, errStatus); err != nil || anyStatus || anyOpen && i < 2 {
			return nil, err
		}
		if disputes, err := conflictsv1.List(ctx, tree); err != nil || len(disputes) > 0 {
			return nil, err
		}
	}

	c, hasSchema := &firstConflicts{listed: runset.Set{}}, false
	err := g.Opened.EachCell(ctx, l.State(g.After), func(row, field string, cell cellmerge.Cell) {
		hasSchema = hasSchema || row == "" || rowkey.Kind(row[0]) != rowkey.KindRow
		c.add(row, field, cell.Listed())
	})
	if err != nil || hasSchema {
		return nil, err
	}
	return c, nil
}

func (c *firstConflicts) add(row, field string, listed []cellmerge.Alternative) {
	if len(listed) == 0 {
		return
	}
	for _, a := range listed {
		if runs := c.listed[a.By.Batch]; len(runs) > 0 && runset.End(runs[len(runs)-1]) == a.By.Index {
			runs[len(runs)-1].Count++
		} else {
			c.listed[a.By.Batch] = append(runs, object.Run{First: a.By.Index, Count: 1})
		}
	}
	c.count++

	if len(c.leading) == maxMergedCells && row > c.leading[maxMergedCells-1].Row {
		return
	}
	at, _ := slices.BinarySearchFunc(c.leading, row, func(o *OpenRecord, row string) int {
		return cmp.Or(cmp.Compare(o.Row, row), cmp.Compare(o.Field, field))
	})
	if at < maxMergedCells {
		c.leading = slices.Insert(c.leading, at, &OpenRecord{Row: row, Field: field})
		c.leading = c.leading[:min(len(c.leading), maxMergedCells)]
	}
}

func (c *firstConflicts) report(
	ctx context.Context, l *branch.Ledger, g MergeBlocks, m *exchange.MergeResult,
) (u UndecidedCounts, err error) {
	for batch, runs := range c.listed {
		c.listed[batch] = runset.Union(runs)
		u.Fresh += runset.Count(c.listed[batch])
	}
	markDecided(m, func(tx exchange.TxID) bool { return c.listed.Has(tx.Batch, tx.Index) })
	if c.count > 0 {
		m.CellCount = c.count
		m.Cells, err = g.describeWithRows(ctx, l, c.leading)
	}
	return u, err
}
