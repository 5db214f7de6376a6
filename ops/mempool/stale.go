package mempool

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflictsv1"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// HintOtherRow is the hint for the only conflicts for which a submission is refused.
const HintOtherRow = "nothing was submitted; run aergo fetch, check the keys, and submit again"

// checkSameRows refuses a batch that edits a row whose key has gone to another row since the block that its
// author saw. The preconditions compare only the cells that are set, where both rows may have the same
// values. An author knows of their own earlier submissions, although the batch does not mark them.
func (q *queue) checkSameRows(ctx context.Context, head branch.Block, a *branch.AcceptedBatch) error {
	l := q.ledger
	if a.Batch.Mark.Block == head.ID {
		return nil
	}
	fields := listEditedFields(l, a)
	if len(fields) == 0 {
		return nil
	}
	seen, err := l.Block(ctx, a.Batch.Mark.Block)
	if err != nil {
		return err
	}
	rows, err := selectChangedElsewhere(ctx, l, seen, head, fields)
	if err != nil {
		return err
	}

	isOwn := func(tx cellmerge.Tx) bool {
		if q.contents.Receipt(tx.Batch) == nil {
			return false
		}
		earlier, err := l.Batch(ctx, tx.Batch)
		return err == nil && earlier.Author.Key == a.Batch.Author.Key
	}
	isReplaced, err := lineage.FindReplaced(ctx, l, seen, head, rows, isOwn)
	if err != nil {
		return err
	}
	var found []object.Exclusion
	for _, row := range rows {
		if isReplaced[string(row)] {
			found = append(found, object.Exclusion{Reason: object.ReasonRowGone, Key: row})
		}
	}
	if found == nil {
		return nil
	}
	return hint.With(fmt.Errorf("%w: %s; %w", edit.ErrConflict, conflictsv1.DescribeRows(found), lineage.ErrOtherRow), HintOtherRow)
}

// checkGroups refuses a batch if a member of one of its groups is excluded. A block would apply the others.
func checkGroups(a *branch.AcceptedBatch, excluded []object.Exclusion) error {
	chunks, first := a.Chunks, uint64(0)
	for i, x := range excluded {
		for x.Index >= first+uint64(len(chunks[0].Transactions)) {
			chunks, first = chunks[1:], first+uint64(len(chunks[0].Transactions))
		}
		if chunks[0].Transactions[x.Index-first].Group() != "" {
			why := conflictsv1.DescribeRows(excluded[i : i+1])
			return hint.With(fmt.Errorf("%w: %s; a large change applies whole", edit.ErrConflict, why), HintOtherRow)
		}
	}
	return nil
}

// listEditedFields returns the fields that a batch changes in rows which its author saw, by state key.
func listEditedFields(l *branch.Ledger, a *branch.AcceptedBatch) map[string][]string {
	fields := map[string][]string{}
	for _, chunk := range a.Chunks {
		names := l.Runtime.Prepare(chunk.Names)
		for i := range chunk.Transactions {
			l.Runtime.Operations(&chunk.Transactions[i], names, func(ops []operation.Op) {
				for j := range ops {
					if op := &ops[j]; lineage.EditsSeenRow(op) {
						fields[string(op.Key)] = append(fields[string(op.Key)], op.Names()...)
					}
				}
			})
		}
	}
	return fields
}

// selectChangedElsewhere returns the rows that differ between two blocks in other fields than the given ones.
// Searching the history for the rest would make each increment of a busy counter cost as much as a merge.
func selectChangedElsewhere(
	ctx context.Context, l *branch.Ledger, seen, head branch.Block, fields map[string][]string,
) (rows [][]byte, _ error) {
	keys := lists.Map(slices.Sorted(maps.Keys(fields)), func(row string) []byte { return []byte(row) })
	was, is, err := state.GetBoth(ctx, l.State(seen), l.State(head), keys, 1)
	if err != nil {
		return nil, err
	}
	for i, row := range keys {
		for name, old := range table.Fields(was[i]) {
			if now, _ := table.Lookup(is[i], string(name)); !value.Equal(old, now) && !slices.Contains(fields[string(row)], string(name)) {
				rows = append(rows, row)
				break
			}
		}
	}
	return rows, nil
}
