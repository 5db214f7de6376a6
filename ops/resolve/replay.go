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
	Name    string // a transaction, batch or block; empty for all that wait for a decision
	Message string
	DryRun  bool // report the outcome, but change nothing
}

// ReplayResult describes a replay.
type ReplayResult struct {
	exchange.MergeResult
	// Calls lists, in order, the excluded contract calls that could not run in their originally signed form.
	// The counts in the embedded MergeResult include these calls.
	Calls []Renewal
}

// Replay tries to apply excluded transactions again, in the order in which they were excluded. Transactions
// that still conflict stay excluded. If none can be applied, nothing changes and the error is ErrConflict. If
// an open cell has a candidate value from a replayed transaction, that value is chosen.
//
// A call by the repository's default identity whose function has changed is signed again for the current
// function, and the same block drops the original. A call by an earlier key of that identity
// is signed again only if the request names it, since the key may have been stolen. Other people's calls are
// never signed.
func (v Service) Replay(ctx context.Context, req ReplayRequest) (ReplayResult, error) {
	var out ReplayResult
	err := v.update(ctx, "excluded replay", cmp.Or(req.Message, "Apply waiting changes"), func(d *decisionBuilder) error {
		d.isDryRun, out = req.DryRun, ReplayResult{}
		out.MergeResult = exchange.MergeResult{Target: d.branch.Name, Block: d.head.ID, Height: d.head.Height, DryRun: req.DryRun}
		items, err := d.selectExcluded(ctx, object.OrderReplay, req.Name)
		if err != nil {
			return err
		}

		s := replayJob{decisionBuilder: d, isNamed: req.Name != "", out: &out}
		if err := s.run(ctx, items); err != nil {
			return err
		}
		if left := uint64(len(out.Excluded)); left > 0 && out.Applied == 0 {
			return hint.With(
				fmt.Errorf("%s: %w: %d of %d changes cannot be applied", object.OrderReplay, edit.ErrConflict, left, left),
				hintUnapplied)
		}

		out.UpToDate = d.head.ID == d.branch.Head
		if !req.DryRun {
			out.Block, out.Height = d.head.ID, d.head.Height
		}
		return nil
	})
	if err != nil {
		return out, err
	}
	err = explain.CountOpen(ctx, v.repo, &out.MergeResult)
	return out, err
}

// ReplayExcluded calls Replay for the transactions that name selects, or for all of them if name is empty.
func (v Service) ReplayExcluded(ctx context.Context, name, message string) (exchange.MergeResult, error) {
	out, err := v.Replay(ctx, ReplayRequest{Name: name, Message: message})
	return out.MergeResult, err
}

// replayJob holds the state of one replay. Transactions may depend on earlier transactions, so it keeps their
// order by alternating between blocks of unchanged transactions and blocks of calls that are signed again.
type replayJob struct {
	*decisionBuilder
	isNamed bool // the request names the transactions, rather than asking for all
	out     *ReplayResult

	unchanged []object.Selection // transactions queued to run as they were signed
	renewing  *renewalBlock      // calls queued for the next block; nil if there are none
}

// run makes the blocks of the replay.
func (s *replayJob) run(ctx context.Context, items []object.Selection) error {
	calls, err := excludedCalls(ctx, s.ledger, s.head)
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
			if err := s.addCall(ctx, call); err != nil {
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

// addCall adds an excluded contract call to the replay. If the call is outdated (see isOutdated), it is
// signed again as a new transaction. Otherwise it is queued to be replayed unchanged.
func (s *replayJob) addCall(ctx context.Context, call excludedCall) error {
	isOutdated, err := s.isOutdated(ctx, call)
	if err == nil && isOutdated && len(s.unchanged) > 0 { // a queued transaction may install the call's function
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
	s.unchanged = runset.Extend(s.unchanged, item)
	return s.sealRenewed(ctx)
}

// sealUnchanged makes the blocks that replay the transactions in s.unchanged, which run in the form in which
// they were originally signed.
func (s *replayJob) sealUnchanged(ctx context.Context) error {
	if len(s.unchanged) == 0 {
		return nil
	}

	var result exchange.MergeResult
	err := orderStep{s.decisionBuilder, object.OrderReplay, &result}.run(ctx, s.unchanged)
	s.unchanged = nil

	m := &s.out.MergeResult
	m.Applied += result.Applied
	m.Noop += result.Noop
	m.Resolved += result.Resolved
	m.Already += result.Already
	m.TakenBack, m.Suspended = append(m.TakenBack, result.TakenBack...), append(m.Suspended, result.Suspended...)
	m.Excluded, m.Overruled, m.GivenUp = append(m.Excluded, result.Excluded...),
		append(m.Overruled, result.Overruled...), append(m.GivenUp, result.GivenUp...)
	if errors.Is(err, edit.ErrConflict) && len(result.Excluded) > 0 { // other parts of the replay may apply
		return nil
	}
	return err
}
