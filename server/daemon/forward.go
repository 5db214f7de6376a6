package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/internal/problem"
	"aergo/net/peer"
	"aergo/net/replica"
	"aergo/net/statemachine"
	"aergo/net/transfer"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/relayer"
)

// TakeWarrant implements transfer.WarrantTaker. A push is passed on only once.
func (s servedRepo) TakeWarrant(ctx context.Context, by *transfer.Warrant) (transfer.Repository, string, error) {
	if by.Key == s.who {
		s.warrant = by
		return s, string(s.peer), nil
	}
	if err := s.checkForwarded(ctx, by); err != nil {
		return nil, "", err
	}
	pusher, err := peer.IDOf(by.Key)
	return servedRepo{d: s.d, name: s.name, peer: pusher, who: by.Key}, string(pusher), err
}

// checkForwarded fails unless the peer may pass on another peer's push.
func (s servedRepo) checkForwarded(ctx context.Context, warrant *transfer.Warrant) error {
	m := s.d.networks.lookup(s.name)
	if !m.isMember(s.peer) {
		return fmt.Errorf("%w: only a node of the network can pass on a push, and only a token from aergo people token can sign one",
			transfer.ErrDenied)
	}
	if uint64(time.Now().UnixMilli()) > warrant.UntilMillis {
		return fmt.Errorf("%w: the push was signed too long ago, or your clock is slow", transfer.ErrDenied)
	}
	l, err := m.repo.Inside().Ledger(ctx)
	if err != nil {
		return err
	}
	addressed, err := l.DirectoryAt(ctx, warrant.Directory)
	if err != nil || addressed.Genesis != l.Directory.Genesis {
		return fmt.Errorf("%w: the push was meant for another repository", transfer.ErrDenied)
	}
	return nil
}

// needsOtherDelegate reports whether this node has refused a push only because it may not make the block.
func needsOtherDelegate(err error) bool {
	return errors.Is(err, replica.ErrNoSeat) || errors.Is(err, governance.ErrDenied)
}

// forwardPush forwards to the delegates a push that this node has refused. It returns the refusal if the push
// lacks the pusher's signature (a [transfer.Warrant]), or if no delegate can take the push.
func (s servedRepo) forwardPush(
	ctx context.Context, r *repo.Repo, from repo.Source, req repo.RemoteMerge, refusal error,
) (repo.RemoteMergeResult, error) {
	if s.warrant == nil {
		return repo.RemoteMergeResult{}, refusal
	}

	// If a connection breaks, a second delegate may get a push that the first has already merged; it then
	// finds nothing new. This node has already sent the contents of private files to the delegates who may
	// read them.
	out, err := askDelegates(ctx, s, refusal, func(to *transfer.Client) (repo.RemoteMergeResult, error) {
		return to.Forward(ctx, relayer.PublicSource{Source: from}, req, s.warrant)
	})
	if err == nil {
		s.awaitBlock(ctx, r, req.Branch, out.Branch.Head)
	}
	return out, err
}

// forwardSubmission forwards a submission to the delegates. It is for a node that is not a candidate for
// election, and so cannot sign receipts for submissions. Unlike a push, a batch needs no [transfer.Warrant]:
// its author has signed it, and is responsible for it.
func (s servedRepo) forwardSubmission(
	ctx context.Context, r *repo.Repo, ask func(*transfer.Client) (repo.SubmitResult, error),
) (repo.SubmitResult, error) {
	s.sharesConnection = true
	out, err := askDelegates(ctx, s, explainNodeError(replica.ErrNoSeat), ask)
	if err == nil && out.Reached(repo.UntilFinal, true) && !out.Block.IsZero() {
		s.awaitBlock(ctx, r, out.Branch, out.Block)
	}
	return out, err
}

// forwardFollow asks the delegates for the status of a batch. Until a block has it, only the one that has
// accepted it can tell.
func (s servedRepo) forwardFollow(
	ctx context.Context, r *repo.Repo, name ref.Name, batch object.Hash, until repo.Until,
) (repo.SubmitResult, error) {
	var unknown error
	out, err := s.forwardSubmission(ctx, r, func(to *transfer.Client) (repo.SubmitResult, error) {
		out, err := to.Submission(ctx, name, batch, until)
		if errors.Is(err, repo.ErrNoSubmission) {
			unknown, err = err, replica.ErrNoSeat // so that the next is asked
		}
		return out, err
	})
	if errors.Is(err, replica.ErrNoSeat) {
		err = cmp.Or(unknown, err)
	}
	return out, err
}

// forwardWhole passes a batch on to the first of some delegates that takes it. If none does, the error is
// replica.ErrNoSeat.
func (s servedRepo) forwardWhole(ctx context.Context, r *repo.Repo, b mempool.WholeBatch, to []peer.ID) (repo.SubmitResult, error) {
	objects, err := statemachine.Machine{Repo: r}.OfferWhole(ctx, b)
	if err != nil {
		return repo.SubmitResult{}, err
	}
	return askEach(ctx, s, to, replica.ErrNoSeat, func(to *transfer.Client) (repo.SubmitResult, error) {
		return to.Commit(ctx, objects, b)
	})
}

// Commit implements transfer.Committer. A batch is passed on only once.
func (s servedRepo) Commit(ctx context.Context, from repo.Source, b mempool.WholeBatch) (repo.SubmitResult, error) {
	defer s.d.beginMerge(ctx)()
	m, err := s.findNodeWithTurns(ctx)
	if err != nil {
		return repo.SubmitResult{}, err
	}
	out, err := withRepo(ctx, s, func(r *repo.Repo) (repo.SubmitResult, error) {
		whole, err := statemachine.Machine{Repo: r}.FetchWhole(ctx, from, b)
		if err != nil {
			return repo.SubmitResult{}, err
		}
		s.noteForeign(whole.Submission)
		return m.node.CommitSigned(ctx, whole)
	})
	return out, explainNodeError(err)
}

