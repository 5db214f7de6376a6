package replica

import (
	"context"
	"slices"
	"time"

	"aergo/repo/key"
)

// Producer is a delegate that can put a change into a block.
type Producer struct {
	Key   key.Public
	IsOwn bool // it is this node's delegate
}

// tripsPerHandOver is the number of round trips that it takes to pass a transaction on to another node.
const tripsPerHandOver = 3

// Producers returns the delegates, those first whose turn a change would reach soonest. Where blocks wait for
// no slot, that is this node's. It leaves out those that have never reported a final height, which may be too
// old (errTooOld). The error is ErrStopped or that of ctx.
func (n *Node) Producers(ctx context.Context) ([]Producer, error) {
	if err := n.awaitReady(ctx); err != nil {
		return nil, err
	}
	var keys []key.Public
	if err := n.awaitInLoop(ctx, func() { keys = n.listByTurn() }); err != nil {
		return nil, err
	}
	var all []Producer
	for _, k := range keys {
		id, hasNode := n.opts.Where(k)
		if isOwn := n.hasSigner(k); isOwn || hasNode && n.heights.find(id).question != 0 {
			all = append(all, Producer{Key: k, IsOwn: isOwn})
		}
	}
	return all, nil
}

// listByTurn implements Producers. It must be called in the loop.
func (n *Node) listByTurn() (keys []key.Public) {
	add := func(k key.Public) {
		if !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	if n.genesis.Prompt && n.HasTurns() {
		add(publicOf(n.signer))
	}
	if !n.genesis.Prompt {
		own, _ := n.reports()
		now := n.opts.Clock().Add(-own.Offset) // the others go by their clocks
		next := max(n.genesis.SlotAt(uint64(now.UnixMilli())), n.engine.Status().HeadSlot) + 1
		for i, k := range n.engine.Producers(next, 2*int(n.genesis.RoundSlots)) {
			slot := next + uint64(i)
			if n.isReachable(k, slot, now) {
				add(k)
			}
		}
	}
	for _, k := range seatsOf(n.engine.View()) {
		add(k)
	}
	return keys
}

// isReachable reports whether a delegate is likely to make the block of a slot, and to get a change before
// then. now is the time by the delegates' clocks.
func (n *Node) isReachable(k key.Public, slot uint64, now time.Time) bool {
	if n.hasSigner(k) {
		return n.HasTurns() && slot > n.silentUntil
	}
	id, hasNode := n.opts.Where(k)
	if !hasNode {
		return false
	}
	clock, hasAnswered := n.readings.find(id)
	last := n.heights.find(id)
	isLate := !last.openSince.IsZero() && time.Since(last.openSince) > n.slotDuration()/2+2*clock.margin
	isSilent := last.question == 0 || last.hasFailed || isLate
	isOff := hasAnswered && n.costsTurns(clock.offsetAt(now), clock.margin)
	left := time.UnixMilli(int64(n.genesis.StartOf(slot))).Sub(now)
	isReady := hasAnswered && !isSilent && !isOff && clock.silence == NotSilent
	return isReady && left > n.tickInterval()/2+tripsPerHandOver*2*clock.margin
}

// costsTurns reports whether a clock is so far off that its delegate builds on stale blocks, or too late.
func (n *Node) costsTurns(offset, margin time.Duration) bool {
	return !n.genesis.Prompt && offset.Abs()-margin > n.slotDuration()/2
}

// RoundDuration returns the time in which each delegate has a turn.
func (n *Node) RoundDuration() time.Duration {
	return time.Duration(n.rules.Load().Genesis().RoundSlots) * n.slotDuration()
}
