package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/term"
	"aergo/contract/evm/ipc"
	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/ops/remote"
	"aergo/repo/object"
)

var errNoContent = hint.With(errors.New("this node does not have it"),
	"no action is needed: the node keeps trying to fetch the data; if this lasts, see which nodes are online with aergo network status")

// blockSources maps recent blocks to the peers that sent them, and that therefore have their objects.
type blockSources struct {
	known map[object.Hash][]peer.ID
	order []object.Hash
}

const (
	maxSources         = 1 << 10
	maxSourcesPerBlock = 4
)

func (s *blockSources) add(block object.Hash, from peer.ID) {
	if s.known == nil {
		s.known = map[object.Hash][]peer.ID{}
	}
	list := s.known[block]
	if len(list) == 0 {
		s.order = append(s.order, block)
		if len(s.order) > maxSources {
			delete(s.known, s.order[0])
			s.order = s.order[1:]
		}
	}
	if len(list) < maxSourcesPerBlock && !slices.Contains(list, from) {
		s.known[block] = append(list, from)
	}
}

func (s *blockSources) get(block object.Hash) []peer.ID { return slices.Clone(s.known[block]) }

// Limits for fetching the objects of a block.
const (
	fetchWait      = 5 * time.Second  // time without progress per peer at the first attempt; doubles with each retry
	maxFetchPause  = 10 * time.Second // longest pause between attempts
	firstFetchWait = 100 * time.Millisecond
	// stallSlots is the number of slots without progress after which the next peer is asked in parallel.
	stallSlots = 2
	// maxFetching bounds the number of blocks that are fetched at a time.
	maxFetching = 64
)

// executionResult is the result of executing a valid block.
type executionResult struct {
	state  *blockState  // state after the block; its roll has only counted the header
	effect *blockEffect // nil for an idle block
}

// execute validates a block's content, as the consensus engine has requested with [consensus.Execute].
// Objects are fetched in a separate goroutine, so that an unresponsive peer delays no other block.
func (n *Node) execute(b *consensus.Block) {
	parent := n.states[b.Parent]
	if parent == nil {
		return
	}
	if n.isClosed(parent) && (!b.Content.IsZero() || len(b.Body) > 0) {
		n.finishExecution(b, parent, executionResult{}, fmt.Errorf("block %s: %w: its epoch has ended", b.ID.Short(), consensus.ErrInvalid))
		return
	}
	if err := parent.checkDueAmendment(); err != nil && !b.Content.IsZero() {
		n.failure = err
		return
	}
	if b.Content.IsZero() {
		m, err := n.stateToExecute(parent, b)
		n.finishExecution(b, parent, executionResult{state: m}, err)
		return
	}
	if n.fetching >= maxFetching {
		n.retryLater(b)
		return
	}

	n.fetching++
	from, attempt := n.sources.get(b.ID), n.retries[b.ID]
	if attempt == 0 {
		n.pacemaker.pauseForFetch(b.Producer, n.opts.Clock(), n.slotDuration())
	}
	n.inBackground(func(ctx context.Context) func() {
		v, err := n.fetchAndExecute(ctx, b, parent, from, attempt)
		return func() {
			n.fetching--
			if err != nil && !isInvalid(err) {
				if n.genesis.Prompt { // no peer has the block, so let the timeout replace its leader
					n.pacemaker.endFetchPause(b.Producer)
				}
				n.retryLater(b)
				return
			}
			n.pacemaker.endFetchPause(b.Producer)
			delete(n.retries, b.ID)
			n.finishExecution(b, parent, v, err)
		}
	})
}

// isInvalid reports whether err proves that a block is invalid. Other errors may be the fault of the peer
// that served the objects. The distinction matters because a rejection is permanent.
func isInvalid(err error) bool {
	return errors.Is(err, directorytree.ErrInvalid) || errors.Is(err, consensus.ErrInvalid)
}

// fetchAndExecute fetches and executes a block. It asks the producer first, then the peers that sent the
// block, then all other peers.
func (n *Node) fetchAndExecute(
	ctx context.Context, b *consensus.Block, parent *blockState, from []peer.ID, attempt int,
) (v executionResult, err error) {
	if at, known := n.opts.Where(b.Producer); known {
		from = append([]peer.ID{at}, slices.DeleteFunc(from, func(id peer.ID) bool { return id == at })...)
	}
	for _, id := range n.opts.Others() {
		if !slices.Contains(from, id) {
			from = append(from, id)
		}
	}
	if attempt > 0 {
		n.followErasures(ctx, from)
	}

	began := n.opts.Clock()
	v, err = n.executeFromAny(ctx, b, parent, from, fetchWait<<min(attempt, 6))
	n.log.Debug("block", "id", b.ID.Short(), "height", b.Height, "slot", b.Slot, "elapsed", n.opts.Clock().Sub(began), "valid", err == nil)
	if attempt == 0 && (errors.Is(err, ipc.ErrMissing) || errors.Is(err, ipc.ErrVersion) || errors.Is(err, ipc.ErrEnded)) {
		n.log.Error("cannot execute a block", "block", b.ID.Short(), "error", err,
			"hint", "install the aergo-evm of this release beside aergo")
	}
	return v, err
}

