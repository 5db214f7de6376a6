package merge

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/execution"
)

// mergeLegacy runs a merge of edition 0 or 1.
func (m *orderBuilder) mergeLegacy(ctx context.Context, p *Plan) error {
	l := m.ledger
	spans := slices.Clone(p.Spans)
	if err := m.checkScopes(spans); err != nil {
		return err
	}
	for i := range spans {
		spans[i].Mode = m.Mode
	}

	l.ExcludeRevoked(spans)

	if !editions.Of(l.Edition).ComparesStates {
		if err := branch.SettleSpans(ctx, l.Chain, l.Runtime, m.draft.Run.State(), spans, l.Workers.Workers()); err != nil {
			return err
		}
	}
	resolving, err := m.openResolver(ctx, p, spans)
	if err != nil {
		return err
	}
	defer func() { _ = resolving.Close() }()
	var found *branch.Reconciliation
	if editions.Of(l.Edition).ComparesStates {
		if spans, found, err = m.reconcileEdition1(ctx, p, spans, resolving); err != nil {
			return err
		}
	}

	if err := m.run(ctx, found, spans); err != nil {
		return err
	}
	m.result.Again = retriedIn(spans)
	if found != nil && len(found.Carried) > 0 {
		if err := m.runEffects(ctx, OneByOne(found.Carried), "Take over what the source has come to"); err != nil {
			return err
		}
	}
	if m.Mode != object.ModeTheirs {
		return nil
	}
	return m.forceTheirs(ctx, settlementOf(spans), found)
}

// reconcileEdition1 compares the two sides by the rules of edition 1, and returns the spans to run. It fails
// with ErrNothing if the block would add nothing to the target.
func (m *orderBuilder) reconcileEdition1(
	ctx context.Context, p *Plan, spans []branch.Span, resolving *branch.ResolverSession,
) ([]branch.Span, *branch.Reconciliation, error) {
	l, x := m.ledger, m.draft.Run
	found, err := l.Reconcile(ctx, l.Edition, branch.Sides{
		Next: x.Next(), Target: p.Target, Source: p.Source, Mode: m.Mode, Spans: spans, Resolving: resolving, Nodes: x.Nodes(l.Objects),
	})
	if err != nil {
		return nil, nil, err
	}

	for i := range found.Again {
		found.Again[i].Mode = m.Mode
	}
	spans = append(found.Again, spans...)

	// Choosing a side decides all conflicts with the source, so such a merge has an effect even if it brings
	// no transactions.
	isKnown := p.hasBase(p.Source)
	isEmpty := len(spans) == 0 && len(found.Carried) == 0 && (!found.Decides || isKnown && !m.choosesSide())
	if isEmpty && (isKnown || p.hasBase(p.Target) && !m.choosesSide()) {
		return nil, nil, errDecided
	}
	return spans, found, nil
}

// settlementOf returns the record of changes that the merge can skip, which branch.SettleSpans has attached
// to spans, or nil.
func settlementOf(spans []branch.Span) *execution.Settlement {
	for i := range spans {
		if spans[i].Settled != nil {
			return spans[i].Settled
		}
	}
	return nil
}

// forceTheirs implements --theirs in editions 0 and 1. It runs a batch, signed by the merging user, that
// repeats the conflicting transactions without their preconditions. It omits the changes that the argument
// settled lists as canceling each other out. The original transactions stay excluded, with the reason
// "superseded".
func (m *orderBuilder) forceTheirs(ctx context.Context, settled *execution.Settlement, found *branch.Reconciliation) error {
	var superseded []object.Selection
	if found != nil {
		superseded = found.Kept
	}
	for _, e := range m.result.Excluded {
		left, compared := found.Left(e.Batch, e.Index)
		if e.Reason != object.ReasonSuperseded || compared && len(left) == 0 {
			continue // other transactions bring its effects, or the effects were abandoned
		}
		superseded = runset.Extend(superseded, object.Selection{Batch: e.Batch, First: e.Index, Count: 1})
	}
	if len(superseded) == 0 {
		return nil
	}

	runtime, p := m.ledger.Runtime, branch.NewPendingBatch(m.target)
	var from branch.Batch
	rewrite := branch.WithNames(runtime, func(index uint64, tx *object.Transaction, dict any) (err error) {
		if left, compared := found.Left(from.ID, index); compared {
			err = runtime.ForceEffects(left, p.Open)
		} else {
			err = runtime.Force(tx, dict, settled, p.Open)
		}
		if err != nil {
			return err
		}
		return p.CloseChunk(m.writer, false)
	})

	chunks := branch.ChunkReader{Chain: branch.Chain{Objects: m.writer}}
	for _, s := range superseded {
		var err error
		if from, err = chunks.Chain.Batch(ctx, s.Batch); err != nil {
			return err
		}
		if err := chunks.Transactions(ctx, from, s.First, s.Count, rewrite); err != nil {
			return err
		}
	}
	return m.signAndRun(ctx, p, cmp.Or(m.Message, "Force the source's conflicting changes"))
}
