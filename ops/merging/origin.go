package merging

import (
	"context"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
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
//
// Between peers, the one who has merged first decides, unless the other lists a conflict for a person to
// resolve. A peer's blocks are judged by the peer's own Directory, so they are not taken as they are. Their
// transactions run again instead, in the peer's order.
//
// No resolution can end a difference in the numbers that calls have given to rows. It names a row by its own
// side's number, so the next peer would hold it, and resolve that in turn, for ever. A peer that has numbered
// the target's rows anew is therefore followed, whatever a merge would list.

// isCatchingUp reports whether the source contains the target, in a merge that chooses no side.
func (m *job) isCatchingUp() bool {
	return m.plan.FastForward && m.Mode == object.ModeExclude
}

// canAdopt reports whether source may become the target's head.
func (m *job) canAdopt(ctx context.Context, source branch.Block) (bool, error) {
	if m.from == FromOrigin {
		return edit.CanFollow(ctx, m.repo, m.ledger, source)
	}
	return edit.CanAdopt(ctx, m.repo, m.ledger, source)
}

// mergeOrFollow merges a source that contains the target, or follows it if that would leave the two apart.
func (m *job) mergeOrFollow(ctx context.Context) error {
	report, plan := *m.out, m.plan
	if err := m.makeBlocks(ctx); err != nil {
		return err
	}
	l := edit.WithWriter(m.ledger, m.writer)
	merged, err := l.Block(ctx, m.out.Block)
	if err != nil {
		return err
	}
	if apart, err := query.AreApart(ctx, l.State(merged), l.State(plan.Source)); err != nil || !apart {
		return err
	}
	if stands, err := m.mergeStands(ctx, l, merged); err != nil || stands {
		return err
	}

	canForward, err := m.canFastForward(ctx, plan.CanForward)
	if err != nil {
		return err
	}
	if !canForward {
		return m.followByMerge(ctx, report)
	}
	*m.out = report
	return m.follow(ctx)
}

// mergeStands reports whether a merge from a peer is kept for the sake of its conflicts.
func (m *job) mergeStands(ctx context.Context, l *branch.Ledger, merged branch.Block) (bool, error) {
	if m.from == FromOrigin {
		return false, nil
	}
	open, err := explain.CountUndecided(ctx, l.Chain, merged)
	if err != nil {
		return false, err
	}
	if open == 0 {
		return false, nil
	}
	isRenumbered, err := plumbing.NewRenumberChecker(l).ChangesKeys(ctx, m.plan.Target, m.plan.Source)
	return !isRenumbered, err
}

// followByMerge merges the source into the last block that is on both chains, instead of into the target. The
// target's transactions then come with the source's, and in its order. report is m.out before any merge. If
// that does not give the source's rows, the merge that m.out describes stands.
func (m *job) followByMerge(ctx context.Context, report exchange.MergeResult) error {
	again, err := m.rerun(ctx, m.plan.Source, report)
	if again == nil {
		return err
	}
	l, source, inOrder := edit.WithWriter(m.ledger, m.writer), m.plan.Source, again.out
	made, err := l.Block(ctx, inOrder.Block)
	if err != nil {
		return err
	}
	// Two peers may each have kept a call that the other has discarded. Both end without them in this way.
	undoesKept := m.from == FromPeer && inOrder.Dropped > again.plan.Dropped
	if apart, err := query.AreApart(ctx, l.State(made), l.State(source)); err != nil || apart && !undoesKept {
		return err
	}
	*m.out = report
	err = m.follow(ctx)
	m.out.FastForward, m.out.Block, m.out.Height = false, made.ID, made.Height
	m.repo.Opts.Note(noteRerun)
	return err
}

const noteRerun = "your changes have run again in the remote's order, so that both sides get the same rows"

// rerun merges a block into the last one that is on the chains of both sides, and returns that merge, or nil
// if it cannot be made. report is m.out before any merge.
func (m *job) rerun(ctx context.Context, b branch.Block, report exchange.MergeResult) (*job, error) {
	l, head, source := edit.WithWriter(m.ledger, m.writer), m.plan.Target, m.plan.Source
	if leaves, err := m.leavesItsChain(ctx, head, source); err != nil || leaves || !m.decidesAlone {
		return nil, err
	}
	fork, _, err := l.Fork(ctx, head, source)
	if err != nil {
		return nil, err
	}
	again := *m
	again.ledger, again.out, again.reports, report.Overruled = l, &report, nil, nil
	again.plan, err = merge.NewPlan(ctx, l.Chain, fork, b)
	if err != nil || again.makeBlocks(ctx) != nil || report.UpToDate {
		return nil, ctx.Err() // the history may be missing, or too long for one block
	}
	made, err := l.Block(ctx, report.Block)
	if err != nil {
		return nil, err
	}
	if keeps, err := l.KeepsMergeLogic(ctx, m.target, head, made); err != nil || !keeps {
		return nil, err
	}
	return &again, nil
}

// followInstead follows a source that contains the target, or else returns the error of the merge.
func (m *job) followInstead(ctx context.Context, refusal error) error {
	can, err := m.canFastForward(ctx, m.plan.CanForward)
	if err != nil {
		return err
	}
	if !can {
		return refusal
	}
	return m.follow(ctx)
}

// follow moves the target to the source, and reports the target's transactions that the source has refused.
func (m *job) follow(ctx context.Context) (err error) {
	m.out.Overruled = nil
	m.out.Excluded, err = findRefused(ctx, m.ledger, m.plan.Target, m.plan.Source)
	if err != nil && !plumbing.IsLacking(err) { // a partial clone may not know the reasons
		return err
	}
	return m.forward(ctx)
}

// findRefused returns the transactions that ours has applied, and that its descendant theirs has excluded.
func findRefused(ctx context.Context, l *branch.Ledger, ours, theirs branch.Block) ([]exchange.Exclusion, error) {
	back, err := merge.NewPlan(ctx, l.Chain, theirs, ours)
	if err != nil {
		return nil, err
	}
	return explain.ExclusionsOf(ctx, l, theirs, back.Overruled)
}

// isEmptyPush reports whether a protected branch is pushed only commits that it would not need a block for,
// such as the merges of a pull. That is no reason to refuse the push, and its tags.
func (m *job) isEmptyPush() bool {
	return m.from == FromPush && m.isProtected && len(m.plan.Spans) == 0 && !m.choosesSide() && !m.KeepsEmpty
}

// dropEmptyMerges ends a pull of a protected branch on the origin's head, if the target has only added
// merges, to the same effect. No push could bring these there, so each later pull would add another.
func (m *job) dropEmptyMerges(ctx context.Context, c *plumbing.Change) error {
	l, source, origin := edit.WithWriter(m.ledger, m.writer), m.plan.Source, m.ledger.Directory.Source()
	if m.from != FromOrigin || origin == nil || origin.ProtectionOf(source.Branch) == nil {
		return nil
	}
	if m.out.Block == source.ID || m.Forward.Never || m.repo.IsLinked(m.target) {
		return nil
	}
	head, err := l.Block(ctx, m.out.Block)
	if err != nil {
		return err
	}
	if head.Header.State != source.Header.State || head.Header.Account != source.Header.Account {
		return nil
	}
	_, added, err := ancestry.Common(ctx, l.Node, ancestry.Head{Block: source.Node()}, ancestry.Head{Block: head.Node()})
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	for _, b := range added {
		if b.Absorbed.IsZero() {
			return nil
		}
	}

	can, err := m.canAdopt(ctx, source)
	if can {
		c.Force = true // whoever has the dropped merges has no transaction that the branch now lacks
		m.out.UpToDate, m.out.FastForward, m.out.Block, m.out.Height = false, true, source.ID, source.Height
	}
	return err
}

// pusherMustFollow reports whether a push that brings no transaction needs a merge block all the same,
// because the pusher can follow only a head that contains theirs.
func (m *job) pusherMustFollow(ctx context.Context) (bool, error) {
	if m.from != FromPush || !m.isCatchingUp() || len(m.plan.Spans) > 0 {
		return false, nil
	}
	return query.AreApart(ctx, m.ledger.State(m.plan.Target), m.ledger.State(m.plan.Source))
}
