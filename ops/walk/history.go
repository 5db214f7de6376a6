package walk

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// History is the part of the history that a repository has.
type History struct {
	Whole    map[object.Hash]bool // the blocks of which it has all objects
	Boundary map[object.Hash]bool // the boundary of a shallow clone; see Range
}

// HistoryOf walks from all refs back to the boundary.
func HistoryOf(ctx context.Context, r *plumbing.Repository) (*History, error) {
	heads, err := Heads(ctx, r)
	if err != nil {
		return nil, err
	}
	out := &History{Whole: map[object.Hash]bool{}, Boundary: r.Partial().BoundarySet()}
	s, err := (&Walker{From: r.Store}).Survey(ctx, heads, extentUpTo(out.Boundary))
	if err != nil {
		return nil, err
	}
	for _, b := range s.Whole {
		out.Whole[b.ID] = true
	}
	return out, nil
}

// ExtentAt reports whether a block that is neither whole nor new may belong to the boundary: only if it does
// already, or is an ancestor of the boundary. Any other header was received because a signer had seen the
// block; the user has not agreed to trust the state that it names.
func (h *History) ExtentAt(ctx context.Context, chain branch.Chain, id object.Hash) (Extent, error) {
	if len(h.Whole) == 0 || h.Boundary[id] {
		return ExtentBoundary, nil
	}
	b, err := chain.Block(ctx, id)
	if err != nil {
		return ExtentBoundary, err
	}
	open := slices.Collect(maps.Keys(h.Boundary))
	for seen := map[object.Hash]bool{{}: true}; len(open) > 0; {
		at := open[len(open)-1]
		if open = open[:len(open)-1]; seen[at] {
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
	if err == nil && !h.Whole[b.ID] && !h.Boundary[b.ID] {
		err = plumbing.BeyondError(b)
	}
	return err
}
