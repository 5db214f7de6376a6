package raft

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
)

// engine is the consensus.Engine of one node. It has two layers. The embedded Node holds the final blocks,
// which every node follows. The Raft group decides the next block, and exists only on delegates.
type engine struct {
	*finalchain.Node[state]
	earlyAttestations map[uint64][]consensus.Attestation // verified, for blocks above the head, by height
	// peer that relayed each delegate's last message; without a route, messages are broadcast
	routes map[key.Public]consensus.Peer

	group      *group       // nil unless this node takes part in the era of the head
	durable    durableState // the durable state last written
	leaderView              // leadership in the era of the head
	work       backlog

	synced       uint64           // number of the last write that is synced
	barrier      uint64           // write that must be synced before the group sends more messages
	heldMessages []consensus.Send // messages that wait for the barrier
}

func newEngine(p *Protocol, signer consensus.Signer) *engine {
	return &engine{
		Node:              finalchain.NewNode(state{Tip: p.Origin(), era: p.Genesis().Height, logPosition: origin()}, signer),
		earlyAttestations: map[uint64][]consensus.Attestation{}, routes: map[key.Public]consensus.Peer{},
	}
}

// Step handles one input. See consensus.Engine.
func (e *engine) Step(in consensus.Input) []consensus.Output {
	switch in := in.(type) {
	case consensus.Tick:
		e.tick(in.NowMillis)
	case consensus.Work:
		e.NowMillis = in.NowMillis
		e.work.update(in, e.Clock)
	case consensus.Delivery:
		e.receive(in.From, in.Message)
	case consensus.SyncResult:
		e.synced = max(e.synced, min(in.Write, e.Written()))
	case consensus.BuildResult:
		e.proposeBuilt(in)
	case consensus.ExecuteResult:
		e.HandleExecuted(in)
	}

	for e.flush(); e.applyNextAppend() || e.finalizeNext() || e.stepDelegate(); {
		e.flush()
	}
	return e.Take()
}

// tick advances the clocks. No timeout runs while the chain is idle.
func (e *engine) tick(nowMillis uint64) {
	idle := e.isIdle()
	e.Tick(nowMillis)
	e.BroadcastStatus(idle)
	if idle {
		e.restartTimeout()
	}
}

// quarterSlots returns the duration of n quarters of a slot, in milliseconds.
func (e *engine) quarterSlots(n uint64) uint64 { return (n*e.Genesis.SlotMillis + 3) / 4 }

func (e *engine) receive(from consensus.Peer, m consensus.Message) {
	switch m := m.(type) {
	case consensus.Note:
		if m.Signer.IsZero() {
			e.receiveFinalBlocks(m)
		} else {
			e.receiveMessage(from, m)
		}
	case consensus.Attestation:
		e.receiveAttestation(from, m)
	case consensus.PeerStatus:
		e.ReceiveStatus(from, m)
	case consensus.Want:
		e.Serve(from, m)
	}
}

// stepDelegate performs the actions that are due for this delegate as leader or follower, and reports whether
// the Raft state machine (e.group) may have new output.
func (e *engine) stepDelegate() bool {
	switch g := e.group; {
	case g == nil || g.isSyncing():
		return false
	case g.isLeader():
		return e.stepLeader()
	}
	return e.stepFollower()
}

// flush handles the library's output: it writes the durable state, sends the messages once that is synced,
// and records the committed blocks.
func (e *engine) flush() {
	for e.synced >= e.barrier {
		for _, s := range e.heldMessages {
			e.Emit(s)
		}
		e.heldMessages = nil
		if e.group == nil {
			return
		}

		ready, has := e.group.nextReady()
		if !has {
			return
		}
		if ready.mustSync {
			e.persist(e.group.durableState(&e.Head))
		}
		for _, b := range ready.committed {
			e.decide(&finalchain.Decision{Block: b})
		}
		for _, l := range ready.messages {
			e.queueMessage(l)
		}
	}
}

// persist writes the durable state, and holds back messages until the write is synced.
func (e *engine) persist(p durableState) {
	e.durable = p
	e.Write(p.record())
	e.barrier = e.Written()
}

// queueMessage signs a message, and holds it until the durable state is synced.
func (e *engine) queueMessage(l message) {
	if l.isElectionMessage() {
		e.extendForElection()
	}
	// Two delegates that grant each other a pre-vote would both become candidates and split the vote, so the
	// one with the higher number withdraws. That is safe: to the Raft library it looks as if the answers to
	// its request were lost.
	if l.kind == msgPreVoteResp && !l.reject && l.to < e.group.self {
		e.withdrawn = true
	}

	l.era = e.Head.era
	note := consensus.SignNote(e.Signer, e.Genesis.Lineage, l.encode(e.Genesis), l.blocks()...)
	e.heldMessages = append(e.heldMessages, consensus.Send{To: e.routes[e.Head.Delegates[l.to-1]], Message: note})
}

// rebuildGroup recreates the Raft group from the durable state and the head, as after a crash. If the durable
// state is ahead of the head, the delegate takes no part in the group until the head has caught up.
func (e *engine) rebuildGroup() {
	e.group, e.barrier = nil, e.Written()

	number := e.Head.Delegates.Number(e.Self)
	if p, fits := e.durable.trimTo(&e.Head); fits && number > 0 {
		e.group = newGroup(number, len(e.Head.Delegates), p)
	}
}
