package rewrite

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/merge/hold"
	"aergo/merge/lineage"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"

	rowkey "aergo/repo/state/key"
)

// A merge divides the change of a row among its transactions, and the last writer of a cell makes up the
// difference. So a transfer's share may include a part of an earlier transfer, or the undoing of its rival.
// Reverting that share would change the total. Such a transaction is reverted as its author made it.

// replaceUnevenShares returns traces, the effects of the chosen transactions in a merge or replay. If they
// do not add up to what the authors did, each uneven one is replaced by its effects for its author.
func replaceUnevenShares(
	ctx context.Context, l *branch.Ledger, traces []branch.TxTrace, chosen []object.Selection,
) ([]branch.TxTrace, error) {
	authored, err := traceAuthors(ctx, l, chosen, func(ops []table.Op) bool { return len(ops) > 1 })
	if plumbing.IsLacking(err) {
		return traces, nil
	}
	if err != nil {
		return nil, err
	}

	maps.DeleteFunc(authored, func(_ branch.TxID, t branch.TxTrace) bool { return followsNewKey(&t) })
	whole, uneven := tally{}, []int(nil)
	for _, t := range authored {
		whole.add(t.Effects, t.After, t.Before)
	}
	for i, t := range traces {
		original, ok := authored[branch.TxID{Batch: t.Batch.ID, Index: t.Index}]
		if !ok {
			continue
		}
		own := tally{}
		own.add(original.Effects, original.After, original.Before)
		own.add(t.Effects, t.Before, t.After)
		whole.add(t.Effects, t.Before, t.After)
		if len(own) > 0 {
			uneven = append(uneven, i)
		}
	}
	for i := 0; i < len(uneven) && len(whole) > 0; i++ {
		t := &traces[uneven[i]]
		*t = authored[branch.TxID{Batch: t.Batch.ID, Index: t.Index}]
	}
	return traces, nil
}

// findForeignRows returns the rows in which a share of b leads from values that must not come back: those of
// an atomic transaction that b takes back and, if traces is only a part of b, those of a key's former row.
func findForeignRows(
	ctx context.Context, l *branch.Ledger, b branch.Block, traces []branch.TxTrace, whole []object.Selection, isPart bool,
) (map[string]bool, error) {
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	found, err := hold.FindTakenBackRows(ctx, l, parent, b)
	if err != nil || !isPart { // all shares together lead back to the former rows
		return found, err
	}
	isCreated, err := findRows(ctx, l, whole, func(op table.Op) bool { return op.MakesRow() })
	if err != nil {
		return nil, err
	}
	var rows [][]byte
	for _, t := range traces {
		for i, e := range t.Effects {
			rows = append(rows, e.Key)
			if t.Before[i] == nil && e.Kind == execution.EffectFields { // an edit's share may bring its whole row back
				found[string(e.Key)] = true
			}
			if t.Before[i] != nil && isCreated[string(e.Key)] { // b may have brought the former row too
				_, existed, err := l.State(parent).Get(ctx, e.Key)
				if err != nil {
					return nil, err
				}
				found[string(e.Key)] = found[string(e.Key)] || !existed
			}
		}
	}
	replaced, err := lineage.FindReplaced(ctx, l, parent, b, rows, func(branch.TxID) bool { return false })
	for row, is := range replaced {
		found[row] = found[row] || is
	}
	return found, err
}

// replaceForeignShares is like replaceUnevenShares for the result of findForeignRows.
func replaceForeignShares(
	ctx context.Context, l *branch.Ledger, isForeign map[string]bool, traces []branch.TxTrace, chosen, whole []object.Selection,
) ([]branch.TxTrace, error) {
	byID := map[branch.TxID]branch.TxTrace{}
	for _, t := range traces {
		byID[branch.TxID{Batch: t.Batch.ID, Index: t.Index}] = t
	}
	authored, err := traceAuthors(ctx, l, whole, func(ops []table.Op) bool {
		return slices.ContainsFunc(ops, func(op table.Op) bool { return isForeign[string(op.Key)] })
	})
	if err != nil {
		return nil, err
	}
	if len(authored) == 0 {
		return traces, nil
	}
	maps.Copy(byID, authored)
	var all []branch.TxTrace
	for _, s := range chosen {
		for i := range s.Count {
			if t, ok := byID[branch.TxID{Batch: s.Batch, Index: s.First + i}]; ok {
				all = append(all, t)
			}
		}
	}
	return all, nil
}

// traceAuthors returns what the chosen transactions did for their authors, if they match and change no
// schema.
func traceAuthors(
	ctx context.Context, l *branch.Ledger, chosen []object.Selection, matches func([]table.Op) bool,
) (map[branch.TxID]branch.TxTrace, error) {
	traces := map[branch.TxID]branch.TxTrace{}
	isDefinition := func(op table.Op) bool { return op.Code == table.Define }
	chunks := branch.ChunkReader{Chain: l.Chain}
	for id, runs := range runset.ByBatch(chosen) {
		var batch branch.Batch
		isWanted := map[uint64]bool{}
		err := chunks.Each(ctx, id, runs, branch.WithOperations(l.Runtime, func(t branch.StoredTx, ops []table.Op) {
			if matches(ops) && !t.Tx.RevertsCall() && !slices.ContainsFunc(ops, isDefinition) {
				batch, isWanted[t.Index] = t.Batch, true
			}
		}))
		if err != nil {
			return nil, err
		}
		if len(isWanted) == 0 {
			continue
		}
		err = l.TraceBatch(ctx, batch, func(t branch.TxTrace) error {
			if isWanted[t.Index] {
				traces[branch.TxID{Batch: id, Index: t.Index}] = t
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return traces, nil
}

// tally holds by how much each number has changed, unless by 0. A row's existence counts as 1.
type tally map[cell][]byte

// add adds the changes of the rows that effects name.
func (t tally) add(effects []execution.Effect, before, after [][]byte) {
	for i, e := range effects {
		if rowkey.Kind(e.Key[0]) == rowkey.KindRow {
			t.addRow(string(e.Key), before[i], true)
			t.addRow(string(e.Key), after[i], false)
		}
	}
}

func (t tally) addRow(key string, row []byte, subtracts bool) {
	if row == nil {
		return
	}
	zero := value.AppendInt(nil, 0)
	for _, f := range append(table.FieldList(row), value.Field{Enc: value.AppendInt(nil, 1)}) {
		at, amount := cell{key, f.Name}, f.Enc
		if !value.IsNumber(amount) {
			continue
		}
		// A number that is out of range leaves nil, and so counts as a difference.
		if subtracts {
			amount, _ = value.AppendNegated(nil, amount)
		}
		if sum, ok := t[at]; ok {
			amount, _ = value.Add(sum, amount)
		}
		t[at] = amount
		if value.Equal(amount, zero) {
			delete(t, at)
		}
	}
}

// followsNewKey reports whether t only moves a row because a migration or a merge has changed its table's
// key.
// The merge's block may never have had that key.
func followsNewKey(t *branch.TxTrace) bool {
	return (t.IsTied || t.Batch.ByMerge()) && len(t.Effects) == 2 && t.After[0] == nil && t.Before[1] == nil
}
