package merge

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/repo/object"
)

// findBases returns the best common ancestors of two heads, latest first, and the blocks that only the source
// has.
func findBases(
	ctx context.Context, c branch.Chain, target, source branch.Block,
) (bases []branch.Block, sourceOnly map[object.Hash]ancestry.Block, err error) {
	common, sourceOnly, err := ancestry.Common(ctx, c.Node, ancestry.Head{Block: target.Node()}, ancestry.Head{Block: source.Node()})
	for _, b := range common {
		at, err := c.Block(ctx, b.ID)
		if err != nil {
			return nil, nil, err
		}
		bases = append(bases, at)
	}
	return bases, sourceOnly, err
}

// Base returns the merge bases of two blocks: the common ancestors that are not ancestors of another common
// ancestor. A block's ancestors are reached through its parent and through the source head that it merges.
// There may be several bases after criss-cross merges, and none for unrelated branches. The cost is
// proportional to how far the two blocks have diverged.
func Base(ctx context.Context, c branch.Chain, target, source branch.Block) ([]branch.Block, error) {
	bases, _, err := findBases(ctx, c, target, source)
	return bases, err
}

// IsAncestor reports whether a is b or an ancestor of b.
func IsAncestor(ctx context.Context, c branch.Chain, a, b branch.Block) (bool, error) {
	return ancestry.IsAncestor(ctx, c.Node, a.Node(), b.Node())
}
