package rewrite

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// replacedTx is a transaction that somebody has split or amended. It has no effect to revert, but the commit
// that replaces it has.
type replacedTx struct {
	tx     cellmerge.Tx
	commit object.Hash
}

// findReplaced returns those of the selected transactions whose replacement is in effect at head, and is not
// selected too. It finds none if the clone lacks the history to tell.
func findReplaced(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, head branch.Block, items []object.Selection,
) (replaced []replacedTx, _ error) {
	statuses, err := conflicts.Statuses(ctx, l.State(head))
	if err != nil {
		return nil, err
	}
	runs := runset.ByBatch(items)
	isSelected := func(tx cellmerge.Tx) bool { return runset.Has(runs[tx.Batch], tx.Index) }
	var discarded []cellmerge.Tx
	for tx, s := range statuses {
		if s.IsAbsent && s.Said == cellmerge.GivenUp && isSelected(tx) {
			discarded = append(discarded, tx)
		}
	}
	if discarded == nil {
		return nil, nil
	}
	found, err := hold.FindReplacements(ctx, l, head, discarded)
	if err != nil {
		return nil, plumbing.IgnoreLacking(err)
	}

	var batches []object.Hash
	isListed := map[cellmerge.Tx]bool{}
	for _, x := range found {
		if !isSelected(x.By) && !isListed[x.Original] {
			replaced, batches, isListed[x.Original] = append(replaced, replacedTx{tx: x.Original}), append(batches, x.By.Batch), true
		}
	}
	commits, err := query.Of(r).CommitsOf(ctx, batches)
	for i, commit := range commits {
		replaced[i].commit = commit
	}
	return replaced, err
}

func (x replacedTx) reason() string { return "split or amended in commit " + x.commit.Short() }

func (x replacedTx) skipped() SkippedTx {
	return SkippedTx{Transaction: exchange.TxID(x.tx), Why: x.reason()}
}

func (x replacedTx) refusal(name string) error {
	return hint.With(fmt.Errorf("revert %s: %w: a part of it was %s, which would stay", name, edit.ErrRefused, x.reason()),
		"first revert that commit: aergo revert "+x.commit.Short())
}
