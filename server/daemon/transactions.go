package daemon

import (
	"context"
	"errors"
	"time"

	"aergo/internal/backoff"
	"aergo/net/replica"
	"aergo/net/transfer"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/server/postgres/database"
)

// Postgres clients cannot be told when to retry, so a transaction waits for a network in which nothing can
// become final.
const (
	healthWait  = 10 * time.Second // before it begins; then it is refused
	outcomeWait = 30 * time.Second // once it is under way; then its outcome may be unknown
)

// Write implements database.Writer. It returns when a block holds the changes, and that block is final.
func (g *pgClient) Write(ctx context.Context, r *repo.Repo, c database.Change) (out database.CommitResult, err error) {
	t := &transaction{pgClient: g, repo: r, change: c}
	commit := t.commitAlone
	if r.IsDelegated() {
		commit = t.commitInNetwork
	}
	result, err := commit(ctx)
	if err != nil {
		return out, err
	}
	if err := database.CheckApplied(result); err != nil {
		return out, err
	}
	return database.CommitResult{PendingSummary: t.summary, Block: result.Block}, nil
}

// transaction is a client's change on its way into a block. Its methods return SubmissionAccepted if the
// outcome is unknown, and an error only if no block will hold the change.
type transaction struct {
	*pgClient
	repo   *repo.Repo // signs as the client
	change database.Change

	batch   mempool.WholeBatch
	summary repo.PendingSummary
}

func (t *transaction) served() servedRepo { return servedRepo{d: t.d, name: t.repository} }

func (t *transaction) sign(ctx context.Context, on mempool.BaseState) (err error) {
	t.batch, t.summary, err = database.Sign(ctx, t.repo, on, t.change)
	return err
}

// fitsSubmission reports whether the batch can be submitted, and is then applied as a whole by itself.
func (t *transaction) fitsSubmission() bool {
	return t.summary.Transactions == 1 && t.batch.PutValues == nil
}

// commitAlone commits in a repository whose blocks the daemon makes alone.
func (t *transaction) commitAlone(ctx context.Context) (repo.SubmitResult, error) {
	out, err := t.submit(ctx)
	if err != nil && ctx.Err() != nil && t.batch.Batch != nil {
		return repo.SubmitResult{State: repo.SubmissionAccepted}, nil
	}
	if err != nil || out.Settled() {
		return out, err
	}
	t.d.sealNow(ctx, t.repository, out.Branch) // the client is waiting, so do not wait for more batches
	return t.await(ctx, out), nil
}

// submit signs the change on top of the submissions that wait for a block. Small changes join those, so that
// concurrent clients share a block. Others get a block of their own at once.
func (t *transaction) submit(ctx context.Context) (none repo.SubmitResult, _ error) {
	found, _ := t.writeLocks.LoadOrStore(t.repository, make(chan struct{}, 1))
	writeLock, _ := found.(chan struct{})
	select {
	case writeLock <- struct{}{}:
		defer func() { <-writeLock }()
	case <-ctx.Done():
		return none, ctx.Err()
	}

	base, err := mempool.BaseStateOf(ctx, t.repo.Inside(), t.change.Branch)
	if err != nil {
		return none, err
	}
	if err := t.sign(ctx, base); err != nil {
		return none, err
	}
	switch {
	case t.batch.Batch == nil:
		return repo.SubmitResult{State: repo.SubmissionFinal}, nil
	case t.fitsSubmission():
		return t.served().Submit(ctx, t.batch.Submission)
	}
	return t.d.sealAtomically(ctx, t.repository, t.batch)
}

// await returns the outcome of a submission.
func (t *transaction) await(ctx context.Context, s repo.SubmitResult) repo.SubmitResult {
	out, err := t.served().Submission(ctx, s.Branch, s.Batch, repo.UntilFinal)
	if err != nil {
		t.d.log.Log(ctx, outcomeLevel(ctx, err), "the outcome of a transaction is unknown", "repository", t.repository, "error", err)
		return repo.SubmitResult{State: repo.SubmissionAccepted}
	}
	return out
}

// commitInNetwork commits in a network, and waits a while if that is unhealthy.
func (t *transaction) commitInNetwork(ctx context.Context) (out repo.SubmitResult, err error) {
	gate := mempool.Of(t.repo.Inside()).Gate()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { cancel(awaitLongHalt(ctx, gate)) }()

	err = mempool.Retry(ctx, healthWait, nil, func() (err error) {
		if err := gate.CheckHalt(); err != nil {
			return err
		}
		out, err = t.commitAtDelegate(ctx)
		return err
	})
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return out, context.Cause(ctx)
	}
	return out, err
}

// commitAtDelegate commits in this node's turn or in that of another, whichever has turns now.
func (t *transaction) commitAtDelegate(ctx context.Context) (none repo.SubmitResult, _ error) {
	m := t.d.networks.await(ctx, t.repository)
	if m == nil {
		return none, explainNodeError(replica.ErrStopped)
	}
	inOwnTurn := func(ctx context.Context) (repo.SubmitResult, error) {
		return m.node.Commit(ctx, t.change.Branch, func(on mempool.BaseState) (mempool.WholeBatch, error) {
			err := t.sign(ctx, on)
			return t.batch, err
		})
	}
	first, second := inOwnTurn, t.forward
	if !m.node.HasTurns() {
		first, second = second, first
	}
	out, err := first(ctx)
	if needsOtherDelegate(err) {
		out, err = second(ctx)
	}
	if needsOtherDelegate(err) {
		return none, &mempool.BusyError{Reason: "no delegate takes the transaction: " + err.Error(), RetryAfter: time.Second}
	}
	return out, err
}

// awaitLongHalt returns why nothing can become final, once that has lasted for outcomeWait.
func awaitLongHalt(ctx context.Context, gate *mempool.Gate) error {
	for {
		if err := backoff.Sleep(ctx, time.Second); err != nil {
			return err
		}
		if err := mempool.Retry(ctx, outcomeWait, nil, gate.CheckHalt); err != nil {
			return err
		}
	}
}

// forward signs the change on the final head, which every delegate has, and passes it on. It returns
// replica.ErrNoSeat if no delegate takes it.
func (t *transaction) forward(ctx context.Context) (none repo.SubmitResult, _ error) {
	base, err := mempool.HeadStateOf(ctx, t.repo.Inside(), t.change.Branch)
	if err != nil {
		return none, err
	}
	if err := t.sign(ctx, base); err != nil {
		return none, err
	}
	if t.batch.Batch == nil {
		return repo.SubmitResult{State: repo.SubmissionFinal}, nil
	}

	out, err := t.served().forwardWhole(ctx, t.repo, t.batch)
	if !errors.Is(err, transfer.ErrVersion) || !t.fitsSubmission() {
		return out, err
	}
	out, err = t.served().Submit(ctx, t.batch.Submission) // delegates that run 0.5 take nothing else
	if err != nil {
		return none, err
	}
	return t.await(ctx, out), nil
}
