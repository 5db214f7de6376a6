package merging

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/ops/amounts"
	"aergo/ops/edit"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

// ErrHolds is wrapped, beside edit.ErrConflict, if the merge of a proposal would leave transactions out, or
// correct their values.
var ErrHolds = errors.New("some changes would be left out or corrected, and a proposal is merged whole")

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
		case errors.Is(err, errUncorrectable):
			continue // m.failures has grown, which bounds this
		case errors.Is(err, branch.ErrSteps) && m.from.isPull(): // the remote has run the calls in several blocks
			return m.followInstead(ctx, err)
		case errors.Is(err, execution.ErrResolverStops) && !m.HoldsFailed:
			return err
		case errors.Is(err, execution.ErrResolver): // no hold of single writes has avoided it
			return m.holdEverything(ctx, "the branch's merge logic has failed")
		case errors.Is(err, cellwise.ErrEndless):
			return m.holdEverything(ctx, cellwise.ErrEndless.Error())
		case faults == nil:
			return err
		case wasForward && !m.Forward.Never:
			m.Forward.Never = true
		case len(m.reports) == hold.MaxReports && m.choosesSide():
			return m.mergeWithoutChoice(ctx, err)
		case len(m.reports) == hold.MaxReports:
			return m.holdEverything(ctx, faults[0].Words)
		default:
			m.reports = append(m.reports, faults)
		}
	}
}

// mergeWithoutChoice merges as if no side had been chosen, since the choice leads to a fault that no hold
// avoids.
func (m *job) mergeWithoutChoice(ctx context.Context, fault error) error {
	m.Mode, m.reports = object.ModeExclude, nil
	if err := m.makeRightHead(ctx); err != nil {
		return err
	}
	m.repo.Opts.Note("no side was chosen, and the conflicts are listed instead: " + fault.Error())
	return nil
}

// holdEverything is the last resort: it makes a merge block in which all incoming transactions wait. That
// needs no check if the target's tables stay as they are. But some changes belong to no transaction, such as
// a resolver's answer on the source. If one of those has a fault, the merge has used up its attempts.
func (m *job) holdEverything(ctx context.Context, words string) error {
	signer, err := m.sealer(ctx, m.ledger)
	if err != nil {
		return err
	}
	order := merge.Request{
		Branch: m.target.ID, Message: m.Message, Signer: signer, Orderer: m.Orderer, Now: m.repo.Now(), KeepsEmpty: true,
		Extensions: m.extensions(),
		Policy: hold.Policy{
			KeepsTarget: true, HoldsFailed: true, LastResort: "all changes of this merge wait, since one of them has a fault: " + words,
		},
	}
	res, err := merge.Merge(ctx, m.ledger, m.writer, m.plan, order)
	if errors.Is(err, merge.ErrNothing) {
		m.out.UpToDate = true
		return nil
	}
	if err != nil {
		return err
	}

	if err := m.report(ctx, res); err != nil {
		return err
	}

	err = m.checkIfTablesChange(ctx, res)
	if hold.FaultsOf(err) == nil {
		return err
	}
	return hint.With(fmt.Errorf("%w; no change could wait instead within the limit of %d attempts", err, hold.MaxReports),
		"merge in the other direction, as aergo pull does, and resolve the conflicts there")
}

// checkIfTablesChange runs all checks of a merge, unless its block has the target's schemas and rows.
func (m *job) checkIfTablesChange(ctx context.Context, res *merge.Result) error {
	l := edit.WithWriter(m.ledger, m.writer)
	for _, kind := range [...]key.Kind{key.KindSchema, key.KindRow} {
		span := state.Span{From: []byte{byte(kind)}, To: []byte{byte(kind) + 1}}
		differs, err := state.Differs(ctx, l.State(m.plan.Target), l.State(res.Block), span, nil)
		if err != nil {
			return err
		}
		if differs {
			m.moves = nil
			return m.newReview(res.Block, res).Check(ctx, mergeBlock|mergedHead)
		}
	}
	return nil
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
	p := hold.Policy{
		Retry: hold.RetryNone, KeepsTarget: m.from == FromPush || !m.decidesAlone, HoldsFailed: m.HoldsFailed, Reports: m.reports,
	}
	p.ListTies = tieLister{}.list
	p.Restated, p.Known = m.restating.batch, slices.Clip(m.restating.holds)
	if !m.followsGit() {
		p.IsAmount = amounts.Is
	}
	for _, tx := range slices.SortedFunc(maps.Keys(m.unrepeated), branch.TxID.Compare) {
		p.Known = append(p.Known, m.unrepeated[tx])
	}
	switch m.from {
	case FromBranch:
		p.Retry = hold.RetrySameBranch
	case FromOrigin: // what the origin has applied is decided
		p.Retry = hold.RetryAll
	}
	return p
}

// checkMayHold fails if a proposal's merge holds transactions, and its report shows no conflict for that. It
// also fails if the signer had to correct a value, and the target takes nothing but the approved changes.
func (m *job) checkMayHold(ctx context.Context) error {
	if !m.isProposed && !m.takesOneBlock() || m.out.UpToDate || m.out.FastForward || m.DryRun && m.unresolved.Fresh > 0 {
		return nil
	}
	return m.eachNewBlock(ctx, m.out.Block, func(l *branch.Ledger, b branch.Block) error {
		body, err := l.Body(ctx, b)
		if err != nil {
			return err
		}
		isWhole := !m.takesOneBlock() || !slices.ContainsFunc(body.Entries, func(e object.Entry) bool { return e.Order == 0 })
		for _, id := range body.Orders {
			order, err := l.Order(ctx, id)
			if err != nil {
				return err
			}
			isWhole = isWhole && order.Holds == nil
		}
		if isWhole {
			return nil
		}
		return hint.With(fmt.Errorf("merge: %w: %w", edit.ErrConflict, ErrHolds),
			"make this merge on a new branch from "+string(m.target.Name)+", resolve any conflicts there, and run aergo propose")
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
