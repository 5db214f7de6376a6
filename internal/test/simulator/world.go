package simulator

import (
	"container/heap"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"math/rand/v2"

	"aergo/consensus"
	"aergo/repo/object"
)

// protocol is the part of a simulated network ([world]) that is specific to one consensus engine.
type protocol interface {
	// start creates a host's engine from the records on its disk.
	start(w *world, host int, records []consensus.Record) (consensus.Engine, error)
	// build answers an engine's request for a block. It returns nil to make no block.
	build(w *world, host int, p consensus.Produce) *consensus.BuildResult
	// filter returns the messages that are actually sent when a host's engine sends s.
	filter(w *world, host int, s consensus.Send) []consensus.Send
	// valid reports whether a block's content is valid.
	valid(b *consensus.Block) bool
	// validate returns a host's own verdict on a block that its engine asks it to execute.
	validate(w *world, host int, b *consensus.Block) bool
	// honest reports whether a host follows the protocol.
	honest(host int) bool
	// observe is called when a host's consensus engine reports a new head, and for each other
	// [consensus.Output] that the simulator does not handle itself.
	observe(w *world, host int, out consensus.Output)
	// condense returns compacted records that can replace all records on a running host's disk, or nil if
	// there are none.
	condense(w *world, host int) []consensus.Record
	// join returns the consensus records that replace the contents of a simulated host's disk when the host
	// starts, or nil to keep these contents.
	join(w *world, host int, disk []consensus.Record) []consensus.Record
}

// world is the state of one run.
type world struct {
	protocol
	rng        *rand.Rand
	now        uint64 // the true time, in milliseconds
	queue      events
	sequence   uint64
	hosts      []*host
	weather    weather
	partitions []partition
	healAt     uint64
	slotMillis uint64
	genesisAt  uint64
	genesis    object.Hash

	trace    hash.Hash
	events   int
	messages int
	restarts int

	blocks         map[object.Hash]*consensus.Block // every block that has been seen
	finals         map[uint64]object.Hash           // the blocks that honest hosts have finalized, by height
	top            uint64                           // the highest final height
	finalityPoints []finalityPoint                  // the points at which top increased
	violations     []string
}

func newWorld(seed uint64, p protocol) *world {
	return &world{
		protocol: p, rng: rand.New(rand.NewPCG(seed, 0x5eed)), trace: sha256.New(),
		blocks: map[object.Hash]*consensus.Block{}, finals: map[uint64]object.Hash{},
	}
}

// event is something that is scheduled to happen to a simulated node, such as an input to its engine.
type event struct {
	at          uint64
	sequence    uint64 // orders simultaneous events by when they were scheduled
	host        int
	incarnation int // most events for an earlier incarnation of the host are ignored
	payload     any // a consensus.Input, a func(*host), or one of the types below
}

type (
	tickEvent     struct{} // the host reads its clock
	bootEvent     struct{} // the host starts
	crashEvent    struct{ downMillis uint64 }
	condenseEvent struct{} // the host compacts its records
)

type events []event

func (q events) Len() int { return len(q) }
func (q events) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].sequence < q[j].sequence
}
func (q events) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *events) Push(x any)   { *q = append(*q, x.(event)) }
func (q *events) Pop() any {
	old := *q
	last := old[len(old)-1]
	*q = old[:len(old)-1]
	return last
}

func (w *world) schedule(after uint64, host, incarnation int, payload any) {
	w.sequence++
	heap.Push(&w.queue, event{at: w.now + after, sequence: w.sequence, host: host, incarnation: incarnation, payload: payload})
}

