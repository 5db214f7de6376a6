package merging

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// ErrHolds is wrapped, beside edit.ErrConflict, if the merge of a proposal would leave transactions out.
var ErrHolds = errors.New("some changes would be left out, and a proposal is merged whole")

// makeRightHead merges until no check finds a fault. Each attempt holds the causes of the earlier faults.
func (m *job) makeRightHead(ctx context.Context) error {
	blank := *m.out
	for {
		m.out.Overruled = slices.Clone(blank.Overruled)
		err := m.attempt(ctx)
		if err == nil {
			return nil
		}
		wasForward, faults := m.out.FastForward, hold.FaultsOf(err)
		*m.out = blank

		switch {
		case errors.Is(err, branch.ErrSteps) && m.from.isPull(): // the remote has run the calls in several blocks
			return m.followInstead(ctx, err)
		case !editions.Of(m.ledger.Edition).Holds:
			return m.endWithoutHolds(ctx, err)
		case faults == nil:
			return err
		case wasForward && !m.Forward.Never:
			m.Forward.Never = true
		case len(m.reports) == hold.MaxReports:
			return hint.With(err, "resolve the conflicts that aergo conflicts lists on either side, and merge again")
		default:
			m.reports = append(m.reports, faults)
		}
	}
}

// attempt makes the new head, and checks it.
func (m *job) attempt(ctx context.Context) error {
	m.moves = map[string]movedTable{}
	if err := m.makeHead(ctx); err != nil {
		return err
	}
	head, err := edit.WithWriter(m.ledger, m.writer).Block(ctx, m.out.Block)
	if err != nil {
		return err
	}
	return m.newReview(head, nil).Check(ctx, mergedHead)
}

// policy says how the merge holds transactions.
func (m *job) policy() hold.Policy {
	p := hold.Policy{Retry: hold.RetryNone, KeepsTarget: m.from == FromPush || !m.decidesAlone, Reports: m.reports}
	switch m.from {
	case FromBranch:
		p.Retry = hold.RetrySameBranch
	case FromOrigin: // what the origin has applied is decided
		p.Retry = hold.RetryAll
	}
	return p
}

// checkMayHold fails if a proposal's merge holds transactions, and its report shows no conflict for that.
func (m *job) checkMayHold(ctx context.Context) error {
	if !m.isProposed && !m.takesOneBlock() || m.out.UpToDate || m.out.FastForward || m.DryRun && m.unresolved.Fresh > 0 {
		return nil
	}
	return m.eachNewBlock(ctx, m.out.Block, func(l *branch.Ledger, b branch.Block) error {
		body, err := l.Body(ctx, b)
		if err != nil {
			return err
		}
		for _, id := range body.Orders {
			order, err := l.Order(ctx, id)
			if err != nil {
				return err
			}
			if order.Holds != nil {
				return hint.With(fmt.Errorf("merge: %w: %w", edit.ErrConflict, ErrHolds),
					"make this merge on a new branch from "+string(m.target.Name)+", resolve any conflicts there, and run aergo propose")
			}
		}
		return nil
	})
}

// eachNewBlock calls fn for the blocks that the merge has added to the target's chain, back from head.
func (m *job) eachNewBlock(ctx context.Context, head object.Hash, fn func(*branch.Ledger, branch.Block) error) error {
	l := edit.WithWriter(m.ledger, m.writer)
	for {
		b, err := l.Block(ctx, head)
		if err != nil {
			return err
		}
		if b.Height <= m.plan.Target.Height {
			return nil
		}
		if err := fn(l, b); err != nil {
			return err
		}
		head = b.Parent
	}
}
