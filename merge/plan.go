package merge

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/runset"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// Plan describes what a merge of a source head into a target head would bring.
type Plan struct {
	Target, Source branch.Block
	Bases          []branch.Block
	UpToDate       bool // the source is an ancestor of the target, or goes on from it with nothing but other verdicts
	FastForward    bool // the target is an ancestor of the source, which overturns none of its verdicts: see MayForward
	Spans          []branch.Span
	Replayed       uint64 // transactions to run
	Inherited      uint64 // excluded on the source already
	Dropped        uint64 // dropped on the source already
	Already        uint64 // made on the source, and decided on the target already
	// Overruled are what the source has applied and the target holds as excluded, in account
	// order. They are not among Already, and stay excluded: a verdict changes only by an
	// order about its transaction.
	Overruled []branch.AccountEntry
}

// Reopen lets a merge that chooses a side go ahead although it brings nothing: it decides what is still open
// between the two.
func (p *Plan) Reopen() { p.UpToDate, p.FastForward = false, false }

// hasBase says whether a block is the only merge base. For one of the heads, the other one then descends from
// it.
func (p *Plan) hasBase(b branch.Block) bool { return len(p.Bases) == 1 && p.Bases[0].ID == b.ID }

// NewPlan finds what source has decided and target has not: the difference of their
// accounts, in the order of the source's chain.
//
// A source that descends from the target may still overturn the target's verdicts. Then its block cannot
// become the target's head: what is missing is brought by a merge, and if nothing is, the target has all
// there is. The merge will be made by the rules of the edition given.
func NewPlan(ctx context.Context, c branch.Chain, edition uint64, target, source branch.Block) (*Plan, error) {
	p := &Plan{Target: target, Source: source}
	bases, sourceOnly, err := walk(ctx, c, target, source)
	if err != nil {
		return nil, err
	}
	p.Bases = bases
	disputed, err := findDisputes(ctx, c.Account(target), c.Account(source))
	if err != nil {
		return nil, err
	}
	p.Overruled = disputed.overruled
	if len(sourceOnly) == 0 {
		// From edition 2 on each merge tries again what waits.
		if p.UpToDate = !editions.Of(edition).RevisitsExclusions || len(p.Overruled) == 0; !p.UpToDate && !editions.Of(edition).RetriesWaiting {
			p.UpToDate, err = hasMerged(ctx, c, target, source)
		}
		return p, err
	}
	g := gatherer{
		chain: c, plan: p, apart: map[object.Hash][]object.Run{}, needed: map[object.Hash][]object.Run{},
		counted: map[object.Hash][]object.Run{}, loaded: map[object.Hash]branch.Batch{},
	}
	err = branch.Missing(ctx, c.Account(target), c.Account(source), func(e branch.AccountEntry) error {
		g.apart[e.Batch], g.needed[e.Batch] = e.Runs, e.Runs
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, e := range p.Overruled {
		g.apart[e.Batch] = slices.Concat(g.apart[e.Batch], e.Runs)
	}
	if p.hasBase(target) {
		p.FastForward = !disputed.any || editions.Of(edition).CellMerge
		// What was left out may come in all the same, if the source has decided what it was about.
		mayDecide := editions.Of(edition).RevisitsExclusions
		if p.UpToDate = disputed.any && len(g.needed) == 0 && !mayDecide; p.UpToDate {
			return p, nil
		}
	}
	if err := g.walkBack(ctx, sourceOnly); err != nil {
		return nil, err
	}

	backwards := p.Spans
	p.Spans = nil
	for _, s := range slices.Backward(backwards) { // joined, so that a batch is read once
		p.Spans = branch.AppendSpan(p.Spans, s)
	}
	return p, nil
}

// hasMerged says whether a target has merged a source itself, or goes on from it. What has come by another
// branch was compared with what that had, and may have been left out because of it.
func hasMerged(ctx context.Context, c branch.Chain, target, source branch.Block) (bool, error) {
	at := target.Node()
	for at.TimeMillis > source.TimeMillis && at.Absorbed != source.ID && !at.Parent.IsZero() {
		var err error
		if at, err = c.Node(ctx, at.Parent); err != nil {
			return false, err
		}
	}
	return at.ID == source.ID || at.Absorbed == source.ID, nil
}

// gatherer collects the needed transactions while walking the source's chain back from
// its head: the last block that decided a transaction is the one that counts.
type gatherer struct {
	chain   branch.Chain
	plan    *Plan
	apart   map[object.Hash][]object.Run // what the target has not decided, or has overruled
	needed  map[object.Hash][]object.Run // what it has not decided, and has not been found yet
	counted map[object.Hash][]object.Run // what was made on the source, as far as seen
	loaded  map[object.Hash]branch.Batch
}

func (g *gatherer) walkBack(ctx context.Context, sourceOnly map[object.Hash]ancestry.Block) error {
	for b := g.plan.Source; ; {
		_, only := sourceOnly[b.ID]
		if !only && len(g.needed) == 0 {
			return nil
		}
		if err := g.block(ctx, b, only); err != nil {
			return fmt.Errorf("block %s: %w", b.ID.Short(), err)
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
		return fmt.Errorf("block %s: %w: its account decides batch %s, which none of its blocks took", g.plan.Source.ID.Short(), branch.FaultAccountRoot, batch.Short())
	}
	return nil
}

// block takes what is needed from one block, last entry first.
func (g *gatherer) block(ctx context.Context, b branch.Block, only bool) error {
	body, err := g.chain.Body(ctx, b)
	if err != nil {
		return err
	}
	merges := make([]bool, 1+len(body.Orders)) // by the number of the order in entries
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
			return fmt.Errorf("%w: it takes a transaction of batch %s twice", branch.FaultTwice, e.Batch.Short())
		}
		// What a merge brought in was not made on the source.
		if only && !merges[e.Order] {
			g.count(e)
		}
		if err := g.entry(ctx, b, e); err != nil {
			return err
		}
	}
	return nil
}

// count accounts for what an entry made on the source that the target has decided.
func (g *gatherer) count(e *object.Entry) {
	made := runset.Subtract(runset.Union(e.Runs), g.counted[e.Batch])
	g.plan.Already += runset.Count(runset.Subtract(made, g.apart[e.Batch]))
	g.counted[e.Batch] = append(g.counted[e.Batch], made...)
}

func (g *gatherer) entry(ctx context.Context, b branch.Block, e *object.Entry) error {
	needed := g.needed[e.Batch]
	if len(needed) == 0 {
		return nil
	}
	batch, err := g.batch(ctx, e.Batch)
	if err != nil {
		return err
	}
	excluded := len(e.Excluded)
	for i := len(e.Runs) - 1; i >= 0; i-- {
		run := e.Runs[i]
		var reasons []object.Exclusion
		if run.Verdict.Explained() {
			reasons = e.Excluded[excluded-int(run.Count) : excluded]
			excluded -= int(run.Count)
		}
		took := runset.Clip(needed, run)
		for j := len(took) - 1; j >= 0; j-- {
			g.take(b, batch, took[j], run, reasons)
		}
	}
	if needed = runset.Subtract(needed, e.Runs); len(needed) == 0 {
		delete(g.needed, e.Batch)
	} else {
		g.needed[e.Batch] = needed
	}
	return nil
}

// take appends the span, or spans, of one run. The list is built backwards.
func (g *gatherer) take(b branch.Block, batch branch.Batch, took, run object.Run, reasons []object.Exclusion) {
	span := branch.Span{Batch: batch, Order: 1, First: took.First, Count: took.Count, Merged: true, Partly: run.Verdict != object.VerdictApplied}
	switch run.Verdict {
	case object.VerdictDropped:
		span.Decided, span.Verdict = true, run.Verdict
		g.plan.Dropped += took.Count
	case object.VerdictExcluded:
		for i := took.Count; i > 0; i-- {
			x := reasons[took.First+i-1-run.First]
			one := span
			one.First, one.Count = x.Index, 1
			one.Decided, one.Verdict, one.Block = true, run.Verdict, b.ID
			if x.Reason == object.ReasonInherited {
				one.Block = x.Block
			}
			g.plan.Spans = append(g.plan.Spans, one)
		}
		g.plan.Inherited += took.Count
		return
	default:
		g.plan.Replayed += took.Count
	}
	g.plan.Spans = append(g.plan.Spans, span)
}

func (g *gatherer) batch(ctx context.Context, id object.Hash) (branch.Batch, error) {
	if b, ok := g.loaded[id]; ok {
		return b, nil
	}
	b, err := g.chain.Batch(ctx, id)
	if err != nil {
		return branch.Batch{}, err
	}
	g.loaded[id] = b
	return b, nil
}
