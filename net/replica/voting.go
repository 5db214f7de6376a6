package replica

import (
	"cmp"
	"sync/atomic"
	"time"

	"aergo/consensus"
)

// Silence is the reason why a running delegate does not vote. Its numbers are part of the protocol.
type Silence uint32

// The reasons.
const (
	NotSilent   Silence = iota
	WrongClock          // most other delegates disagree with its clock
	SignedAhead         // it has signed a block for a future slot, and must wait for that
	MissesVotes         // blocks become final without it, for no reason that it knows
	Suspended           // it has missed two turns in a row, and gets none for a while
)

// A delegate MissesVotes once the others have made the blocks of missedRounds final over missedTime.
const (
	missedRounds = 4
	missedTime   = 10 * time.Second
)

// voteWatch tracks whether this node's delegate takes part.
type voteWatch struct {
	last    atomic.Pointer[time.Time] // of the last vote, with the monotonic clock
	silence atomic.Uint32             // a Silence

	// The following fields are accessed only by the loop.
	isClockKnown, isClockWrong bool
	countsFrom                 time.Time // earlier blocks were made while the node could not vote
	missed                     uint64    // final blocks since the last vote
	firstMissed, lastMissed    time.Time // their times
	// The first suspension since the last vote explains the missed blocks, until the round excusedTo. A
	// second one shows a fault that does not end by itself.
	firstSuspension uint64 // its Seat.ExcludeTo; 0 if there was none
	excusedTo       uint64
}

// isPaused reports whether the engine must get no input.
func (v *voteWatch) isPaused() bool { return !v.isClockKnown || v.isClockWrong }

func (v *voteWatch) noteVote() {
	v.last.Store(new(time.Now()))
	v.missed, v.firstSuspension, v.excusedTo = 0, 0, 0
}

func (v *voteWatch) forgetMissed(now time.Time) { v.countsFrom, v.missed = now, 0 }

// countVotes records which newly final blocks this delegate had a part in. Where blocks are the votes, only a
// final one shows that the others have counted it.
func (n *Node) countVotes(final []*blockState) {
	v := &n.voting
	for _, s := range final {
		h, err := consensus.DecodeHeader(s.raw)
		if err != nil {
			continue // the base of the journal has no header
		}
		switch at := time.UnixMilli(int64(h.TimeMillis)); {
		case n.hasSigner(h.Producer):
			v.noteVote()
		case at.Before(v.countsFrom):
		case v.missed == 0:
			v.missed, v.firstMissed, v.lastMissed = 1, at, at
		default:
			v.missed, v.lastMissed = v.missed+1, at
		}
	}
}

// findSilence returns why this node does not vote, given its engine's view and its index among the seats.
func (n *Node) findSilence(view *consensus.View, seat int) Silence {
	v, now := &n.voting, n.opts.Clock()
	if seat >= 0 && view.Seats[seat].Place < 0 && view.Seats[seat].ExcludeTo > view.Round {
		v.firstSuspension = cmp.Or(v.firstSuspension, view.Seats[seat].ExcludeTo)
		if v.firstSuspension == view.Seats[seat].ExcludeTo {
			v.excusedTo = view.Round + missedRounds // its next block has yet to become final
		}
	}

	switch {
	case v.isClockWrong:
		return WrongClock
	case seat < 0:
		v.forgetMissed(now)
	case view.Promised > n.genesis.SlotAt(uint64(now.Add(n.clockLimit()).UnixMilli())):
		return SignedAhead
	case v.missed > missedRounds*n.genesis.RoundSlots && v.lastMissed.Sub(v.firstMissed) >= missedTime:
		if view.Round < v.excusedTo {
			return Suspended
		}
		return MissesVotes
	}
	return NotSilent
}
