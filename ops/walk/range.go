package walk

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/merge/edition1"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// Range is a shallow part of a history: the complete blocks, and the boundary, which consists of the blocks
// that they were made on. Executing a block again needs the states and verdict trees of its parent and of the
// head that it merges, but not their transactions. So a shallow clone has the states and verdict trees of the
// boundary, and the headers of all blocks before it.
type Range struct {
	Whole    []plumbing.DatedBlock // sorted by time, so that each follows its parents
	Boundary []branch.Block
}

// AsWalk describes the objects of the range to a Gatherer, so that the Gatherer can prefetch them. If
// filtered is set, it lists only the parts of each block that a filtered clone needs.
func (s *Range) AsWalk(ctx context.Context, chain branch.Chain, filtered bool) (exchange.Walk, error) {
	w := exchange.Walk{Headers: true}
	for _, b := range s.Boundary {
		w.States, w.Parts = append(w.States, b.Header.State), append(w.Parts, b.Header.Account)
	}
	g := newPrerequisites(chain, s)
	g.states = func(b branch.Block) error {
		w.States, w.Parts = append(w.States, b.Header.State), append(w.Parts, b.Header.Account)
		return nil
	}
	g.body = func(b branch.Block) error {
		w.Bodies = append(w.Bodies, b.Entries)
		return nil
	}
	for _, at := range s.Whole {
		b, err := chain.Block(ctx, at.ID)
		if err == nil && !filtered {
			err = WithBlock(b, g.visitBlock(ctx, b, cmp.Or(b.Absorbed, b.Parent)))
		}
		if err != nil {
			return w, err
		}
		w.States, w.Parts, w.Bodies = append(w.States, b.Header.State), append(w.Parts, b.Header.Account), append(w.Bodies, b.Entries)
		if !filtered {
			w.Parts = append(w.Parts, b.Records()...)
		}
	}
	return w, nil
}

// Extent says how much of a block is included in a [Range] of history, and whether Survey continues with the
// block's ancestors.
type Extent uint8

// The ways in which a block can relate to a range of history.
const (
	ExtentWhole    Extent = iota // the whole block belongs to the range
	ExtentSkip                   // the block is already stored, but its ancestors may not be
	ExtentStop                   // the block and all of its ancestors are already stored
	ExtentBoundary               // the block belongs to the boundary
)

// Survey returns the [Range] of history that is reachable from heads, following parents and merged heads. It
// calls extentOf once for each block, with the block's distance from the nearest head, to learn how much of
// that block to include.
func (w *Walker) Survey(
	ctx context.Context, heads []object.Hash, extentOf func(id object.Hash, distance uint64) (Extent, error),
) (*Range, error) {
	type step struct {
		id       object.Hash
		distance uint64
	}
	chain := w.Chain()
	out := &Range{}
	seen := map[object.Hash]bool{{}: true}
	var queue []step
	add := func(distance uint64, ids ...object.Hash) {
		for _, id := range ids {
			if !seen[id] {
				seen[id] = true
				queue = append(queue, step{id, distance})
			}
		}
	}
	add(0, heads...)
	for len(queue) > 0 {
		s := queue[0]
		queue = queue[1:]
		to, err := extentOf(s.id, s.distance)
		if err != nil {
			return nil, err
		}
		if to == ExtentStop {
			continue
		}
		b, err := chain.Block(ctx, s.id)
		if err != nil {
			if err = w.handleFault(err); err != nil {
				return nil, err
			}
			continue
		}
		switch {
		case b.Branch.IsZero(): // a shallow clone has all Directory blocks in full
			continue
		case to == ExtentBoundary:
			out.Boundary = append(out.Boundary, b)
			continue
		case to == ExtentWhole:
			out.Whole = append(out.Whole, plumbing.DatedBlock{ID: b.ID, TimeMillis: b.TimeMillis})
		}
		add(s.distance+1, b.Parent, b.Absorbed)
	}
	slices.SortStableFunc(out.Whole, func(a, b plumbing.DatedBlock) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) })
	return out, nil
}

// visitShallowBlocks implements Blocks for a shallow clone. There a header may be known although the rest of
// its block is not, so the walker tracks the visited blocks in w.found.
func (w *Walker) visitShallowBlocks(ctx context.Context, heads ...object.Hash) error {
	if err := w.Headers(ctx, heads...); err != nil {
		return err
	}
	s, err := w.Survey(ctx, heads, func(id object.Hash, _ uint64) (Extent, error) { return w.extentOf(id), nil })
	if err != nil {
		return err
	}
	if err := w.Range(ctx, s); err != nil {
		return err
	}

	if w.found == nil {
		w.found = map[object.Hash]bool{}
	}
	for _, b := range s.Whole {
		w.found[b.ID] = true
	}
	for _, b := range s.Boundary {
		w.found[b.ID] = true
	}
	return nil
}

// extentOf returns how much of a block a walk must visit, if the walk goes back no further than the boundary
// of a shallow clone.
func (w *Walker) extentOf(id object.Hash) Extent {
	switch {
	case w.found[id]:
		return ExtentStop
	case w.Boundary[id]:
		return ExtentBoundary
	}
	return ExtentWhole
}

// Headers visits the headers of heads and of all their ancestors.
func (w *Walker) Headers(ctx context.Context, heads ...object.Hash) error {
	bare := *w
	bare.HeadersOnly = true
	return bare.visitAllBlocks(ctx, heads...)
}

