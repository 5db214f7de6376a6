package merge

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/runset"
	"aergo/merge/cellwise"
	"aergo/repo/object"
)

// Plan describes the transactions that a merge of a source head would bring to a target head.
type Plan struct {
	Target, Source branch.Block
	Bases          []branch.Block
	UpToDate       bool // a merge would bring nothing
	FastForward    bool // the target is an ancestor of the source and may move to it; see also MayForward
	Spans          []branch.Span
	Replayed       uint64 // number of transactions to run
	Inherited      uint64 // number already excluded on the source
	Dropped        uint64 // number already dropped on the source
	Already        uint64 // number made on the source and already decided on the target
	// Overruled are the transactions that the source has applied and the target has excluded, in the order of
	// the verdict tree. They are not counted in Already, and the merge may decide them again.
	Overruled []branch.BatchVerdicts
}

// Reopen makes a merge go ahead although it brings no transactions. A merge that chooses a side can still
// resolve open conflicts.
func (p *Plan) Reopen() { p.UpToDate, p.FastForward = false, false }

// hasBase reports whether b is the only merge base. If b is also one of the two heads, the other head
// descends from it.
func (p *Plan) hasBase(b branch.Block) bool { return len(p.Bases) == 1 && p.Bases[0].ID == b.ID }

// NewPlan plans a merge. It finds the transactions that have a verdict on source but none on target, in the
// order of the source's chain.
func NewPlan(ctx context.Context, c branch.Chain, target, source branch.Block) (*Plan, error) {
	p := &Plan{Target: target, Source: source}
	bases, sourceOnly, err := findBases(ctx, c, target, source)
	if err != nil {
		return nil, err
	}
	p.Bases = bases
	p.Overruled, err = findOverruled(ctx, c.Verdicts(target), c.Verdicts(source))
	if err != nil {
		return nil, err
	}
	if len(sourceOnly) == 0 {
		// The source is an ancestor of the target. A merge can still bring in transactions that the source
		// applied and the target excluded.
		p.UpToDate = len(p.Overruled) == 0
		return p, nil
	}

	g := spanCollector{
		chain: c, plan: p, missing: map[object.Hash][]object.Run{}, needed: map[object.Hash][]object.Run{},
		counted: map[object.Hash][]object.Run{}, loaded: map[object.Hash]branch.Batch{},
	}
	err = branch.EachMissing(ctx, c.Verdicts(target), c.Verdicts(source), func(e branch.BatchVerdicts) error {
		g.missing[e.Batch] = e.Runs
		g.needed[e.Batch] = e.Runs
		return nil
	})
	if err != nil {
		return nil, err
	}

	for _, e := range p.Overruled {
		g.missing[e.Batch] = slices.Concat(g.missing[e.Batch], e.Runs)
	}
	p.FastForward = p.hasBase(target)

	if err := g.walkBack(ctx, sourceOnly); err != nil {
		return nil, err
	}

	backwards := p.Spans
	p.Spans = nil
	for _, s := range slices.Backward(backwards) { // join spans, so that each batch is read once
		p.Spans = branch.AppendSpan(p.Spans, s)
	}
	return p, nil
}

// spanCollector collects the transactions that a merge will bring in (see [Plan]), while walking the source's
// chain backwards. If several blocks have given a verdict on a transaction, it uses the verdict of the latest
// block.
type spanCollector struct {
	chain   branch.Chain
	plan    *Plan
	missing map[object.Hash][]object.Run // undecided or overruled on the target
	needed  map[object.Hash][]object.Run // undecided on the target, and not found yet
	counted map[object.Hash][]object.Run // made on the source, in the blocks visited so far
	loaded  map[object.Hash]branch.Batch
}

func (g *spanCollector) walkBack(ctx context.Context, sourceOnly map[object.Hash]ancestry.Block) error {
	for b := g.plan.Source; ; {
		_, only := sourceOnly[b.ID]
		if !only && len(g.needed) == 0 {
			return nil
		}
		if err := g.visitBlock(ctx, b, only); err != nil {
			return fmt.Errorf("commit %s: %w", b.ID.Short(), err)
		}
		if b.Parent.IsZero() {
			break
		}
		parent, err := g.chain.Block(ctx, b.Parent)
		if err != nil {
			return err
		}
		b = parent
	}

	for batch := range g.needed {
		return fmt.Errorf("block %s: %w: its verdict tree lists batch %s, which is in none of its blocks",
			g.plan.Source.ID.Short(), branch.FaultAccountRoot, batch.Short())
	}
	return nil
}

// visitBlock collects the transactions of b that the merge needs, going through the block's batches from last
// to first. isSourceOnly is set if the target lacks b.
func (g *spanCollector) visitBlock(ctx context.Context, b branch.Block, isSourceOnly bool) error {
	body, err := g.chain.Body(ctx, b)
	if err != nil {
		return err
	}
	merges := make([]bool, 1+len(body.Orders)) // indexed by Entry.Order
	for i, id := range body.Orders {
		o, err := g.chain.Order(ctx, id)
		if err != nil {
			return err
		}
		merges[1+i] = o.Kind == object.OrderMerge
	}

	for i := len(body.Entries) - 1; i >= 0; i-- {
		e := &body.Entries[i]
		if runset.Count(runset.Union(e.Runs)) != runset.Count(e.Runs) {
			return fmt.Errorf("%w: it includes a transaction of batch %s twice", branch.FaultTwice, e.Batch.Short())
		}
		// Count only the transactions that were made on the source branch, not the transactions that a merge
		// brought to it.
		if isSourceOnly && !merges[e.Order] {
			g.countDecided(e)
		}
		if err := g.visitEntry(ctx, b, e); err != nil {
			return err
		}
	}
	return nil
}

// countDecided adds to Plan.Already the number of transactions of e on which the target already has a
// verdict.
func (g *spanCollector) countDecided(e *object.Entry) {
	made := runset.Subtract(runset.Union(e.Runs), g.counted[e.Batch])
	g.plan.Already += runset.Count(runset.Subtract(made, g.missing[e.Batch]))
	g.counted[e.Batch] = append(g.counted[e.Batch], made...)
}

func (g *spanCollector) visitEntry(ctx context.Context, b branch.Block, e *object.Entry) (err error) {
	needed := g.needed[e.Batch]
	if len(needed) == 0 {
		return nil
	}
	if g.loaded[e.Batch].Batch == nil {
		if g.loaded[e.Batch], err = g.chain.Batch(ctx, e.Batch); err != nil {
			return err
		}
	}

	for _, s := range cellwise.DecidedBy(b, g.loaded[e.Batch], e, needed) {
		s.Order, s.Partly, s.Decided = 1, s.Verdict != object.VerdictApplied, true
		switch s.Verdict {
		case object.VerdictDropped:
			g.plan.Dropped += s.Count
		case object.VerdictExcluded:
			g.plan.Inherited += s.Count
		default:
			s.Decided, s.Verdict = false, 0
			g.plan.Replayed += s.Count
		}
		g.plan.Spans = append(g.plan.Spans, s)
	}

	g.needed[e.Batch] = runset.Subtract(needed, e.Runs)
	if len(g.needed[e.Batch]) == 0 {
		delete(g.needed, e.Batch)
	}
	return nil
}
