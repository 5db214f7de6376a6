package replica

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/wake"
	"aergo/net/gossip"
	"aergo/net/peer"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A node cannot tell from its own state that it has every final block: after a restart, an idle chain looks
// the same as one that has moved on. So it asks, and two quorums make the answer true.
//
//   - Before a client is told that its change is final, a quorum of the delegates knows so (AwaitKnown).
//   - Before a client writes, its node has all that some quorum knows to be final (AwaitCurrent).
//
// The two quorums share an honest delegate. So a writer sees every change that was acknowledged before, at
// any node. A faulty delegate that reports a wrong height only fails to count.

const (
	// againPause is the least time between two questions to a peer that is expected to learn of a block.
	againPause = 2 * time.Millisecond
	// absentPause is the time after which a peer that has not answered is asked again.
	absentPause = 50 * time.Millisecond
)

// council is the delegates whose votes count now.
type council struct {
	keys   []key.Public
	quorum int
}

// heightWatch holds the final heights of this node and of its peers. It is safe for concurrent use.
type heightWatch struct {
	lifetime    context.Context // of the node; set before it is ready
	council     atomic.Pointer[council]
	final       atomic.Uint64 // of this node's engine
	applied     atomic.Uint64 // the final height that the repository's refs show
	isConfirmed atomic.Bool   // AwaitCurrent has succeeded
	changed     wake.Signal   // of any of these fields

	mu        sync.Mutex
	questions uint64 // number of questions asked
	byPeer    map[peer.ID]heightReport
}

// heightReport is a peer's last answer to reqFinal.
type heightReport struct {
	question uint64 // the number of the question that it answers; 0 if there is no answer yet
	height   uint64
	isTooOld bool // see errTooOld; question is 0 then

	openSince time.Time // when the unanswered question was asked; zero if there is none
	closedAt  time.Time // when the last question ended
	hasFailed bool      // the last question got no answer
}

func (w *heightWatch) countQuestions() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.questions
}

func (w *heightWatch) find(of peer.ID) heightReport {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.byPeer[of]
}

// AwaitCurrent waits until the repository has every change that any node has acknowledged before the call.
// The error is ErrStopped or that of ctx.
func (n *Node) AwaitCurrent(ctx context.Context) error {
	if err := n.awaitReady(ctx); err != nil {
		return err
	}
	w := &n.heights
	own, asked := w.final.Load(), w.countQuestions()
	wanted := map[peer.ID]uint64{} // the first answers count, or a busy network would always be ahead
	err := n.awaitQuorum(ctx, own, func(id peer.ID, r heightReport) (agrees, asks bool) {
		if _, has := wanted[id]; !has && r.question > asked {
			wanted[id] = r.height
		}
		height, has := wanted[id]
		return has && height <= w.applied.Load(), !has
	})
	if err == nil {
		w.isConfirmed.Store(true)
	}
	return err
}

// AwaitSettled is like AwaitCurrent, and first waits until the blocks that are on their way are final or
// abandoned. It allows them a round to arrive.
func (n *Node) AwaitSettled(ctx context.Context) error {
	if err := backoff.Sleep(ctx, n.RoundDuration()); err != nil {
		return err
	}
	for height := uint64(math.MaxUint64); ; {
		s, err := n.Status(ctx)
		if err != nil {
			return err
		}
		height = min(height, s.HeadHeight)
		if !s.Unsettled || s.Status.FinalHeight >= height {
			return n.AwaitCurrent(ctx)
		}
		if err := backoff.Sleep(ctx, n.tickInterval()); err != nil {
			return err
		}
	}
}

// IsConfirmed reports whether AwaitCurrent has succeeded since the node started.
func (n *Node) IsConfirmed() bool { return n.heights.isConfirmed.Load() }

// AwaitKnown waits until a quorum knows of all that is final at this node, but at most for a few slots:
// the changes are final in any case.
func (n *Node) AwaitKnown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pauseSlots*n.slotDuration())
	defer cancel()
	height := n.heights.final.Load()
	_ = n.awaitQuorum(ctx, height, func(_ peer.ID, r heightReport) (agrees, asks bool) {
		agrees = r.height >= height
		return agrees, !agrees
	})
}

// awaitQuorum waits until the repository has the final block at a height, and judge accepts the reports of a
// quorum of the delegates. This node's delegate needs no report.
func (n *Node) awaitQuorum(ctx context.Context, height uint64, judge func(peer.ID, heightReport) (agrees, asks bool)) error {
	w := &n.heights
	for {
		changed, c := w.changed.Next(), w.council.Load()
		count, toAsk := 0, []peer.ID(nil)
		for _, k := range c.keys {
			if n.hasSigner(k) {
				count++
				continue
			}
			id, hasNode := n.opts.Where(k)
			if !hasNode {
				continue
			}
			agrees, asks := judge(id, w.find(id))
			if agrees {
				count++
			}
			if asks {
				toAsk = append(toAsk, id)
			}
		}
		if count >= c.quorum && w.applied.Load() >= height {
			return nil
		}
		for _, id := range toAsk {
			n.askHeight(id)
		}

		select {
		case <-changed:
		case <-n.quit:
			return ErrStopped
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// askHeight asks a peer for its final height in the background, unless a question is open. So all callers
// share one stream of questions.
func (n *Node) askHeight(id peer.ID) {
	w := &n.heights
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.byPeer[id]
	if !r.openSince.IsZero() {
		return
	}
	pause := againPause - time.Since(r.closedAt)
	if r.hasFailed {
		pause = absentPause
	}
	w.questions++
	question := w.questions
	r.openSince = time.Now()
	w.byPeer[id] = r

	go func() {
		ctx, cancel := context.WithTimeout(w.lifetime, reportInterval)
		defer cancel()
		_ = backoff.Sleep(ctx, max(pause, 0)) // the question fails if ctx has ended
		answer, err := n.fetchHeight(ctx, id)

		defer w.changed.Raise()
		w.mu.Lock()
		defer w.mu.Unlock()
		answer.question = question
		switch {
		case errors.Is(err, errTooOld):
			answer = heightReport{isTooOld: true}
		case err != nil:
			answer = r
		}
		if answer.isTooOld && !r.isTooOld {
			n.log.Error("a delegate's node "+errTooOld.Error()+"; it confirms no change until it is upgraded", "peer", string(id))
		}
		answer.openSince, answer.closedAt, answer.hasFailed = time.Time{}, time.Now(), err != nil
		w.byPeer[id] = answer
	}()
}

func (n *Node) fetchHeight(ctx context.Context, id peer.ID) (heightReport, error) {
	data, err := n.opts.Peers.Ask(ctx, id, (&request{kind: reqFinal}).encode())
	if errors.Is(err, gossip.ErrRefused) {
		return heightReport{}, n.explainRefusal(ctx, id, err)
	}
	if err != nil {
		return heightReport{}, err
	}
	r := object.NewReader(data)
	height := r.UintMax(math.MaxInt64)
	return heightReport{height: height}, r.End()
}

// noteCouncil publishes the seats. It must be called in the loop.
func (w *heightWatch) noteCouncil(keys []key.Public, quorum int) {
	if old := w.council.Load(); old == nil || old.quorum != quorum || !slices.Equal(old.keys, keys) {
		w.council.Store(&council{keys, quorum})
		w.changed.Raise()
	}
}

// noteApplied records that the repository's refs have moved, and show the final block at a height.
func (w *heightWatch) noteApplied(height uint64) {
	w.applied.Store(height)
	w.changed.Raise()
}
