package transfer

import (
	"context"

	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Committer is a [Repository] that a delegate of a network serves.
type Committer interface {
	// Commit applies a batch as a whole, and takes its chunks and long values from a source. The result is
	// final or refused, or accepted if the outcome is unknown. After an error, no block will hold the batch.
	Commit(ctx context.Context, from repo.Source, b mempool.WholeBatch) (repo.SubmitResult, error)
	// Lend calls sign in the delegate's next turn, and applies all of its batches or none. The results are
	// those of Commit.
	Lend(ctx context.Context, name ref.Name, sign mempool.SignSeries) (repo.SubmitResult, error)
}

// commit is the message for [Committer]. The server requests objects as in a merge, and answers with a
// submitReply.
type commit struct{ mempool.WholeBatch }

func (m *commit) fields(c *coder) {
	c.begin(numberCommit, 5)
	c.name(&m.Branch)
	c.copiedBytes(&m.Batch, object.MaxSizeBytes)
	c.copiedBytes(&m.Seal, object.SealSize)
	c.Uint(&m.LastHeight)
}

// Commit implements Committer.
func (c *Client) Commit(ctx context.Context, from repo.Source, b mempool.WholeBatch) (repo.SubmitResult, error) {
	var out *submitReply
	unanswered := 0
	err := c.withStream(ctx, func(w *wire) (err error) {
		unanswered++
		if err := w.send(&commit{b}); err != nil {
			return err
		}
		if out, err = expect[*submitReply](c.serveObjects(ctx, w, from, from)); err != nil {
			return err
		}
		unanswered--
		return nil
	})
	switch {
	case err == nil && out.Held():
		return out.SubmitResult, nil
	case unanswered > 0: // a refusal of the repeated request says nothing about the first
		return repo.SubmitResult{Branch: b.Branch, State: repo.SubmissionAccepted}, nil
	case err != nil:
		return repo.SubmitResult{}, err
	}
	return out.SubmitResult, out.Failed.failure()
}

// commit handles a commit request. As with a submission, the rights of the batch's author count.
func (s *Server) commit(ctx context.Context, w *wire, r Repository, peer, name string, m *commit) error {
	to, ok := r.(Committer)
	if !ok {
		return unexpected(m)
	}

	var result repo.SubmitResult
	failed, err := s.takeFromClient(ctx, w, peer, name, func(ctx context.Context, from *pushedSource) (err error) {
		result, err = to.Commit(ctx, from, m.WholeBatch)
		return err
	})
	if err != nil {
		return err
	}

	return w.send(&submitReply{failed, result})
}
