package rewrite

import (
	"slices"

	"aergo/branch"
	"aergo/merge/lineage"
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// A table gets a new key by a definition, after which its rows move. In plain reverse order the rows would
// move back first, to keys that the table does not accept yet. So the key comes first in the revert too. The
// rest of its definition keeps its turn, since rules about the old key columns need the rows back.

// revertWithKey reverts the last of applied, which has moved a row, after the key of the definition that it
// follows. If there is none, it returns refusal, the error of the first try.
func (u *reverter) revertWithKey(applied []branch.TxTrace, refusal error) error {
	move := &applied[len(applied)-1]
	for _, t := range slices.Backward(applied[:len(applied)-1]) {
		if t.Batch.ID != move.Batch.ID {
			break
		}
		at := slices.IndexFunc(t.Effects, func(e execution.Effect) bool { return rowkey.Kind(e.Key[0]) == rowkey.KindSchema })
		if at < 0 {
			continue
		}
		key := t.Effects[at]
		key.Fields = slices.DeleteFunc(slices.Clone(key.Fields), func(f execution.FieldEffect) bool { return f.Name != table.KeyField })
		if len(key.Fields) == 0 {
			break
		}
		t.Effects, t.Before, t.After = []execution.Effect{key}, t.Before[at:], t.After[at:]
		if _, err := u.revert(&t); err != nil {
			return err
		}
		_, err := u.revert(move)
		return err
	}
	return refusal
}

// checkNotRekeyed refuses to take a row of t for deleted, if its table has got another key since.
func (u *reverter) checkNotRekeyed(t *branch.TxTrace, tableID string, tuple []byte) error {
	seen, err := u.ledger.Block(u.ctx, t.Batch.Mark.Block)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	isRekeyed, err := lineage.HasOtherKey(u.ctx, u.ledger.State(seen), u.head, tableID)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	if isRekeyed {
		return newChangedError(tableID, tuple, "")
	}
	return nil
}
