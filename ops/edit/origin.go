package edit

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// MayFollow reports whether b may fast-forward to the source of plan, which is the head of the same branch in
// another repository. revoked lists the transactions that b has applied and would lose by that.
//
// A branch normally refuses a fast-forward that changes a value which it shows. There is one exception. A
// clone has a Directory of its own, so it applies transactions whose key its origin has revoked, and no merge
// ever takes them back. If the origin has excluded such transactions, the clone takes the origin's head as it
// is. No value is lost: the head contains b's, and lists every value that it does not show as a conflict.
func MayFollow(ctx context.Context, l *branch.Ledger, plan *merge.Plan, b ref.Branch) (may bool, revoked []exchange.Exclusion, err error) {
	may, err = plan.MayForward(ctx, l, b)
	if err != nil || may || !plan.FastForward || !editions.Of(l.Edition).CellMerge {
		return may, nil, err
	}
	if can, err := plan.CanForward(ctx, l, b); err != nil || !can {
		return false, nil, err
	}

	revoked, err = findRevoked(ctx, l, plan.Target, plan.Source)
	if plumbing.IsLacking(err) { // a partial clone cannot tell, and merges as usual
		return false, nil, nil
	}
	return len(revoked) > 0, revoked, err
}

// findRevoked returns the transactions that ours has applied, and that its descendant theirs has excluded
// because their author's key is revoked.
func findRevoked(ctx context.Context, l *branch.Ledger, ours, theirs branch.Block) ([]exchange.Exclusion, error) {
	back, err := merge.NewPlan(ctx, l.Chain, l.Edition, theirs, ours)
	if err != nil {
		return nil, err
	}
	list, err := explain.ExclusionsOf(ctx, l, theirs, back.Overruled)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list, func(x exchange.Exclusion) bool { return !isRevoked(x) }), nil
}

func isRevoked(x exchange.Exclusion) bool { return x.Reason == object.ReasonRevoked }
