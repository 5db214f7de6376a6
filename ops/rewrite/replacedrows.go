package rewrite

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
)

// If a merge brings a deletion and a new row under the same key, their shares only edit the cells that
// differ. The inverse of that would be an edit too, so a colleague's payment for the new row would merge
// into the old one. Such a share is therefore split into a deletion and a creation.

// splitReplacements returns traces, the shares of some transactions in b, with that split. whole lists the
// transactions that an order has brought.
func splitReplacements(
	ctx context.Context, l *branch.Ledger, b branch.Block, traces []branch.TxTrace, whole []object.Selection,
) ([]branch.TxTrace, error) {
	isReplaced, err := findReplacedRows(ctx, l, b, traces, whole)
	if err != nil || len(isReplaced) == 0 {
		return traces, err
	}
	var all []branch.TxTrace
	for _, t := range traces {
		deletion := branch.TxTrace{Batch: t.Batch, Index: t.Index, IsOfContract: t.IsOfContract}
		t.Effects, t.Before = slices.Clone(t.Effects), slices.Clone(t.Before)
		for i, e := range t.Effects {
			if !isReplaced[string(e.Key)] {
				continue
			}
			delete(isReplaced, string(e.Key)) // later shares edit the new row
			deletion.Effects = append(deletion.Effects, execution.Effect{Key: e.Key, Kind: execution.EffectDelete})
			deletion.Before, deletion.After = append(deletion.Before, t.Before[i]), append(deletion.After, nil)
			t.Effects[i], t.Before[i] = execution.Effect{Key: e.Key, Kind: execution.EffectPut, Row: t.After[i]}, nil
		}
		if deletion.Effects != nil {
			all = append(all, deletion)
		}
		all = append(all, t)
	}
	return all, nil
}

// findReplacedRows returns the rows that the transactions delete, while their shares only edit them. It
// leaves out the rows that keep their meaning, as in a table that is loaded again.
func findReplacedRows(
	ctx context.Context, l *branch.Ledger, b branch.Block, traces []branch.TxTrace, whole []object.Selection,
) (map[string]bool, error) {
	isDeleted, err := findRows(ctx, l, whole, func(op table.Op) bool { return op.Code == table.Del })
	if err != nil {
		return nil, err
	}
	var rows [][]byte
	for _, t := range traces {
		for i, e := range t.Effects {
			if t.Before[i] == nil || t.After[i] == nil {
				delete(isDeleted, string(e.Key))
			} else if isDeleted[string(e.Key)] {
				rows = append(rows, e.Key)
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
	return lineage.FindReplaced(ctx, l, parent, b, rows, func(branch.TxID) bool { return false })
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
