package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/ops/erase"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/ops/resolve"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/ref"
)

// delegatedRepo is the API of a repository that is run by a consensus network of delegates. Operations that
// change its branches, its tags or its Directory run in this node's turn to propose a block, and return when
// the result is final. All other operations go to the embedded repository.
type delegatedRepo struct {
	*socketRepo
	member *membership
}

var _ repo.API = (*delegatedRepo)(nil)

// runInTurn runs an operation in the node's turn to propose, with the identity of by, and returns the result
// of the last attempt. If ctx ends first there is no result, since an attempt may still be running. m is nil
// outside a network, where the operation runs at once.
func runInTurn[T any](ctx context.Context, m *membership, by *repo.Repo, op func(r *repo.Repo) (T, error)) (T, error) {
	if m == nil {
		return op(by)
	}
	var found, nothing T
	err := m.node.Do(ctx, by, func(r *repo.Repo) (err error) {
		found, err = op(r)
		return err
	})
	if err != nil && (ctx.Err() != nil || errors.Is(err, replica.ErrStopped)) {
		return nothing, withUndecidedHint(err)
	}
	return found, err
}

// writeInTurn is like [runInTurn], for an operation that changes the named branch or tag. An empty name means
// the branch that is checked out. It first checks that the caller may push to that name, because the node
// would otherwise sign blocks for anyone who can connect to its socket.
func writeInTurn[T any](ctx context.Context, d *delegatedRepo, name ref.Name, op func(r *repo.Repo) (T, error)) (T, error) {
	if err := d.checkWrite(ctx, name); err != nil {
		var nothing T
		return nothing, err
	}
	return runInTurn(ctx, d.member, d.Repo, op)
}

// dryRun runs an operation on the node's state without waiting for the node's turn to propose a block, and
// discards the operation's changes.
func dryRun[T any](ctx context.Context, d *delegatedRepo, op func(r *repo.Repo) (T, error)) (out T, err error) {
	err = d.member.node.Try(ctx, d.Repo, func(r *repo.Repo) (err error) {
		out, err = op(r)
		return err
	})
	return out, err
}

func (d *delegatedRepo) checkWrite(ctx context.Context, name ref.Name) error {
	here := d.Inside()
	if name == "" {
		b, err := here.CurrentBranch(ctx)
		if err != nil {
			return err
		}
		name = b.Name
	}
	who, err := here.Signer(ctx, here.Opts.Identity)
	if errors.Is(err, key.ErrNoKey) {
		return fmt.Errorf("%s: %w: %w", name, repo.ErrNotPermitted, err)
	}
	if err == nil {
		err = d.MayPush(ctx, who.Identity.Key, string(name))
	}
	if errors.Is(err, repo.ErrNoRepository) {
		return hint.With(
			fmt.Errorf("%s: %w: %s (%x) has no write access", name, repo.ErrNotPermitted, who.Identity.Name, who.Identity.Key[:4]),
			"ask an administrator to run aergo directory grant NAME write")
	}
	return err
}

// withUndecidedHint adds a hint to the error of a caller that has stopped waiting for the delegates.
func withUndecidedHint(err error) error {
	if errors.Is(err, replica.ErrUndecided) {
		return problem.WithHint("it may still take effect once enough delegates are online; check aergo log before you run it again", err)
	}
	return err
}

// Query implements repo.API.
func (d *delegatedRepo) Query(ctx context.Context, req repo.QueryRequest, fn func(repo.QueryRow) error) error {
	d.warnIfBehind(ctx)
	return d.Repo.Query(ctx, req, fn)
}

// Execute implements repo.API.
func (d *delegatedRepo) Execute(ctx context.Context, req repo.ExecuteRequest, fn func(repo.QueryRow) error) (repo.ExecuteResult, error) {
	d.warnIfBehind(ctx)
	return d.Repo.Execute(ctx, req, fn)
}

// Merge implements repo.API. A dry run does not wait for this node's turn to make a block.
func (d *delegatedRepo) Merge(ctx context.Context, req repo.MergeRequest) (repo.MergeResult, error) {
	if req.DryRun {
		return dryRun(ctx, d, func(r *repo.Repo) (repo.MergeResult, error) { return r.Merge(ctx, req) })
	}
	source, err := d.Inside().Resolve(ctx, req.Source)
	if err != nil {
		return repo.MergeResult{}, err
	}
	req.Message = cmp.Or(req.Message, "Merge "+req.Source)
	if err := remote.SpreadMerged(ctx, d.Inside(), source.ID); err != nil {
		return repo.MergeResult{}, err
	}
	req.Source = source.ID.String() // a hash means the same block in every attempt
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.MergeResult, error) { return r.Merge(ctx, req) })
}

// Commit implements repo.API. The uncommitted transactions go to the delegates as a submission.
func (d *delegatedRepo) Commit(ctx context.Context, req repo.CommitRequest) (repo.CommitResult, error) {
	var accepted repo.SubmitResult
	var transactions uint64
	err := mempool.Retry(ctx, math.MaxInt64, nil, func() (err error) { // wait for a busy network without limit, as for finality
		accepted, transactions, err = d.HandOver(ctx, req)
		return err
	})
	if err != nil {
		return repo.CommitResult{}, err
	}
	s, err := d.Submission(ctx, accepted.Branch, accepted.Batch, repo.UntilFinal)
	if err != nil {
		return repo.CommitResult{},
			withUndecidedHint(fmt.Errorf("commit: the changes were submitted (ID %s): %w: %w",
				accepted.Batch.Short(), replica.ErrUndecided, err))
	}
	if !s.Held() {
		return repo.CommitResult{},
			hint.With(fmt.Errorf("commit: %w: the delegates rejected your changes (ID %s): %s",
				repo.ErrRefused, s.Batch.Short(), s.Refusal),
				"run aergo pull to see the present rows, and make the change again")
	}
	resolve.EndRewrittenConflicts(ctx, d.Inside(), s.Block, d)
	return repo.CommitResult{
		Branch: s.Branch, Block: s.Block, Height: s.Height, Batch: s.Batch, Transactions: transactions, Excluded: s.Exclusions(),
	}, nil
}

