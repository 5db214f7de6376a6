package raft

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
)

// engine is the consensus.Engine of one node. It has two layers. The Node is the final blocks, which every
// node follows. The group decides the next one, and only delegates have it.
type engine struct {
	*finalchain.Node[state]
	early  map[uint64][]consensus.Attestation // by height above the head; their signatures hold
	routes map[key.Public]consensus.Peer      // where a delegate's last letter came from; without one, letters go to everyone

	group   *group  // nil unless this node takes part in the era of the head
	promise promise // the last one written
	office          // in the era of the head
	work    backlog

	synced  uint64           // number of the last write that is synced
	barrier uint64           // write that has to be synced before the group says more
	held    []consensus.Send // until then
}

func newEngine(p *Protocol, signer consensus.Signer) *engine {
	return &engine{
		Node:  finalchain.NewNode(state{Tip: p.Origin(), era: p.Genesis().Height, mark: origin()}, signer),
		early: map[uint64][]consensus.Attestation{}, routes: map[key.Public]consensus.Peer{},
	}
}

// Step handles one input. See consensus.Engine.
func (e *engine) Step(in consensus.Input) []consensus.Output {
	switch in := in.(type) {
	case consensus.Tick:
		e.tick(in.NowMillis)
	case consensus.Work:
		e.NowMillis = in.NowMillis
		e.work.learn(in, e.Clock)
	case consensus.Received:
		e.receive(in.From, in.Message)
	case consensus.Synced:
		e.synced = max(e.synced, min(in.Write, e.Written()))
	case consensus.Built:
		e.built(in)
	case consensus.Executed:
		e.Executed(in)
	}

	for e.flush(); e.takeAppend() || e.finalise() || e.act(); {
		e.flush()
	}
	return e.Take()
}

// tick lets time pass. No timeout runs while the chain rests.
func (e *engine) tick(nowMillis uint64) {
	rests := e.rests()
	e.Tick(nowMillis)
	e.TellStanding(rests)
	if rests {
		e.restartTimeout()
	}
}

// quarters returns so many quarters of a slot, in milliseconds.
func (e *engine) quarters(n uint64) uint64 { return (n*e.Genesis.SlotMillis + 3) / 4 }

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
		e.ReceiveStanding(from, m)
	case consensus.Want:
		e.Serve(from, m)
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

// flush takes over what the library has to say: it writes the promise, sends the messages once that is
// synced, and notes the blocks that are committed.
func (e *engine) flush() {
	for e.synced >= e.barrier {
		for _, s := range e.held {
			e.Emit(s)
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
			e.vow(e.group.promise(&e.Head))
		}
		for _, b := range news.committed {
			e.decide(&finalchain.Decision{Block: b})
		}
		for _, l := range news.letters {
			e.post(l)
		}
	}
}

// vow writes a promise.
func (e *engine) vow(p promise) {
	e.promise = p
	e.Write(p.record())
	e.barrier = e.Written()
}

// post signs a letter, and holds it until the promise is synced.
func (e *engine) post(l letter) {
	if l.isCanvass() {
		e.seeElection()
	}

	l.era = e.Head.era
	note := consensus.SignNote(e.Signer, e.Genesis.Lineage, l.encode(e.Genesis), l.blocks()...)
	e.held = append(e.held, consensus.Send{To: e.routes[e.Head.Delegates[l.to-1]], Message: note})
}

// regroup makes the group anew from the promise and the head, as after a crash. A promise that is ahead of
// the head keeps the delegate out until the head has caught up.
func (e *engine) regroup() {
	e.group, e.barrier = nil, e.Written()

	number := e.Head.Delegates.Number(e.Self)
	if p, fits := e.promise.above(&e.Head); fits && number > 0 {
		e.group = newGroup(number, len(e.Head.Delegates), p)
	}
}
