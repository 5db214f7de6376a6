package erase

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// RecommitOnto commits the unpushed work of b again on the origin's head, as part of c, and returns the new
// head and notes for the user. It is for a clone that cannot merge that head, because the origin has pruned
// the commits between.
//
// No erasure keeps the old commits from arriving too. So it fails with plumbing.ErrPublished if another
// repository or branch may have them.
func RecommitOnto(ctx context.Context, c *plumbing.Change, b ref.Branch, head branch.Block) (branch.Block, []string, error) {
	x, err := newRecommit(ctx, c, c.Repo.Erasures(), nil, Sender{Heads: []object.Hash{head.ID}})
	if err != nil {
		return head, nil, err
	}
	x.on, x.isOnOrigin = b, true
	if _, err := x.isStale(ctx, b.Head); err != nil { // finds the authors
		return head, nil, err
	}
	var commits []branch.Block
	for id := b.Head; !x.shared[id]; {
		old, err := x.ledger.Block(ctx, id)
		if err != nil {
			return head, nil, err
		}
		if !old.Absorbed.IsZero() && !x.shared[old.Absorbed] {
			return head, nil, fmt.Errorf("merge %s: %w", id.Short(), plumbing.ErrPublished)
		}
		commits, x.stale[id] = append(commits, old), true
		id = old.Parent
	}

	for _, old := range slices.Backward(commits) {
		x.stale[old.Parent], x.replaced[old.Parent] = true, head
		if !old.Absorbed.IsZero() { // an earlier pull
			continue
		}
		if head, err = x.remake(ctx, old.ID); err != nil {
			return head, nil, hint.With(err, hintRedo)
		}
	}
	if len(x.leftOut) > 0 || !x.shared[b.Root] {
		return head, nil, fmt.Errorf("branch %s: %w", b.Name, plumbing.ErrPublished)
	}
	if err := edit.Advance(ctx, c, b, head.ID); err != nil {
		return head, nil, err
	}
	x.notef("the origin has pruned commits that a merge needs, so the unpushed work of %s was committed again on its head", b.Name)
	return head, x.notes, c.CheckPublished(ctx)
}
