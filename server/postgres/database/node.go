package database

import (
	"context"
	"time"

	"aergo/internal/problem"
	"aergo/ops/mempool"
	"aergo/repo/object"
)

// A Node is the server's node in the network that runs a repository.
type Node interface {
	// AwaitCurrent returns once the repository has every change that any node has acknowledged before the
	// call. It fails if that cannot be confirmed soon.
	AwaitCurrent(ctx context.Context) error
	// AwaitSettled is like AwaitCurrent, and first waits for the blocks that are on their way.
	AwaitSettled(ctx context.Context) error
	// Doubt returns why the repository may lack final changes, or "" if the node knows of no reason.
	Doubt() string
}

// confirmationLifetime is how long the statements of a transaction share one result of Node.AwaitCurrent,
// which costs a round trip to other nodes.
const confirmationLifetime = time.Second

func (t *Transaction) isInNetwork() bool { return t.db.Node != nil && t.repo.IsDelegated() }

// AwaitCurrent is the gate that each statement which may write has to pass, whatever it will match. If it
// returns true, the repository may have a newer state than the transaction, which should move there.
func (t *Transaction) AwaitCurrent(ctx context.Context) (mayBeBehind bool, err error) {
	if !t.isInNetwork() || time.Since(t.confirmedAt) < confirmationLifetime {
		return false, nil
	}
	if err := t.db.Node.AwaitCurrent(ctx); err != nil {
		return false, err
	}
	t.confirmedAt = time.Now()
	return true, nil
}

// Doubt returns why the transaction's state may lack final changes, or "".
func (t *Transaction) Doubt() string {
	if t.isConfirmed {
		return ""
	}
	return t.doubt
}

// confirmUnchanged checks a transaction that has tried to write and has changed nothing, as no delegate will.
// If its state was not the final one, it runs again there, and may have changes afterwards.
func (t *Transaction) confirmUnchanged(ctx context.Context, opts CommitOptions) error {
	isKept, err := t.AwaitEarlier(ctx)
	if err != nil {
		return err
	}
	if isKept && t.isConfirmed {
		return nil
	}
	if _, err := t.AwaitCurrent(ctx); err != nil {
		return err
	}

	t.looksAhead, t.shown = false, nil
	now, err := t.Newest(ctx)
	if err != nil {
		return err
	}
	t.moveTo(now)
	if t.IsOn(now.Base) {
		return nil
	}
	return t.runAgain(ctx, now.Base, opts.Redo)
}

// FindOutcome returns the commit that has applied the transaction which an ErrUnknown has named, or zero if
// the branch has none. It waits for the blocks that may have it.
func (t *Transaction) FindOutcome(ctx context.Context, id string) (object.Hash, error) {
	const advice = "connect to the transaction's branch, and give the ID from the error 08007"
	batch, err := object.ParseHash(id)
	if err != nil {
		return object.Hash{}, problem.Usagef(advice, "%.80q is not the ID of a transaction", id)
	}
	if t.branch == "" {
		return object.Hash{}, problem.Usagef(advice, "a revision has no new transactions")
	}
	block, err := mempool.FindBlock(ctx, t.repo.Inside(), t.branch, batch)
	if err != nil {
		return block, err
	}
	if !block.IsZero() || !t.isInNetwork() {
		return block, nil
	}
	if err := t.db.Node.AwaitSettled(ctx); err != nil {
		return block, problem.WithHint("the outcome is still unknown; ask again once aergo network status is green", err)
	}
	return mempool.FindBlock(ctx, t.repo.Inside(), t.branch, batch)
}
