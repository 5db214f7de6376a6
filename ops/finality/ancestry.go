package finality

import (
	"context"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Ancestry determines which blocks are final during a walk from a head back towards the first block, in a
// repository that delegates run.
type Ancestry struct {
	ledger       *branch.Ledger
	heads        []ref.Branch // the local branches, whose heads are final
	reachedFinal bool         // the walk has reached a final block, and all of its ancestors are final
}

// NewAncestry returns an [Ancestry] for use in one walk over the history. It returns nil if the repository is
// not run by a network.
func NewAncestry(ctx context.Context, r *plumbing.Repository) (*Ancestry, error) {
	if !r.Capabilities().AwaitsFinality {
		return nil, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	heads, err := r.Refs.Branches(ctx)
	return &Ancestry{ledger: l, heads: heads}, err
}

// IsFinal reports whether the next block of the walk is final. It returns nil if a is nil: in a repository
// that no network runs, no block is final.
func (a *Ancestry) IsFinal(ctx context.Context, b branch.Block) (*bool, error) {
	if a == nil {
		return nil, nil
	}
	for _, head := range a.heads {
		if a.reachedFinal {
			break
		}
		at, err := a.ancestorAt(ctx, head.Head, b)
		if err != nil {
			return nil, err
		}
		a.reachedFinal = at == b.ID
	}
	return new(a.reachedFinal), nil
}

// ancestorAt returns the ancestor of the block id at the height of b. It returns the zero hash if there is
// none, or the clone lacks it.
func (a *Ancestry) ancestorAt(ctx context.Context, id object.Hash, b branch.Block) (object.Hash, error) {
	head, err := a.ledger.Block(ctx, id)
	if err != nil || head.Height < b.Height {
		return object.Hash{}, err
	}
	at, err := a.ledger.AtHeight(ctx, head, b.Height)
	if plumbing.IsLacking(err) {
		return object.Hash{}, nil
	}
	return at.ID, err
}
