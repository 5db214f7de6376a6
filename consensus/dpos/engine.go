package dpos

import (
	"errors"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/hashchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Config holds the dependencies of an Engine.
type Config struct {
	Genesis  *Genesis
	Verifier consensus.Verifier
	Signer   consensus.Signer  // nil for a node that only follows
	Chains   *hashchain.Chains // the source of the delegate's in-values; nil for a node that only follows
}

// Engine implements consensus.Engine for one node.
type Engine struct {
	Config
	self key.Public

	nowMillis uint64
	slot      uint64 // slot of nowMillis

	nodes       map[object.Hash]*node // the last final block and its descendants
	root        *node                 // the last final block
	head        *node
	finalizer   *node // block whose votes made the root final; nil until a block becomes final
	archive     archive
	checkpoints [2]*state // states after two older final blocks, oldest first: see Records
	orphans     orphanPool
	wanted      map[consensus.Peer]object.Hash // block that each peer was last asked for
	early       []*consensus.Block             // blocks that arrived before their slot

	voteState     VoteState
	voteStateLost bool              // the vote state of an earlier run may be lost: see New
	attemptedSlot uint64            // slot of the last Produce
	proposal      *consensus.Header // header of the last Produce; nil once it is answered
	foreignTurn   struct {
		head object.Hash
		slot uint64
	} // cache: another delegate is the producer for this head and slot
	pacemaker pacemaker

	synced   uint64 // number of the last durable write
	deferred []deferredAction

	evidence  evidencePool
	certifier certifier
	out       consensus.Outbox
}

// deferredAction holds a block and messages that must wait until a write is synced.
type deferredAction struct {
	write uint64
	block *consensus.Block // this node's own block, to be added to the tree; may be nil
	sends []consensus.Send
}

// New returns an engine restored from the records of an earlier engine with the same configuration, in the
// order written. The records may begin with the result of Records. A node that founds the network has no
// records.
//
// A joining node passes a peer's state after a final block, which the caller must have verified, followed by
// the node's own records without their RecordState. The node must still honor its own [VoteState], even if
// that commits it to a fork that no peer has. If the records hold no vote state, the vote state may have been
// lost, so the engine acts as if it had produced a block in every slot up to its first tick.
func New(cfg Config, records []consensus.Record) (*Engine, error) {
	if cfg.Genesis == nil || cfg.Verifier == nil || (cfg.Signer == nil) != (cfg.Chains == nil) {
		return nil, errors.New("dpos: incomplete configuration")
	}

	first, err := newState(cfg.Genesis)
	if err != nil {
		return nil, err
	}
	joined := len(records) > 0 && records[0].Kind == consensus.RecordState
	if joined {
		first, err = decodeState(cfg.Genesis, records[0].Data)
		if err != nil {
			return nil, fmt.Errorf("record 0: %w", err)
		}
	}

	root := &node{state: first, executed: true}
	e := &Engine{
		Config: cfg, nodes: map[object.Hash]*node{first.id: root}, root: root, head: root, checkpoints: [2]*state{first, first},
		archive: newArchive(), orphans: newOrphans(), wanted: map[consensus.Peer]object.Hash{},
		evidence: newEvidencePool(), certifier: newCertifier(),
		pacemaker: pacemaker{lastSeen: map[key.Public]uint64{}},
	}
	if cfg.Signer != nil {
		e.self = cfg.Signer.Public()
		if joined { // a vote state among the records may raise the vote state further
			e.raiseVoteState(first.slot, first.votes.rank)
		}
	}

	isVoteState := func(r consensus.Record) bool { return r.Kind == consensus.RecordVoteState }
	e.voteStateLost = joined && cfg.Signer != nil && !slices.ContainsFunc(records, isVoteState)
	for i, r := range records {
		if i == 0 && joined {
			continue
		}
		if err := e.restore(r); err != nil {
			return nil, fmt.Errorf("record %d: %w", i, err)
		}
	}

	if c, known := e.head.state.ledger.candidates[e.self]; known && cfg.Signer != nil {
		e.Chains.Find(c.anchor) // computing a hash chain is slow, so do it before the delegate's first slot
	}
	for _, out := range e.out.Take() { // the driver has the restored blocks, but may not have saved their certificates
		if _, ok := out.(consensus.CertificateEvent); ok {
			e.out.Emit(out)
		}
	}
	return e, nil
}

// restore applies one record that the engine saved before a restart. It skips blocks of abandoned forks.
func (e *Engine) restore(r consensus.Record) error {
	switch r.Kind {
	case consensus.RecordVoteState:
		p, err := DecodeVoteState(r.Data)
		if err != nil {
			return err
		}
		e.voteState = p
		if len(p.Block) == 0 {
			return nil // the vote state was inferred from a block that a peer sent
		}
		return e.restoreBlock(p.Block)
	case consensus.RecordBlock:
		return e.restoreBlock(r.Data)
	}
	return fmt.Errorf("%w: kind %d", object.ErrMalformed, r.Kind)
}

func (e *Engine) restoreBlock(data []byte) error {
	b, err := consensus.DecodeBlock(data)
	if err != nil {
		return err
	}
	if n := e.connect(b); n != nil {
		e.adopt(n)
	}
	return nil
}

// Status returns the head and the last final block.
func (e *Engine) Status() consensus.Status {
	return consensus.Status{
		Head: e.head.state.id, HeadHeight: e.head.state.height, HeadSlot: e.head.state.slot,
		Final: e.root.state.id, FinalHeight: e.root.state.height,
	}
}

// Step handles one input. See consensus.Engine.
func (e *Engine) Step(in consensus.Input) []consensus.Output {
	switch in := in.(type) {
	case consensus.Tick:
		e.tick(in.NowMillis)
	case consensus.Delivery:
		e.receive(in.From, in.Message)
	case consensus.SyncResult:
		e.releaseSynced(in.Write)
	case consensus.BuildResult:
		e.sealBuilt(in)
	case consensus.ExecuteResult:
		e.handleExecuted(in)
	}
	return e.out.Take()
}

// deferUntilSynced performs an action once all writes emitted so far are synced.
func (e *Engine) deferUntilSynced(action deferredAction) {
	action.write = e.out.Written()
	e.deferred = append(e.deferred, action)
	e.releaseSynced(e.synced)
}

// releaseSynced performs the actions that were deferred until a write was durable, for all writes up to the
// number synced.
func (e *Engine) releaseSynced(synced uint64) {
	e.synced = max(e.synced, synced)
	waiting := e.deferred
	e.deferred = nil
	for _, action := range waiting {
		if action.write > e.synced {
			e.deferred = append(e.deferred, action)
			continue
		}
		if action.block != nil {
			if n := e.connect(action.block); n != nil {
				e.out.Write(consensus.Record{Kind: consensus.RecordBlock, Data: action.block.Encode()})
				e.adopt(n)
			}
		}
		for _, s := range action.sends {
			e.out.Emit(s)
		}
	}
}

// tick advances the clock. It accepts blocks that arrived before their slot, and asks the driver for a block
// if this delegate is the slot's producer.
func (e *Engine) tick(nowMillis uint64) {
	e.nowMillis = nowMillis
	g := e.Genesis
	before := e.slot
	e.slot = g.SlotAt(nowMillis)
	e.attemptedSlot = min(e.attemptedSlot, e.slot) // after the clock was set back, only a signed block binds
	if e.voteStateLost {
		e.voteState.Slot = max(e.voteState.Slot, e.slot)
		e.voteStateLost = false
	}
	if before == 0 { // a node that has just started votes for a while, even on a stalled chain
		e.pacemaker.timeout = e.slot + g.Params.firstSlotOf(viewTimeoutRounds)
	}

	early := e.early
	e.early = nil
	for _, b := range early {
		e.receiveBlock(consensus.Everyone, b)
	}

	if e.slot != before {
		e.reselectHead()
	}
	if e.isStatusDue(before) {
		e.broadcastStatus()
	}
	e.propose()
}

// propose asks the driver for a block if this delegate is the slot's producer and its VoteState allows
// building on the head.
func (e *Engine) propose() {
	at := e.head.state
	if e.Signer == nil || e.slot <= at.slot || e.slot <= e.attemptedSlot || e.slot <= e.voteState.Slot ||
		at.votes.rank.compare(e.voteState.rank()) < 0 {
		return
	}
	if e.foreignTurn.head == at.id && e.foreignTurn.slot == e.slot {
		return // an earlier tick found that another delegate has this slot
	}

	ahead := at.advanceTo(e.slot)
	h := ahead.template()
	if h.Producer != e.self {
		e.foreignTurn.head, e.foreignTurn.slot = at.id, e.slot
		return
	}

	seat := ahead.schedule.seats[findSeat(ahead.schedule.seats, e.self)]
	x := Extra{Round: ahead.schedule.round, MaxProduced: e.voteState.Slot, Era: at.votes.rank.era, MaxPrevoted: at.votes.rank.prevoted}
	if !seat.revealed {
		in := at.ledger.NextInValue(e.self, e.Chains, seat.in, &e.out)
		if in.IsZero() {
			return
		}
		x.In, x.Signature = in, ahead.schedule.signatureOf(in)
	}
	h.Extra = x.Encode()

	e.attemptedSlot = e.slot
	e.proposal = &h
	ops := ahead.ledger.Convictions(e.evidence.convicted)
	e.out.Emit(consensus.Produce{Header: h, Body: EncodeOperations(ops), Rests: len(ops) == 0 && e.maySkipSlot(ahead)})
}

// renewThreshold is the number of values left in a hash chain at which the next chain is registered.
const renewThreshold = hashchain.Length / 8

// NextInValue returns the next value to reveal from the hash chains of the delegate self, which is the
// preimage of last, or zero if there is none. When the chain runs low, it asks the driver to register the
// next chain.
func (l *Ledger) NextInValue(self key.Public, chains *hashchain.Chains, last object.Hash, out *consensus.Outbox) object.Hash {
	number := chains.Find(last)
	if number < 0 {
		return object.Hash{}
	}
	chain := chains.At(number)
	if chain.Remaining(last) <= renewThreshold && l.candidates[self].anchor == chain.Anchor() {
		if next := chains.At(number + 1); next != nil {
			out.Emit(consensus.Renew{Anchor: next.Anchor()})
		}
	}
	in, _ := chain.Next(last) // zero at the end of the chain
	return in
}

// sealBuilt seals the block that the driver has built, and records it in the vote state. The block is sent
// only after that record is on disk: otherwise a restarted node could sign a conflicting block, and be
// convicted.
func (e *Engine) sealBuilt(in consensus.BuildResult) {
	want := e.proposal
	e.proposal = nil
	if want == nil || want.Slot <= e.voteState.Slot {
		return
	}

	b, err := consensus.NewBlock(in.Raw, key.Signature{}, in.Body)
	if err != nil {
		return
	}
	due := *want
	due.Content = b.Content
	due.Operations = b.Operations
	parent := e.nodes[b.Parent]
	if !due.Equal(&b.Header) || parent == nil {
		return
	}
	if _, err := parent.state.apply(b); err != nil {
		return
	}

	b.Seal = e.Signer.Sign(key.DomainBlock, b.Lineage, b.ID)
	r := parent.state.votes.rank
	e.voteState = VoteState{Slot: b.Slot, Era: r.era, Prevoted: r.prevoted, Block: b.Encode()}
	e.out.Write(consensus.Record{Kind: consensus.RecordVoteState, Data: e.voteState.Encode()})
	e.deferUntilSynced(deferredAction{block: b, sends: []consensus.Send{
		{To: consensus.Everyone, Message: consensus.Announce{Blocks: []*consensus.Block{b}}},
	}})
}