// run processes events up to the time until, or until the first violation.
func (w *world) run(until uint64) {
	for len(w.queue) > 0 && w.queue[0].at <= until && len(w.violations) == 0 {
		ev := heap.Pop(&w.queue).(event)
		w.now = ev.at
		w.events++
		h := w.hosts[ev.host]
		switch payload := ev.payload.(type) {
		case bootEvent:
			h.boot()
		case crashEvent:
			if h.incarnation == ev.incarnation && w.now < w.healAt {
				h.crash(payload.downMillis)
			}
		case func(*host):
			payload(h)
		case condenseEvent:
			h.condense()
		case tickEvent:
			if h.incarnation == ev.incarnation && h.engine != nil {
				h.step(consensus.Tick{NowMillis: h.clock()})
				w.schedule(w.slotMillis/4, h.index, h.incarnation, tickEvent{})
			}
		case syncEvent:
			if h.incarnation == ev.incarnation && h.engine != nil {
				h.sync(payload.upTo)
			}
		case consensus.Delivery: // messages also reach a host that has restarted since
			if h.engine != nil {
				h.step(payload)
			}
		case consensus.Input:
			if h.incarnation == ev.incarnation && h.engine != nil {
				h.step(payload)
			}
		}
	}
	w.now = max(w.now, until)
}

// slotNow returns the current slot by the true time.
func (w *world) slotNow() uint64 {
	if w.now < w.genesisAt {
		return 0
	}
	return (w.now-w.genesisAt)/w.slotMillis + 1
}

// transmit schedules the delivery of a message to its recipients.
func (w *world) transmit(from int, s consensus.Send) {
	for to, h := range w.hosts {
		if to == from || s.To != consensus.Everyone && int(s.To) != to+1 || !w.hosts[from].linked(to) || !h.linked(from) {
			continue
		}
		for _, delay := range w.delays(from, to) {
			w.messages++
			w.schedule(delay, to, h.incarnation, consensus.Delivery{From: consensus.Peer(from + 1), Message: s.Message})
		}
	}
}

// addTrace adds an event to the run's trace hash.
func (w *world) addTrace(kind byte, host int, numbers ...uint64) {
	b := binary.BigEndian.AppendUint64([]byte{kind, byte(host)}, w.now)
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	w.trace.Write(b)
}

func (w *world) addTraceHash(kind byte, host int, h object.Hash) {
	w.addTrace(kind, host, binary.BigEndian.Uint64(h[:]))
}

// failf records a violation, which ends the run.
func (w *world) failf(format string, args ...any) {
	w.violations = append(w.violations, fmt.Sprintf("slot %d: ", w.slotNow())+fmt.Sprintf(format, args...))
}

// recordFinal records that an honest host has finalized a block, and checks that this is consistent with all
// blocks that were finalized before.
func (w *world) recordFinal(h *host, id object.Hash, height uint64) {
	if height <= h.final {
		w.failf("host %d: final height went from %d to %d", h.index, h.final, height)
		return
	}
	for at, i := id, height; i > h.final; i-- {
		b := w.blocks[at]
		switch known, ok := w.finals[i]; {
		case b == nil || b.Height != i:
			w.failf("host %d: %s, final at height %d, does not grow on the genesis", h.index, id.Short(), height)
			return
		case ok && known != at:
			w.failf("host %d: %s is final at height %d, where %s was final before", h.index, at.Short(), i, known.Short())
			return
		case !w.valid(b):
			w.failf("host %d: %s became final with false content", h.index, at.Short())
			return
		case b.TimeMillis > w.now+w.slotMillis && !h.wrongClock:
			w.failf("host %d: %s of slot %d became final before its time", h.index, at.Short(), b.Slot)
			return
		case !ok:
			w.finals[i] = at
		}
		at = b.Parent
	}
	if height > w.top && h.headID != (object.Hash{}) {
		w.finalityPoints = append(w.finalityPoints, finalityPoint{host: h.index, head: h.headID, height: height})
	}
	w.top = max(w.top, height)
	h.final, h.finalID = height, id
}

// recordHead records a host's new head, and checks that it descends from the host's final block through valid
// blocks.
func (w *world) recordHead(h *host, id object.Hash, height uint64) {
	h.headID = id
	for at, i := id, height; ; i-- {
		if i == h.final {
			if at != h.finalID {
				w.failf("host %d: head %s at height %d does not grow on final block %s", h.index, id.Short(), height, h.finalID.Short())
			}
			return
		}
		b := w.blocks[at]
		if b == nil || i < h.final {
			w.failf("host %d: head %s at height %d lies below the final height %d", h.index, id.Short(), height, h.final)
			return
		}
		if !w.valid(b) {
			w.failf("host %d: builds on the false content of %s", h.index, at.Short())
			return
		}
		at = b.Parent
	}
}