// followErasures applies the erasures that peers made while this node was offline. Until it has, it cannot
// fetch the blocks that contained the erased values. The erasures' tags are then ahead of the final tree, and
// are retained.
func (n *Node) followErasures(ctx context.Context, from []peer.ID) {
	for _, id := range from {
		other, err := n.remotes.open(ctx, id, n.opts.Remote)
		if err != nil {
			continue
		}
		var followed atomic.Bool // atomic, because the worker may still run after ctx is done
		err = n.runOnWorker(ctx, func(ctx context.Context) error {
			did, err := remote.FollowErasures(ctx, n.opts.Repo.Inside(), other.remote)
			followed.Store(did)
			return err
		})
		if err != nil {
			n.log.Debug("cannot fetch erasures", "peer", string(id), "error", err)
		}
		if followed.Load() || ctx.Err() != nil {
			return
		}
	}
}

var errNoPeers = hint.With(errors.New("no other node is available to fetch it from"),
	"this node is behind, and keeps trying to fetch the missing data; see which nodes are online with aergo network status")

// executeFromAny fetches a block's objects and executes the block, trying the peers in order until one
// attempt yields a result. If a peer makes no progress, the next peer is tried in parallel, because the
// stalled peer may be disconnected while others have all the objects.
func (n *Node) executeFromAny(
	ctx context.Context, b *consensus.Block, parent *blockState, from []peer.ID, wait time.Duration,
) (executionResult, error) {
	type answer struct {
		from peer.ID
		executionResult
		err error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan answer, len(from))
	idle := time.NewTimer(0)
	defer idle.Stop()
	var lastProgress atomic.Int64 // time of the last progress
	err := fmt.Errorf("block %s: %w", b.ID.Short(), errNoPeers)

	for inFlight, next := 0, 0; next < len(from) || inFlight > 0; {
		select {
		case a := <-answers:
			if a.err == nil || isInvalid(a.err) || ctx.Err() != nil {
				return a.executionResult, a.err
			}
			n.log.Debug("cannot fetch a block", "block", b.ID.Short(), "peer", string(a.from), "error", a.err)
			inFlight, err = inFlight-1, a.err
		case <-idle.C:
			if quiet := time.Since(time.Unix(0, lastProgress.Load())); quiet < stallSlots*n.slotDuration() {
				idle.Reset(stallSlots*n.slotDuration() - quiet)
				continue
			}
		}
		if next == len(from) {
			continue
		}
		id := from[next]
		inFlight, next = inFlight+1, next+1
		idle.Reset(stallSlots * n.slotDuration())
		n.fetchers.Go(func() {
			v, err := n.executeFromPeer(ctx, b, parent, id, wait, func() { lastProgress.Store(time.Now().UnixNano()) })
			answers <- answer{id, v, err}
		})
	}
	return executionResult{}, err
}

// executeFromPeer fetches a block's objects from one peer and executes the block. It calls onProgress
// whenever it advances.
func (n *Node) executeFromPeer(
	ctx context.Context, b *consensus.Block, parent *blockState, from peer.ID, wait time.Duration, onProgress func(),
) (executionResult, error) {
	other, next, err := n.prefetch(ctx, b, parent, from, wait, onProgress)
	if err != nil {
		return executionResult{}, err
	}
	v := executionResult{state: next}
	attemptCtx := ctx
	err = n.checkWithFiles(ctx, b, from, wait, func(process processor) error {
		return n.runOnWorker(ctx, func(ctx context.Context) error {
			onProgress()
			if attemptCtx.Err() != nil {
				return attemptCtx.Err() // the attempt with another peer finished first
			}
			sandbox, err := n.sandboxForTurn(ctx, parent, next.roll)
			if err != nil {
				return err
			}
			source := &timeLimitedSource{Source: other.remote.Objects(), left: max(2*n.slotDuration(), time.Second)}
			if err := process(sandbox, ctx, next.tree, b.Producer, source); err != nil {
				return err
			}
			v.effect, err = n.effectOf(ctx, parent.tree, next.tree, next.roll)
			return err
		})
	})
	if err != nil {
		if !isInvalid(err) && attemptCtx.Err() == nil {
			n.remotes.evict(from, other)
		}
		return executionResult{}, err // the worker may still write to v
	}
	next.charter = v.effect.charter
	return v, nil
}

