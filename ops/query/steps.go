package query

import (
	"context"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/ops/plumbing"
)

// countSteps returns the steps that the calls of a block have taken, and 0 in a partial clone that cannot
// tell. Telling calls from other transactions takes reading them all, so it is left undone where the block
// leads to a state without contracts.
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
