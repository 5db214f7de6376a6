package erase

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/plumbing"
	"aergo/ops/renumber"
	"aergo/repo/object"
)

// review checks the block that commits old again on other rows than its author saw. A new signature hides
// that from later merges, so it refuses a call that now writes other rows, and a change of a schema that
// meets the origin's newer work.
func (x *recommit) review(ctx context.Context, old branch.Batch, made branch.Block) error {
	was := map[uint64]string{}
	err := x.ledger.TraceBatch(ctx, old, func(t branch.TxTrace) error {
		if t.IsOfContract {
			was[t.Index] = createdKeys(t)
		}
		return nil
	})
	if err == nil && len(was) > 0 {
		err = x.ledger.Trace(ctx, made, func(t branch.TxTrace) error {
			if now := createdKeys(t); was[t.Index] != "" && now != "" && now != was[t.Index] {
				return fmt.Errorf("a call of the commit %q would give its new row another key%.0w", old.Message, renumber.ErrOtherRow)
			}
			return nil
		})
	}
	if err != nil || !x.isOnOrigin {
		return plumbing.IgnoreLacking(err)
	}

	head, err := x.ledger.Block(ctx, made.Parent)
	if err != nil {
		return err
	}
	picked, err := x.sealOrder(ctx, head, object.OrderPick, old, []object.Run{{Count: old.Count}})
	if err != nil {
		return plumbing.Ignore(err, merge.ErrNothing)
	}
	return plumbing.IgnoreLacking(merge.ReviewPick(ctx, x.ledger, head, picked))
}

// createdKeys returns the keys of the rows that a transaction creates, as one text.
func createdKeys(t branch.TxTrace) string {
	var keys []byte
	for i, e := range t.Effects {
		if t.Before[i] == nil {
			keys = append(keys, e.Key...)
		}
	}
	return string(keys)
}
