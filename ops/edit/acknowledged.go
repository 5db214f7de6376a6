package edit

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/table/migration"
)

// acknowledgedMessage is the message of a commit that CommitAcknowledged makes.
const acknowledgedMessage = "Changes of Postgres clients"

// Acknowledge declares that a client will be told that the script's writes are committed. Only RunOnTip
// records that.
func (s *Script) Acknowledge() { s.isAcknowledged = true }

// CommitAcknowledged returns b as an operation must see it that combines commits. If clients have committed
// transactions in its pool, that is b after a commit of the pool; see [plumbing.Change.CommitFirst]. Nobody
// could make that commit by hand, since the next transaction may arrive before the next command.
//
// The whole pool is committed, because a client has read the drafts in it too. A branch that takes no plain
// commit is returned as it is.
func CommitAcknowledged(ctx context.Context, c *plumbing.Change, b ref.Branch) (ref.Branch, error) {
	r := c.Repo
	pool, err := r.LoadPending(ctx, b)
	if err != nil {
		return b, err
	}
	on := Current{Branch: b, Pool: pool, Pending: plumbing.PendingIn(pool)}
	count := on.Pending.CountAcknowledged()
	if count == 0 || !r.Capabilities().DecidesAlone {
		return b, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return b, err
	}
	if isProtected := plumbing.CheckUnprotected(l.Directory, b) != nil; isProtected {
		r.Opts.Note(fmt.Sprintf("%s is protected, so the changes of its Postgres clients stay uncommitted", b.Name))
		return b, nil
	}
	if on.Head, err = l.Block(ctx, b.Head); err != nil {
		return b, err
	}

	what := plumbing.CountOfChanges(count) + " of Postgres clients"
	if all := plumbing.CountPending(ctx, l.Chain, on.Pending); all > count {
		what += fmt.Sprintf(" and %d of yours", all-count)
	}
	err = c.CommitFirst(ctx, func(first *plumbing.Change) error {
		done, err := Seal(ctx, first, on, CommitRequest{Message: acknowledgedMessage, Squashes: true})
		if err != nil {
			return fmt.Errorf("commit the changes of Postgres clients on %s: %w", b.Name, err)
		}
		b.Head = done.Block
		first.Note("first committed %s to %s", what, b.Name)
		return nil
	})
	return b, err
}

// OnCommittedBranch is like [plumbing.Change.OnCurrentBranch], after CommitAcknowledged. Revisions keep their
// meaning meanwhile: HEAD is still the commit that the user has seen.
func OnCommittedBranch(ctx context.Context, c *plumbing.Change) (ref.Branch, branch.Block, error) {
	if err := c.Repo.CheckCanExecute(); err != nil {
		return ref.Branch{}, branch.Block{}, err
	}
	b, err := c.Repo.CurrentBranch(ctx)
	if err != nil {
		return b, branch.Block{}, err
	}
	if b, err = CommitAcknowledged(ctx, c, b); err != nil {
		return b, branch.Block{}, err
	}
	_, _, head, err := c.BeginOn(ctx, b.Head)
	return b, head, err
}

// checkKeepsSchemas refuses to rebase acknowledged transactions over a change of a table's definition. Their
// rows might fit it and yet mean something else, such as cents among dollars. Only a merge converts them.
func checkKeepsSchemas(ctx context.Context, l *branch.Ledger, p *branch.PendingBatch, to branch.Block) error {
	from, err := l.Block(ctx, p.Base)
	if err != nil {
		return err
	}
	return state.DiffWithin(ctx, l.State(from), l.State(to), migration.SchemaSpan(), func(_, before, _ []byte) error {
		if before == nil {
			return nil
		}
		return hint.With(fmt.Errorf("%w: Postgres clients have committed them before a change of a table's definition", branch.ErrStale),
			"run aergo commit -m MESSAGE on that branch, or bring the change there with aergo merge or aergo pull")
	})
}
