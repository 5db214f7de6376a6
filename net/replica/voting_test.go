package replica

import (
	"testing"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
)

// Blocks have become final without the delegate for a minute.
func TestOnlyTheFirstSuspensionExplainsMissedVotes(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.DPoS, 1)
		w.startAll()
		running := w.member("d0").node
		n := &Node{opts: running.opts, genesis: running.rules.Load().Genesis()}
		n.rules.Store(running.rules.Load())

		for _, c := range []struct {
			hasVoted bool
			round    uint64
			seat     consensus.Seat
			want     Silence
		}{
			{round: 5, want: MissesVotes},
			{round: 10, seat: consensus.Seat{Place: -1, ExcludeTo: 30}, want: Suspended},
			{round: 29, seat: consensus.Seat{Place: -1, ExcludeTo: 30}, want: Suspended},
			{round: 31, seat: consensus.Seat{ExcludeTo: 30}, want: Suspended},
			{round: 34, seat: consensus.Seat{Place: -1, ExcludeTo: 73}, want: MissesVotes},
			{hasVoted: true, round: 90, seat: consensus.Seat{Place: -1, ExcludeTo: 170}, want: Suspended},
		} {
			if c.hasVoted {
				n.voting.noteVote()
			}
			n.voting.missed, n.voting.firstMissed, n.voting.lastMissed = 240, time.Now().Add(-time.Minute), time.Now()
			if got := n.findSilence(&consensus.View{Round: c.round, Seats: []consensus.Seat{c.seat}}, 0); got != c.want {
				t.Errorf("round %d: the silence is %d, want %d", c.round, got, c.want)
			}
		}
	})
}
