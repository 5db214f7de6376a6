package daemon

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"aergo/net/replica"
	"aergo/ops/mempool"
	"aergo/repo"
)

// A transaction reaches a block of a network in one of four ways.
//
//   - It is signed in this node's own turn, on the newest state, so that nothing can come between.
//   - If another delegate's turn comes sooner, and nothing is likely to come between, it is signed at once
//     and handed over. If that delegate refuses it, it takes the first way.
//   - A node without turns forwards it to the next delegate, and tries again after a refusal.
//   - If it is small, and others are likely to come between, such a node signs it in a borrowed turn instead.

// Postgres clients cannot be told when to retry, so a transaction waits for a network in which nothing can
// become final.
const (
	healthWait = 10 * time.Second // before it begins; then it is refused
	// Once it is under way, it waits for outcomeWait or outcomeRounds, whichever is longer. Then its outcome
	// may be unknown. Every node has to execute it, so it also gets executionFactor times its time of
	// signing.
	outcomeWait     = 30 * time.Second
	outcomeRounds   = 12
	executionFactor = 10
)

// maxHandOvers limits a node's open hand-overs. Each gets a block of its own, while the transactions of a
// node's own turn share one.
const maxHandOvers = 32

var errCommitLate = errors.New("no block has taken the transaction in time")

// commitInNetwork commits in a network, and waits a while if that is unhealthy.
func (t *transaction) commitInNetwork(ctx context.Context) (out repo.SubmitResult, err error) {
	m := t.d.networks.await(ctx, t.repository)
	if m == nil {
		return out, explainNodeError(replica.ErrStopped)
	}
	gate := mempool.Of(t.repo.Inside()).Gate()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	limit := cmp.Or(t.d.opts.commitWait, max(outcomeWait, outcomeRounds*m.node.RoundDuration()))
	t.limit = startTimeLimit(limit-t.change.Elapsed(), func() { cancel(errCommitLate) })
	defer t.limit.timer.Stop()

	err = mempool.Retry(ctx, healthWait, nil, func() (err error) {
		if err := gate.CheckHalt(); err != nil {
			return err
		}
		out, err = t.commitAtDelegate(ctx, m)
		return err
	})
	switch {
	case err == nil && out.Held():
		m.node.AwaitKnown(ctx)
	case err == nil && !out.Settled() && t.batch.Batch == nil, errors.Is(err, context.Canceled): // no block can hold anything
		return out, explainEnd(ctx, gate)
	}
	return out, err
}

// explainEnd returns why a transaction has stopped waiting for a block.
func explainEnd(ctx context.Context, gate *mempool.Gate) error {
	if cause := context.Cause(ctx); !errors.Is(cause, errCommitLate) {
		return cmp.Or(cause, explainNodeError(replica.ErrStopped))
	}
	if halt := gate.CheckHalt(); halt != nil {
		return halt
	}
	return &mempool.BusyError{Reason: errCommitLate.Error(), RetryAfter: time.Second}
}

// timeLimit calls a function at a deadline that can be put off.
type timeLimit struct {
	timer    *time.Timer
	deadline time.Time
}

func startTimeLimit(d time.Duration, expire func()) *timeLimit {
	return &timeLimit{timer: time.AfterFunc(d, expire), deadline: time.Now().Add(d)}
}

// pause stops the time until resume is called, which grants executionFactor times the pause.
func (l *timeLimit) pause() (resume func()) {
	began := time.Now()
	l.timer.Stop()
	return func() {
		l.deadline = l.deadline.Add(executionFactor * time.Since(began))
		l.timer.Reset(time.Until(l.deadline))
	}
}

