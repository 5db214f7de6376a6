package simulator

import (
	"testing"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/internal/test/tier"
	"aergo/repo/object"
)

// newFaultlessCluster returns a cluster without faulty delegates, whose network only delays messages. A host
// crashes only if the test stops it.
func newFaultlessCluster(n int, healAt uint64) (*cluster, *world) {
	c := newCluster(newPlan(uint64(n), Options{Delegates: n, Faults: -1}))
	c.work, c.joiner, c.stormEnds = 1, -1, healAt
	w := c.world(c)
	w.partitions, w.weather = nil, weather{delay: slotMillis / 5, calmDelay: slotMillis / 5}
	return c, w
}

func (w *world) runTo(slot uint64) { w.run(genesisAt + slot*slotMillis) }

func (w *world) engine(t *testing.T, host int) *dpos.Engine {
	t.Helper()
	for _, v := range w.violations {
		t.Fatal(v)
	}
	return engineOf(w, host).(*dpos.Engine)
}

// TestIdleClusterMakesNoBlocksUntilNewWork leaves clusters idle for a long time. No delegate may produce
// blocks or be charged with missed slots, and the next work must become final as quickly as usual.
func TestIdleClusterMakesNoBlocksUntilNewWork(t *testing.T) {
	for _, n := range []int{1, 2, 4, 7} {
		c, w := newFaultlessCluster(n, 1_000_000)
		round := uint64(n + 1)
		w.runTo(10 * round)
		c.work = 0
		w.runTo(15 * round)
		last := w.engine(t, 0).Status()
		if worked := c.lastWork(w, last.Head); worked == 0 || last.FinalHeight < worked {
			t.Errorf("n=%d: at height %d, work at height %d, final %d", n, last.HeadHeight, worked, last.FinalHeight)
		}
		w.runTo(400 * round)
		messages := w.messages
		w.runTo(500 * round)
		v := w.engine(t, 0).View()
		if now := w.engine(t, 0).Status(); now != last || !v.Rests || v.Waits {
			t.Errorf("n=%d: %+v became %+v, rests %v", n, last, now, v.Rests)
		}
		if most := 100 * len(w.hosts) * (len(w.hosts) - 1); w.messages-messages > most {
			t.Errorf("n=%d: %d messages in 100 rounds of rest, want at most %d", n, w.messages-messages, most)
		}
		for _, s := range v.Seats {
			if s.Lost > 0 {
				t.Errorf("n=%d: %s missed %d slots", n, s.Key.Short(), s.Lost)
			}
		}
		c.work = 1
		w.runTo(501 * round)
		c.work = 0
		w.runTo(504 * round)
		w.engine(t, 0)
		for i := range w.hosts {
			if s := engineOf(w, i).Status(); s.FinalHeight < c.lastWork(w, s.Head) || s.FinalHeight <= last.HeadHeight {
				t.Errorf("n=%d: host %d takes height %d for final, with work at height %d", n, i, s.FinalHeight, c.lastWork(w, s.Head))
			}
		}
	}
}

// lastWork returns the height of the newest block at or below head that is not idle, or 0 if there is none.
func (c *cluster) lastWork(w *world, head object.Hash) uint64 {
	for b := w.blocks[head]; b != nil; b = w.blocks[b.Parent] {
		if !b.Content.IsZero() || !b.Operations.IsZero() {
			return b.Height
		}
	}
	return 0
}

// TestClusterWaitsWithoutQuorumAndThenFinalizesWork stops so many delegates that the rest have no quorum. The
// remaining delegates produce blocks for a while, and then only rarely. When all are back, the last work must
// become final without any new work.
func TestClusterWaitsWithoutQuorumAndThenFinalizesWork(t *testing.T) {
	for _, n := range []int{4, 2, 7}[:tier.Rounds(t, 3)] {
		round := uint64(n + 1)
		c, w := newFaultlessCluster(n, 1000*round)
		w.runTo(10 * round)
		for i := range n - consensus.Quorum(n) + 1 {
			w.hosts[i].crash(590 * round * slotMillis)
		}
		w.runTo(12 * round)
		c.work = 0
		w.runTo(100 * round)
		before := w.engine(t, n-1).Status()
		w.runTo(600 * round)
		waiting := w.engine(t, n-1)
		after := waiting.Status()
		if !waiting.View().Waits || waiting.View().Rests || after.FinalHeight != before.FinalHeight {
			t.Errorf("n=%d: %+v", n, waiting.View())
		}
		if made := after.HeadHeight - before.HeadHeight; made == 0 || made > 5*5*round {
			t.Errorf("n=%d: %d blocks in 500 rounds of waiting", n, made)
		}
		w.runTo(605 * round)
		w.engine(t, 0)
		for i := range w.hosts {
			if s, v := engineOf(w, i).Status(), engineOf(w, i).View(); s.FinalHeight < c.lastWork(w, s.Head) || !v.Rests {
				t.Errorf("n=%d: host %d takes height %d of %d for final, rests %v", n, i, s.FinalHeight, s.HeadHeight, v.Rests)
			}
		}
	}
}
