package walk

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
)

// From edition 2 on, a merge or a replay may read more than the states of its two sides: the states of their
// merge bases, the transactions of the source's own chain, and the ancestors of either side back to a time
// that its header states (see branch.Horizon). These are its prerequisites. They can be computed from headers
// alone, so they can be fetched before anything is executed.
//
// The prerequisites are an upper bound: a merge usually reads less, and a shallow clone can make any merge
// for which it has the objects that are actually read. So prerequisites beyond the boundary are visited only
// if they are present, and none is reported as missing. Executing the block shows whether they suffice.

// prerequisites visits the older states and transactions that executing a merge block may read. It visits
// each of them once.
type prerequisites struct {
	chain branch.Chain
	// The callback states is called for each block whose state and verdict tree a merge or a replay may read.
	// The callback body is called for each block whose transactions a merge or a replay may read.
	states, body func(branch.Block) error

	hasStates, hasBody map[object.Hash]bool
	since              map[object.Hash]uint64 // by block: the earliest horizon to which its ancestors have been visited
}

// newPrerequisites returns a visitor of the older states and block bodies that merges may read. The visitor
// skips the states and bodies that the range of history s already includes.
func newPrerequisites(chain branch.Chain, s *Range) *prerequisites {
	g := &prerequisites{chain: chain, hasStates: map[object.Hash]bool{}, hasBody: map[object.Hash]bool{}, since: map[object.Hash]uint64{}}
	for _, b := range s.Boundary {
		g.hasStates[b.ID] = true
	}
	for _, b := range s.Whole {
		g.hasStates[b.ID], g.hasBody[b.ID] = true, true
	}
	return g
}

// visitBlock visits the objects of earlier blocks that executing b may read. source is the head that b
// merges, or b's parent if b merges nothing.
func (p *prerequisites) visitBlock(ctx context.Context, b branch.Block, source object.Hash) error {
	edition, err := branch.EditionOf(b)
	if err != nil || !editions.Of(edition).CellMerge || b.Parent.IsZero() {
		return err
	}
	if source != b.Parent {
		if err := p.visitDivergence(ctx, b.Parent, source); err != nil {
			return err
		}
	}
	horizon, err := branch.Horizon(b)
	if err != nil || horizon == 0 {
		return err
	}
	for open := []object.Hash{b.Parent, source}; len(open) > 0; {
		id := open[len(open)-1]
		open = open[:len(open)-1]
		if since, is := p.since[id]; id.IsZero() || is && since <= horizon {
			continue
		}
		p.since[id] = horizon
		at, err := p.visitPart(ctx, id, p.hasStates, p.states)
		if err == nil && at.TimeMillis >= horizon {
			open = append(open, at.Parent, at.Absorbed)
			_, err = p.visitPart(ctx, id, p.hasBody, p.body)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// visitDivergence visits the states of the source head and of its merge bases with the target. It also visits
// the bodies of the blocks on the source's first-parent chain that the target lacks.
func (p *prerequisites) visitDivergence(ctx context.Context, target, source object.Hash) error {
	var heads [2]ancestry.Head
	for i, id := range [...]object.Hash{target, source} {
		var err error
		if heads[i].Block, err = p.chain.Node(ctx, id); err != nil {
			return err
		}
	}
	bases, alone, err := ancestry.Common(ctx, p.chain.Node, heads[0], heads[1])
	if err != nil {
		return err
	}
	for _, base := range append(bases, heads[1].Block) {
		if _, err := p.visitPart(ctx, base.ID, p.hasStates, p.states); err != nil {
			return err
		}
	}
	for at, is := alone[source]; is; at, is = alone[at.Parent] {
		if _, err := p.visitPart(ctx, at.ID, p.hasBody, p.body); err != nil {
			return err
		}
	}
	return nil
}

// visitPart reads a block and passes it to the function part, unless the set done already contains the block.
func (p *prerequisites) visitPart(
	ctx context.Context, id object.Hash, done map[object.Hash]bool, part func(branch.Block) error,
) (branch.Block, error) {
	b, err := p.chain.Block(ctx, id)
	if err != nil || done[id] {
		return b, err
	}
	done[id] = true
	return b, part(b)
}

// prerequisiteVisitor returns a visitor for the earlier states and block bodies that executing the merges and
// replays in the range s may read.
func (w *Walker) prerequisiteVisitor(ctx context.Context, s *Range) *prerequisites {
	g := newPrerequisites(w.Chain(), s)
	g.states = func(b branch.Block) error { return WithBlock(b, w.visitStatesIfPresent(ctx, g.chain, b)) }
	g.body = func(b branch.Block) error { return WithBlock(b, w.visitBodyIfPresent(ctx, g.chain, b)) }
	return g
}

// sourceHas reports whether the walk's source has an object. If so, the source also has every object that it
// refers to.
func (w *Walker) sourceHas(ctx context.Context, h object.Hash) (bool, error) {
	if known, err := w.Known(ctx, h); err != nil || known {
		return known, err
	}
	_, err := w.From.Get(ctx, h)
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, plumbing.ErrRemotePartial) {
		return false, nil
	}
	return err == nil, err
}

// visitStatesIfPresent visits the state and the verdict tree of b, an earlier block that a merge or a replay
// may need to read, and the batches that b's conflict records refer to. It skips objects that the source
// lacks.
func (w *Walker) visitStatesIfPresent(ctx context.Context, chain branch.Chain, b branch.Block) error {
	is, err := w.sourceHas(ctx, b.Header.Account)
	if is {
		err = w.visitTree(ctx, b.Header.Account)
	}
	if err != nil {
		return err
	}
	if is, err = w.sourceHas(ctx, b.Header.State); !is {
		return err
	}
	if err := w.State(ctx, b.Header.State); err != nil {
		return err
	}
	batches, err := recordedBatches(ctx, chain, b)
	for _, id := range batches {
		if is, err = w.sourceHas(ctx, id); is {
			err = w.visitMarkedBatch(ctx, chain, id)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// visitBodyIfPresent visits the body, orders and batches of b, an earlier block that a merge or a replay may
// read. It does nothing if the source lacks the body.
func (w *Walker) visitBodyIfPresent(ctx context.Context, chain branch.Chain, b branch.Block) error {
	if is, err := w.sourceHas(ctx, b.Entries); !is {
		return err
	}
	body, err := chain.Body(ctx, b)
	if err != nil {
		return err
	}
	for i := range body.Entries {
		if err := w.visitMarkedBlock(ctx, chain, body.Entries[i].Batch); err != nil {
			return err
		}
	}
	return w.visitBody(ctx, chain, b)
}

// recordedBatches returns the batches that the conflict records in a block's state refer to.
func recordedBatches(ctx context.Context, chain branch.Chain, b branch.Block) ([]object.Hash, error) {
	earlier, err := conflictsv1.List(ctx, chain.State(b))
	if err != nil {
		return nil, err
	}
	batches, err := conflicts.Batches(ctx, chain.State(b))
	for _, d := range earlier {
		for _, left := range d.Left {
			batches = append(batches, left.Batch)
		}
	}
	return slices.Compact(batches), err
}

// visitMarkedBatch visits a batch, and the headers of the blocks that its author had seen.
func (w *Walker) visitMarkedBatch(ctx context.Context, chain branch.Chain, id object.Hash) error {
	if err := w.visitBatch(ctx, chain, id); err != nil {
		return err
	}
	return w.visitMarkedBlock(ctx, chain, id)
}