// Range visits the objects of s, a shallow part of a history, except the headers of its blocks.
func (w *Walker) Range(ctx context.Context, s *Range) error {
	scanning := *w
	scanning.scansRows = true
	w = &scanning
	g := w.prerequisiteVisitor(ctx, s)
	for _, b := range s.Boundary {
		if err := w.handleFault(WithBlock(b, w.visitStatesAndRecords(ctx, b))); err != nil {
			return err
		}
	}
	for _, at := range s.Whole {
		if err := ctx.Err(); err != nil {
			return err
		}
		b, err := w.Chain().Block(ctx, at.ID)
		if err == nil {
			err = WithBlock(b, w.visitWholeBlock(ctx, g, b))
		}
		if err := w.handleFault(err); err != nil {
			return err
		}
	}
	return nil
}

// WithBlock prefixes err with the block's hash. It returns nil if err is nil.
func WithBlock(b branch.Block, err error) error {
	if err != nil {
		return fmt.Errorf("commit %s: %w", b.ID.Short(), err)
	}
	return nil
}

// visitWholeBlock visits all objects of a block. It also visits the objects that executing the block needs
// besides its parent and merged head:
//   - the headers of the blocks that the signers of its batches and orders had seen;
//   - the states and verdict trees of the heads that its orders merge;
//   - the states that merge logic reads in a merge of edition 0 (see branch.ResolverBases);
//   - the older history that a merge or replay may read (see prerequisites.go);
//   - the contents of earlier blocks, if this block repeats their exclusion of a transaction.
func (w *Walker) visitWholeBlock(ctx context.Context, g *prerequisites, b branch.Block) error {
	chain, source := w.Chain(), cmp.Or(b.Absorbed, b.Parent)
	body, err := chain.Body(ctx, b)
	if err != nil {
		return err
	}
	for _, id := range body.Orders {
		o, err := chain.Order(ctx, id)
		if err != nil {
			return err
		}
		if err := w.Headers(ctx, o.Mark.Block); err != nil {
			return err
		}
		for _, item := range o.Items {
			if err := w.visitMarkedBlock(ctx, chain, item.Batch); err != nil {
				return err
			}
		}
		if o.Kind != object.OrderMerge || o.Source == b.Absorbed {
			continue
		}
		source = o.Source
		if err := w.visitBeyondBoundary(ctx, chain, o.Source, w.States); err != nil {
			return err
		}
	}
	readByResolver, err := branch.ResolverBases(b)
	if err != nil {
		return err
	}
	common, err := comparedBlocks(ctx, chain, b)
	if err != nil {
		return err
	}
	for _, id := range slices.Concat(readByResolver, common) {
		if err := w.visitBeyondBoundary(ctx, chain, id, w.States); err != nil {
			return err
		}
	}
	for i := range body.Entries {
		if err := w.visitEntry(ctx, chain, &body.Entries[i]); err != nil {
			return err
		}
	}
	if w.Rows == nil { // a filtered clone executes nothing
		if err := g.visitBlock(ctx, b, source); err != nil {
			return err
		}
	}
	if err := w.visitStatesAndRecords(ctx, b); err != nil {
		return err
	}
	return w.visitContents(ctx, chain, b)
}

// comparedBlocks returns the blocks whose states b reads if it is a merge of edition 1, and otherwise nil.
func comparedBlocks(ctx context.Context, chain branch.Chain, b branch.Block) ([]object.Hash, error) {
	edition, err := branch.EditionOf(b)
	rules := editions.Of(edition)
	if err != nil || !rules.ComparesStates || rules.CellMerge || b.Absorbed.IsZero() || b.Parent.IsZero() {
		return nil, err
	}
	target, source, err := chain.BlockPair(ctx, b.Parent, b.Absorbed)
	if err != nil {
		return nil, err
	}
	return edition1.ComparedWith(ctx, chain, target, source)
}

// visitStatesAndRecords visits the state and the verdict tree of a block, and the batches that its conflict
// records refer to. The next merge reads these batches again, however old they are.
func (w *Walker) visitStatesAndRecords(ctx context.Context, b branch.Block) error {
	if err := w.States(ctx, b); err != nil || w.Rows != nil {
		return err
	}
	chain := w.Chain()
	batches, err := recordedBatches(ctx, chain, b)
	if err != nil {
		return err
	}
	for _, id := range batches {
		if err := w.visitMarkedBatch(ctx, chain, id); err != nil {
			return err
		}
	}
	return nil
}

// visitEntry visits the objects to which an entry of a block refers, except its batch.
func (w *Walker) visitEntry(ctx context.Context, chain branch.Chain, e *object.Entry) error {
	if err := w.visitMarkedBlock(ctx, chain, e.Batch); err != nil {
		return err
	}
	for i := range e.Excluded {
		decided := e.Excluded[i].Block
		if decided.IsZero() {
			continue
		}
		err := w.visitBeyondBoundary(ctx, chain, decided, func(ctx context.Context, b branch.Block) error {
			return w.visitContents(ctx, chain, b)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// visitMarkedBlock visits the headers of the newest block that the author of a batch had seen, and of its
// ancestors.
func (w *Walker) visitMarkedBlock(ctx context.Context, chain branch.Chain, batch object.Hash) error {
	b, err := chain.Batch(ctx, batch)
	if err != nil {
		return err
	}
	return w.Headers(ctx, b.Mark.Block)
}

// visitBeyondBoundary visits the headers of the block id and of its ancestors, and then passes that block to
// the function part. The block may lie beyond the boundary of a shallow clone.
func (w *Walker) visitBeyondBoundary(
	ctx context.Context, chain branch.Chain, id object.Hash, part func(context.Context, branch.Block) error,
) error {
	if err := w.Headers(ctx, id); err != nil {
		return err
	}
	b, err := chain.Block(ctx, id)
	if err != nil {
		return err
	}
	return part(ctx, b)
}
