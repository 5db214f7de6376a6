package simulator

import (
	"container/heap"
	"encoding/hex"
	"fmt"
	"strings"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Report is the result of a run.
type Report struct {
	Seed       uint64
	Plan       string
	Trace      string   // a hash of all events
	Violations []string // violated invariants; empty if the run passed
	Slots      uint64
	Final      uint64 // the highest final height
	Events     int
	Messages   int
	Restarts   int
	Convicted  int
	Certified  int
	// ResumedSlots is the number of slots from the healing of the network until every honest host had
	// finalized a block above the highest final block of that time. RoundSlots is the number of slots in a
	// round.
	ResumedSlots float64
	RoundSlots   int
	Excuse       int  // the rounds beyond two that resuming may take; see extraRounds
	Late         bool // resuming took more than two whole rounds
}

// catchUpSlots is the number of slots allowed for fetching the blocks that were made during the period of
// faults (the storm), and for executing them in sequence.
const catchUpSlots = 2

// Run runs the cluster that a seed determines: first with network faults and crashes, and then with a healed
// network.
func Run(seed uint64, o Options) Report {
	c := newCluster(newPlan(seed, o))
	switch o.Engine {
	case "", "dpos":
		return c.runDPoS(o)
	case "instant", "unrotated":
		r, err := newInstantRules(c, o.Engine == "instant")
		if err != nil {
			return Report{Seed: seed, Violations: []string{err.Error()}}
		}
		return c.runPrompt(r)
	case "raft":
		r, err := newRaftRules(c)
		if err != nil {
			return Report{Seed: seed, Violations: []string{err.Error()}}
		}
		return c.runPrompt(r)
	}
	return Report{Seed: seed, Violations: []string{"there is no engine " + o.Engine}}
}

func (c *cluster) runDPoS(o Options) Report {
	w := c.world(c)
	c.drawCrashes(w)
	c.drawCondensations(w)
	w.run(w.healAt)
	round := uint64(c.genesis.Params.Seats) + 1
	// Wait for two whole rounds after the round in which the last node has caught up.
	last := ((w.slotNow()+catchUpSlots-1)/round + 3) * round
	resumed, late, excuse := c.awaitProgress(w, last)
	if len(w.violations) == 0 && !o.WithoutOracle {
		c.review(w)
	}
	r := c.report(w)
	r.ResumedSlots, r.Late, r.Excuse = resumed, late, excuse
	return r
}

func (c *cluster) report(w *world) Report {
	return Report{
		Seed: c.seed, Plan: c.String(), Trace: hex.EncodeToString(w.trace.Sum(nil)), Violations: w.violations, Slots: w.slotNow(), Final: w.top,
		Events: w.events, Messages: w.messages, Restarts: w.restarts, Convicted: len(c.convicted), Certified: len(c.certificates),
		RoundSlots: c.genesis.Params.Seats + 1,
	}
}

func newCluster(p *plan) *cluster {
	return &cluster{
		plan: p, invalidContents: map[object.Hash]bool{}, certificates: map[uint64]*consensus.Certificate{}, convicted: map[key.Public]bool{},
		digests: map[object.Hash]object.Hash{}, hadWork: map[int]bool{}, accusations: map[accusation]bool{},
		turns: map[object.Hash][]consensus.Turn{}, electorates: map[[2]object.Hash]consensus.Electorate{},
	}
}

// world creates the world and its hosts for the plan of c.
func (c *cluster) world(p protocol) *world {
	w := newWorld(c.seed, p)
	w.now, w.slotMillis, w.genesisAt, w.genesis = genesisAt-slotMillis, slotMillis, genesisAt, c.genesis.ID
	w.weather, w.partitions, w.healAt = c.weather, c.partitions(), genesisAt+c.stormEnds*slotMillis
	for i := range c.hosts {
		h := &host{w: w, index: i, crashIn: -1, skew: c.rng.Int64N(slotMillis/20) - slotMillis/40, final: 0, finalID: c.genesis.ID}
		if d := c.of(i); d.fault == skewed {
			h.skew, h.wrongClock = d.skew, true
		}
		w.hosts = append(w.hosts, h)
		w.schedule(0, i, 0, bootEvent{})
	}
	// A delegate with the fault twins runs as two hosts with one key. Each of the two has its own set of
	// peers, and the two sets overlap.
	for i := 1; i < len(c.hosts); i++ {
		if c.hosts[i] != c.hosts[i-1] {
			continue
		}
		a, b := make([]bool, len(c.hosts)), make([]bool, len(c.hosts))
		for j := range a {
			side := c.rng.IntN(5)
			a[j], b[j] = side != 0 && side != 1, side != 2 && side != 3
		}
		w.hosts[i-1].links, w.hosts[i].links = a, b
	}
	return w
}

// drawCrashes draws which hosts crash, and when: at a given time, at their n-th write, or after sending the
// messages that accompany that write. Half of them restart within a quarter of a slot.
func (c *cluster) drawCrashes(w *world) {
	for range c.rng.IntN(8) {
		h := w.hosts[c.rng.IntN(len(w.hosts))]
		down := c.rng.Uint64N(8 * slotMillis)
		if c.rng.IntN(2) == 0 {
			down = c.rng.Uint64N(slotMillis / 4)
		}
		if c.rng.IntN(3) > 0 {
			h.crashIn, h.down, h.crashesAfterSend = c.rng.IntN(60), down, c.rng.IntN(2) == 0
			continue
		}
		w.sequence++
		heap.Push(&w.queue, event{
			at: genesisAt + c.rng.Uint64N(c.stormEnds*slotMillis), sequence: w.sequence, host: h.index, incarnation: 1, payload: crashEvent{down},
		})
	}
}

// drawCondensations schedules random times at which hosts compact their records, both during the storm (the
// period of faults and crashes) and after it.
func (c *cluster) drawCondensations(w *world) {
	for range c.rng.IntN(2 * len(w.hosts)) {
		w.sequence++
		at := genesisAt + c.rng.Uint64N((c.stormEnds+uint64(c.genesis.Params.Seats))*slotMillis)
		heap.Push(&w.queue, event{at: at, sequence: w.sequence, host: c.rng.IntN(len(w.hosts)), payload: condenseEvent{}})
	}
}

// awaitProgress runs the healed network up to the end of the slot numbered last. The hosts get one slot to
// exchange their state. After that, every fault-free host must finalize a block above the highest block that
// was final at that time. It returns the number of slots that this took, whether it took more than two whole
// rounds, and how many extra rounds were allowed.
func (c *cluster) awaitProgress(w *world, last uint64) (resumed float64, late bool, excuse int) {
	w.run(w.now + slotMillis)
	stuck := w.top
	round := uint64(c.genesis.Params.Seats) + 1
	resumed = -1.0
	excuse = c.extraRounds(w)
	for extra := excuse; ; late, extra = true, extra-1 {
		for at := w.now; at < genesisAt+last*slotMillis && len(w.violations) == 0; {
			at += slotMillis / 2
			w.run(at)
			if resumed < 0 && c.laggard(w, stuck) < 0 {
				resumed = float64(w.now-w.healAt) / slotMillis
			}
		}
		switch i := c.laggard(w, stuck); {
		case resumed >= 0 || len(w.violations) > 0:
			return resumed, late, excuse
		case extra == 0:
			w.failf("host %d: still at final height %d, where the network healed at height %d in slot %d",
				i, w.hosts[i].final, stuck, (w.healAt-genesisAt)/slotMillis)
			return resumed, late, excuse
		}
		last += round
	}
}

// extraRounds returns how many rounds beyond two it may take until a new block is final. A faulty delegate
// that makes blocks may reveal a block late, with a vote that no other host has seen, and so cause a
// reorganization that loses a round of honest blocks. A change of delegates takes two rounds for the old
// delegates to finish, and two for the new delegates.
func (c *cluster) extraRounds(w *world) int {
	rounds := 0
	for _, d := range c.delegates {
		if d.fault == twins || d.fault == lying || d.fault == skewed {
			rounds += 2
		}
	}
	for i, h := range w.hosts {
		if h.engine == nil || c.of(i).fault != sound {
			continue
		}
		s := h.engine.Status()
		for b := w.blocks[s.Head]; b != nil && b.Height >= s.FinalHeight; b = w.blocks[b.Parent] {
			if b.Delegates != b.NextDelegates {
				return rounds + 2
			}
		}
	}
	return rounds
}

// laggard returns a fault-free host that has finalized no block above height, or -1 if there is none.
func (c *cluster) laggard(w *world, height uint64) int {
	for i, h := range w.hosts {
		if c.of(i).fault == sound && h.final <= height {
			return i
		}
	}
	return -1
}

// String summarizes the report in one line, followed by a line for each violation.
func (r Report) String() string {
	s := fmt.Sprintf("seed %d: %s: %d slots, %d final, %d messages, %d restarts, %d convicted, %d certificates, resumed after %.1f slots",
		r.Seed, r.Plan, r.Slots, r.Final, r.Messages, r.Restarts, r.Convicted, r.Certified, r.ResumedSlots)
	return strings.Join(append([]string{s}, r.Violations...), "\n  ")
}
