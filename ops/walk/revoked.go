package walk

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// bypassesRevocation reports whether b, which cites the Directory cited, was made in a clone of this
// repository and applies new transactions of a key that this repository has revoked, or of an administrator
// whom it has demoted.
//
// A clone has a Directory of its own, which does not learn of revocations. The blocks that the owner makes
// there are valid, and may join this repository's branches as they are. Without this check, the owner's next
// push would bring in whatever their clone has merged or replayed of a removed person's work, or a former
// administrator's change to a closed contract.
func (v *Validator) bypassesRevocation(ctx context.Context, b branch.Block, cited *directory.Directory) (bool, error) {
	local := v.Ledger.Directory
	if cited.Genesis == local.Genesis || cited.Answers(local.Genesis) == nil {
		return false, nil
	}
	if bypasses, ok := v.checked[b.ID]; ok {
		return bypasses, nil
	}
	bypasses, err := v.appliesRevoked(ctx, b, cited)
	if err == nil {
		v.checked[b.ID] = bypasses
	}
	return bypasses, err
}

// appliesRevoked reports whether b applies a transaction that no local branch has applied, and whose signer
// has lost rights that the clone still grants.
func (v *Validator) appliesRevoked(ctx context.Context, b branch.Block, cited *directory.Directory) (bool, error) {
	body, err := v.Ledger.Body(ctx, b)
	if plumbing.IsLacking(err) { // pruned history cannot be merged either
		return false, nil
	}
	if err != nil {
		return false, err
	}

	edition, err := branch.EditionOf(b)
	if err != nil {
		return false, err
	}
	// Without closed contracts, an administrator's transactions can do no more than a writer's.
	ranksMatter := editions.Of(edition).GuardedContracts

	for _, e := range body.Entries {
		batch, err := v.Ledger.Batch(ctx, e.Batch)
		if err != nil {
			return false, err
		}
		local, author := v.Ledger.Directory, batch.Author.Key
		wasAdministrator := cited.Upstream.Administers(author) || cited.Source().Administers(author)
		isDemoted := ranksMatter && wasAdministrator && !local.Administers(author)
		if !isDemoted && local.KeyState(batch.Actor()) != directory.Revoked {
			continue
		}
		if isNew, err := v.appliesNew(ctx, batch, e.Runs); err != nil || isNew {
			return isNew, err
		}
	}
	return false, nil
}

// appliesNew reports whether runs apply a transaction of batch that no local branch has applied. A clone may
// well merge the work that this repository accepted before the revocation.
func (v *Validator) appliesNew(ctx context.Context, batch branch.Batch, runs []object.Run) (bool, error) {
	if err := v.readAllHeads(ctx); err != nil {
		return false, err
	}
	runs = appliedRuns(runs)
	for _, tip := range v.tips {
		head, err := v.Ledger.Block(ctx, tip.ID)
		if err != nil {
			return false, err
		}
		decided, err := v.Ledger.Verdicts(head).Runs(ctx, batch.Mark.Height, batch.ID)
		if err != nil {
			return false, err
		}
		runs = runset.Subtract(runs, appliedRuns(decided))
	}
	return len(runs) > 0, nil
}

func appliedRuns(runs []object.Run) []object.Run {
	return slices.DeleteFunc(slices.Clone(runs), func(r object.Run) bool { return !r.Verdict.Applied() })
}
