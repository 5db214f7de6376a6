package raft

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// engine is the consensus.Engine of one node. It has two layers. The chain is the final blocks, which every node
// follows. The group decides the next one, and only delegates have it.
type engine struct {
	genesis  *consensus.Genesis
	seats    int
	verifier consensus.Verifier
	signer   consensus.Signer // nil for a node that only follows
	self     key.Public

	chain
	peers peers

	group   *group  // nil unless this node takes part in the era of the head
	promise promise // the last one written
	office          // in the era of the head
	work    backlog

	written, synced uint64           // numbers of writes
	barrier         uint64           // write that has to be synced before the group says more
	held            []consensus.Send // until then
	outputs         []consensus.Output

	nowMillis uint64 // by the driver's clock
	lastTick  uint64
	clock     uint64 // milliseconds that have passed for timeouts: see tick
}

func newEngine(p *Protocol, signer consensus.Signer) *engine {
	g := &p.genesis
	e := &engine{
		genesis: g, seats: p.seats, verifier: p.Verifier, signer: signer,
		chain: newChain(state{id: g.ID, height: g.Height, delegates: p.first, next: p.first, era: g.Height, mark: origin()}),
		peers: peers{asked: map[consensus.Peer]bool{}, routes: map[key.Public]consensus.Peer{}},
	}
	if e.verifier == nil {
		e.verifier = key.NewCache(1 << 8)
	}
	if signer != nil {
		e.self = signer.Public()
	}
	return e
}

// Step handles one input. See consensus.Engine.
func (e *engine) Step(in consensus.Input) []consensus.Output {
	e.outputs = nil

	switch in := in.(type) {
	case consensus.Tick:
		e.tick(in.NowMillis)
	case consensus.Work:
		e.nowMillis = in.NowMillis
		e.work.learn(in, e.clock)
	case consensus.Received:
		e.receive(in.From, in.Message)
	case consensus.Synced:
		e.synced = max(e.synced, min(in.Write, e.written))
	case consensus.Built:
		e.built(in)
	case consensus.Executed:
		e.executed(in)
	}

	for e.flush(); e.takeAppend() || e.finalise() || e.act(); {
		e.flush()
	}
	return e.outputs
}

// tick lets time pass. Timeouts count at most a quarter of a slot for a tick: a driver pauses its ticks while a
// large block is under way, and a clock may jump.
func (e *engine) tick(nowMillis uint64) {
	if e.rests() {
		defer e.restartTimeout()
	}
	if e.lastTick > 0 && nowMillis > e.lastTick {
		e.clock += min(nowMillis-e.lastTick, e.quarters(1))
	}
	e.lastTick, e.nowMillis = nowMillis, nowMillis

	e.tellStanding()
}

// quarters returns so many quarters of a slot, in milliseconds.
func (e *engine) quarters(n uint64) uint64 { return (n*e.genesis.SlotMillis + 3) / 4 }

func (e *engine) receive(from consensus.Peer, m consensus.Message) {
	switch m := m.(type) {
	case consensus.Note:
		if m.Signer.IsZero() {
			e.receiveRun(m)
		} else {
			e.receiveLetter(from, m)
		}
	case consensus.Attestation:
		e.receiveAttestation(from, m)
	case consensus.Standing:
		e.receiveStanding(from, m)
	case consensus.Want:
		e.serve(from, m)
	}
}

// act does what is due for this node's delegate, and says whether the group may have something to say now.
func (e *engine) act() bool {
	switch g := e.group; {
	case g == nil || g.waits():
		return false
	case g.leads():
		return e.lead()
	}
	return e.follow()
}

// flush takes over what the library has to say: it writes the promise, sends the messages once that is synced, and
// notes the blocks that are committed.
func (e *engine) flush() {
	for e.synced >= e.barrier {
		for _, s := range e.held {
			e.emit(s)
		}
		e.held = nil
		if e.group == nil {
			return
		}

		news, has := e.group.next()
		if !has {
			return
		}
		if news.binds {
			e.vow(e.group.promise(&e.head))
		}
		for _, b := range news.committed {
			e.decide(&decision{block: b})
		}
		for _, l := range news.letters {
			e.post(l)
		}
	}
}

// vow writes a promise.
func (e *engine) vow(p promise) {
	e.promise = p
	e.write(p.record())
	e.barrier = e.written
}

// post signs a letter, and holds it until the promise is synced.
func (e *engine) post(l letter) {
	if l.isCanvass() {
		e.seeElection()
	}

	l.era = e.head.era
	note := consensus.SignNote(e.signer, e.genesis.Lineage, l.encode(e.genesis), l.blocks()...)
	e.held = append(e.held, consensus.Send{To: e.peers.routes[e.head.delegates[l.to-1]], Message: note})
}

// regroup makes the group anew from the promise and the head, as after a crash. A promise that is ahead of the head
// keeps the delegate out until the head has caught up.
func (e *engine) regroup() {
	e.group, e.barrier = nil, e.written

	number := e.head.delegates.number(e.self)
	if p, fits := e.promise.above(&e.head); fits && number > 0 {
		e.group = newGroup(number, len(e.head.delegates), p)
	}
}

func (e *engine) emit(o consensus.Output) { e.outputs = append(e.outputs, o) }

func (e *engine) send(to consensus.Peer, m consensus.Message) {
	e.emit(consensus.Send{To: to, Message: m})
}

func (e *engine) write(r consensus.Record) {
	e.written++
	e.emit(consensus.Write{Number: e.written, Record: r})
}

// Status returns the head, which is also the last final block.
func (e *engine) Status() consensus.Status {
	s := &e.head
	return consensus.Status{Head: s.id, HeadHeight: s.height, HeadSlot: s.slot, Final: s.id, FinalHeight: s.height}
}

// State returns the encoded state after the head or a valid block on it. See consensus.Engine.
func (e *engine) State(block object.Hash) ([]byte, bool) {
	if block == e.head.id {
		return e.head.encode(e.genesis), true
	}
	if c := e.candidates[block]; c != nil && c.verdict == valid {
		return c.after.encode(e.genesis), true
	}
	return nil, false
}

// Body returns the next set of delegates if a change of the electorate elects another one, and nil otherwise. See
// consensus.Engine.
func (e *engine) Body(parent object.Hash, _ []byte, c consensus.Change) []byte {
	elected := set(c.After.Elect(e.seats))
	if parent != e.head.id || len(elected) == 0 || slices.Equal(elected, e.head.next) {
		return nil
	}
	return elected.appendTo(nil)
}
