package replica

import (
	"context"
	"errors"
	"time"

	"aergo/net/peer"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// A batch that a node without turns has signed in advance is refused whenever others come between, which on
// a busy branch is always. So such a node borrows a turn. The lender names the head on which the turn begins,
// and waits. The borrower signs a whole commitGroup on that head, as it would in a turn of its own.

const (
	// lendWait limits how long a turn waits for its borrower, which spends at most half of that on getting
	// the head.
	lendWait = 2 * time.Second
	// borrowRounds is how long a borrower waits for a turn before it asks the next delegate.
	borrowRounds = 3
)

// lender is a remote whose delegate lends its turns, as a transfer.Client is.
type lender interface {
	Lend(ctx context.Context, name ref.Name, sign mempool.SignSeries) (repo.SubmitResult, error)
}

// Lend calls sign at the start of this node's next turn, and applies all of its batches or none. The results
// are those of Commit.
func (n *Node) Lend(ctx context.Context, name ref.Name, sign mempool.SignSeries) (repo.SubmitResult, error) {
	return n.tryCommit(ctx, groupKind{branch: name, isLent: true}, 0, true, func(on mempool.BaseState) (all []mempool.WholeBatch, _ error) {
		batches, err := sign(on.Head.ID)
		if err != nil {
			return nil, err
		}
		for _, s := range batches {
			s.Branch = name
			b := mempool.WholeBatch{Submission: s, LastHeight: on.Head.Height + 1}
			chunks, err := n.opts.Repo.OfferWhole(ctx, b)
			if err != nil {
				return nil, err
			}
			if b, err = n.opts.Repo.FetchWhole(ctx, chunks, b); err != nil { // verifies it like any batch that is passed on
				return nil, err
			}
			all = append(all, b)
		}
		return all, nil
	})
}

// CommitBorrowing is like Commit, in the turn of another delegate. It is for batches without long values.
// After ErrNoSeat, the batch needs another way.
func (n *Node) CommitBorrowing(ctx context.Context, name ref.Name, place uint64, sign SignFunc) (repo.SubmitResult, error) {
	return n.commitIn(ctx, groupKind{branch: name, isBorrowing: true}, place, sign)
}

// borrowTurn takes a group through the first turn that another delegate offers.
func (n *Node) borrowTurn(ctx context.Context, g *commitGroup) error {
	producers, err := n.Producers(ctx)
	if err != nil {
		return err
	}
	for _, p := range producers {
		id, hasNode := n.opts.Where(p.Key)
		if p.IsOwn || !hasNode {
			continue
		}
		out, isOffered, err := n.borrowFrom(ctx, id, g)
		switch {
		case err != nil && isOffered:
			return ErrNoSeat
		case err != nil:
			continue
		case !out.Settled():
			return ErrUndecided
		case out.Held():
			g.blocks = []object.Hash{out.Block}
		}
		g.refusal = out.Refusal
		return n.awaitRefs(ctx, func() bool {
			here, err := n.opts.Repo.FindOutcome(ctx, g.branch, []object.Hash{out.Block})
			return err == nil && here.Held() // it fails until the block has arrived
		})
	}
	return ErrNoSeat
}

// borrowFrom signs a group in a turn of one delegate. After an error, no block will hold its batches.
func (n *Node) borrowFrom(ctx context.Context, id peer.ID, g *commitGroup) (out repo.SubmitResult, isOffered bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	patience := time.AfterFunc(borrowRounds*n.RoundDuration(), cancel)
	defer patience.Stop()

	remote, err := n.opts.Remote(ctx, id)
	if err != nil {
		return out, false, err
	}
	defer remote.Close()
	from, lends := remote.(lender)
	if !lends {
		return out, false, errors.ErrUnsupported
	}

	out, err = from.Lend(ctx, g.branch, func(head object.Hash) ([]repo.Submission, error) {
		isOffered = patience.Stop()
		if !isOffered {
			return nil, context.Canceled
		}
		return n.signOn(ctx, head, g)
	})
	return out, isOffered, err
}

// signOn signs a group on a head, once this node has accepted that block.
func (n *Node) signOn(ctx context.Context, head object.Hash, g *commitGroup) (all []repo.Submission, err error) {
	limited, cancel := context.WithTimeout(ctx, lendWait/2)
	defer cancel()
	if err := n.awaitRefs(limited, func() bool {
		g.series, err = mempool.NewSeries(ctx, n.opts.Repo.Inside(), g.branch)
		return err == nil && g.series.Head() == head // the branch itself may be on its way
	}); err != nil {
		return nil, err
	}

	if err := n.signAll(g); err != nil {
		return nil, err
	}
	for _, b := range g.series.Batches {
		all = append(all, b.Submission)
	}
	return all, nil
}

// awaitRefs calls isThere whenever the repository's refs have moved, until it returns true. The error wraps
// ErrUndecided.
func (n *Node) awaitRefs(ctx context.Context, isThere func() bool) error {
	for {
		moved := n.heights.changed.Next()
		if isThere() {
			return nil
		}
		select {
		case <-moved:
		case <-n.quit:
			return ErrUndecided
		case <-ctx.Done():
			return ErrUndecided
		}
	}
}
