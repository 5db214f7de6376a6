package resolve

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/filetext"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// dropLostLines discards the lines that have given way since before; see [explain.SelectLostLines].
func (d *decisionBuilder) dropLostLines(ctx context.Context, before branch.Block) error {
	var report exchange.MergeResult
	if err := (explain.MergeBlocks{Before: before, After: d.head}).ReportTakenBack(ctx, d.ledger, &report); err != nil {
		return plumbing.IgnoreLacking(err) // they stay listed
	}
	lost := explain.SelectLostLines(report.Suspended)
	if lost == nil {
		return nil
	}
	lost, err := d.withGroups(ctx, object.OrderDrop, lost)
	if err != nil {
		return err
	}
	return orderStep{d, object.OrderDrop, &report}.run(ctx, lost)
}

// A Dropper implements [Service.DropExcluded], perhaps by asking a network.
type Dropper interface {
	DropExcluded(ctx context.Context, name, message string) (exchange.MergeResult, error)
}

// EndRewrittenConflicts resolves the conflicts in plain files whose local lines a new commit has replaced,
// just as a new value resolves the conflict of a cell. The commit stands, so a failure is only a note.
func EndRewrittenConflicts(ctx context.Context, r *plumbing.Repository, commit object.Hash, by Dropper) {
	if err := endRewrittenConflicts(ctx, r, commit, by); err != nil {
		r.Opts.Note("cannot resolve the conflicts in plain files: " + err.Error())
	}
}

func endRewrittenConflicts(ctx context.Context, r *plumbing.Repository, commit object.Hash, by Dropper) error {
	files, err := listPlainFiles(ctx, r, commit)
	if err != nil {
		return err
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		rivals, err := findRivalsOfRewrites(ctx, r, files[path], commit)
		if err != nil {
			return err
		}
		for _, tx := range rivals {
			_, err := by.DropExcluded(ctx, tx.String(), "Resolve a conflict in "+path)
			if err != nil && !errors.Is(err, plumbing.ErrNothing) { // it may have gone with the one that it builds on
				return err
			}
		}
		if len(rivals) > 0 {
			r.Opts.Note("your new lines have resolved a conflict in " + path)
		}
	}
	return nil
}

// listPlainFiles returns the tables of a commit's plain files, by path. It returns none if the commit has no
// conflicts.
func listPlainFiles(ctx context.Context, r *plumbing.Repository, commit object.Hash) (map[string]string, error) {
	l, b, err := r.LedgerAndBlock(ctx, commit)
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	if open, err := explain.CountUndecided(ctx, l.Chain, b); open == 0 {
		return files, err
	}
	return files, filetext.Ledger{Ledger: l, Present: l.State(b)}.Rows(ctx, query.TrackedFilesTable, "", func(row query.Row) error {
		enc, _ := table.Lookup(row.Data, query.TrackedLinesField)
		path, err := key.Decode(row.Tuple)
		if name, ok := value.AsText(enc); ok && len(path) == 1 {
			files[path[0].String()] = string(name)
		}
		return err
	})
}

// findRivalsOfRewrites returns the changes that wait for lines which a commit has replaced.
func findRivalsOfRewrites(ctx context.Context, r *plumbing.Repository, tableID string, commit object.Hash) (all []exchange.TxID, _ error) {
	req := explain.OpenCellsRequest{At: commit.String(), Table: tableID}
	err := explain.OpenCells(ctx, r, req, func(c exchange.OpenCell) error {
		if c.Ours.By == nil || c.Ours.By.Block != commit {
			return nil
		}
		own, err := explain.Of(r).Transaction(ctx, c.Ours.By.Transaction.String())
		if !slices.ContainsFunc(own.Operations, func(op exchange.Operation) bool { return op.Code == table.Del }) {
			return err
		}
		for _, x := range c.Others {
			if x.By != nil {
				all = append(all, x.By.Transaction)
			}
		}
		return nil
	})
	return all, plumbing.Ignore(err, query.ErrNoTable)
}
