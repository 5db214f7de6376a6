package rewrite

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/roweffect"
)

// If a transaction deletes a row and adds another under the same key, its effect only edits the cells that
// differ. So do the shares of two such transactions in a merge. The inverse of that would be an edit too, and
// a colleague's payment for the new row would merge into the old one. Such an effect is therefore split into
// a deletion and a creation.

// splitReplacements returns traces, the effects of the chosen transactions in b, with that split. If they are
// shares, the deletion becomes a transaction of its own, as it probably was. Only a row's first share has
// the deletion, while a transaction's own effect shows whether it has one.
func splitReplacements(
	ctx context.Context, l *branch.Ledger, b branch.Block, traces []branch.TxTrace, chosen []object.Selection, areShares bool,
) ([]branch.TxTrace, error) {
	isReplaced, err := findReplacedRows(ctx, l, b, traces, chosen, areShares)
	if err != nil {
		return nil, err
	}
	if len(isReplaced) == 0 {
		return traces, nil
	}
	var all []branch.TxTrace
	for _, t := range traces {
		deletion := branch.TxTrace{Batch: t.Batch, Index: t.Index, IsOfContract: t.IsOfContract}
		effects, before, after := t.Effects, t.Before, t.After
		t.Effects, t.Before, t.After = nil, nil, nil
		for i, e := range effects {
			if !isReplaced[string(e.Key)] || !areShares && (e.Kind != execution.EffectPut || before[i] == nil) {
				addEffect(&t, e, before[i], after[i])
				continue
			}
			deleter := &t
			if areShares {
				delete(isReplaced, string(e.Key)) // later shares edit the new row
				deleter = &deletion
			}
			addEffect(deleter, execution.Effect{Key: e.Key, Kind: execution.EffectDelete}, before[i], nil)
			addEffect(&t, execution.Effect{Key: e.Key, Kind: execution.EffectPut, Row: after[i]}, nil, after[i])
		}
		if deletion.Effects != nil {
			all = append(all, deletion)
		}
		all = append(all, t)
	}
	return all, nil
}

func addEffect(t *branch.TxTrace, e execution.Effect, before, after []byte) {
	t.Effects, t.Before, t.After = append(t.Effects, e), append(t.Before, before), append(t.After, after)
}

// findReplacedRows returns the rows that the transactions delete, while their effects only edit them. It
// leaves out the rows that keep their meaning, as in a table that is loaded again.
func findReplacedRows(
	ctx context.Context, l *branch.Ledger, b branch.Block, traces []branch.TxTrace, whole []object.Selection, areShares bool,
) (map[string]bool, error) {
	if len(whole) == 0 {
		return nil, nil
	}
	isDeleted, err := findRows(ctx, l, whole, func(op table.Op) bool { return op.Code == table.Del })
	if err != nil {
		return nil, err
	}
	var rows [][]byte
	wholeWrites := map[string]int{}
	for _, t := range traces {
		for i, e := range t.Effects {
			if !isDeleted[string(e.Key)] {
				continue
			}
			if e.Kind != execution.EffectFields || t.Before[i] == nil {
				wholeWrites[string(e.Key)]++
			}
			if t.Before[i] != nil && t.After[i] != nil {
				rows = append(rows, e.Key)
			} else if areShares {
				delete(isDeleted, string(e.Key))
			}
		}
	}
	rows = slices.DeleteFunc(rows, func(row []byte) bool { return !isDeleted[string(row)] })
	if len(rows) == 0 {
		return map[string]bool{}, nil
	}

	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	isReplaced, err := lineage.FindReplaced(ctx, l, parent, b, rows, func(branch.TxID) bool { return false })
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		if !areShares && wholeWrites[string(row)] > 1 { // the block's ends do not show the rows between them
			isReplaced[string(row)] = true
		}
	}
	return isReplaced, nil
}

// findRows returns the rows of those operations of the chosen transactions that match.
func findRows(ctx context.Context, l *branch.Ledger, chosen []object.Selection, matches func(table.Op) bool) (map[string]bool, error) {
	rows := map[string]bool{}
	_, err := traceAuthors(ctx, l, chosen, func(ops []table.Op) bool {
		for _, op := range ops {
			if matches(op) {
				rows[string(op.Key)] = true
			}
		}
		return false
	})
	return rows, err
}

// replacesRow reports whether a transaction writes a whole row in the place of another.
func replacesRow(t branch.TxTrace) bool {
	for i, e := range t.Effects {
		if e.Kind == execution.EffectPut && t.Before[i] != nil && !t.IsTied {
			return true
		}
	}
	return false
}

// traceMovedEdits returns the effects, for their authors, of the chosen edits that have no share in the merge
// b because their rows have got other keys there. They would otherwise look undone, although they stand.
func traceMovedEdits(
	ctx context.Context, l *branch.Ledger, b branch.Block, shares []branch.TxTrace, chosen []object.Selection,
) (moved []branch.TxTrace, _ error) {
	hasShare := lists.Set(shares, func(t branch.TxTrace) branch.TxID { return branch.TxID{Batch: t.Batch.ID, Index: t.Index} })
	for _, s := range chosen {
		var idle []object.Selection
		for i := s.First; i < s.First+s.Count; i++ {
			if !hasShare[branch.TxID{Batch: s.Batch, Index: i}] {
				idle = append(idle, object.Selection{Batch: s.Batch, First: i, Count: 1})
			}
		}
		authored, err := traceAuthors(ctx, l, idle, func(ops []table.Op) bool { return len(ops) == 1 && lineage.EditsSeenRow(&ops[0]) })
		if err != nil {
			return nil, err
		}
		var edits []branch.TxTrace
		var rows [][]byte
		for _, one := range idle {
			t := authored[branch.TxID{Batch: one.Batch, Index: one.First}]
			if len(t.Effects) == 0 {
				continue
			}
			now, _, err := l.State(b).Get(ctx, t.Effects[0].Key)
			if err != nil {
				return nil, err
			}
			if !roweffect.Equal(now, t.After[0]) { // otherwise the other side has made the same change
				edits, rows = append(edits, t), append(rows, t.Effects[0].Key)
			}
		}
		if edits == nil {
			continue
		}

		seen, err := l.Block(ctx, edits[0].Batch.Mark.Block)
		if err != nil {
			return nil, err
		}
		isReplaced, err := lineage.FindReplaced(ctx, l, seen, b, rows, func(tx branch.TxID) bool { return tx.Batch == s.Batch })
		if err != nil {
			return nil, err
		}
		moved = append(moved, slices.DeleteFunc(edits, func(t branch.TxTrace) bool { return !isReplaced[string(t.Effects[0].Key)] })...)
	}
	return moved, nil
}