// CherryPick implements repo.API.
func (d *delegatedRepo) CherryPick(ctx context.Context, what, message string) (repo.MergeResult, error) {
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.MergeResult, error) { return r.CherryPick(ctx, what, message) })
}

// Revert implements repo.API.
func (d *delegatedRepo) Revert(ctx context.Context, what, message string) (repo.CommitResult, error) {
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.CommitResult, error) { return r.Revert(ctx, what, message) })
}

// RevertUnchanged implements repo.API.
func (d *delegatedRepo) RevertUnchanged(ctx context.Context, what, message string) (repo.RevertResult, error) {
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.RevertResult, error) { return r.RevertUnchanged(ctx, what, message) })
}

// ReplayExcluded implements repo.API.
func (d *delegatedRepo) ReplayExcluded(ctx context.Context, what, message string) (repo.MergeResult, error) {
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.MergeResult, error) { return r.ReplayExcluded(ctx, what, message) })
}

// DropExcluded implements repo.API.
func (d *delegatedRepo) DropExcluded(ctx context.Context, what, message string) (repo.MergeResult, error) {
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.MergeResult, error) { return r.DropExcluded(ctx, what, message) })
}

// Decide implements repo.API.
func (d *delegatedRepo) Decide(ctx context.Context, req repo.ResolveRequest) (repo.Decision, error) {
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.Decision, error) { return r.Decide(ctx, req) })
}

// DecideAll implements repo.API.
func (d *delegatedRepo) DecideAll(ctx context.Context, req repo.BulkRequest) (repo.BulkDecision, error) {
	decide := func(r *repo.Repo) (repo.BulkDecision, error) { return r.DecideAll(ctx, req) }
	if req.DryRun {
		return dryRun(ctx, d, decide)
	}
	return writeInTurn(ctx, d, "", decide)
}

// Replay implements repo.API.
func (d *delegatedRepo) Replay(ctx context.Context, req repo.ReplayRequest) (repo.ReplayResult, error) {
	replay := func(r *repo.Repo) (repo.ReplayResult, error) { return r.Replay(ctx, req) }
	if req.DryRun {
		return dryRun(ctx, d, replay)
	}
	return writeInTurn(ctx, d, "", replay)
}

// Repair implements repo.API.
func (d *delegatedRepo) Repair(ctx context.Context, req repo.RepairRequest) (repo.RepairResult, error) {
	return writeInTurn(ctx, d, "", func(r *repo.Repo) (repo.RepairResult, error) { return r.Repair(ctx, req) })
}

// Erase implements repo.API. Every node erases the values once the delegates have agreed on it.
func (d *delegatedRepo) Erase(ctx context.Context, req repo.EraseRequest) (repo.EraseResult, error) {
	return erase.EraseInTurns(ctx, d.Inside(), req, func(fn func(*plumbing.Repository) error) error {
		if err := erase.CheckNonePending(d.Inside()); err != nil {
			return err
		}
		return withUndecidedHint(d.member.node.DoAlone(ctx, d.Repo, func(r *repo.Repo) error { return fn(r.Inside()) }))
	})
}

// CreateBranch implements repo.API.
func (d *delegatedRepo) CreateBranch(ctx context.Context, name ref.Name, at string) (ref.Branch, error) {
	return writeInTurn(ctx, d, name, func(r *repo.Repo) (ref.Branch, error) { return r.CreateBranch(ctx, name, at) })
}

// FoundBranch implements repo.API.
func (d *delegatedRepo) FoundBranch(ctx context.Context, name ref.Name, at, logic string) (ref.Branch, error) {
	return writeInTurn(ctx, d, name, func(r *repo.Repo) (ref.Branch, error) { return r.FoundBranch(ctx, name, at, logic) })
}

// CreateTag implements repo.API.
func (d *delegatedRepo) CreateTag(ctx context.Context, name ref.Name, at, message string) (ref.Tag, error) {
	return writeInTurn(ctx, d, name, func(r *repo.Repo) (ref.Tag, error) { return r.CreateTag(ctx, name, at, message) })
}

// CheckoutNew implements repo.API.
func (d *delegatedRepo) CheckoutNew(ctx context.Context, name ref.Name, at string) (repo.Checkout, error) {
	if _, err := d.CreateBranch(ctx, name, at); err != nil {
		return repo.Checkout{}, err
	}
	return d.Checkout(ctx, name)
}

// ChangeDirectory implements repo.API. It does not wait for this node's turn, because any delegate can
// include the change.
func (d *delegatedRepo) ChangeDirectory(ctx context.Context, req repo.DirectoryChange) (done repo.DirectoryChangeResult, err error) {
	if req.Changes, err = d.daemon.people.CompleteGrants(ctx, d.Repo, req.Changes); err != nil {
		return done, err
	}
	done, err = d.member.node.Govern(ctx, d.Repo, req)
	return done, withUndecidedHint(err)
}

// Upgrade implements repo.API by casting the vote of this node's candidate.
func (d *delegatedRepo) Upgrade(ctx context.Context, req repo.UpgradeRequest) (repo.UpgradeResult, error) {
	return admin.VoteForEdition(ctx, d.Inside(), req, d.ChangeDirectory)
}
