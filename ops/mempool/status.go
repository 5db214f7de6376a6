package mempool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/inbox"
	"aergo/branch/runset"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Undecided returns the batches in which some transactions have no verdict yet at head. It returns each batch
// once, even if its author has submitted it to several nodes.
func Undecided(ctx context.Context, l *branch.Ledger, head branch.Block, all []*branch.AcceptedBatch) ([]*branch.AcceptedBatch, error) {
	seen := make(map[object.Hash]bool, len(all))
	var once []*branch.AcceptedBatch
	for _, a := range all {
		if !seen[a.Batch.ID] {
			seen[a.Batch.ID] = true
			once = append(once, a)
		}
	}
	runs, err := l.CachedVerdicts(head).RunsOf(ctx, batchesOf(once), l.Workers.Workers())
	if err != nil {
		return nil, err
	}
	out := once[:0]
	for i, a := range once {
		if runset.Count(runs[i]) < a.Batch.Count {
			out = append(out, a)
		}
	}
	return out, nil
}

// FindDecision returns the outcome of a batch whose transactions got their verdicts in the block head or in
// an earlier block. The outcome names the newest block that gave such a verdict. If receipt is not nil, the
// verdicts are returned only if they differ from the verdicts in the receipt.
func FindDecision(
	ctx context.Context, l *branch.Ledger, head branch.Block, batch branch.Batch, receipt *branch.PoolReceipt,
) (inbox.Outcome, error) {
	runs, err := l.Verdicts(head).Runs(ctx, batch.Mark.Height, batch.ID)
	if err != nil {
		return inbox.Outcome{}, err
	}
	at := head
	for !at.Parent.IsZero() {
		parent, err := l.Block(ctx, at.Parent)
		if err != nil {
			return inbox.Outcome{}, err
		}
		before, err := l.Verdicts(parent).Runs(ctx, batch.Mark.Height, batch.ID)
		if err != nil {
			return inbox.Outcome{}, err
		}
		if !slices.Equal(before, runs) {
			break
		}
		at = parent
	}
	s := inbox.Outcome{Block: at.ID, Height: at.Height, Runs: runs}
	if s.Excluded, err = exclusionsFrom(ctx, l, at, batch.ID, runs); err != nil {
		return inbox.Outcome{}, err
	}
	if receipt == nil {
		return s, nil
	}
	s.Receipt = *receipt
	if receipt.Kept(s.Runs, s.Excluded) {
		s.Runs, s.Excluded = nil, nil
	}
	return s, nil
}

// FindBlock returns the block in which a batch has entered a branch, or zero if the branch's head lacks it.
func FindBlock(ctx context.Context, r *plumbing.Repository, name ref.Name, id object.Hash) (object.Hash, error) {
	base, err := HeadStateOf(ctx, r, name)
	if err != nil {
		return object.Hash{}, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return object.Hash{}, err
	}
	batch, err := l.Batch(ctx, id)
	if err != nil {
		return object.Hash{}, plumbing.Ignore(err, store.ErrNotFound)
	}
	left, err := l.Undecided(ctx, base.Head, batch)
	if err != nil {
		return object.Hash{}, err
	}
	if len(left) > 0 {
		return object.Hash{}, nil
	}
	decision, err := FindDecision(ctx, l, base.Head, batch, nil)
	return decision.Block, err
}

