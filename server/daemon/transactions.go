package daemon

import (
	"context"

	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/postgres/database"
)

// Write implements database.Writer. It returns when a block holds the changes, and that block is final.
func (g *pgClient) Write(ctx context.Context, r *repo.Repo, c database.Change) (out database.CommitResult, err error) {
	r, release, err := g.reopenIfRotated(ctx, r)
	if err != nil {
		return out, err
	}
	defer release()

	t := &transaction{pgClient: g, repo: r, change: c}
	commit := t.commitAlone
	if r.IsDelegated() {
		commit = t.commitInNetwork
	}
	result, err := commit(ctx)
	if err != nil {
		return out, err
	}
	result.Batch = object.Sum(t.batch.Batch)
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
	limit   *timeLimit // nil outside a network
}

func (t *transaction) served() servedRepo { return servedRepo{d: t.d, name: t.repository} }

func (t *transaction) sign(ctx context.Context, on mempool.BaseState) (err error) {
	if t.limit != nil {
		defer t.limit.pause()()
	}
	t.batch, t.summary, err = database.Sign(ctx, t.repo, on, t.change)
	return err
}

// commitAlone commits in a repository whose blocks the daemon makes alone.
func (t *transaction) commitAlone(ctx context.Context) (repo.SubmitResult, error) {
	out, err := withRepo(ctx, t.served(), func(r *repo.Repo) (repo.SubmitResult, error) {
		return mempool.Commit(ctx, r.Inside(), t.change.Branch, t.signFunc(ctx))
	})
	if t.batch.Batch == nil {
		out.Block = object.Hash{}
	} else if err == nil && out.Held() {
		t.d.reportSeal(t.repository, repo.SealedSubmissions{Branch: out.Branch, Block: out.Block, Height: out.Height, Batches: 1}, nil)
	}
	return out, err
}
