package walk

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/minheap"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// History is the part of the history that a repository has in full. It walks back from the refs lazily,
// newest first, only as far as each query needs. So a query about a recent block is cheap, however long the
// history is. The zero History represents a new clone. It is not safe for concurrent use.
type History struct {
	Boundary map[object.Hash]bool // the boundary of a shallow clone; see Range

	chain    branch.Chain
	whole    map[object.Hash]bool       // the complete blocks that the walk has reached
	frontier minheap.Heap[branch.Block] // reached blocks whose parents have not been visited yet
}

// HistoryOf returns the history that the refs of a repository lead to.
func HistoryOf(ctx context.Context, r *plumbing.Repository) (*History, error) {
	heads, err := Heads(ctx, r)
	if err != nil {
		return nil, err
	}
	h := &History{Boundary: r.Partial().BoundarySet(), whole: map[object.Hash]bool{}}
	h.frontier.Less = func(a, b branch.Block) bool { return a.TimeMillis > b.TimeMillis }
	if h.chain, err = r.Chain(); err != nil {
		return nil, err
	}
	return h, h.reach(ctx, heads...)
}

// IsNew reports whether h is the zero History, which stands for a clone that has no blocks yet.
func (h *History) IsNew() bool { return h.whole == nil }

func (h *History) reach(ctx context.Context, ids ...object.Hash) error {
	for _, id := range ids {
		if id.IsZero() || h.whole[id] || h.Boundary[id] {
			continue
		}
		b, err := h.chain.Block(ctx, id)
		if err != nil {
			return err
		}
		if !b.Branch.IsZero() { // skip Directory blocks
			h.whole[id] = true
			h.frontier.Push(b)
		}
	}
	return nil
}

// advance takes the newest block from h.frontier, the blocks whose parents have not been visited yet, and
// visits its parents.
func (h *History) advance(ctx context.Context) error {
	b := h.frontier.Pop()
	return h.reach(ctx, b.Parent, b.Absorbed)
}

// IsWhole reports whether a block is reachable from the refs without passing the boundary, which means that
// the repository has all of its objects. chain must have the block's header.
func (h *History) IsWhole(ctx context.Context, chain branch.Chain, id object.Hash) (bool, error) {
	if h.whole[id] || h.Boundary[id] || len(h.frontier.Items) == 0 {
		return h.whole[id], nil
	}
	b, err := chain.Block(ctx, id)
	if err != nil || b.Branch.IsZero() {
		return false, err
	}
	for err == nil && !h.whole[id] && len(h.frontier.Items) > 0 && h.frontier.Items[0].TimeMillis >= b.TimeMillis {
		err = h.advance(ctx)
	}
	return h.whole[id], err
}

// WholeBlocks returns the blocks for which the repository has all objects, and not only the header; see
// [History.IsWhole].
func WholeBlocks(ctx context.Context, r *plumbing.Repository) (map[object.Hash]bool, error) {
	h, err := HistoryOf(ctx, r)
	if err != nil {
		return nil, err
	}
	for err == nil && len(h.frontier.Items) > 0 {
		err = h.advance(ctx)
	}
	return h.whole, err
}

// ExtentAt returns how much a shallow clone must fetch of a block that it knows, but has not stored in full.
// The result is ExtentBoundary only if the block is already on the boundary, or is an ancestor of a boundary
// block. The clone has the header of any other such block only because a batch or an order was signed on top
// of that block. The user has not agreed to trust the state of that block, so the result is ExtentWhole.
func (h *History) ExtentAt(ctx context.Context, chain branch.Chain, id object.Hash) (Extent, error) {
	if h.IsNew() || h.Boundary[id] {
		return ExtentBoundary, nil
	}
	b, err := chain.Block(ctx, id)
	if err != nil || b.Branch.IsZero() {
		return ExtentBoundary, err
	}
	open := slices.Collect(maps.Keys(h.Boundary))
	for seen := map[object.Hash]bool{{}: true}; len(open) > 0; {
		at := open[len(open)-1]
		open = open[:len(open)-1]
		if seen[at] {
			continue
		}
		seen[at] = true
		later, err := chain.Block(ctx, at)
		switch {
		case err != nil:
			return ExtentBoundary, err
		case later.Parent == id || later.Absorbed == id:
			return ExtentBoundary, nil
		case later.TimeMillis > b.TimeMillis:
			open = append(open, later.Parent, later.Absorbed)
		}
	}
	return ExtentWhole, nil
}

// CheckWithin fails with ErrBeyond for a block before the boundary of a shallow clone. No branch or tag may
// point to such a block, since a repository has all objects that its refs lead to.
func CheckWithin(ctx context.Context, r *plumbing.Repository, b branch.Block) error {
	if r.Boundary() == nil {
		return nil
	}
	h, err := HistoryOf(ctx, r)
	if err != nil {
		return err
	}

	within, err := h.IsWhole(ctx, h.chain, b.ID)
	if h.Boundary[b.ID] { // garbage collection removes a boundary block's trees once it is unreachable
		within, err = hasTrees(ctx, h.chain, b)
	}
	if err == nil && !within {
		err = r.BeyondError(b)
	}
	return err
}

// CheckNotBefore fails if b lies before the boundary of a shallow clone. Unlike CheckWithin, it accepts a
// block that has been fetched and that no ref leads to yet.
func CheckNotBefore(ctx context.Context, r *plumbing.Repository, b branch.Block) error {
	beyond := CheckWithin(ctx, r, b)
	if !errors.Is(beyond, plumbing.ErrBeyond) {
		return beyond
	}
	h, err := HistoryOf(ctx, r)
	if err != nil {
		return err
	}
	if extent, err := h.ExtentAt(ctx, h.chain, b.ID); err != nil || extent == ExtentWhole {
		return err
	}
	return beyond
}

func hasTrees(ctx context.Context, chain branch.Chain, b branch.Block) (bool, error) {
	if has, err := chain.Objects.Has(ctx, b.Header.State); err != nil || !has {
		return false, err
	}
	return chain.Objects.Has(ctx, b.Header.Account)
}
