package split

import (
	"context"
	"fmt"
	"slices"

	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/keytext"
)

// If a branch deletes a row that a split has moved to another ledger, a merge sees no conflict: the row is
// gone on both sides. But the other ledger still has the row, so Follow searches the merged history for such
// deletions.

// findDeletions returns the transactions that delete rows of the table, and that merges have applied since
// the first split. Most are about rows that have not moved.
func (f *follower) findDeletions(ctx context.Context) (found []repo.TxID, err error) {
	api := f.old.API
	var first repo.Block
	for i, part := range f.old.parts {
		b, err := api.Show(ctx, part.Block.String())
		if err != nil {
			return nil, err
		}
		if i == 0 || b.Height < first.Height {
			first = b
		}
	}
	status, err := api.Status(ctx)
	if err != nil {
		return nil, err
	}

	since, err := f.listBlocks(ctx, status.Head, first.ID)
	for _, merge := range since {
		if len(merge.Parents) < 2 || err != nil {
			continue
		}
		err = f.eachMergedBlock(ctx, merge.Parents[1], merge.Parents[0], map[object.Hash]bool{}, func(b repo.Block) error {
			more, err := f.findDeletionsIn(ctx, b, merge.Parents[1], status)
			found = append(found, more...)
			return err
		})
	}
	return found, err
}

// listBlocks returns the log of head, stopping before the first block that is in the history of the block
// named by the parameter without.
func (f *follower) listBlocks(ctx context.Context, head, without object.Hash) (all []repo.Block, err error) {
	err = f.old.API.SearchLog(ctx, repo.LogRequest{Rev: head.String(), Without: without.String()}, func(b repo.Block) error {
		all = append(all, b)
		return nil
	})
	return all, err
}

// eachMergedBlock calls fn for the blocks that a source has and a target lacks, except for merges.
func (f *follower) eachMergedBlock(
	ctx context.Context, source, target object.Hash, seen map[object.Hash]bool, fn func(repo.Block) error,
) error {
	blocks, err := f.listBlocks(ctx, source, target)
	for _, b := range blocks {
		if err != nil || seen[b.ID] {
			break
		}
		seen[b.ID] = true
		switch len(b.Parents) {
		case 1:
			err = fn(b)
		case 2:
			err = f.eachMergedBlock(ctx, b.Parents[1], target, seen, fn)
		}
	}
	return err
}

// findDeletionsIn returns the transactions of b that were applied on status.Branch and that delete a row
// which is still absent at source, the head of the branch that was merged.
func (f *follower) findDeletionsIn(
	ctx context.Context, b repo.Block, source object.Hash, status repo.Status,
) (found []repo.TxID, err error) {
	api, gone := f.old.API, map[string]bool{}
	var removed []repo.Difference
	err = api.Diff(ctx, b.Parents[0].String(), b.ID.String(), "", func(d repo.Difference) error {
		if d.Table == f.Table && !d.Schema && d.Kind == query.Removed {
			removed = append(removed, repo.Difference{Key: slices.Clone(d.Key)})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, d := range removed {
		row, err := findRow(ctx, api, f.Table, d.Key, source.String())
		if err != nil {
			return nil, err
		}
		if row == nil {
			gone[keytext.Format(d.Key)] = true
		}
	}
	if len(gone) == 0 {
		return nil, nil
	}

	deletes := func(op exchange.Operation) bool {
		return op.Call == nil && op.Code == table.Del && op.Table == f.Table && gone[keytext.Format(op.Key)]
	}
	isApplied := func(fate repo.Fate) bool { return fate.Branch == status.Branch && fate.Verdict.Applied() }
	for _, batch := range b.Batches {
		for i := range batch.Total {
			name := fmt.Sprintf("%s.%d", batch.ID, i)
			story, err := api.Transaction(ctx, name)
			if err == nil && slices.ContainsFunc(story.Operations, deletes) {
				story, err = api.Why(ctx, name)
			}
			if err != nil {
				return nil, err
			}
			if slices.ContainsFunc(story.Fates, isApplied) {
				found = append(found, story.Transaction)
			}
		}
	}
	return found, nil
}
