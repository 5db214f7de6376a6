package dpos

import (
	"math/bits"

	"aergo/consensus"
	"aergo/repo/key"
)

// viewTimeoutRounds is the number of rounds without a new final block after which delegates stop voting. With
// a quorum online, finality takes two rounds.
const viewTimeoutRounds = 8

// isIdle reports whether a block has neither content nor operations, and so serves only to vote.
func isIdle(h *consensus.Header) bool { return h.Content.IsZero() && h.Operations.IsZero() }

// isIdle reports whether a chain needs no more blocks: the last block with content is final, and no change
// of delegates is due or under way.
func (s *state) isIdle() bool {
	return s.lastWorkHeight <= s.votes.final && s.successors == nil && !s.votes.inHandover()
}

// isStalled reports whether no block has become final for viewTimeoutRounds. That means too few delegates are
// online, and more votes from the same delegates would not help.
func (s *state) isStalled() bool {
	final, _ := s.genesis.Params.RoundOf(max(s.votes.finalSlot, 1))
	return s.schedule.round > final+viewTimeoutRounds
}

// pacemaker decides how long this node keeps voting on a stalled chain. It only controls when the node makes
// idle blocks, which carry votes but no content; the validity of blocks does not depend on it.
type pacemaker struct {
	timeout  uint64                // last slot in which the node votes on a stalled chain
	lastWork uint64                // slot of the newest block with content
	lastSeen map[key.Public]uint64 // slot in which the last block of each delegate arrived
}

// restartTimeout restarts the view timeout if a new block has content, or if its producer had been silent for
// a whole timeout, in which case a quorum may be online again.
func (e *Engine) restartTimeout(h *consensus.Header) {
	if !isIdle(h) {
		e.pacemaker.lastWork = max(e.pacemaker.lastWork, h.Slot)
	}
	viewTimeout := e.Genesis.Params.firstSlotOf(viewTimeoutRounds)
	if !isIdle(h) || e.slot > e.pacemaker.lastSeen[h.Producer]+viewTimeout {
		e.pacemaker.timeout = e.slot + viewTimeout
	}
	e.pacemaker.lastSeen[h.Producer] = e.slot
}

// timedOut reports whether this node has stopped voting on a stalled chain.
func (e *Engine) timedOut(ahead *state) bool {
	return !ahead.isIdle() && ahead.isStalled() && ahead.successors == nil && e.slot > e.pacemaker.timeout
}

// maySkipSlot reports whether this delegate, if it has no work, may make no block in its slot. It may if the
// chain is idle, or has stalled for so long that the node has stopped voting. On a stalled chain it still
// makes a block 1, 2, 4, 8, ... rounds after the last final block or the last block with content, whichever
// is later, so that delegates that come back online notice it.
func (e *Engine) maySkipSlot(ahead *state) bool {
	since, _ := e.Genesis.Params.RoundOf(max(ahead.votes.finalSlot, e.pacemaker.lastWork, 1))
	return ahead.isIdle() || e.timedOut(ahead) && bits.OnesCount64(ahead.schedule.round-since) != 1
}
