package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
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

// These errors make Commit try again.
var (
	errPostponed   = errors.New("the group had no room for the transaction")
	errGroupFailed = errors.New("some transaction of the group was refused")
)

// SignFunc makes a transaction on a state. Its result has no batch if nothing would change. An error that
// wraps mempool.ErrEarly asks for a later state.
type SignFunc func(on mempool.BaseState) (mempool.WholeBatch, error)

// commit is a transaction that waits in a commitGroup. Its channels are unbuffered, so the caller always
// knows whether the turn has got its batch.
type commit struct {
	place  uint64
	gone   <-chan struct{} // closed when the caller stops waiting
	lent   chan mempool.BaseState
	signed chan []mempool.WholeBatch
	passed chan struct{} // closed if the turn goes on without the batch
}

// Commit calls sign in this node's next turn, and applies the batch to a branch as a whole. Only the last
// call of sign counts. Commits that share a turn are signed by ascending place. The result is
//
//   - SubmissionFinal;
//   - SubmissionRefused, if others came first. Its Block is a final head that has their changes;
//   - SubmissionAccepted, if ctx or the node has ended while the outcome was unknown.
//
// The error is ErrNoSeat if the node loses its turns meanwhile. After a refusal or an error, no block will
// ever hold the batch. An error of sign is returned once the state that caused it is decided, so that the
// caller can read that state.
func (n *Node) Commit(ctx context.Context, name ref.Name, place uint64, sign SignFunc) (repo.SubmitResult, error) {
	return n.commitIn(ctx, groupKind{branch: name}, place, sign)
}

func (n *Node) commitIn(ctx context.Context, kind groupKind, place uint64, sign SignFunc) (repo.SubmitResult, error) {
	for isAlone := false; ; {
		isEmpty := false
		out, err := n.tryCommit(ctx, kind, place, isAlone, func(on mempool.BaseState) ([]mempool.WholeBatch, error) {
			b, err := sign(on)
			isEmpty = b.Batch == nil
			if isEmpty {
				return nil, err
			}
			return []mempool.WholeBatch{b}, err
		})
		switch {
		case errors.Is(err, errGroupFailed):
			isAlone = true
		case errors.Is(err, mempool.ErrEarly): // without a pause, an engine without slots would spin
			if err := backoff.Sleep(ctx, n.tickInterval()); err != nil {
				return repo.SubmitResult{}, err
			}
		case isEmpty && out.Held():
			out.Block = object.Hash{}
			return out, nil
		case !errors.Is(err, errPostponed):
			return out, err
		}
	}
}

// CommitSigned is like Commit, for a batch that another node has signed on an earlier state.
func (n *Node) CommitSigned(ctx context.Context, b mempool.WholeBatch) (repo.SubmitResult, error) {
	sign := func(mempool.BaseState) ([]mempool.WholeBatch, error) { return []mempool.WholeBatch{b}, nil }
	return n.tryCommit(ctx, groupKind{branch: b.Branch}, 0, true, sign)
}

func (n *Node) tryCommit(
	ctx context.Context, kind groupKind, place uint64, isAlone bool, sign func(mempool.BaseState) ([]mempool.WholeBatch, error),
) (none repo.SubmitResult, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // releases the turn if sign panics
	c := &commit{
		place: place, gone: ctx.Done(), lent: make(chan mempool.BaseState), signed: make(chan []mempool.WholeBatch), passed: make(chan struct{}),
	}
	g := n.joinGroup(kind, c, isAlone)
	defer n.groups.leave(g)

	var base mempool.BaseState
	select {
	case base = <-c.lent:
	case <-c.passed:
		return none, errPostponed
	case <-g.done:
		return none, cmp.Or(g.err, errPostponed)
	case <-ctx.Done():
		return none, ctx.Err()
	}

	batches, signErr := sign(base)
	if signErr != nil {
		batches = nil
	}
	select {
	case c.signed <- batches:
	case <-c.passed:
		return none, cmp.Or(signErr, ctx.Err(), errSignedLate)
	}
	if errors.Is(signErr, mempool.ErrEarly) {
		return none, signErr
	}

	out, err := c.await(g)
	if signErr != nil {
		return none, signErr
	}
	return out, err
}

// await returns the outcome of a commit whose batch the turn has got.
func (c *commit) await(g *commitGroup) (repo.SubmitResult, error) {
	unknown := repo.SubmitResult{Branch: g.branch, State: repo.SubmissionAccepted}
	select {
	case <-g.done:
	case <-c.gone:
		return unknown, nil
	}
	select {
	case <-c.passed:
		return repo.SubmitResult{}, errPostponed
	default:
	}
	if errors.Is(g.err, ErrUndecided) {
		return unknown, nil
	}
	return g.outcome, g.err
}

// signIn lends the state of a series to the commit's caller, and adds the batches. It reports whether the
// caller's answer now depends on the series.
func (c *commit) signIn(s *mempool.Series, wait time.Duration) (bool, error) {
	base, err := s.State()
	if err != nil {
		return false, err
	}
	select {
	case c.lent <- base:
	case <-c.gone:
		return false, nil
	}
	select {
	case batches := <-c.signed:
		return s.Add(batches...), nil
	case <-c.gone:
	case <-time.After(wait):
	}
	return false, nil
}