// Lend implements transfer.Committer.
func (s servedRepo) Lend(ctx context.Context, name ref.Name, sign mempool.SignSeries) (repo.SubmitResult, error) {
	defer s.d.beginMerge(ctx)()
	m, err := s.findNodeWithTurns(ctx)
	if err != nil {
		return repo.SubmitResult{}, err
	}
	out, err := m.node.Lend(ctx, name, func(head object.Hash) ([]repo.Submission, error) {
		batches, err := sign(head)
		for _, b := range batches {
			s.noteForeign(b)
		}
		return batches, err
	})
	return out, explainNodeError(err)
}

// findNodeWithTurns returns this daemon's node, if that can take the peer's transactions.
func (s servedRepo) findNodeWithTurns(ctx context.Context) (*membership, error) {
	m := s.d.networks.await(ctx, s.name)
	if m == nil || !m.node.HasTurns() || !s.d.ready.Load() { // a daemon that stops takes no new work
		return nil, explainNodeError(replica.ErrNoSeat)
	}
	if !m.isMember(s.peer) {
		err := fmt.Errorf("%w: only a node of the network can pass on a transaction", transfer.ErrDenied)
		return nil, problem.Mark(err, transfer.ErrNoSeat) // another delegate may know a new node already
	}
	return m, nil
}

// noteForeign tells the Postgres port of a batch whose author has not seen its locks.
func (s servedRepo) noteForeign(b repo.Submission) {
	if port := s.d.postgres.Load(); port != nil {
		port.server.WriteLog().AddForeign(object.Sum(b.Batch))
	}
}

// isObserver reports whether the daemon runs a node of the repository's network that is not a candidate.
func (s servedRepo) isObserver(ctx context.Context, r *repo.Repo) bool {
	m := s.d.networks.lookup(s.name)
	if m == nil || m.node.Seated() {
		return false
	}
	l, err := r.Inside().Ledger(ctx)
	if err != nil {
		return false
	}
	_, err = r.Inside().Delegate(ctx, l)
	return errors.Is(err, repo.ErrNotPermitted) || errors.Is(err, key.ErrNoKey)
}

// askDelegates calls askEach for the other delegates, in the order of their turns.
func askDelegates[T any](ctx context.Context, s servedRepo, refusal error, ask func(*transfer.Client) (T, error)) (none T, _ error) {
	m := s.d.networks.lookup(s.name)
	if m == nil {
		return none, refusal
	}
	producers, err := m.node.Producers(ctx)
	if err != nil {
		return none, explainNodeError(err)
	}
	return askEach(ctx, s, m.findPeers(producers), refusal, ask)
}

// findPeers returns the other nodes that run some delegates.
func (m *membership) findPeers(producers []replica.Producer) (all []peer.ID) {
	for _, p := range producers {
		if id, known := m.peerIDOf(p.Key); known && id != m.d.peers.ID() {
			all = append(all, id)
		}
	}
	return all
}

// askEach calls ask for each of some nodes in turn, until one answers. It returns refusal if none does.
func askEach[T any](
	ctx context.Context, s servedRepo, nodes []peer.ID, refusal error, ask func(*transfer.Client) (T, error),
) (none T, _ error) {
	m := s.d.networks.lookup(s.name)
	if m == nil {
		return none, refusal
	}
	for _, id := range nodes {
		other, done, err := s.connect(ctx, m, id)
		if err == nil {
			var out T
			out, err = ask(other.(*transfer.Client))
			done()
			if !mayTryAnother(err) || ctx.Err() != nil {
				return out, err
			}
		}
		m.log.Debug("cannot pass on a change", "peer", string(id), "error", err)
	}
	return none, refusal
}

// connect opens another node's copy of the repository for one request, after which the caller calls done.
func (s servedRepo) connect(ctx context.Context, m *membership, at peer.ID) (_ repo.Remote, done func(), _ error) {
	dial := func() (repo.Remote, func(), error) {
		other, err := m.openRemote(ctx, at)
		return other, func() { _ = other.Close() }, err
	}
	if s.sharesConnection {
		return m.forwarders.Borrow(ctx, at, dial)
	}
	return dial()
}

// mayTryAnother reports whether an error is about the delegate that was asked, and not about the push.
func mayTryAnother(err error) bool {
	answer, isAnswer := errors.AsType[*transfer.RemoteError](err)
	return err != nil && (!isAnswer || answer.Is(transfer.ErrNoSeat) || answer.Code == transfer.CodeNoTurn)
}

// catchUpTimeout limits how long a node waits for the block that a delegate has made from a forwarded push.
const catchUpTimeout = 30 * time.Second

// awaitBlock waits until this node's branch contains a final block, because the pusher fetches that block
// next. The push has succeeded even if the wait times out.
func (s servedRepo) awaitBlock(ctx context.Context, r *repo.Repo, name ref.Name, block object.Hash) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for changes, err := s.Watch(ctx, 0); err == nil; changes, err = s.Watch(ctx, changes) {
		b, err := r.Inside().Refs.Branch(ctx, name)
		if err != nil {
			continue // the push created the branch, which has not arrived yet
		}
		if has, _ := r.Inside().IsAncestor(ctx, block, b.Head); has {
			return
		}
	}
}
