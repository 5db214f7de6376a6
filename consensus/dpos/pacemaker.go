package dpos

import (
	"math/bits"

	"aergo/consensus"
	"aergo/repo/key"
)

// viewTimeoutRounds is the number of rounds after which delegates stop voting if no block becomes final.
// A quorum of delegates needs two.
const viewTimeoutRounds = 8

// idle reports whether a block only votes, and holds neither content nor operations.
func idle(h *consensus.Header) bool { return h.Content.IsZero() && h.Operations.IsZero() }

// rests reports whether a chain needs no more blocks: the last block with content is final, and no change
// of delegates is due or under way.
func (s *state) rests() bool {
	return s.work <= s.votes.final && s.successors == nil && !s.votes.inHandover()
}

// stalled reports whether no block became final for viewTimeoutRounds. Too few delegates are online then,
// and more votes of the same delegates do not help.
func (s *state) stalled() bool {
	final, _ := s.genesis.Params.RoundOf(max(s.votes.finalSlot, 1))
	return s.schedule.round > final+viewTimeoutRounds
}

// pacemaker decides how long this node votes on a stalled chain. It only controls when the node makes
// idle blocks; no rule for blocks depends on it.
type pacemaker struct {
	timeout  uint64                // last slot in which the node votes on a stalled chain
	lastWork uint64                // slot of the newest block with content
	heard    map[key.Public]uint64 // slot in which the last block of each delegate arrived
}

// restartTimeout restarts the view timeout if a new block has content, or if its producer was silent for
// as long as the timeout: then a quorum may be online again.
func (e *Engine) restartTimeout(h *consensus.Header) {
	if !idle(h) {
		e.pacemaker.lastWork = max(e.pacemaker.lastWork, h.Slot)
	}
	viewTimeout := e.Genesis.Params.firstOf(viewTimeoutRounds)
	if !idle(h) || e.slot > e.pacemaker.heard[h.Producer]+viewTimeout {
		e.pacemaker.timeout = e.slot + viewTimeout
	}
	e.pacemaker.heard[h.Producer] = e.slot
}

// timedOut reports whether this node has stopped voting on a stalled chain.
func (e *Engine) timedOut(ahead *state) bool {
	return !ahead.rests() && ahead.stalled() && ahead.successors == nil && e.slot > e.pacemaker.timeout
}

// mayRest reports whether this delegate may let its slot pass without a block. After the view timeout it
// still votes in some rounds, with exponential backoff: when the number of rounds since the last final
// block, or since the newest block with content if that is later, is a power of two. Otherwise a quorum
// that is online again would not notice.
func (e *Engine) mayRest(ahead *state) bool {
	since, _ := e.Genesis.Params.RoundOf(max(ahead.votes.finalSlot, e.pacemaker.lastWork, 1))
	return ahead.rests() || e.timedOut(ahead) && bits.OnesCount64(ahead.schedule.round-since) != 1
}
