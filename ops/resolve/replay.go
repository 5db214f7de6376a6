package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch/runset"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/repo/object"
)

// ReplayRequest names excluded transactions of the checked out branch that are to be tried again.
type ReplayRequest struct {
	Name    string // of a transaction, batch or block; empty for all that wait for a decision
	Message string
	DryRun  bool // say what would happen, and change nothing
}

// ReplayResult describes a replay.
type ReplayResult struct {
	exchange.Merged
	// Calls are those that could not run as they were signed, in their order. Merged counts them, too.
	Calls []Renewal
}

// Replay tries to apply excluded transactions again, in the order in which they were excluded. Those that
// still conflict stay excluded. If none can be applied, nothing changes and the error is ErrConflict. If a
// cell lists the value of one, that value is chosen.
//
// From edition 2 on, a call by the repository's usual identity whose function has changed is signed again for
// the present function, and the same block drops the original. So is a call by an earlier key of that
// identity, but only if it is named: the key may have been stolen. Other people's calls are never signed.
func (v Service) Replay(ctx context.Context, req ReplayRequest) (ReplayResult, error) {
	var out ReplayResult
	err := v.update(ctx, "excluded replay", cmp.Or(req.Message, "Replay excluded transactions"), func(d *decisionBuilder) error {
		d.isDryRun = req.DryRun
		out.Merged = exchange.MergeResult{Target: d.branch.Name, Block: d.at.ID, Height: d.at.Height, DryRun: req.DryRun}
		items, err := d.selectExcluded(ctx, req.Name)
		if err != nil {
			return err
		}

		s := replayJob{decisionBuilder: d, isNamed: req.Name != "", out: &out}
		if err := s.run(ctx, items); err != nil {
			return err
		}
		if left := uint64(len(out.Excluded)); left > 0 && out.Applied == 0 {
			return hint.With(
				fmt.Errorf("%s: %w: %d of %d transactions cannot be applied", object.OrderReplay, edit.ErrConflict, left, left),
				"nothing was changed; aergo excluded lists the transactions that merges left out; aergo excluded show TX shows "+
					"why one conflicts, and aergo excluded drop TX discards it")
		}

		if out.UpToDate = d.at.ID == d.branch.Head; !req.DryRun {
			out.Block, out.Height = d.at.ID, d.at.Height
		}
		return nil
	})
	explain.CountOpen(ctx, v.in, &out.Merged, err)
	return out, err
}

// ReplayExcluded is Replay of the transactions that a name stands for, or of all if it is empty.
func (v Service) ReplayExcluded(ctx context.Context, name, message string) (exchange.MergeResult, error) {
	out, err := v.Replay(ctx, ReplayRequest{Name: name, Message: message})
	return out.Merged, err
}

// replayJob is a replay under way. Transactions may build on earlier ones, so blocks of those that run as
// they are alternate with blocks of calls that are signed again.
type replayJob struct {
	*decisionBuilder
	isNamed bool // the request names the transactions, rather than asking for all
	out     *ReplayResult

	asTheyAre []object.Selection // wait for their block
	renewing  *renewalBlock      // nil unless calls wait for theirs
}

// run makes the blocks of the replay.
func (s *replayJob) run(ctx context.Context, items []object.Selection) error {
	calls, err := excludedCalls(ctx, s.ledger, s.at)
	if err != nil {
		return err
	}

	for _, item := range items {
		first, end := item.First, item.First+item.Count
		for _, call := range calls[item.Batch] {
			if call.index < first || call.index >= end {
				continue
			}
			if err := s.queueUnchanged(ctx, object.Selection{Batch: item.Batch, First: first, Count: call.index - first}); err != nil {
				return err
			}
			if err := s.addTransaction(ctx, call); err != nil {
				return err
			}
			first = call.index + 1
		}
		if err := s.queueUnchanged(ctx, object.Selection{Batch: item.Batch, First: first, Count: end - first}); err != nil {
			return err
		}
	}

	if err := s.sealRenewed(ctx); err != nil {
		return err
	}
	return s.sealUnchanged(ctx)
}

// addTransaction signs a call again if it cannot run as it is.
func (s *replayJob) addTransaction(ctx context.Context, call excludedCall) error {
	isOutdated, err := s.isOutdated(ctx, call)
	if err == nil && isOutdated && len(s.asTheyAre) > 0 { // one of those may bring its function
		if err = s.sealUnchanged(ctx); err == nil {
			isOutdated, err = s.isOutdated(ctx, call)
		}
	}
	switch {
	case err != nil:
		return err
	case isOutdated:
		return s.renew(ctx, call)
	}
	return s.queueUnchanged(ctx, selectOne(call.id()))
}

// queueUnchanged queues transactions to run as they were signed.
func (s *replayJob) queueUnchanged(ctx context.Context, item object.Selection) error {
	if item.Count == 0 {
		return nil
	}
	s.asTheyAre = runset.Extend(s.asTheyAre, item)
	return s.sealRenewed(ctx)
}

// sealUnchanged makes the blocks of the transactions that run as they were signed.
func (s *replayJob) sealUnchanged(ctx context.Context) error {
	if len(s.asTheyAre) == 0 {
		return nil
	}

	var did exchange.MergeResult
	err := orderStep{s.decisionBuilder, object.OrderReplay, &did}.run(ctx, s.asTheyAre)
	s.asTheyAre = nil

	m := &s.out.Merged
	m.Applied, m.Noop, m.Resolved, m.Already = m.Applied+did.Applied, m.Noop+did.Noop, m.Resolved+did.Resolved, m.Already+did.Already
	m.Excluded, m.Overruled, m.GivenUp = append(m.Excluded, did.Excluded...),
		append(m.Overruled, did.Overruled...), append(m.GivenUp, did.GivenUp...)
	if errors.Is(err, edit.ErrConflict) && len(did.Excluded) > 0 { // other parts of the replay may apply
		return nil
	}
	return err
}
