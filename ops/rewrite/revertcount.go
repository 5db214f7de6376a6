package rewrite

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/merge/edition3"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/execution"
)

// A row's value shows whether an overwrite has already been reverted, but not whether an addition to a number
// has. The revert of an addition therefore carries a mark that names the original transaction, and a branch
// counts these marks. Package merge/cellwise does the same for merges.

// revertLog maps an original transaction to its reverts that are in effect on a branch, newest first. An
// original has an entry only if the branch contains it.
type revertLog map[object.Original][]markedTx

type markedTx struct {
	branch.TxID
	object.Revert
}

// isDone reports whether the revert r would change nothing, because its original transaction is already
// reverted or, if r restores it, is already in effect.
func (log revertLog) isDone(r object.Revert) bool {
	reverts, isKnown := log[r.Original]
	count := 1
	for _, x := range reverts {
		count += x.Count()
	}
	return isKnown && r.Restores == (count > 0)
}

func (log revertLog) add(tx markedTx) {
	if reverts, isKnown := log[tx.Original]; isKnown {
		log[tx.Original] = slices.Insert(reverts, 0, tx)
	}
}

// readRevertLog walks back from head to the given original transactions, and returns their reverts. In a
// shallow clone it returns only the reverts in the available history.
func readRevertLog(ctx context.Context, l *branch.Ledger, head branch.Block, originals []object.Original) (revertLog, error) {
	log, unreached, decided := revertLog{}, map[object.Hash][]object.Run{}, map[object.Hash][]object.Run{}
	for _, o := range originals {
		runs, known := decided[o.Batch]
		if !known {
			var err error
			if runs, err = l.Verdicts(head).Runs(ctx, o.MarkHeight, o.Batch); err != nil {
				return nil, err
			}
			decided[o.Batch] = runs
		}
		if runset.Has(runs, o.Index) {
			log[o] = nil
			unreached[o.Batch] = append(unreached[o.Batch], object.Run{First: o.Index, Count: 1})
		}
	}
	for batch, runs := range unreached {
		unreached[batch] = runset.Union(runs)
	}

	statuses, err := conflicts.Statuses(ctx, l.State(head))
	for o := range log {
		if statuses[branch.TxID{Batch: o.Batch, Index: o.Index}].IsAbsent { // to wait or be discarded is like one revert
			log.add(markedTx{Revert: object.Revert{Original: o}})
		}
	}
	seen := map[branch.TxID]bool{}
	for b := head; err == nil && len(unreached) > 0; {
		var found []markedTx
		var listed []object.Selection
		found, listed, err = revertsOfBlock(ctx, l, b)
		for _, tx := range slices.Backward(found) {
			if _, isWanted := log[tx.Original]; isWanted && !seen[tx.TxID] && !statuses[tx.TxID].IsAbsent {
				log[tx.Original] = append(log[tx.Original], tx)
			}
			seen[tx.TxID] = true
		}
		if err != nil || b.Parent.IsZero() {
			break
		}
		if b, err = l.Block(ctx, b.Parent); err == nil {
			err = removeReached(ctx, l, b, listed, unreached)
		}
	}
	return log, plumbing.IgnoreLacking(err)
}

// revertsOfBlock returns the transactions that a block lists, and the reverts among them.
func revertsOfBlock(ctx context.Context, l *branch.Ledger, b branch.Block) (reverts []markedTx, listed []object.Selection, err error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range body.Entries {
		for _, run := range e.Runs {
			listed = append(listed, object.Selection{Batch: e.Batch, First: run.First, Count: run.Count})
		}
	}
	reverts, err = findReverts(ctx, l, listed)
	return reverts, listed, err
}

// removeReached removes from unreached the transactions that have got their first verdict in the block after
// parent. A block also lists those that it replays or discards, whose reverts may be older.
func removeReached(
	ctx context.Context, l *branch.Ledger, parent branch.Block, listed []object.Selection, unreached map[object.Hash][]object.Run,
) error {
	for id, runs := range runset.ByBatch(listed) {
		if unreached[id] == nil {
			continue
		}
		earlier, err := l.RunsAt(ctx, parent, id)
		if err != nil {
			return err
		}
		unreached[id] = runset.Subtract(unreached[id], runset.Subtract(runs, earlier))
		if len(unreached[id]) == 0 {
			delete(unreached, id)
		}
	}
	return nil
}

