package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/internal/hint"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/ref"
)

// A database client must learn that its transaction is final, or that it never will be. A submission cannot
// promise that: every delegate has a copy, and may run it on any later state. So a transaction goes the way
// of a push, into a block that this node makes, and no other node has it before.
//
// It is signed only in that turn, on the very state to which it is applied, so the transactions of all nodes
// are in series. The turn lends that state to the caller's goroutine, and waits. If the block is abandoned,
// the same batch is tried again, so whichever fork wins has the changes that the client was shown.

// signWait limits how long a turn waits for a transaction to be signed. It is less than pauseLimit, since the
// block has yet to be made.
const signWait = 30 * time.Second

var errSignedLate = hint.With(
	fmt.Errorf("%w: a network waits at most %v for a transaction to be written", repo.ErrTooLarge, signWait),
	"nothing was changed; make the changes in several transactions, or in a clone, and run aergo push")

// SignFunc makes a transaction on a state. Its result has no batch if nothing would change.
type SignFunc func(on mempool.BaseState) (mempool.WholeBatch, error)

// commit is a transaction on its way through this node's turns.
type commit struct {
	branch ref.Name
	lent   chan mempool.BaseState // receives the state of the first turn; buffered
	signed chan struct{}          // closed once batch is set
	batch  mempool.WholeBatch

	// The turns own these fields until the call has been decided.
	isLent  bool
	refusal string
}

// Commit calls sign in this node's next turn, and applies the batch to a branch as a whole. The result is
//
//   - SubmissionFinal;
//   - SubmissionRefused, if others came first. Its Block is a final head that has their changes;
//   - SubmissionAccepted, if ctx or the node has ended while the outcome was unknown.
//
// After a refusal or an error, no block will ever hold the batch. An error of sign is returned once the state
// that caused it is decided, so that the caller can read that state.
func (n *Node) Commit(ctx context.Context, name ref.Name, sign SignFunc) (repo.SubmitResult, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // releases the turn if sign panics

	c := &commit{branch: name, lent: make(chan mempool.BaseState, 1), signed: make(chan struct{})}
	ended := make(chan error, 1)
	go func() { ended <- n.submitCall(ctx, &call{fn: func(r *repo.Repo) error { return c.run(ctx, r) }}) }()

	var base mempool.BaseState
	select {
	case err := <-ended:
		return repo.SubmitResult{}, err
	case base = <-c.lent:
	}
	batch, signErr := sign(base)
	if signErr == nil {
		c.batch = batch
	}
	close(c.signed)

	err := cmp.Or(signErr, <-ended)
	unknown := repo.SubmitResult{Branch: name, State: repo.SubmissionAccepted}
	if errors.Is(err, ErrUndecided) && c.batch.Batch != nil {
		return unknown, nil
	}
	if err != nil {
		return repo.SubmitResult{}, err
	}
	out, err := n.opts.Repo.FindOutcome(context.WithoutCancel(ctx), name, c.batch.Batch, base.Head.ID)
	if err != nil {
		n.log.Error("cannot read the outcome of a transaction", "error", err)
		return unknown, nil
	}
	if !out.Held() {
		out.Refusal = cmp.Or(c.refusal, "the delegates have abandoned the commit that it was made on")
	}
	return out, nil
}

// run is the commit's part of a turn. A refusal is no error, so it is answered only once its cause is final.
func (c *commit) run(ctx context.Context, sandbox *repo.Repo) error {
	if !c.isLent {
		base, err := mempool.HeadStateOf(ctx, sandbox.Inside(), c.branch)
		if err != nil {
			return err
		}
		c.isLent = true
		c.lent <- base
	}
	select {
	case <-c.signed:
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(signWait):
		return errSignedLate
	}
	if c.batch.Batch == nil {
		return nil
	}

	out, err := mempool.SealAtomically(ctx, sandbox.Inside(), c.batch)
	c.refusal = out.Refusal
	return err
}
