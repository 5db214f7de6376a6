package explain

import (
	"context"
	"slices"

	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
)

// A claim names at most maxAppliedRows rows, which are sought in at most maxAppliedReads transactions.
const maxAppliedRows, maxAppliedReads = 5, 100

// appliedRows are the first rows that the applied transactions of a batch write.
type appliedRows struct {
	rows    []exchange.RowKey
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
		for _, row := range all.rows {
			if row.Table != cell.Table || !slices.Equal(row.Key, cell.Key) {
				claim.Applied = append(claim.Applied, row)
			}
		}
		claim.HasMoreApplied = all.hasMore && len(claim.Applied) > 0
	}
	return nil
}

func (d *describer) readApplied(ctx context.Context, id object.Hash, to *appliedRows) error {
	batch := d.batches[id]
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
			_, ops, err := d.read.Read(ctx, batch, index)
			if err != nil {
				return err
			}
			for _, op := range ops {
				if len(op.Key) > 0 && !query.IsHidden(op.Table) && op.Table != query.TrackedFilesTable {
					to.add(exchange.RowKey{Table: d.names.tableName(op.Table), Key: op.Key})
				}
			}
		}
	}
	return nil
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
