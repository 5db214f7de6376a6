package explain

import (
	"context"

	"aergo/branch"
	"aergo/merge/edition3"
	"aergo/ops/exchange"
	"aergo/repo/object"
)

// repeatedRevertFinder recognizes the case in which two reverts undo the same transaction, and a merge
// discards one of them in favor of the other. The rows do not change in that case, so the discarded revert is
// not reported as undone by the merge.
type repeatedRevertFinder struct {
	MergeBlocks
	chunks  branch.ChunkReader
	brought map[object.Revert]bool // the marks of the reverts that the merge has brought; nil until needed
}

func (f *repeatedRevertFinder) isRepeated(ctx context.Context, tx exchange.TxID) (bool, error) {
	var marks []object.Revert
	keep := func(r object.Revert) { marks = append(marks, r) }
	if err := f.eachMark(ctx, tx.Batch, object.Run{First: tx.Index, Count: 1}, keep); err != nil {
		return false, err
	}
	if marks == nil || f.brought != nil {
		return marks != nil && f.brought[marks[0]], nil
	}

	f.brought = map[object.Revert]bool{}
	chain := f.chunks.Chain
	err := branch.EachMissing(ctx, chain.Verdicts(f.Before), chain.Verdicts(f.After), func(e branch.BatchVerdicts) error {
		for _, run := range e.Runs {
			if err := f.eachMark(ctx, e.Batch, run, func(r object.Revert) { f.brought[r] = true }); err != nil {
				return err
			}
		}
		return nil
	})
	return f.brought[marks[0]], err
}

// eachMark calls fn for each revert in run, a range of transactions of the batch id. It passes the
// [object.Revert] that identifies the undone transaction. It skips a batch that a shallow clone lacks.
func (f *repeatedRevertFinder) eachMark(ctx context.Context, id object.Hash, run object.Run, fn func(object.Revert)) error {
	err := f.chunks.Each(ctx, id, []object.Run{run}, func(t branch.StoredTx) error {
		if mark, ok := t.Tx.Revert(); ok && !edition3.HasBlankReverts(t.Chunk) {
			fn(mark)
		}
		return nil
	})
	return ignoreMissing(err)
}