// findReverts returns the reverts among some transactions, in order.
func findReverts(ctx context.Context, l *branch.Ledger, items []object.Selection) (found []markedTx, err error) {
	chunks := branch.ChunkReader{Chain: l.Chain}
	for _, item := range items {
		err := chunks.Each(ctx, item.Batch, []object.Run{{First: item.First, Count: item.Count}}, func(t branch.StoredTx) error {
			if r, ok := t.Tx.Revert(); ok && !edition3.HasBlankReverts(t.Chunk) {
				found = append(found, markedTx{branch.TxID{Batch: item.Batch, Index: t.Index}, r})
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// WithoutRepeatedReverts returns the transactions of a cherry-pick, except for reverts whose effect another
// revert on the branch has already had.
func WithoutRepeatedReverts(
	ctx context.Context, l *branch.Ledger, head branch.Block, items []object.Selection,
) ([]object.Selection, error) {
	reverts, err := findReverts(ctx, l, items)
	if err != nil || reverts == nil {
		return items, err
	}
	originals := lists.Map(reverts, func(r markedTx) object.Original { return r.Original })
	log, err := readRevertLog(ctx, l, head, originals)
	if err != nil {
		return nil, err
	}

	var repeated []object.Selection
	for _, r := range reverts {
		switch {
		case slices.Contains(log[r.Original], r): // the cherry-pick skips r anyway
		case log.isDone(r.Revert):
			repeated = append(repeated, object.Selection{Batch: r.Batch, First: r.Index, Count: 1})
		default:
			log.add(r)
		}
	}
	return runset.Without(items, repeated), nil
}

// retraceReverts takes traces, the row changes that the chosen transactions made in a merge block. It returns
// them with the changes of each revert replaced by the changes that the revert made for its author. A merge
// may substitute one revert for another. The replaced revert then changes nothing in the merge block, but a
// user must still be able to revert it.
func retraceReverts(ctx context.Context, l *branch.Ledger, traces []branch.TxTrace, chosen []object.Selection) ([]branch.TxTrace, error) {
	reverts, err := findReverts(ctx, l, chosen)
	if err != nil || reverts == nil {
		return traces, err
	}
	positions := make(map[branch.TxID]int, len(traces))
	for i := range traces {
		positions[branch.TxID{Batch: traces[i].Batch.ID, Index: traces[i].Index}] = i
	}

	runs, isTraced := runset.ByBatch(chosen), map[object.Hash]bool{}
	for _, r := range reverts {
		if isTraced[r.Batch] {
			continue
		}
		isTraced[r.Batch] = true
		batch, err := l.Batch(ctx, r.Batch)
		if err != nil {
			return nil, err
		}
		err = l.TraceBatch(ctx, batch, func(t branch.TxTrace) error {
			switch at, isKnown := positions[branch.TxID{Batch: batch.ID, Index: t.Index}]; {
			case t.Revert == nil || !runset.Has(runs[batch.ID], t.Index):
			case isKnown:
				traces[at] = t
			default:
				traces = append(traces, t)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return traces, nil
}

// markOfInverse returns the record with which a revert of t names its original transaction. It also reports
// whether the revert needs that record, because the original added to a number or edited a list.
func markOfInverse(t *branch.TxTrace) (object.Revert, bool) {
	if t.Revert != nil {
		return object.Revert{Original: t.Revert.Original, Restores: !t.Revert.Restores}, true
	}
	adds := slices.ContainsFunc(t.Effects, func(e execution.Effect) bool {
		return slices.ContainsFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Kind > execution.FieldUnset })
	})
	return object.Revert{Original: object.Original{MarkHeight: t.Batch.Mark.Height, Batch: t.Batch.ID, Index: t.Index}}, adds
}

// readLogFor returns the branch's revertLog for the given transactions.
func readLogFor(ctx context.Context, l *branch.Ledger, head branch.Block, traces []branch.TxTrace) (revertLog, error) {
	var originals []object.Original
	for i := range traces {
		if mark, adds := markOfInverse(&traces[i]); adds {
			originals = append(originals, mark.Original)
		}
	}
	return readRevertLog(ctx, l, head, originals)
}
