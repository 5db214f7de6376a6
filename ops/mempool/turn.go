package mempool

import (
	"context"

	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// A database client must learn that its transaction is in a block, or that nothing of it is kept. A
// submission cannot promise that, since a block holds it even if another writer has come between. So Commit
// signs under the repository's lock, on the very state to which the batch is applied.
//
// Callers take the pool's token twice: to join a turn, and to end it. The token is granted in order, so all
// who have waited during the last block join before the first of them ends the turn.

// A turn holds the repository's lock while callers of Commit add to a series.
type turn struct {
	repo    *plumbing.Repository
	branch  ref.Name
	unlock  func()
	series  *Series
	members int

	done chan struct{} // closed once out and err are set
	out  SubmitResult
	err  error
}

// Commit calls sign on the newest state of a branch, and applies the batch as a whole. It is for a repository
// that makes its blocks alone. Only the last call of sign counts, and its result has no batch if nothing
// would change. Unless the result is held, nothing of the batch is kept.
func Commit(ctx context.Context, r *plumbing.Repository, name ref.Name, sign func(on BaseState) (WholeBatch, error)) (SubmitResult, error) {
	t, err := Of(r).takePart(ctx, r, name, sign, false)
	if t != nil && t.members > 1 && !t.out.Held() { // alone, the error reaches the caller that has caused it
		t, err = Of(r).takePart(ctx, r, name, sign, true)
	}
	if err != nil {
		return SubmitResult{}, err
	}
	return t.out, t.err
}

// takePart calls sign in a turn, and returns that turn when it has ended, or nil if there was none.
func (p *Pool) takePart(
	ctx context.Context, r *plumbing.Repository, name ref.Name, sign func(BaseState) (WholeBatch, error), isAlone bool,
) (t *turn, err error) {
	select {
	case p.token <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { p.leave(ctx, t, isAlone) }()

	if open := p.turn; open != nil && (isAlone || open.branch != name || open.series.IsFull()) {
		p.endTurn(ctx)
	}
	if p.turn == nil {
		if p.turn, err = beginTurn(ctx, r, name); err != nil {
			return nil, err
		}
	}
	t = p.turn
	t.members++
	on, err := t.series.State()
	if err != nil {
		return t, err
	}
	b, err := sign(on)
	if err == nil && b.Batch != nil && !t.series.Add(b) {
		err = errNotWhole
	}
	return t, err
}

// leave gives the token back, and returns when t has ended. t may be nil.
func (p *Pool) leave(ctx context.Context, t *turn, isAlone bool) {
	if t != nil && !isAlone {
		<-p.token
		select {
		case p.token <- struct{}{}:
		case <-t.done:
			return
		}
	}
	defer func() { <-p.token }()
	if t != nil && p.turn == t {
		p.endTurn(ctx)
	}
}

func beginTurn(ctx context.Context, r *plumbing.Repository, name ref.Name) (_ *turn, err error) {
	if _, err := SealSubmissions(ctx, r, name); err != nil { // their receipts come first
		return nil, err
	}
	t := &turn{repo: r, branch: name, done: make(chan struct{})}
	if t.unlock, err = r.Acquire(ctx); err != nil {
		return nil, err
	}
	if err = r.Recover(ctx); err == nil {
		t.series, err = NewSeries(context.WithoutCancel(ctx), r, name)
	}
	if err != nil {
		t.unlock()
		return nil, err
	}
	return t, nil
}

// endTurn makes the block of the open turn. No member can cancel that, so each learns the outcome. The caller
// holds the token.
func (p *Pool) endTurn(ctx context.Context) {
	t := p.turn
	p.turn = nil
	defer close(t.done)
	defer t.unlock()
	t.err = errNotWhole // stays after a panic
	if len(t.series.Batches) == 0 {
		t.out, t.err = SubmitResult{Branch: t.branch, State: SubmissionFinal}, nil
		return
	}
	t.out, t.err = sealBatches(context.WithoutCancel(ctx), t.repo, t.series.Batches, t.repo.UpdateLocked)
}