// exclusionsFrom returns the reasons why transactions of a batch are excluded, in the order of the
// transactions. It searches the block at and then its ancestors.
func exclusionsFrom(
	ctx context.Context, l *branch.Ledger, at branch.Block, batch object.Hash, runs []object.Run,
) ([]object.Exclusion, error) {
	wanted := map[uint64]bool{}
	for _, run := range runs {
		for i := uint64(0); run.Verdict == object.VerdictExcluded && i < run.Count; i++ {
			wanted[run.First+i] = true
		}
	}
	var out []object.Exclusion
	for len(wanted) > 0 {
		body, err := l.Body(ctx, at)
		if err != nil {
			return nil, err
		}
		for i := range body.Entries {
			if body.Entries[i].Batch != batch {
				continue
			}
			for _, x := range body.Entries[i].Excluded {
				if wanted[x.Index] {
					delete(wanted, x.Index)
					out = append(out, x)
				}
			}
		}
		if at.Parent.IsZero() {
			break
		}
		if at, err = l.Block(ctx, at.Parent); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(out, func(a, b object.Exclusion) int { return cmp.Compare(a.Index, b.Index) })
	return out, nil
}

// status returns the status of a batch on a branch, according to its blocks and its inbox. State is empty if
// neither has the batch. batch is nil if the batch is not stored locally.
func (t tip) status(ctx context.Context, c *inbox.Contents, id object.Hash, batch *branch.Batch) (SubmitResult, error) {
	out := SubmitResult{Branch: t.branch.Name, Batch: id}
	var settled *inbox.Outcome
	for _, a := range c.Open {
		if a.Batch.ID == id {
			out.State, out.Receipt = SubmissionAccepted, &a.Receipt
		}
	}
	for i := len(c.Settled) - 1; i >= 0 && out.State == ""; i-- {
		if s := &c.Settled[i]; s.Receipt.Batch == id {
			settled, out.Receipt, out.Refusal, out.Changed = s, &s.Receipt, s.Refusal, true
			out.State = SubmissionRefused
			if !s.Block.IsZero() {
				out.State = SubmissionTakenBack
			}
		}
	}
	if batch == nil {
		return out, nil
	}
	undecided, err := t.ledger.Undecided(ctx, t.head, *batch)
	if err != nil || len(undecided) > 0 {
		return out, err
	}
	s, err := decisionOn(ctx, t.ledger, t.head, *batch, out.Receipt, settled)
	if err != nil {
		return out, err
	}
	out.setDecision(SubmissionSealed, s)
	return out, nil
}

// setDecision records that a block holds the batch.
func (s *SubmitResult) setDecision(state SubmissionState, d inbox.Outcome) {
	s.State, s.Refusal, s.Changed = state, "", s.Receipt != nil && d.Changed()
	s.Block, s.Height, s.Runs, s.Excluded = d.Block, d.Height, d.Runs, d.Excluded
	if s.Receipt != nil && !s.Changed {
		s.Runs, s.Excluded = s.Receipt.Runs, s.Receipt.Excluded
	}
}

// decisionOn returns the outcome of a batch on which a block has given its verdicts. The argument recorded is
// the stored outcome, if any. decisionOn returns that outcome if its block is an ancestor of head, and
// otherwise calls FindDecision.
func decisionOn(
	ctx context.Context, l *branch.Ledger, head branch.Block, batch branch.Batch, receipt *branch.PoolReceipt, recorded *inbox.Outcome,
) (inbox.Outcome, error) {
	if recorded != nil && !recorded.Block.IsZero() && recorded.Height <= head.Height {
		at, err := l.AtHeight(ctx, head, recorded.Height)
		if err != nil || at.ID == recorded.Block {
			return *recorded, err
		}
	}
	return FindDecision(ctx, l, head, batch, receipt)
}

// Await waits until a batch has reached the state given by the argument until, and returns its status. If no
// background loop is putting accepted batches into blocks, Await makes a block itself.
func Await(ctx context.Context, r *plumbing.Repository, name ref.Name, id object.Hash, until Until) (SubmitResult, error) {
	for {
		p := Of(r)
		settled := p.settled.Next() // before the checks, so that no change is missed
		hasSealer := p.HasSealer()
		out, err := p.recallStatus(ctx, r, submitted{name, id}, hasSealer && until == UntilFinal)
		if err != nil || out.Reached(until, r.Capabilities().AwaitsFinality) {
			return out, err
		}
		if !hasSealer {
			if _, err := SealSubmissions(ctx, r, name); err != nil {
				return out, err
			}
			continue
		}
		if !r.Capabilities().AwaitsFinality {
			p.noteAwaited(id)
		}
		select {
		case <-settled:
		case <-ctx.Done():
			return out, ctx.Err()
		}
	}
}

// currentStatus returns the status of a batch. The error wraps ErrNoSubmission if the batch is unknown.
func currentStatus(ctx context.Context, r *plumbing.Repository, name ref.Name, id object.Hash) (SubmitResult, error) {
	var out SubmitResult
	if _, err := r.Refs.Branch(ctx, name); err != nil {
		return out, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return out, err
	}
	p := Of(r)
	q := p.lookupQueue(name)
	err = p.withQueue(ctx, q, func() error {
		// Read the branch's head under the lock. A branch moves to a new block before its inbox, the log of
		// its accepted submissions, records that block.
		at, err := loadTip(ctx, r, l, name)
		if err != nil {
			return err
		}
		batch, err := findBatch(ctx, l, q.contents, id)
		if err != nil {
			return err
		}
		out, err = at.status(ctx, q.contents, id, batch)
		if err == nil && out.State == SubmissionSealed && r.Capabilities().AwaitsFinality {
			err = out.checkFinal(ctx, l, at.branch, *batch)
		}
		return err
	})
	if err == nil && out.State == "" {
		err = fmt.Errorf("batch %s on branch %s: %w", id.Short(), name, ErrNoSubmission)
	}
	return out, err
}

// checkFinal sets s.State to SubmissionFinal if all of the batch's transactions have a verdict at the head of
// the branch b. This relies on the head of a branch being final in a network.
func (s *SubmitResult) checkFinal(ctx context.Context, l *branch.Ledger, b ref.Branch, batch branch.Batch) error {
	final, err := l.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	left, err := l.Undecided(ctx, final, batch)
	if err == nil && len(left) == 0 {
		s.State = SubmissionFinal
	}
	return err
}

// findBatch returns a batch that is open or stored; nil if it is neither.
func findBatch(ctx context.Context, l *branch.Ledger, c *inbox.Contents, id object.Hash) (*branch.Batch, error) {
	for _, a := range c.Open {
		if a.Batch.ID == id {
			return &a.Batch, nil
		}
	}
	batch, err := l.Batch(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return &batch, err
}
