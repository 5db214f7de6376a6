package resolve

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/ref"
	"aergo/table/cellmerge"
)

// checkKeepsOriginsCalls fails if the blocks that d has made since before discard a call that the origin's
// branch has applied. Others may have relied on that call, and no merge can undo it below their commits.
func (d *decisionBuilder) checkKeepsOriginsCalls(ctx context.Context, before branch.Block) error {
	r, remote := d.change.Repo, ref.Name("origin")
	if remotes := r.Config().Remotes; len(remotes) == 1 && d.ledger.Directory.Upstream != nil { // a clone may call it otherwise
		remote = slices.Collect(maps.Keys(remotes))[0]
	}
	tracked, err := r.Refs.RemoteBranch(ctx, remote, d.branch.Name)
	if err != nil {
		return plumbing.Ignore(err, ref.ErrNotFound)
	}
	l := d.ledger
	calls, err := query.FindCalls(ctx, l, before, d.head, func(was, is conflicts.Status) bool {
		return was.Said != cellmerge.GivenUp && is.Said == cellmerge.GivenUp
	})
	if err != nil || len(calls) == 0 {
		return err
	}
	origin, err := l.Block(ctx, tracked.Head)
	if err != nil {
		return err
	}

	verdicts := query.VerdictsAt(l, origin)
	for _, tx := range calls {
		runs, err := verdicts.Runs(ctx, tx.Batch)
		if err != nil {
			return err
		}
		if verdict, has := runset.VerdictOf(runs, tx.Index); has && verdict.Applied() {
			return hint.With(fmt.Errorf("cannot discard the call %s: %w: origin has run it",
				d.nameOf(ctx, exchange.TxID(tx)), plumbing.ErrPublished),
				"run aergo sync "+string(remote)+" to take its order of calls; to reverse this one, make another call")
		}
	}
	return nil
}
