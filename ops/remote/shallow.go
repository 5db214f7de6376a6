package remote

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
)

// Unshallow is the depth of a clone with the whole history.
const Unshallow = math.MaxUint64

// DeepenRequest says how much more of its history a shallow clone is to have.
type DeepenRequest struct {
	Remote string // a remote's name, or a path; empty for "origin"
	// Depth is how many blocks of each of the remote's branches are to be whole, from its
	// head back; Unshallow for all.
	Depth uint64
}

// Deepen fetches more of the history of a shallow clone, and what is new on the remote. Every block that
// becomes whole is executed. In a clone with the whole history it is a Fetch.
func Deepen(ctx context.Context, r *plumbing.Repository, req DeepenRequest) (Fetched, error) {
	if req.Depth == 0 {
		return Fetched{}, fmt.Errorf("depth 0: %w", plumbing.ErrDepth)
	}
	return (&fetching{repo: r, depth: req.Depth}).from(ctx, req.Remote)
}

// takeWithin receives the blocks that are nearer to a head than depth, and those that are new here, back to
// the blocks that are here. Their missing parents become the boundary. It returns the range received, and the
// boundary.
func (rc *Receiver) takeWithin(ctx context.Context, before *walk.History, depth uint64, heads []object.Hash) (*walk.Range, map[object.Hash]bool, error) {
	if err := rc.gather(ctx, exchange.Walk{Heads: heads, Headers: true}); err != nil {
		return nil, nil, err
	}
	c := rc.walker()
	if err := c.Headers(ctx, heads...); err != nil {
		return nil, nil, fmt.Errorf("fetch: %w", err)
	}
	fresh := map[object.Hash]bool{}
	if len(before.Whole) > 0 { // of a clone everything is new, and its depth counts
		for _, id := range rc.blocks {
			fresh[id] = true
		}
	}
	s, err := c.Survey(ctx, heads, func(id object.Hash, distance uint64) (walk.Extent, error) {
		switch {
		case distance < depth && before.Whole[id]:
			return walk.ExtentSkip, nil
		case distance < depth, fresh[id]:
			return walk.ExtentWhole, nil
		case before.Whole[id]:
			return walk.ExtentStop, nil
		}
		return before.ExtentAt(ctx, rc.chain(), id)
	})
	if err != nil {
		return nil, nil, fmt.Errorf("fetch: %w", err)
	}
	w, err := s.AsWalk(ctx, rc.chain(), rc.rows != nil)
	if err == nil {
		err = rc.gather(ctx, w)
	}
	if err != nil {
		return nil, nil, err
	}
	if err := c.Range(ctx, s); err != nil {
		return nil, nil, fmt.Errorf("fetch: %w", err)
	}
	rc.report()
	boundary := map[object.Hash]bool{}
	maps.Copy(boundary, before.Boundary)
	for _, b := range s.Boundary {
		boundary[b.ID] = true
	}
	for _, b := range s.Whole {
		delete(boundary, b.ID)
	}
	return s, boundary, nil
}

// admitWithin is Admit for a clone that is shallow or becomes so. It returns the new
// boundary.
func admitWithin(ctx context.Context, r *plumbing.Repository, rc *Receiver, before *walk.History, depth uint64, heads []object.Hash) (map[object.Hash]bool, error) {
	s, boundary, err := rc.takeWithin(ctx, before, depth, heads)
	if err != nil {
		return nil, err
	}
	taken := make(map[object.Hash]bool, len(s.Whole))
	for _, b := range s.Whole {
		taken[b.ID] = true
	}
	// Headers first: they come before what was executed on them.
	ids := slices.DeleteFunc(slices.Clone(rc.blocks), func(id object.Hash) bool { return taken[id] })
	for _, b := range s.Whole {
		ids = append(ids, b.ID)
	}
	rc.holds = func(id object.Hash) bool { return taken[id] || before.Whole[id] || boundary[id] }
	return boundary, validateAll(ctx, r, rc, ids, func(id object.Hash) bool { return !taken[id] && !before.Whole[id] })
}

// validateAll checks received blocks in their order, and of those that headersOnly selects only the headers.
func validateAll(ctx context.Context, r *plumbing.Repository, rc *Receiver, ids []object.Hash, headersOnly func(object.Hash) bool) error {
	l, _ := rc.executing(r)
	j, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return err
	}
	j.HeadersOnly, j.ByProof = headersOnly, rc.rows != nil
	return j.CheckAll(ctx, ids, walk.Reporting(r, len(ids)))
}