// commitAtDelegate commits in this node's turn or in that of another.
func (t *transaction) commitAtDelegate(ctx context.Context, m *membership) (out repo.SubmitResult, err error) {
	ways := []commitWay{t.commitInOwnTurn, t.forward}
	if !m.node.HasTurns() {
		ways = []commitWay{t.commitInBorrowedTurn, t.forward, t.commitInOwnTurn}
	} else if out, isDone, err := t.handOver(ctx, m); isDone {
		return out, err
	}
	for _, commit := range ways {
		if out, err = commit(ctx, m); !needsOtherDelegate(err) {
			return out, err
		}
	}
	return out, &mempool.BusyError{Reason: "no delegate takes the transaction: " + err.Error(), RetryAfter: time.Second}
}

// A commitWay commits a transaction, or returns an error for which needsOtherDelegate holds.
type commitWay func(context.Context, *membership) (repo.SubmitResult, error)

func (t *transaction) commitInOwnTurn(ctx context.Context, m *membership) (repo.SubmitResult, error) {
	return m.node.Commit(ctx, t.change.Branch, t.change.Place(), t.signFunc(ctx))
}

func (t *transaction) commitInBorrowedTurn(ctx context.Context, m *membership) (repo.SubmitResult, error) {
	if !t.change.IsContested() {
		return repo.SubmitResult{}, replica.ErrNoSeat
	}
	out, err := m.node.CommitBorrowing(ctx, t.change.Branch, t.change.Place(), t.signFunc(ctx))
	if err == nil && !out.Settled() && m.node.AwaitSettled(ctx) == nil { // the lender is lost, but its block may have got out
		if found, ok := t.findBatch(ctx); ok {
			return found, nil
		}
	}
	return out, err
}

func (t *transaction) signFunc(ctx context.Context) replica.SignFunc {
	return func(on mempool.BaseState) (mempool.WholeBatch, error) {
		err := t.sign(ctx, on)
		return t.batch, err
	}
}

// handOver passes the change to the delegate whose turn comes next. Unless it is done, no block will hold
// what it has signed, and the change needs this node's turn.
func (t *transaction) handOver(ctx context.Context, m *membership) (out repo.SubmitResult, isDone bool, err error) {
	if !t.change.IsIndependent() {
		return out, false, nil
	}
	defer m.handOvers.Add(-1)
	if m.handOvers.Add(1) > maxHandOvers {
		return out, false, nil
	}
	producers, err := m.node.Producers(ctx)
	if err != nil {
		return out, true, explainNodeError(err)
	}
	if len(producers) == 0 || producers[0].IsOwn {
		return out, false, nil
	}
	base, isFinal, err := mempool.TipStateOf(ctx, t.repo.Inside(), t.change.Branch)
	if err != nil {
		return out, true, err
	}
	if t.change.NeedsExactState() && !isFinal { // others are writing, and would come between
		return out, false, nil
	}

	if err := t.sign(ctx, base); err != nil || t.batch.Batch == nil { // true only of a final state
		return repo.SubmitResult{State: repo.SubmissionFinal}, isFinal, err
	}
	inOwnTurn := func(ctx context.Context) (repo.SubmitResult, error) { return m.node.CommitSigned(ctx, t.batch) }
	out, err = t.offerBatch(ctx, m, t.offerTo(m.findPeers(producers[:1])), inOwnTurn)
	if err != nil {
		m.log.Debug("cannot hand a transaction over", "error", err)
		return out, false, nil
	}
	return out, out.Held() || !out.Settled(), nil
}

// forward signs the change on the final head, which every delegate has, and passes it on. It returns
// replica.ErrNoSeat if no delegate takes it.
func (t *transaction) forward(ctx context.Context, m *membership) (none repo.SubmitResult, _ error) {
	if err := t.change.AwaitEarlier(ctx); err != nil {
		return none, err
	}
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
	producers, err := m.node.Producers(ctx)
	if err != nil {
		return none, explainNodeError(err)
	}

	nodes := m.findPeers(producers)
	others := slices.Clone(nodes)
	slices.Reverse(others)
	return t.offerBatch(ctx, m, t.offerTo(nodes), t.offerTo(others))
}
