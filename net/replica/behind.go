package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/net/peer"
	"aergo/repo/object"
)

// farBehind is the number of final blocks behind another node at which a node uses a snapshot.
// Engines keep more blocks than that for others.
const farBehind = 500

// errLaterRules says that a final tree has blocks or settings of a later version than this program's.
var errLaterRules = errors.New("the network uses rules that this version of aergo does not know")

// joinIfBehind goes by a snapshot of another node if that one is far ahead.
func (n *Node) joinIfBehind(from peer.ID, s consensus.Standing) {
	if s.Final >= n.final.height+n.farBehind {
		n.catchUp(from, s.Final)
	}
}

// catchUp fetches and verifies a snapshot of a node that says it has reached a height, and goes on from
// there. After an attempt it lets a slot pass.
func (n *Node) catchUp(from peer.ID, theirs uint64) {
	if n.skipping || n.opts.Clock().Sub(n.skipped).Abs() < n.slot() {
		return
	}
	n.skipping = true
	n.log.Info("far behind", "final", n.final.height, "peer", string(from), "theirs", theirs)

	n.worker.enqueue(func(ctx context.Context) func() {
		ahead, err := n.joinBy(ctx, from)
		if err == nil {
			err = n.keep(ctx, ahead)
		}
		return func() {
			n.skipping, n.skipped = false, n.opts.Clock()
			if err == nil {
				err = n.skipTo(ctx, ahead)
			}
			if errors.Is(err, errLaterRules) {
				n.failure = err
			} else if err != nil {
				n.log.Warn("still behind", "peer", string(from), "error", err.Error())
			}
		}
	})
}

// skipTo restarts the engine from a snapshot of another node, if that is ahead. Within an epoch it keeps this
// node's promises and newer blocks; in a later one it has made none.
func (n *Node) skipTo(ctx context.Context, to *startingPoint) error {
	if to.finality == nil {
		return fmt.Errorf("snapshot: %w: it is the beginning", consensus.ErrInvalid)
	}

	switch here, there := n.rules.Load().height, to.epoch(); {
	case there < here, there == here && to.history.Size() <= n.final.height:
		return nil
	case there == here:
		for _, r := range n.engine.Records() {
			if r.Kind != consensus.RecordState {
				to.own = append(to.own, n.entry(r))
			}
		}
	}
	n.restart(ctx, to)
	return n.failure
}

// restart replaces the journal and the engine by those of a starting point. Callers who wait go on waiting.
func (n *Node) restart(ctx context.Context, to *startingPoint) {
	entries := to.entries()
	if err := n.journal.replace(&to.base, entries); err != nil {
		n.failure = fmt.Errorf("%s: %w", journalFile, err)
		return
	}

	n.positions, n.past, n.head, n.pending, n.closing = map[object.Hash]*position{}, nil, nil, nil, nil
	clear(n.finals)
	n.proofs.restart(to.snapshot)
	if to.epoch() != n.rules.Load().height {
		n.silentTo = 0 // slots begin again
	}
	if err := n.resume(ctx, &to.base, entries); err != nil {
		n.failure = err
		return
	}

	n.calls.sort(func(id object.Hash) bool { return n.isPast(id) || slices.Contains(to.blocks, id) }, func(id object.Hash) bool { return n.positions[id] != nil })
	n.work.barren = false
	n.tick()
	n.follow()
}
