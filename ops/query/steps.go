package query

import (
	"context"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/ops/plumbing"
)

// countSteps returns the steps that the contract calls of a block used, or 0 if a partial clone lacks the
// data. Finding the calls requires reading every transaction, so it skips a block whose resulting state has
// no contracts.
func countSteps(ctx context.Context, l *branch.Ledger, b branch.Block) (steps uint64, err error) {
	contracts, err := countRows(ctx, l.State(b), vm.ContractTable)
	if err == nil && contracts > 0 {
		steps, err = l.Steps(ctx, b)
	}
	if plumbing.IsLacking(err) {
		return 0, nil
	}
	return steps, err
}
