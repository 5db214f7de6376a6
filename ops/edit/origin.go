package edit

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// The origin decides, and a clone follows it.
//
// A sync merges twice, in the clone and at the origin, in opposite orders. Edits of cells end the same either
// way, except that each side shows its own value of an open cell. Calls and rules do not: of two payments
// that overdraw an account together, each side would keep its own. Nor do rights, since a clone has a
// Directory of its own.
//
// So once the origin's head contains the clone's, a pull that would leave the two apart ([query.AreApart])
// takes the origin's head as it is. Nothing is lost, since that head lists every transaction that it has
// refused.

// isCatchingUp reports whether the source contains the target, in a merge that chooses no side.
func (m *mergeJob) isCatchingUp() bool {
	return m.plan.FastForward && m.Mode == object.ModeExclude && editions.Of(m.ledger.Edition).CellMerge
}

// mergeOrFollow merges the head of the origin, which contains the target, or else moves the target to it.
func (m *mergeJob) mergeOrFollow(ctx context.Context) error {
	report, plan := *m.out, m.plan
	if err := m.makeBlocks(ctx); err != nil {
		return err
	}
	l := WithWriter(m.ledger, m.writer)
	merged, err := l.Block(ctx, m.out.Block)
	if err != nil {
		return err
	}
	if apart, err := query.AreApart(ctx, l.State(merged), l.State(plan.Source)); err != nil || !apart {
		return err
	}
	if can, err := m.canFastForward(ctx, plan.CanForward); err != nil || !can {
		return err
	}

	*m.out = report
	return m.follow(ctx)
}

// follow moves the target to the source, and reports the target's transactions that the source has refused.
func (m *mergeJob) follow(ctx context.Context) (err error) {
	m.out.Overruled = nil
	m.out.Excluded, err = findRefused(ctx, m.ledger, m.plan.Target, m.plan.Source)
	if err != nil && !plumbing.IsLacking(err) { // a partial clone may not know the reasons
		return err
	}
	return m.forward(ctx)
}

// findRefused returns the transactions that ours has applied, and that its descendant theirs has excluded.
func findRefused(ctx context.Context, l *branch.Ledger, ours, theirs branch.Block) ([]exchange.Exclusion, error) {
	back, err := merge.NewPlan(ctx, l.Chain, l.Edition, theirs, ours)
	if err != nil {
		return nil, err
	}
	return explain.ExclusionsOf(ctx, l, theirs, back.Overruled)
}

// pusherMustFollow reports whether a push that brings no transaction needs a merge block all the same,
// because the pusher can follow only a head that contains theirs.
func (m *mergeJob) pusherMustFollow(ctx context.Context) (bool, error) {
	if !m.IsPushed || !m.isCatchingUp() || len(m.plan.Spans) > 0 {
		return false, nil
	}
	return query.AreApart(ctx, m.ledger.State(m.plan.Target), m.ledger.State(m.plan.Source))
}

// RepeatedCallText is part of the error for a push that would run a refused call. The transfer protocol has
// no code for that error, so the pusher knows it by this text.
const RepeatedCallText = "was refused here earlier, and would run now"

// checkNoCallRepeats fails if a push applies a call that the target had refused, although nobody has asked
// for that. The caller may have paid in another way since.
func (m *mergeJob) checkNoCallRepeats(ctx context.Context) error {
	if !m.IsPushed || m.choosesSide() || !editions.Of(m.ledger.Edition).CellMerge {
		return nil
	}
	l := WithWriter(m.ledger, m.writer)
	after, err := l.Block(ctx, m.out.Block)
	if err != nil {
		return err
	}
	calls, err := query.FindCalls(ctx, l, m.plan.Target, after, func(was, is conflicts.Status) bool {
		return was.Waits() && !is.IsAbsent && is.Round <= was.Round
	})
	if err != nil || len(calls) == 0 {
		return err
	}
	return fmt.Errorf("merge: %w: the call %s %s", ErrConflict, exchange.TxID(calls[0]), RepeatedCallText)
}
