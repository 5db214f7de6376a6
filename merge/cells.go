package merge

import (
	"cmp"
	"context"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table/cellmerge"
)

// MayForward reports whether the branch can be fast-forwarded from the target to the source, so that no block
// is needed. A fast-forward is not allowed if the branch would lose its merge logic, gain a damaged schema,
// or end up with different visible values than after a merge.
func (p *Plan) MayForward(ctx context.Context, l *branch.Ledger, b ref.Branch) (bool, error) {
	if can, err := p.CanForward(ctx, l, b); err != nil || !can {
		return false, err
	}
	return cellwise.MayForward(ctx, l, p.Target, p.Source)
}

// CanForward is like MayForward, but does not compare the visible values.
func (p *Plan) CanForward(ctx context.Context, l *branch.Ledger, b ref.Branch) (bool, error) {
	if !p.FastForward {
		return false, nil
	}
	keeps, err := l.KeepsMergeLogic(ctx, b, p.Target, p.Source)
	if err != nil || !keeps {
		return false, err
	}
	defects, err := defectConflicts(ctx, l.State(p.Target), l.State(p.Source))
	return err == nil && len(defects) == 0, err
}

// mergeCells runs a merge.
func (m *orderBuilder) mergeCells(ctx context.Context, p *Plan) error {
	resolving, err := m.openResolver(ctx, p)
	if err != nil {
		return err
	}
	defer func() { _ = resolving.Close() }()

	sides := branch.Sides{Target: p.Target, Source: p.Source, Mode: m.Mode, Resolving: resolving}
	s := &settler{recalculatedRows: newRecalculatedRows(ctx, m.ledger, p), join: m.Join, writers: map[cellmerge.Tx]bool{}}
	if !m.IsProtected && (m.Mode == object.ModeExclude || m.Mode == object.ModeResolve) {
		sides.Settle = s.settle
	}
	found, err := m.reconcile(ctx, sides)
	if err := cmp.Or(err, s.err); err != nil {
		return err
	}
	isEmpty := len(found.Spans)+len(found.Edits)+len(found.Carried) == 0
	if isEmpty && (p.hasBase(p.Source) || p.hasBase(p.Target) && !m.KeepsEmpty) {
		return errDecided
	}

	if err := m.checkScopes(found.Spans); err != nil {
		return err
	}

	m.settlement = s.message
	if err := m.runReconciled(ctx, found); err != nil {
		return err
	}
	if err := m.completeDrops(ctx, p); err != nil {
		return err
	}
	if m.Complete != nil {
		if err := m.Complete(ctx, &Draft{m.sides, m}); err != nil {
			return err
		}
	}
	if err := m.checkRevertsKept(ctx, p.Source); err != nil {
		return err
	}
	s.countAsApplied(m.result)
	m.result.Again = retriedIn(found.Spans)
	return nil
}

// openResolver starts a session of the target's merge logic, and records the logic's hash in the block. It
// returns nil if the merge uses no merge logic. The caller must close the session.
func (m *orderBuilder) openResolver(ctx context.Context, p *Plan) (*branch.ResolverSession, error) {
	if m.Mode != object.ModeResolve {
		return nil, nil
	}

	l := m.ledger
	m.draft.Resolver = m.Logic.Hash()
	owner := l.Directory.OwnerFor(m.Signer.Identity, l.Edition)
	in := branch.ResolverInput{Next: m.draft.Run.Next(), Logic: m.Logic, Owner: owner, Target: p.Target, Source: p.Source}
	return l.OpenResolver(ctx, in, nil)
}

// reconcile calls the edition's Merger, and adds the extension records that the Merger's result requires to
// the block that is being made.
func (m *orderBuilder) reconcile(ctx context.Context, sides branch.Sides) (*branch.Reconciliation, error) {
	reader, x := *m.ledger, m.draft.Run
	if sides.Source.ID == sides.Target.ID { // a replay, whose target may not be committed yet
		reader.Objects = m.writer
	}
	sides.Next = x.Next()
	sides.Nodes = x.Nodes(reader.Objects)
	sides.Directory = reader.Directory

	found, err := m.Policy.Reconcile(ctx, &reader, sides)
	if err != nil {
		return nil, err
	}
	if err := refuseFlaws(ctx, sides, found.Flaws); err != nil {
		return nil, err
	}

	m.holds, m.sides = found.Holds, found.Sides
	m.draft.Extensions = append(m.draft.Extensions, found.Extensions()...)
	return found.Reconciliation, nil
}

// runReconciled runs the transactions that the [Merger] has selected for the merge. It then runs a batch,
// signed by the merging user, that writes the values chosen to resolve conflicts.
func (m *orderBuilder) runReconciled(ctx context.Context, found *branch.Reconciliation) error {
	if err := m.run(ctx, found); err != nil || len(found.Carried) == 0 {
		return err
	}

	message := "Choose the values of what has waited"
	if m.settlement != "" {
		message = m.settlement
	} else if m.Mode != object.ModeExclude {
		message = "Choose " + m.Mode.String() + " where both sides have changed a cell"
	}
	err := m.runEffects(ctx, OneByOne(found.Carried), message)
	if m.Mode != object.ModeTheirs {
		m.result.Forced = 0 // these choices keep the shown values
	}
	return err
}
