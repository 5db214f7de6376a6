package replica

import (
	"context"
	"fmt"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/internal/lists"
	"aergo/repo/key"
	"aergo/repo/object"
)

// To an engine, a delegate's old and new key are two delegates, of which one hands over to the other. A node
// that has both votes with the old key until that has lost its seat, and then restarts its engine with the
// new one. The old key seals nothing in the meantime, because the Directory no longer accepts it.
//
// The delegates who leave have one last duty: to certify the block of the handover, without which no later
// block can be proved. So a node keeps its old key, and they stay peers, until that certificate is complete.

// certificateWait is how long a node that has a new key waits for the certificate of a handover. If the node
// was down, others may have completed the certificate without it.
const certificateWait = 10 * time.Second

// handover is the newest final block that has changed the delegates.
type handover struct {
	height uint64
	seenAt time.Time
}

// noteHandovers records the last change of delegates among newly final blocks.
func (n *Node) noteHandovers(final []*blockState) {
	for _, s := range final {
		if s.changesDelegates {
			n.handover = handover{s.height, n.opts.Clock()}
		}
	}
}

// awaitsCertificate reports whether the last change of delegates lacks its certificate.
func (n *Node) awaitsCertificate() bool {
	return n.handover.height > 0 && !n.proofs.covers(n.handover.height)
}

// chooseSigner returns the key with which the engine must sign now, or nil for none.
func (n *Node) chooseSigner() consensus.Signer {
	all := n.opts.Signers()
	if len(all) == 0 || n.final.height < n.followsUntil {
		return nil
	}
	if len(all) == 1 {
		return all[0]
	}

	wanted := seatsOf(n.engine.View())
	if n.awaitsCertificate() && n.opts.Clock().Sub(n.handover.seenAt) < certificateWait {
		wanted = slices.Concat(n.certifiers(), wanted)
	}
	for _, k := range wanted {
		if i := slices.IndexFunc(all, func(s consensus.Signer) bool { return s.Public() == k }); i >= 0 {
			return all[i]
		}
	}
	return all[0]
}

func seatsOf(v consensus.View) []key.Public {
	return lists.Map(v.Seats, func(s consensus.Seat) key.Public { return s.Key })
}

func publicOf(s consensus.Signer) key.Public {
	if s == nil {
		return key.Public{}
	}
	return s.Public()
}

// certifiers returns the delegates of the newest block with content that has a certificate, or the first
// delegates of the epoch.
func (n *Node) certifiers() []key.Public {
	if s := n.proofs.snapshot(n.base); s.finality != nil && !s.isOpening() {
		return s.finality.Last.Keys
	}
	return n.rules.Load().first
}

// switchSigner restarts the engine if it must sign with another key. The engine keeps its vote state, which
// then binds both keys.
func (n *Node) switchSigner() {
	if all := n.opts.Signers(); len(all) > 0 && publicOf(n.signer) == all[0].Public() || !n.pacemaker.turnBegan.IsZero() {
		return
	}
	next := n.chooseSigner()
	if publicOf(next) == publicOf(n.signer) {
		return
	}

	engine, err := n.rules.Load().NewEngine(next, n.engine.Records())
	if err != nil {
		n.failure = fmt.Errorf("cannot change to the key %s: %w", publicOf(next).Short(), err)
		return
	}
	n.log.Info("this node signs with another key", "key", publicOf(next).Short())
	n.engine, n.signer = engine, next
	n.moveHead(n.states[engine.Status().Head])
	n.queueRefUpdate()
	n.reportNewWork()
}

// maySeal reports whether the Directory after a block lets a key seal the blocks of branches.
func (n *Node) maySeal(after *blockState, k key.Public) bool {
	return after.charter == nil || after.charter.Directory.Produces(k, n.nowMillis())
}

// updateSeats publishes whether this node has a seat, and whose votes it needs.
func (n *Node) updateSeats() {
	v, own := n.engine.View(), n.opts.Signers()
	isSeated := slices.ContainsFunc(own, func(s consensus.Signer) bool { return v.HasSeat(s.Public()) })
	seat := slices.IndexFunc(v.Seats, func(s consensus.Seat) bool { return s.Key == publicOf(n.signer) })
	silence := n.findSilence(&v, seat)
	n.voting.silence.Store(uint32(silence))
	n.heights.noteCouncil(seatsOf(v), v.Quorum)
	clock, _ := n.reports()
	isOnTime := silence == NotSilent && !n.costsTurns(clock.Offset, clock.Margin)
	n.hasTurns.Store(seat >= 0 && v.Seats[seat].Place >= 0 && isOnTime && n.head != nil && n.maySeal(n.head, publicOf(n.signer)))

	isSeated = isSeated && silence != WrongClock && silence != SignedAhead
	n.seated.Store(isSeated && n.head != nil && n.maySeal(n.head, own[0].Public()))
	if !isSeated || !n.HasTurns() {
		n.reclassifyCalls(n.isLive)
		n.calls.dismiss(n.final.height, isSeated, ErrNoSeat)
	}

	keys := slices.Concat(seatsOf(v), v.Next)
	if n.awaitsCertificate() || n.head != nil && n.head.isUnproven {
		keys = slices.Concat(keys, n.certifiers(), n.Voters())
	}
	keys = slices.Compact(slices.SortedFunc(slices.Values(keys), consensus.CompareKeys))
	if slices.Equal(keys, n.Voters()) {
		return
	}
	n.voters.Store(&keys)
	if n.opts.Governed != nil {
		n.worker.enqueue(func(ctx context.Context) func() {
			if err := n.opts.Governed(ctx); err != nil {
				return func() { n.failure = err }
			}
			return nil
		})
	}
}

// Seated reports whether this node's delegate is elected, or will be after the next change of delegates. It
// is false while the node must not sign because of its clock.
func (n *Node) Seated() bool { return n.seated.Load() }

// HasTurns reports whether this node can make a block with changes in this round. A node that is Seated may
// have to wait for a handover, or for the end of its exclusion, or its clock may be slightly off.
func (n *Node) HasTurns() bool { return n.hasTurns.Load() }

// Voters returns the keys whose signatures the network needs, ascending. Their nodes must stay peers, even if
// the Directory has revoked the keys.
func (n *Node) Voters() []key.Public {
	if keys := n.voters.Load(); keys != nil {
		return *keys
	}
	return nil
}

// renewPause is the minimum time between attempts to register a new hash chain for this node's delegate. The
// consensus engine repeats its request for a new chain until the chain is registered.
const renewPause = time.Hour

// renewHashChain registers a new hash chain for this node's delegate, at most once per renewPause.
func (n *Node) renewHashChain(anchor object.Hash) {
	now := n.opts.Clock()
	if n.opts.Renew == nil || now.Sub(n.renewedAt) < renewPause || !n.maySeal(n.head, publicOf(n.signer)) {
		return
	}
	n.renewedAt = now
	n.inBackground(func(ctx context.Context) func() {
		if err := n.opts.Renew(ctx, anchor); err != nil && ctx.Err() == nil {
			n.log.Error("cannot register a new hash chain", "error", err)
		}
		return nil
	})
}
