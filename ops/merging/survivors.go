package merging

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
)

// checkSurvivors refuses a decision that keeps a row, such as an order, but returns what was paid for it.
func (v *Review) checkSurvivors(ctx context.Context) error {
	tx, err := hold.FindSurvivor(ctx, v.Ledger, v.Before, v.After)
	if plumbing.IsLacking(err) {
		return nil
	}
	if err != nil || tx == (branch.TxID{}) {
		return err
	}
	return hint.With(fmt.Errorf("%w: change %s would be left half applied", edit.ErrRefused, query.ChangeName(ctx, v.Repo, exchange.TxID(tx))),
		"keep your side with aergo resolve --keep-local, and make the change again")
}
