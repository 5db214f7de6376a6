package merging

import (
	"context"
	"errors"
	"slices"

	"aergo/branch/runset"
	"aergo/merge"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/merge/lineage"
	"aergo/ops/migrating"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// A migration that cannot run again waits, and its conflict says to run it on the target. Once somebody has,
// the next merge discards the waiting copy, and brings the work that was built on it.

// findDoneMigrations returns the transactions of such copies.
func (m *job) findDoneMigrations(ctx context.Context) (items []object.Selection, _ error) {
	if len(m.plan.Overruled) == 0 || len(m.plan.Bases) == 0 || m.hasDiscarded || m.takesOneBlock() {
		return nil, nil
	}
	work, sides, err := m.previewWork(ctx)
	if err != nil {
		return nil, plumbing.IgnoreLacking(err)
	}
	if work == nil {
		return nil, nil
	}
	for _, tx := range work.ListDone() {
		items = runset.Extend(items, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
	}
	return items, sides.Err()
}

// discardDoneMigrations is the step that discards them.
func (r *round) discardDoneMigrations(ctx context.Context) (outcome, error) {
	items, err := r.findDoneMigrations(ctx)
	if err != nil {
		return failed, err
	}
	if items == nil {
		return goOn, nil
	}

	m := r.detour()
	m.hasDiscarded = true
	signer, err := m.sealer(ctx, m.ledger)
	if err != nil {
		return failed, err
	}
	request := merge.Request{Branch: m.target.ID, Message: "Discard migrations that have run here", Signer: signer, Now: m.repo.Now()}
	res, err := merge.Select(ctx, m.ledger, m.writer, merge.Selection{Target: m.plan.Target, Kind: object.OrderDrop, Items: items}, request)
	if err != nil {
		return failed, err
	}
	if m.plan, err = merge.NewPlan(ctx, m.ledger.Chain, res.Block, m.plan.Source); err != nil {
		return failed, err
	}
	m.repo.Opts.Note(string(m.target.Name) + " has run a migration that waited there, so the waiting copy is discarded")

	if m.plan.UpToDate {
		return finished, m.report(ctx, res)
	}
	r.then(func(ctx context.Context) (outcome, error) {
		if !m.out.UpToDate {
			return finished, nil
		}
		m.out.UpToDate = false
		return finished, m.report(ctx, res)
	})
	return startOver, nil
}

// retryMigrations is the step for a merge that brings nothing by the rules. A migration that waits may still
// run now, since somebody may have corrected the row that it failed on.
func (r *round) retryMigrations(ctx context.Context) (outcome, error) {
	if !r.made.isEmpty {
		return goOn, nil
	}
	all, err := r.findRetries(ctx)
	if all != nil && err == nil {
		return r.mergeWithCorrections(ctx, all)
	}
	r.out.UpToDate = true
	return finished, plumbing.IgnoreLacking(err)
}

func (m *job) findRetries(ctx context.Context) (all []correction, _ error) {
	if len(m.plan.Overruled) == 0 || m.corrections != nil || !m.mayLift(repeatName) {
		return nil, nil
	}
	work, sides, err := m.previewWork(ctx)
	if err != nil {
		return nil, err
	}
	waits := func(x migrating.Miss) bool {
		return x.Side == 1 && sides.StatusAt(m.plan.Target.ID, x.Migration).Waits()
	}
	if work == nil {
		return nil, sides.Err()
	}
	for _, part := range work.Split() {
		if !m.mayLift(repeatName+part.Name) || !slices.ContainsFunc(part.FindMisses(), waits) {
			continue
		}
		found, err := m.repeatPart(ctx, part, sides, lineage.NewTracer(ctx, sides))
		if hold.FaultsOf(err) != nil || errors.Is(err, errUncorrectable) { // it keeps waiting
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, sides.Err()
}

// newReplacedTest returns the function for hold.Policy.IsReplaced.
func (m *job) newReplacedTest(ctx context.Context) func(*cellwise.Outcome, cellmerge.Tx) bool {
	var work *migrating.Work
	isRead := len(m.plan.Bases) == 0
	return func(sides *cellwise.Outcome, tx cellmerge.Tx) bool {
		if !isRead {
			var err error
			work, err = m.readWork(ctx, sides)
			isRead = !sides.Fail(err)
		}
		if work == nil {
			return false
		}
		twin, ok := work.FindSubstitute(tx)
		return ok && !sides.Status(twin).IsAbsent
	}
}

// previewWork is like readWork, for the steps that have no draft of the merge.
func (m *job) previewWork(ctx context.Context) (work *migrating.Work, sides *cellwise.Outcome, err error) {
	if sides, err = cellwise.TryForward(ctx, m.ledger, m.plan.Target, m.plan.Source); err == nil {
		work, err = m.readWork(ctx, sides)
	}
	return work, sides, err
}