// prefetch downloads a block's objects from one peer without executing them. It returns the connection and
// the state after the block.
func (n *Node) prefetch(
	ctx context.Context, b *consensus.Block, parent *blockState, from peer.ID, wait time.Duration, onProgress func(),
) (*connection, *blockState, error) {
	opening, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	next, err := n.fetchState(opening, b, parent, from)
	if err != nil {
		return nil, nil, err
	}
	other, err := n.remotes.open(opening, from, n.opts.Remote)
	if err != nil {
		return nil, nil, err
	}

	lastExtended := n.opts.Clock()
	extendPause := func() {
		onProgress()
		if now := n.opts.Clock(); now.Sub(lastExtended) > n.slotDuration() {
			lastExtended = now
			n.runInLoop(func() { n.pacemaker.pauseForFetch(b.Producer, now, n.slotDuration()) })
		}
	}
	ctx, stop := untilStalled(ctx, other.remote, wait)
	defer stop()
	if err := n.opts.Repo.PrefetchProposal(ctx, parent.tree, next.tree, other.remote.Objects(), extendPause); err != nil {
		n.remotes.evict(from, other)
		return nil, nil, fmt.Errorf("%s: %s", from, err) //nolint:errorlint // not wrapped: a peer's error must not make the block invalid
	}
	return other, next, nil
}

// fetchState returns the state after a block. If the block's content is unknown, it requests the content from
// a peer.
func (n *Node) fetchState(ctx context.Context, b *consensus.Block, parent *blockState, from peer.ID) (*blockState, error) {
	var state *blockState
	var err error
	compute := func() { state, err = n.stateToExecute(parent, b) }
	if askErr := n.awaitInLoop(ctx, compute); askErr != nil {
		return nil, askErr
	}
	if errors.Is(err, errNoContent) {
		answer, askErr := n.opts.Peers.Ask(ctx, from, (&request{kind: reqContents, hashes: []object.Hash{b.Content}}).encode())
		if askErr != nil {
			return nil, fmt.Errorf("contents of %s: %s", from, askErr) //nolint:errorlint // likewise
		}
		list, askErr := readContentsAnswer(answer)
		if askErr != nil {
			return nil, fmt.Errorf("contents of %s: %s", from, askErr) //nolint:errorlint // likewise
		}
		askErr = n.awaitInLoop(ctx, func() {
			for _, data := range list {
				if object.Sum(data) == b.Content {
					n.contents.add(data)
				}
			}
			compute()
		})
		if askErr != nil {
			return nil, askErr
		}
	}
	return state, err
}

// checkBody checks that the changes to candidates, votes and seats in a block's body match the block's change
// of the Directory or its election. It also checks the hash of the consensus state in the block's content.
// That hash must cover the consensus engine's state and the state of terms and seats ([term.Roll]), both as
// of the parent block. The argument state is the engine's state, or nil if the engine no longer has the
// parent.
func (n *Node) checkBody(b *consensus.Block, parent *blockState, v executionResult, state []byte) error {
	if want := n.engine.Body(parent.id, b.EngineBody(), v.effect.change(v.state.roll)); !bytes.Equal(want, b.EngineBody()) {
		return fmt.Errorf("block %s: %w: its changes to candidates, votes or seats are not the due ones", b.ID.Short(), consensus.ErrInvalid)
	}
	if b.Content.IsZero() {
		return nil
	}
	c, err := directorytree.DecodeContent(v.state.content)
	if err != nil {
		return err
	}
	if state != nil && term.Commit(state, parent.roll) != c.Engine {
		return fmt.Errorf("block %s: %w: its consensus state does not match this node's", b.ID.Short(), consensus.ErrInvalid)
	}
	return nil
}

// retryLater executes a block again after a pause that doubles with each attempt.
func (n *Node) retryLater(b *consensus.Block) {
	n.retries[b.ID]++
	n.catchUpIfStuck(b)
	pause := backoff.Delay(firstFetchWait, maxFetchPause, n.retries[b.ID])
	time.AfterFunc(pause, func() {
		n.runInLoop(func() {
			if n.states[b.Parent] == nil {
				delete(n.retries, b.ID)
				return
			}
			n.execute(b)
		})
	})
}
