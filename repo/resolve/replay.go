package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/repo/edit"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
)

// ReplayRequest names excluded transactions of the checked out branch that are to be tried again.
type ReplayRequest struct {
	Name    string // of a transaction, batch or block; empty for all that wait for a decision
	Message string
	DryRun  bool // say what would happen, and change nothing
}

// Replayed describes a replay.
type Replayed struct {
	exchange.Merged
	// Calls are those that could not run as they were signed, in their order. Merged counts them, too.
	Calls []Renewal
}

// errTried takes back what a dry run has written.
var errTried = errors.New("it was a dry run")

// Replay tries to apply excluded transactions again, in the order in which they were excluded. Those that
// still conflict stay excluded. If none can be applied, nothing changes and the error is ErrConflict. Where a
// cell lists the value of one, that value is chosen.
//
// From edition 2 on a call of the repository's usual identity whose function has changed is signed anew for
// the present one, and the same block drops the original. So is one that an earlier key of that identity has
// signed, but only if it is named: the key may have been stolen. Calls of others are never signed.
func (v Verbs) Replay(ctx context.Context, req ReplayRequest) (Replayed, error) {
	var out Replayed
	r := v.in
	req.Message = cmp.Or(req.Message, "Replay excluded transactions")
	if len(req.Message) > object.MaxMessageBytes {
		return out, fmt.Errorf("message: %w: at most %d bytes", plumbing.ErrTooLarge, object.MaxMessageBytes)
	}

	err := r.Update(ctx, "excluded replay", func(c *plumbing.Change) error {
		if err := edit.MayAct(ctx, r); err != nil {
			return err
		}
		b, head, err := c.OnCurrentBranch(ctx)
		if err != nil {
			return err
		}
		out.Merged = exchange.Merged{Target: b.Name, Block: b.Head, Height: head.Height, DryRun: req.DryRun}
		items, err := excludedSelection(ctx, r, c.Ledger, head, req.Name)
		if err != nil {
			return err
		}

		later := *c // which reads the blocks that are made on the way
		later.Ledger = through(c)
		s := replaying{ReplayRequest: req, change: &later, branch: b, at: head, out: &out}
		if err := s.run(ctx, items); err != nil {
			return err
		}
		if left := uint64(len(out.Excluded)); left > 0 && out.Applied == 0 {
			return fmt.Errorf("%s: %w: %d of %d", object.OrderReplay, edit.ErrConflict, left, left)
		}
		if out.UpToDate = s.at.ID == head.ID; out.UpToDate {
			return nil
		}

		moved := b
		moved.Head = s.at.ID
		if err := edit.MoveBranch(ctx, r, c, c.Ledger, c.Writer, b, moved); err != nil || req.DryRun {
			return cmp.Or(err, errTried)
		}
		out.Block, out.Height = s.at.ID, s.at.Height
		return nil
	})
	if req.DryRun {
		return out, plumbing.Ignore(err, errTried)
	}
	explain.CountOpen(ctx, r, &out.Merged, err)
	return out, err
}

// ReplayExcluded is Replay of the transactions that a name stands for, or of all if it is empty.
func (v Verbs) ReplayExcluded(ctx context.Context, name, message string) (exchange.Merged, error) {
	out, err := v.Replay(ctx, ReplayRequest{Name: name, Message: message})
	return out.Merged, err
}

// replaying is a replay in the making. Transactions may build on earlier ones, so blocks of those that run as
// they are take turns with blocks of calls that are signed anew.
type replaying struct {
	ReplayRequest
	change *plumbing.Change
	branch ref.Branch
	at     branch.Block // the newest block so far
	out    *Replayed

	asTheyAre []object.Selection // wait for their block
	renewing  *renewing          // nil unless calls wait for theirs
}

// run makes the blocks of the replay.
func (s *replaying) run(ctx context.Context, items []object.Selection) error {
	calls, err := excludedCalls(ctx, s.change.Ledger, s.at)
	if err != nil {
		return err
	}

	for _, item := range items {
		first, end := item.First, item.First+item.Count
		for _, call := range calls[item.Batch] {
			if call.index < first || call.index >= end {
				continue
			}
			if err := s.keep(ctx, object.Selection{Batch: item.Batch, First: first, Count: call.index - first}); err != nil {
				return err
			}
			if err := s.take(ctx, call); err != nil {
				return err
			}
			first = call.index + 1
		}
		if err := s.keep(ctx, object.Selection{Batch: item.Batch, First: first, Count: end - first}); err != nil {
			return err
		}
	}

	if err := s.sealRenewed(ctx); err != nil {
		return err
	}
	return s.sealAsTheyAre(ctx)
}

// take has a call signed anew if it cannot run as it is.
func (s *replaying) take(ctx context.Context, call excludedCall) error {
	isOutdated, err := s.isOutdated(ctx, call)
	if err == nil && isOutdated && len(s.asTheyAre) > 0 { // one of those may bring its function
		if err = s.sealAsTheyAre(ctx); err == nil {
			isOutdated, err = s.isOutdated(ctx, call)
		}
	}
	switch {
	case err != nil:
		return err
	case isOutdated:
		return s.renew(ctx, call)
	}
	return s.keep(ctx, call.selection())
}

// keep has transactions run as they were signed.
func (s *replaying) keep(ctx context.Context, item object.Selection) error {
	if item.Count == 0 {
		return nil
	}
	if n := len(s.asTheyAre); n > 0 && s.asTheyAre[n-1].Batch == item.Batch && s.asTheyAre[n-1].First+s.asTheyAre[n-1].Count == item.First {
		s.asTheyAre[n-1].Count += item.Count
	} else {
		s.asTheyAre = append(s.asTheyAre, item)
	}
	return s.sealRenewed(ctx)
}

// sealAsTheyAre makes the blocks of the transactions that run as they were signed.
func (s *replaying) sealAsTheyAre(ctx context.Context) error {
	if len(s.asTheyAre) == 0 {
		return nil
	}
	decide := decide
	if s.change.Ledger.Edition >= branch.LawEdition {
		decide = decideByLaw
	}

	var did exchange.Merged
	at, err := decide(ctx, s.change.Repo, s.change, s.branch, s.at, object.OrderReplay, s.asTheyAre, s.Message, &did)
	s.at, s.asTheyAre = at, nil

	m := &s.out.Merged
	m.Applied, m.Noop, m.Resolved, m.Already = m.Applied+did.Applied, m.Noop+did.Noop, m.Resolved+did.Resolved, m.Already+did.Already
	m.Excluded, m.Overruled, m.GivenUp = append(m.Excluded, did.Excluded...), append(m.Overruled, did.Overruled...), append(m.GivenUp, did.GivenUp...)
	if errors.Is(err, edit.ErrConflict) && len(did.Excluded) > 0 { // other parts of the replay may apply
		return nil
	}
	return err
}
