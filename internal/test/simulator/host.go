package simulator

import (
	"aergo/consensus"
	"aergo/repo/object"
)

// host is one simulated node, with an engine, a clock and a disk.
type host struct {
	w           *world
	index       int
	engine      consensus.Engine // nil while the host is down
	incarnation int
	skew        int64 // milliseconds by which the host's clock is fast
	wrongClock  bool
	links       []bool // the hosts that it can reach; nil for all

	disk             []consensus.Record // synced records, which survive a crash
	cache            []consensus.Record // unsynced records, which may not
	written          uint64             // the number of writes since the last start
	crashIn          int                // writes until the host crashes; negative for never
	crashesAfterSend bool               // delay that crash until the step's messages are sent
	crashPending     bool               // crash at the end of the current step
	down             uint64             // milliseconds of downtime after that crash

	final   uint64 // the final height reported since the last start
	finalID object.Hash
	headID  object.Hash // zero until the head first changes after a start
	stopped bool        // the host crashed in the middle of a step
}

func (h *host) linked(to int) bool { return h.links == nil || h.links[to] }

func (h *host) clock() uint64 { return uint64(max(int64(h.w.now)+h.skew, 0)) }

// boot starts the host from its disk.
func (h *host) boot() {
	if h.engine != nil {
		return
	}
	h.incarnation++
	h.written, h.cache = 0, nil
	if records := h.w.join(h.w, h.index, h.disk); records != nil {
		h.disk = records
	}
	engine, err := h.w.start(h.w, h.index, h.disk)
	if err != nil {
		h.w.failf("host %d does not start: %v", h.index, err)
		return
	}
	h.engine = engine
	s := engine.Status()
	h.final, h.finalID, h.headID = 0, h.w.genesis, object.Hash{}
	if s.FinalHeight > 0 && h.w.honest(h.index) {
		h.w.recordFinal(h, s.Final, s.FinalHeight)
	}
	h.w.schedule(h.w.rng.Uint64N(h.w.slotMillis/4), h.index, h.incarnation, tickEvent{})
}

// crash stops the host, and schedules its restart. A random prefix of its unsynced records reaches the disk.
func (h *host) crash(downMillis uint64) {
	if h.engine == nil {
		return
	}
	h.w.restarts++
	h.w.addTrace('x', h.index, h.written)
	h.disk = append(h.disk, h.cache[:h.w.rng.IntN(len(h.cache)+1)]...)
	h.cache = nil
	h.engine, h.crashIn, h.stopped = nil, -1, true
	h.incarnation++
	h.w.schedule(min(downMillis, h.w.healAt-h.w.now), h.index, h.incarnation, bootEvent{})
}

// step feeds one input to the engine, and handles its outputs.
func (h *host) step(in consensus.Input) {
	h.stopped = false
	for _, out := range h.engine.Step(in) {
		h.handleOutput(out)
		if h.stopped {
			return // the crash drops the remaining outputs
		}
	}
	if h.crashPending {
		h.crashPending = false
		h.crash(h.down)
	}
}

func (h *host) handleOutput(out consensus.Output) {
	w := h.w
	switch out := out.(type) {
	case consensus.Write:
		h.write(out)
	case consensus.Send:
		for _, s := range w.filter(w, h.index, out) {
			w.addTrace('s', h.index, uint64(s.To))
			w.transmit(h.index, s)
		}
	case consensus.Produce:
		w.addTrace('p', h.index, out.Header.Slot)
		if built := w.build(w, h.index, out); built != nil {
			if b, err := consensus.NewBlock(built.Raw, [64]byte{}, built.Body); err == nil {
				w.blocks[b.ID] = b
			}
			w.schedule(1+w.rng.Uint64N(w.slotMillis/20), h.index, h.incarnation, *built)
		}
	case consensus.Execute:
		w.blocks[out.Block.ID] = out.Block
		answer := consensus.ExecuteResult{ID: out.Block.ID, Valid: w.validate(w, h.index, out.Block)}
		w.schedule(1+w.rng.Uint64N(w.slotMillis/20), h.index, h.incarnation, answer)
	case consensus.HeadEvent:
		w.addTraceHash('h', h.index, out.ID)
		if w.honest(h.index) {
			w.recordHead(h, out.ID, out.Height)
			w.observe(w, h.index, out)
		}
	case consensus.FinalityEvent:
		w.addTraceHash('f', h.index, out.ID)
		if w.honest(h.index) {
			w.recordFinal(h, out.ID, out.Height)
		}
	default:
		w.observe(w, h.index, out)
	}
}

// write adds a record to the host's unsynced records (h.cache), and schedules their sync to disk, unless the
// host crashes at this write.
func (h *host) write(out consensus.Write) {
	w := h.w
	h.written++
	w.addTrace('w', h.index, out.Number, uint64(len(out.Record.Data)))
	w.trace.Write(out.Record.Data)
	if out.Number != h.written {
		w.failf("host %d: write %d is numbered %d", h.index, h.written, out.Number)
	}
	h.cache = append(h.cache, out.Record)
	if h.crashIn == 0 && w.now < w.healAt {
		h.crashPending = h.crashesAfterSend
		if !h.crashPending {
			h.crash(h.down)
			return
		}
	}
	h.crashIn = max(h.crashIn-1, -1)
	w.schedule(1+w.rng.Uint64N(w.slotMillis/20), h.index, h.incarnation, syncEvent{upTo: out.Number})
}

// condense atomically and durably replaces the consensus records on the simulated host's disk with a
// compacted list.
func (h *host) condense() {
	if h.engine == nil {
		return
	}
	if records := h.w.condense(h.w, h.index); records != nil {
		h.w.addTrace('d', h.index, uint64(len(records)))
		h.disk, h.cache = records, nil
	}
}

// syncEvent signals that a write and all earlier writes are durable.
type syncEvent struct{ upTo uint64 }

// sync makes the cached records up to write number upTo durable, and notifies the engine.
func (h *host) sync(upTo uint64) {
	first := h.written - uint64(len(h.cache)) // number of the last durable write
	if upTo > first {
		n := upTo - first
		h.disk = append(h.disk, h.cache[:n]...)
		h.cache = h.cache[n:]
	}
	h.step(consensus.SyncResult{Write: upTo})
}
