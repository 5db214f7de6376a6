package rewrite

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/merge/lineage"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/execution"
)

// traceItems returns the changes that the selected transactions made to rows, oldest first. Blocks do not
// store these changes, so it re-executes the blocks that applied the transactions.
// since lists the blocks from head back to the oldest of them. It adds to unshown the writes that are in no
// change.
func traceItems(
	ctx context.Context, l *branch.Ledger, head branch.Block, items []object.Selection, unshown unshownWrites,
) (_ []branch.TxTrace, since []object.Hash, _ error) {
	open := runset.ByBatch(items)
	var blocks [][]branch.TxTrace
	for b := head; len(open) > 0; {
		body, err := l.Body(ctx, b)
		if err != nil {
			return nil, nil, err
		}
		var inOrder, whole []object.Selection
		isPart := false
		for i := range body.Entries {
			e := &body.Entries[i]
			for _, run := range e.Runs {
				applied := runset.Intersect(open[e.Batch], run)
				isPart = isPart || e.Order != 0 && run.Verdict.Applied() && (len(applied) != 1 || applied[0].Count < run.Count)
				for _, part := range applied {
					inOrder = append(inOrder, object.Selection{Batch: e.Batch, First: part.First, Count: part.Count})
					if e.Order != 0 && (run.Verdict == object.VerdictApplied || run.Verdict == object.VerdictNoop) {
						whole = append(whole, inOrder[len(inOrder)-1])
					}
				}
				open[e.Batch] = runset.Subtract(open[e.Batch], applied)
				if len(open[e.Batch]) == 0 {
					delete(open, e.Batch)
				}
			}
		}
		var traced []branch.TxTrace
		if inOrder != nil {
			traced, err = traceChosen(ctx, l, b, inOrder, whole, isPart)
			if err != nil {
				return nil, nil, err
			}
			if traced, err = unshown.find(ctx, l, b, body.Entries, inOrder, traced); err != nil {
				return nil, nil, err
			}
		}
		blocks, since = append(blocks, traced), append(since, b.ID)
		if b.Parent.IsZero() {
			break
		}
		b, err = l.Block(ctx, b.Parent)
		if err != nil {
			return nil, nil, err
		}
	}
	for batch := range open {
		return nil, nil, hint.With(fmt.Errorf("changes %s: %w: they are not on this branch", batch.Short(), plumbing.ErrNoRevision),
			"check out a branch that has these changes, and revert them there; aergo branch lists the branches")
	}
	slices.Reverse(blocks)
	return slices.Concat(blocks...), since, nil
}

// traceChosen returns the changes of some transactions of a block. whole lists those of them that an order
// has brought, and no resolver has altered. isPart says that the order has brought others too, which may
// have no share: a deletion has none if a new row takes its key.
func traceChosen(
	ctx context.Context, l *branch.Ledger, b branch.Block, chosen, whole []object.Selection, isPart bool,
) ([]branch.TxTrace, error) {
	var traced []branch.TxTrace
	runs := runset.ByBatch(chosen)
	err := l.Trace(ctx, b, func(t branch.TxTrace) error {
		if runset.Has(runs[t.Batch.ID], t.Index) && !t.Batch.IsSystem() {
			traced = append(traced, t)
		} else {
			isPart = true
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if traced, err = replaceUnevenShares(ctx, l, traced, whole); err != nil {
		return nil, err
	}
	if whole != nil {
		foreign, err := findForeignRows(ctx, l, b, traced, whole, isPart)
		all := traced
		if err == nil && len(foreign) > 0 {
			all, err = replaceForeignShares(ctx, l, foreign, traced, chosen, whole)
		}
		switch {
		case err == nil:
			traced = all
		case !plumbing.IsLacking(err):
			return nil, err
		}
	}
	if !b.Absorbed.IsZero() {
		moved, err := traceMovedEdits(ctx, l, b, traced, chosen)
		if plumbing.IgnoreLacking(err) != nil {
			return nil, err
		}
		traced = append(moved, traced...)
		if traced, err = retraceReverts(ctx, l, traced, chosen); err != nil {
			return nil, err
		}
		traced = foldConversions(omitPassingRows(traced))
	}
	replacing := whole
	if whole == nil && slices.ContainsFunc(traced, replacesRow) {
		replacing = chosen
	}
	split, err := splitReplacements(ctx, l, b, traced, replacing, whole != nil)
	if plumbing.IsLacking(err) {
		return traced, nil
	}
	return split, err
}

// cell is a field of the row with a state key.
type cell struct{ row, field string }

// findOverwritten returns the cells to which a selected transaction has added, and which another transaction
// has overwritten or deleted afterwards. It executes the blocks in since, which are listed newest first.
func findOverwritten(ctx context.Context, l *branch.Ledger, since []object.Hash, selected []branch.TxTrace) (map[cell]bool, error) {
	isSelected := make(map[branch.TxID]bool, len(selected))
	for i := range selected {
		isSelected[branch.TxID{Batch: selected[i].Batch.ID, Index: selected[i].Index}] = true
	}

	added, overwritten := map[string][]string{}, map[cell]bool{} // added has the fields of each row
	record := func(t branch.TxTrace) error {
		for _, e := range t.Effects {
			row := string(e.Key)
			if isSelected[branch.TxID{Batch: t.Batch.ID, Index: t.Index}] {
				for _, f := range e.Fields {
					if f.Kind == execution.FieldIncr && !slices.Contains(added[row], f.Name) {
						added[row] = append(added[row], f.Name)
					}
				}
				continue
			}
			for _, name := range added[row] {
				sets := func(f execution.FieldEffect) bool { return f.Name == name && f.Kind != execution.FieldIncr }
				if e.Kind != execution.EffectFields || slices.ContainsFunc(e.Fields, sets) {
					overwritten[cell{row, name}] = true
				}
			}
		}
		return nil
	}

	for _, id := range slices.Backward(since) {
		b, err := l.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		if err := l.Trace(ctx, b, record); err != nil {
			return nil, err
		}
	}
	return overwritten, nil
}

// isReplaced reports whether a row that t has edited has since lost its key to another row. It examines all
// rows of t's commit at once.
func (u *reverter) isReplaced(t *branch.TxTrace, row []byte) (bool, error) {
	if found, ok := u.replaced[t.Batch.ID]; ok {
		return found[string(row)], nil
	}
	seen, err := u.ledger.Block(u.ctx, t.Batch.Mark.Block)
	if err != nil {
		return false, err
	}
	isOwn := func(tx branch.TxID) bool { return u.rowsByBatch[tx.Batch] != nil }
	found, err := lineage.FindReplaced(u.ctx, u.ledger, seen, u.tip, u.rowsByBatch[t.Batch.ID], isOwn)
	u.replaced[t.Batch.ID] = found
	return found[string(row)], err
}
