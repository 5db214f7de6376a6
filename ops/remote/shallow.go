package remote

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
)

// Unshallow is the depth of a clone with the whole history.
const Unshallow = math.MaxUint64

// DeepenRequest holds the options of Deepen.
type DeepenRequest struct {
	Remote string // a remote's name, or a path; empty for "origin"
	// Depth is the number of blocks of each remote branch to have in full, counting back from its head, or
	// Unshallow for all.
	Depth uint64
}

// Deepen fetches more of a shallow clone's history, along with the remote's new blocks. Every block that
// becomes complete is executed. In a clone with the whole history it is the same as Fetch.
//
// If the remote has pruned blocks that the clone has never received, any depth other than Unshallow skips
// them. The clone then trusts the states at the remote's boundary.
func (v Service) Deepen(ctx context.Context, req DeepenRequest) (FetchResult, error) {
	if req.Depth == 0 {
		return FetchResult{}, fmt.Errorf("depth 0: %w", plumbing.ErrDepth)
	}
	return (&fetchJob{repo: v.repo, depth: req.Depth}).run(ctx, req.Remote)
}

// receiveWithin receives in full the blocks within depth of a head, and all blocks that are new since the
// last fetch. Parents of these blocks that are not stored in full become the boundary of the shallow clone.
// It returns the received range and the new boundary.
func (rc *Receiver) receiveWithin(
	ctx context.Context, before *walk.History, depth uint64, heads []object.Hash,
) (*walk.Range, map[object.Hash]bool, error) {
	if err := rc.prefetch(ctx, exchange.Walk{Heads: heads, Headers: true}); err != nil {
		return nil, nil, err
	}
	c := rc.walker()
	if err := c.Headers(ctx, heads...); err != nil {
		return nil, nil, fmt.Errorf("fetch: %w", err)
	}

	fresh, floor := lists.SetOf(rc.blocks), lists.SetOf(rc.Floor)
	if before.IsNew() { // in a new clone every block is new, and only the depth counts
		fresh = nil
	}
	s, err := c.Survey(ctx, heads, func(id object.Hash, distance uint64) (_ walk.Extent, err error) {
		isWhole := false
		if !fresh[id] {
			isWhole, err = before.IsWhole(ctx, rc.chain(), id)
		}
		switch {
		case err != nil, isWhole && distance >= depth:
			return walk.ExtentStop, err
		case isWhole:
			return walk.ExtentSkip, nil
		case floor[id]:
			return walk.ExtentBoundary, nil
		case distance < depth, fresh[id]:
			return walk.ExtentWhole, nil
		}
		return before.ExtentAt(ctx, rc.chain(), id)
	})
	if err != nil {
		return nil, nil, fmt.Errorf("fetch: %w", err)
	}

	w, err := s.AsWalk(ctx, rc.chain(), rc.rows != nil)
	if err == nil {
		err = rc.prefetch(ctx, w)
	}
	if err != nil {
		return nil, nil, err
	}
	if err := c.Range(ctx, s); err != nil {
		return nil, nil, fmt.Errorf("fetch: %w", err)
	}
	rc.reportProgress()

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

// admitWithin implements Admit for a clone that is or becomes shallow. It returns the new boundary.
func admitWithin(
	ctx context.Context, r *plumbing.Repository, rc *Receiver, before *walk.History, depth uint64, heads []object.Hash,
) (map[object.Hash]bool, error) {
	s, boundary, err := rc.receiveWithin(ctx, before, depth, heads)
	if err != nil {
		return nil, err
	}
	inFull := lists.Set(s.Whole, func(b plumbing.DatedBlock) object.Hash { return b.ID })
	// Validate the header-only blocks first, since the complete blocks build on them.
	ids := slices.DeleteFunc(slices.Clone(rc.blocks), func(id object.Hash) bool { return inFull[id] })
	for _, b := range s.Whole {
		ids = append(ids, b.ID)
	}
	rc.isWithin = func(id object.Hash) (bool, error) {
		if inFull[id] || boundary[id] {
			return true, nil
		}
		return before.IsWhole(ctx, rc.chain(), id)
	}
	return boundary, validateAll(ctx, r, rc, ids, func(id object.Hash) bool { return !inFull[id] })
}

// prefetchNewBlocks asks a source to download the blocks that are reachable from base.Heads and whose headers
// a shallow clone does not have yet. It includes the older objects that executing these blocks may read. The
// source must already have downloaded the headers.
func prefetchNewBlocks(ctx context.Context, r *plumbing.Repository, from exchange.Source, base exchange.Walk) error {
	if _, gathers := from.(exchange.Gatherer); !gathers {
		return nil
	}
	w := walk.Walker{From: localFirst{r.Store, CheckedSource{From: from}}}
	s, err := w.Survey(ctx, base.Heads, func(id object.Hash, _ uint64) (walk.Extent, error) {
		if has, err := base.Known(ctx, id); err != nil || has {
			return walk.ExtentStop, err
		}
		return walk.ExtentWhole, nil
	})
	var parts exchange.Walk
	if err == nil {
		parts, err = s.AsWalk(ctx, w.Chain(), base.Rows != nil)
	}
	if err != nil {
		return ctx.Err() // Admit will hit the same error, and can report it properly
	}
	parts.Known, parts.InPlaceOf, parts.Rows = base.Known, base.InPlaceOf, base.Rows
	return exchange.Gather(ctx, from, parts)
}

// validateAll validates received blocks in order. For the blocks that headersOnly selects, it checks only the
// header.
func validateAll(ctx context.Context, r *plumbing.Repository, rc *Receiver, ids []object.Hash, headersOnly func(object.Hash) bool) error {
	l, _ := rc.executionView(r)
	validator, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return err
	}
	validator.HeadersOnly = headersOnly
	validator.ByProof = rc.rows != nil

	passed, step := 0, walk.ProgressFunc(r, len(ids))
	err = validator.CheckAll(ctx, ids, func(b walk.ClassifiedBlock) error {
		passed++
		return step(b)
	})
	return explainFirst(ctx, l, cmp.Or(rc.erasures, r.Erasures()), ids[passed:], err)
}
