package resolve

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/contract/resolver"
	"aergo/internal/lists"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/merging"
	"aergo/ops/migrating"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// A new key moves the rows that its author had, each by a transaction that needs the row unchanged. Only a
// merge can move the others. So such transactions are picked onto the last block that their author and this
// branch share, and that pick is merged. None of the author's other commits come with it.
// Only a merge asks the rules of columns, too, and runs the data step of a migration again.

// pickByMerge picks items in that way if they need a merge, and if it leaves no conflict. Otherwise it
// returns refusal, the error of the plain pick. blank is the report before that.
func (o orderStep) pickByMerge(ctx context.Context, items []object.Selection, blank exchange.MergeResult, refusal error) error {
	base, ok, err := o.findBaseOfMerge(ctx, items, refusal)
	if err != nil && !plumbing.IsLacking(err) {
		return err
	}
	if !ok {
		return refusal
	}
	return o.pickOnBase(ctx, items, base, blank, refusal)
}

// pickOnBase picks items on base and merges the result, or returns refusal.
func (o orderStep) pickOnBase(
	ctx context.Context, items []object.Selection, base branch.Block, blank exchange.MergeResult, refusal error,
) error {
	aside, report := *o.decisionBuilder, blank
	aside.head = base
	err := orderStep{&aside, o.kind, &report}.decide(ctx, items)
	if err == nil && aside.head.ID != base.ID {
		target := o.branch
		target.Head = o.head.ID
		source := merging.Source{Block: aside.head, MovesNoBranch: true}
		report, err = merging.MergeBlock(ctx, o.change, target, source, merging.Request{Message: o.message, Strict: true})
	}
	switch {
	case errors.Is(err, edit.ErrConflict), errors.Is(err, edit.ErrRefused), errors.Is(err, merge.ErrSchemaConflict),
		errors.Is(err, merging.ErrKeyChanged), err == nil && report.UpToDate:
		return refusal
	case err != nil:
		return err
	}
	*o.out = blank
	o.out.Applied, o.out.Backfills = min(report.Applied, countSelected(items)), report.Backfills
	o.out.Settled = report.Settled
	o.head, err = o.ledger.Block(ctx, report.Block)
	return err
}

// findBaseOfMerge returns that block. ok is false if items need no merge, or if the branch is still there.
func (o orderStep) findBaseOfMerge(ctx context.Context, items []object.Selection, refusal error) (base branch.Block, ok bool, _ error) {
	l := o.ledger
	needsMerge, err := migrating.Site{Ledger: l}.NeedsMerge(ctx, l.State(o.head), items)
	if err != nil {
		return base, false, err
	}
	schemas := o.schemas(ctx)
	isRuled := func(x exchange.Exclusion) bool {
		schema, _ := schemas.Of(x.Table) // a table without one has no rules
		return resolver.RuleOf(schema, x.Field) != ""
	}
	if !needsMerge && !errors.Is(refusal, migrating.ErrMissed) && !slices.ContainsFunc(o.out.Excluded, isRuled) {
		return base, false, nil
	}
	seen, err := o.ledger.SignedOn(ctx, items[0].Batch)
	if err != nil {
		return base, false, err
	}
	return o.findSharedBase(ctx, seen)
}

// findSharedBase returns the only merge base of seen and the branch, unless the branch is still there.
func (o orderStep) findSharedBase(ctx context.Context, seen branch.Block) (base branch.Block, ok bool, _ error) {
	bases, err := merge.Base(ctx, o.ledger.Chain, o.head, seen)
	if err != nil {
		return base, false, err
	}
	if len(bases) != 1 || bases[0].ID == o.head.ID {
		return base, false, nil
	}
	return bases[0], true, nil
}

func countSelected(items []object.Selection) (n uint64) {
	return lists.Sum(items, func(item object.Selection) uint64 { return item.Count })
}
