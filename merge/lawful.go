package merge

import (
	"context"

	"aergo/branch"
	"aergo/merge/edition2"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// MayForward reports whether the target, the head of a branch, can move to the source's head, so that no
// block is made. It cannot if the branch would lose its merge logic, or gain a damaged schema.
func (p *Plan) MayForward(ctx context.Context, l *branch.Ledger, branchID object.Hash) (bool, error) {
	if !p.FastForward {
		return false, nil
	}
	keeps, err := l.KeepsMergeLogic(ctx, branchID, p.Target, p.Source)
	if err != nil || !keeps {
		return false, err
	}
	defects, err := defectConflicts(ctx, l.State(p.Target), l.State(p.Source))
	if err != nil || len(defects) > 0 {
		return false, err
	}

	if !editions.Of(l.Edition).CellMerge {
		return true, nil
	}
	return edition2.MayForward(ctx, l, p.Target, p.Source)
}

// mergeByLaw runs a merge from edition 2 on.
func (m *making) mergeByLaw(ctx context.Context, p *Plan) error {
	resolving, err := m.resolve(ctx, p, nil)
	if err != nil {
		return err
	}
	defer func() { _ = resolving.Close() }()

	found, err := m.reconcile(ctx, branch.Sides{Target: p.Target, Source: p.Source, Mode: m.Mode, Resolving: resolving})
	if err != nil {
		return err
	}
	if (p.hasBase(p.Target) || p.hasBase(p.Source)) && len(found.Spans)+len(found.Edits)+len(found.Carried) == 0 {
		return errDecided
	}
	if err := m.mayEnter(found.Spans); err != nil {
		return err
	}

	if err := m.runFound(ctx, found); err != nil {
		return err
	}
	m.result.Again = again(found.Spans)
	return nil
}

// reconcile asks the law what the block takes.
func (m *making) reconcile(ctx context.Context, sides branch.Sides) (*branch.Reconciled, error) {
	reader, x := *m.ledger, m.draft.Run
	if sides.Source.ID == sides.Target.ID { // which may be a block of the same change
		reader.Objects = m.writer
	}
	sides.Next, sides.Nodes, sides.Directory = x.Next(), x.Nodes(reader.Objects), reader.Directory

	joins := joinWatcher{runtime: m.ledger.Runtime}
	sides.OnListJoin = joins.observe
	found, err := reader.Reconcile(ctx, reader.Edition, sides)
	if len(joins.conflicts) > 0 { // a wrong join is also the likely cause of err
		return nil, refuseConflicts(joins.conflicts)
	}
	if err == nil {
		m.draft.Extensions = append(m.draft.Extensions, found.Extensions()...)
	}
	return found, err
}

// runFound runs what the law has found, and then the choices of the order's signer.
func (m *making) runFound(ctx context.Context, found *branch.Reconciled) error {
	if err := m.run(ctx, found, found.Spans); err != nil || len(found.Carried) == 0 {
		return err
	}

	message := "Choose the values of what has waited"
	if m.Mode != object.ModeExclude {
		message = "Choose " + m.Mode.String() + " where both sides have changed a cell"
	}
	err := m.carry(ctx, found.Carried, message)
	if m.Mode != object.ModeTheirs {
		m.result.Forced = 0 // they change no row
	}
	return err
}
