package replica

import (
	"fmt"
	"testing"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/net/peer"
	"aergo/repo/key"
)

// A single lying peer cannot make a node believe that it is behind.
func TestLyingPeerCannotMarkNodeBehind(t *testing.T) {
	for want, said := range map[uint64][]uint64{9: {9}, 8: {0, 8, 0}, 0: {0, 99, 0, 0}, 7: {7, 99, 0, 3}} {
		n := &Node{peerFinals: map[peer.ID]uint64{}}
		n.opts.Where = func(k key.Public) (peer.ID, bool) { return peer.ID(fmt.Sprint(k[0])), true }

		var seats []consensus.Seat
		for i, height := range said {
			seats, n.peerFinals[peer.ID(fmt.Sprint(i))] = append(seats, consensus.Seat{Key: key.Public{byte(i)}}), height
		}
		if got := n.finalElsewhere(seats); got != want {
			t.Errorf("%v: %d", said, got)
		}
	}
}

// A node without a seat never has a turn in which to drop relayed Directory changes, so they must not stay in
// its queue.
func TestNothingWaitsAtAFollower(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newGoverned(t, directory.Solo, 2)
		w.adopt(w.propose(100, "seats=5"))

		must.Become(t, "nothing waits", func() bool {
			s, err := w.member("d1").node.Status(t.Context())
			return err == nil && s.Calls == 0
		})
	})
}

// A move of the head counts as a reorganisation only if it abandons a block that has changes.
func TestReorganisationsAreCounted(t *testing.T) {
	after := func(parent *blockState, idle bool) *blockState {
		return &blockState{parent: parent, height: parent.height + 1, idle: idle}
	}
	final := &blockState{height: 7}
	work, idle := after(final, false), after(final, true)

	for name, c := range map[string]struct {
		from, to *blockState
		want     uint64
	}{
		"onwards":                  {work, after(work, false), 0},
		"from an idle fork":        {idle, work, 0},
		"from idle blocks on work": {after(work, true), after(work, false), 0},
		"from work":                {work, after(idle, true), 1},
		"from work further down":   {after(work, true), idle, 1},
	} {
		n := &Node{final: final, head: c.from}
		n.moveHead(c.to)
		if n.reorganisations != c.want || n.head != c.to {
			t.Errorf("%s: %d", name, n.reorganisations)
		}
	}
}
