package explain

import (
	"context"
	"slices"

	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/rowname"
)

// A claim names at most maxAppliedRows rows, which are sought in at most maxAppliedReads transactions.
const maxAppliedRows, maxAppliedReads = 5, 100

// appliedRows are the first rows that the applied transactions of a batch write.
type appliedRows struct {
	rows    []exchange.RowKey
	titles  []string // see exchange.Claim.AppliedTitles
	hasMore bool
}

// addApplied names, in each claim of a cell, the other rows of the claim's commit that the branch has taken.
// A commit may belong together, and a conflict leaves only a part of it out.
func (d *describer) addApplied(ctx context.Context, cell *exchange.OpenCell) error {
	for i := range cell.Others {
		claim := &cell.Others[i]
		if claim.By == nil {
			continue
		}
		id := claim.By.Transaction.Batch
		all, known := d.applied[id]
		if !known {
			if err := ignoreMissing(d.readApplied(ctx, id, &all)); err != nil {
				return err
			}
			d.applied[id] = all
		}
		for j, row := range all.rows {
			if row.Table != cell.Table || !slices.Equal(row.Key, cell.Key) {
				claim.Applied, claim.AppliedTitles = append(claim.Applied, row), append(claim.AppliedTitles, all.titles[j])
			}
		}
		claim.HasMoreApplied = all.hasMore && len(claim.Applied) > 0
	}
	return nil
}

func (d *describer) readApplied(ctx context.Context, id object.Hash, to *appliedRows) error {
	batch := d.read.batches[id]
	runs, err := d.ledger.Verdicts(d.at).Runs(ctx, batch.Mark.Height, id)
	if err != nil {
		return err
	}
	reads := 0
	for _, run := range runset.Only(runs, object.VerdictApplied) {
		for index := run.First; index < runset.End(run); index++ {
			reads++
			to.hasMore = to.hasMore || reads > maxAppliedReads
			if to.hasMore {
				return nil
			}
			stored, ops, err := d.read.Read(ctx, exchange.TxID{Batch: id, Index: index})
			if err != nil {
				return err
			}
			for i, op := range ops {
				if len(op.Key) == 0 || query.IsHidden(op.Table) || op.Table == query.TrackedFilesTable {
					continue
				}
				to.add(exchange.RowKey{Table: d.names.tableName(op.Table), Key: op.Key})
				if len(to.titles) < len(to.rows) {
					to.titles = append(to.titles, d.findHiddenTitle(ctx, id, &stored[i]))
				}
			}
		}
	}
	return nil
}

// findHiddenTitle returns the title of the row of an operation in a batch, or "" unless its key is hidden.
func (d *describer) findHiddenTitle(ctx context.Context, batch object.Hash, op *table.Op) string {
	schema, _ := d.names.schemas.Of(op.Table)
	if schema == nil || !hiddenkey.Is(schema.Key) {
		return ""
	}
	row, exists, _ := d.ledger.State(d.at).Get(ctx, op.Key) // a clone that lacks the row still lists the conflict
	if !exists {
		row, _ = d.readSeenRow(ctx, exchange.TxID{Batch: batch}, string(op.Key))
	}
	return rowname.OfStored(schema, op.Tuple, row).Title
}

func (a *appliedRows) add(row exchange.RowKey) {
	switch {
	case slices.ContainsFunc(a.rows, func(r exchange.RowKey) bool { return r.Table == row.Table && slices.Equal(r.Key, row.Key) }):
	case len(a.rows) == maxAppliedRows:
		a.hasMore = true
	default:
		a.rows = append(a.rows, row)
	}
}
