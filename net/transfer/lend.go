package transfer

import (
	"context"
	"fmt"

	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// maxLentBatches limits the batches of a borrowed turn.
const maxLentBatches = 64

// borrow is the message for [Committer.Lend]. The first has no batches, and is answered by a submitReply with
// the head. The second has the batches, and is answered by one with the outcome.
type borrow struct {
	Branch  ref.Name
	Batches []repo.Submission
}

func (m *borrow) fields(c *coder) {
	c.begin(numberBorrow, 3)
	c.name(&m.Branch)
	c.List(&m.Batches, maxLentBatches, func(s *repo.Submission) {
		c.Array(3)
		c.copiedBytes(&s.Batch, object.MaxSizeBytes)
		c.copiedBytes(&s.Seal, object.SealSize)
		c.List(&s.Chunks, object.MaxChunks, func(chunk *[]byte) { c.copiedBytes(chunk, object.MaxSizeBytes) })
	})
}

// Lend implements Committer. It calls sign at most once.
func (c *Client) Lend(ctx context.Context, name ref.Name, sign mempool.SignSeries) (repo.SubmitResult, error) {
	var out *submitReply
	isOffered, isUnanswered := false, false
	err := c.withStream(ctx, func(w *wire) (err error) {
		if isOffered {
			return fmt.Errorf("%w: the turn has ended with the connection", ErrBusy)
		}
		if c.home.Version < versionGroups {
			return fmt.Errorf("%w: the delegate is too old to lend its turn", ErrVersion)
		}
		m := &borrow{Branch: name}
		if out, err = exchangeBorrow(w, m); err != nil {
			return err
		}
		if out.Failed.Code != "" {
			return nil
		}

		isOffered = true
		if m.Batches, err = sign(out.Block); err != nil {
			return err
		}
		if len(appendMessage(nil, m)) > c.opts.limits.requestBytes {
			return fmt.Errorf("%w: the batches of a borrowed turn", ErrTooLarge)
		}
		out, err = exchangeBorrow(w, m)
		isUnanswered = err != nil
		return err
	})
	if isUnanswered {
		return repo.SubmitResult{Branch: name, State: repo.SubmissionAccepted}, nil
	}
	if err != nil {
		return repo.SubmitResult{}, err
	}
	return out.SubmitResult, out.Failed.failure()
}

func exchangeBorrow(w *wire, m *borrow) (*submitReply, error) {
	if err := w.send(m); err != nil {
		return nil, err
	}
	return await[*submitReply](w)
}

// lend handles a borrow request.
func (s *Server) lend(ctx context.Context, w *wire, r Repository, m *borrow) error {
	from, ok := r.(Committer)
	if !ok || len(m.Batches) > 0 {
		return unexpected(m)
	}
	var answer submitReply
	err := keepWaiting(ctx, w, func(ctx context.Context) error {
		out, err := from.Lend(ctx, m.Branch, func(head object.Hash) ([]repo.Submission, error) {
			if err := w.send(&submitReply{SubmitResult: repo.SubmitResult{Block: head}}); err != nil {
				return nil, err
			}
			signed, err := expect[*borrow](w.answer(w.limits.requestBytes))
			if err != nil {
				return nil, err
			}
			return signed.Batches, nil
		})
		answer = submitReply{refusalOf(err), out}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	return w.send(&answer)
}
