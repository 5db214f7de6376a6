package replica

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/repo/object"
)

// farBehind is the lag, in final blocks, at which a node catches up from a snapshot. Engines store more
// blocks than that for their peers.
const farBehind = 500

// errLaterRules is returned when a final tree has blocks or settings that need a later version of this
// program.
var errLaterRules = hint.With(errors.New("the network uses rules that this version of aergo does not support"),
	"install a newer version of aergo, and start the daemon again")

// catchUpIfBehind starts to catch up from a peer's snapshot if the peer is far ahead.
func (n *Node) catchUpIfBehind(from peer.ID, s consensus.PeerStatus) {
	if s.Final >= n.final.height+n.farBehind {
		n.catchUp(from, n.final.height+1)
	}
}

// stuckAttempts is the number of failed attempts to fetch a block after which a node tries a snapshot.
const stuckAttempts = 2

// catchUpIfStuck starts to catch up from the most advanced peer's snapshot, if a final block cannot be
// fetched. The peers may have pruned it.
func (n *Node) catchUpIfStuck(b *consensus.Block) {
	var best peer.ID
	for _, id := range slices.Sorted(maps.Keys(n.peerFinals)) {
		if n.peerFinals[id] > max(b.Height, n.peerFinals[best]) {
			best = id
		}
	}
	if best != "" && n.retries[b.ID] >= stuckAttempts {
		n.catchUp(best, n.final.height+1)
	}
}

// isFinalElsewhere reports whether so many delegates name b as final that an honest delegate is among them.
//
// Their final heights alone do not show it, because b may be on a fork that has lost. A node that accepted
// such a block would store its batches without their files, and would not miss the files when a later block
// names these batches again.
func (n *Node) isFinalElsewhere(ctx context.Context, b *consensus.Block) bool {
	var ahead []peer.ID
	var need int
	err := n.awaitInLoop(ctx, func() {
		v := n.engine.View()
		need = len(v.Seats) - v.Quorum + 1
		for _, seat := range v.Seats {
			if id, known := n.opts.Where(seat.Key); known && n.peerFinals[id] >= b.Height {
				ahead = append(ahead, id)
			}
		}
	})
	if err != nil || len(ahead) < need {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, fetchWait)
	defer cancel()
	agrees := make(chan bool, len(ahead))
	for _, id := range ahead {
		n.fetchers.Go(func() {
			ids, err := n.askBlockIDs(ctx, id, b.Height)
			agrees <- err == nil && ids[0] == b.ID
		})
	}
	for left := len(ahead); 0 < need && need <= left; left-- {
		if <-agrees {
			need--
		}
	}
	return need == 0
}

// catchUp fetches and verifies the snapshot of a peer that is ahead, and restarts the engine from it if it
// proves at least the given height. Attempts are at least a slot apart.
func (n *Node) catchUp(from peer.ID, least uint64) {
	if n.catchingUp || n.opts.Clock().Sub(n.caughtUpAt).Abs() < n.slotDuration() {
		return
	}
	n.catchingUp = true
	n.log.Info("this node is behind, and is catching up", "final", n.final.height, "peer", string(from), "theirs", n.peerFinals[from])

	n.worker.enqueue(func(ctx context.Context) func() {
		ahead, err := n.joinFrom(ctx, from, least)
		if err == nil {
			err = n.storeSnapshot(ctx, ahead)
		}
		return func() {
			n.catchingUp = false
			n.caughtUpAt = n.opts.Clock()
			if err == nil {
				err = n.skipTo(ctx, ahead)
			}
			if errors.Is(err, errLaterRules) {
				n.failure = err
			} else if err != nil && !errors.Is(err, errNotAhead) {
				n.log.Warn("cannot catch up from this peer", "peer", string(from), "error", err)
			}
		}
	})
}

// skipTo restarts the engine from a peer's snapshot, if the snapshot is ahead. Within the same epoch it
// carries over this node's vote state and newer blocks. In a later epoch the node has not voted yet.
func (n *Node) skipTo(ctx context.Context, to *startingPoint) error {
	if to.finality == nil {
		return fmt.Errorf("snapshot: %w: it is of the genesis block", consensus.ErrInvalid)
	}

	switch here, there := n.rules.Load().height, to.epoch(); {
	case there < here, there == here && to.history.Size() <= n.final.height:
		return nil
	case there == here:
		for _, r := range n.engine.Records() {
			if r.Kind != consensus.RecordState {
				to.own = append(to.own, n.newEntry(r))
			}
		}
	}
	n.restart(ctx, to)
	return n.failure
}

// restart replaces the node's journal and consensus engine, so that both begin at the given [startingPoint]
// of the chain. Calls that wait for a block stay queued.
func (n *Node) restart(ctx context.Context, to *startingPoint) {
	entries := to.entries()
	if err := n.journal.replace(&to.journalBase, entries, to.tree); err != nil {
		n.failure = fmt.Errorf("%s: %w", journalFile, err)
		return
	}

	n.states = map[object.Hash]*blockState{}
	n.recentFinal = nil
	n.head = nil
	n.pending = nil
	n.transition = nil
	clear(n.peerFinals)
	n.proofs.restart(to.snapshot)
	if to.epoch() != n.rules.Load().height {
		n.silentUntil = 0 // slot numbers restart in a new epoch
	}
	if err := n.resume(ctx, &to.journalBase, entries); err != nil {
		n.failure = err
		return
	}

	isFinal := func(id object.Hash) bool { return n.isRecentFinal(id) || slices.Contains(to.blocks, id) }
	n.calls.reclassify(isFinal, n.isLive)
	n.work.foundNothing = false
	n.tick()
	n.queueRefUpdate()
}
