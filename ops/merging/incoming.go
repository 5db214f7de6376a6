package merging

import (
	"context"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/repo/object"
)

// maxIncomingRuns limits the number of entries in exchange.MergeResult.Incoming, the list of the transactions
// that a merge brings.
const maxIncomingRuns = 1000

// listMerged adds the incoming transactions of a merge block to out, the merge's report. entries lists the
// batches in that block, with their verdicts.
func listMerged(ctx context.Context, l *branch.Ledger, entries []object.Entry, out *exchange.MergeResult) error {
	for _, e := range entries {
		if e.Order == 0 {
			continue // the choices of the person who merges
		}
		if len(out.Incoming) == maxIncomingRuns {
			out.Unlisted += runset.Count(e.Runs)
			continue
		}
		batch, err := l.Batch(ctx, e.Batch)
		if err != nil {
			return err
		}
		addIncoming(out, batch, e.Runs)
	}
	return nil
}

// listForwarded lists the incoming transactions of a fast-forward in its report. They keep the verdicts that
// they have on the source.
func listForwarded(ctx context.Context, l *branch.Ledger, plan *merge.Plan, out *exchange.MergeResult) error {
	for _, s := range plan.Spans {
		if len(out.Incoming) == maxIncomingRuns {
			out.Unlisted += s.Count
			continue
		}
		runs, err := l.Verdicts(plan.Source).Runs(ctx, s.Batch.Mark.Height, s.Batch.ID)
		if err != nil {
			return err
		}
		addIncoming(out, s.Batch, runset.Clip(runs, object.Run{First: s.First, Count: s.Count}))
	}
	return nil
}

// addIncoming appends ranges of a batch's transactions to out.Incoming. Once that list is full, it counts the
// remaining transactions in out.Unlisted.
func addIncoming(out *exchange.MergeResult, batch branch.Batch, runs []object.Run) {
	for _, run := range runs {
		if len(out.Incoming) == maxIncomingRuns {
			out.Unlisted += run.Count
			continue
		}
		out.Incoming = append(out.Incoming, exchange.IncomingRun{
			First: exchange.TxID{Batch: batch.ID, Index: run.First}, Count: run.Count, Verdict: run.Verdict,
			Author: batch.Author, Message: batch.Message,
		})
	}
}
