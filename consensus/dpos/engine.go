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

// Config is what one node's engine is made of.
type Config struct {
	Genesis  *Genesis
	Read     consensus.Reader
	Verifier consensus.Verifier
	Signer   consensus.Signer  // nil for a node that only follows
	Chains   *hashchain.Chains // the source of the delegate's in-values; nil for a node that only follows
}

// Engine is the consensus.Engine of one node.
type Engine struct {
	Config
	self key.Public

	nowMillis uint64
	slot      uint64 // of nowMillis

	nodes       map[object.Hash]*node // the last final block and its descendants
	root        *node                 // the last final block
	head        *node
	decided     *node // block whose votes made the root final; nil if no block became final yet
	archive     archive
	checkpoints [2]*state // states after older final blocks, the oldest first: see Records
	orphans     orphans
	wanted      map[consensus.Peer]object.Hash // block that each peer was last asked for
	early       []*consensus.Block             // blocks of later slots

	promise   Promise
	forgot    bool              // promises of an earlier run may be lost: see New
	attempted uint64            // slot of the last Produce
	proposal  *consensus.Header // header of the last Produce; nil once it is answered
	others    struct {
		head object.Hash
		slot uint64
	} // head and slot for which another delegate is the producer
	pacemaker pacemaker

	synced   uint64 // number of the last write that survives a crash
	deferred []deferred

	evidence  evidencePool
	certifier certifier
	out       consensus.Outbox
}

// deferred is a block or messages that wait until a write is synced.
type deferred struct {
	after uint64
	own   *consensus.Block // to be added to the tree; may be nil
	sends []consensus.Send
}

// New returns an engine that continues from the records of an earlier engine with the same
// configuration, in the order in which they were written. A new node has none. The records may
// begin with those that Records returned.
//
// A node that joins begins with the state after another node's final block, which the caller has
// verified. If it has records of its own, they follow without their state: its promise still binds
// it, perhaps to a chain that no other node has. If no promise is among the records, a promise may
// have been lost. The engine then behaves as if it had made a block in every slot up to its first tick.
func New(cfg Config, records []consensus.Record) (*Engine, error) {
	if cfg.Genesis == nil || cfg.Read == nil || cfg.Verifier == nil || (cfg.Signer == nil) != (cfg.Chains == nil) {
		return nil, errors.New("dpos: incomplete configuration")
	}
	first, err := newState(cfg.Genesis)
	if err != nil {
		return nil, err
	}
	joined := len(records) > 0 && records[0].Kind == consensus.RecordState
	if joined {
		if first, err = decodeState(cfg.Genesis, records[0].Data); err != nil {
			return nil, fmt.Errorf("record 0: %w", err)
		}
	}
	root := &node{state: first, executed: true}
	e := &Engine{
		Config: cfg, nodes: map[object.Hash]*node{first.id: root}, root: root, head: root, checkpoints: [2]*state{first, first},
		archive: newArchive(), orphans: newOrphans(), wanted: map[consensus.Peer]object.Hash{}, evidence: newEvidencePool(), certifier: newCertifier(),
		pacemaker: pacemaker{heard: map[key.Public]uint64{}},
	}
	if cfg.Signer != nil {
		e.self = cfg.Signer.Public()
		if joined { // a promise among the records may raise this
			e.raisePromise(first.slot, first.votes.rank)
		}
	}
	e.forgot = joined && cfg.Signer != nil && !slices.ContainsFunc(records, func(r consensus.Record) bool { return r.Kind == consensus.RecordPromise })
	for i, r := range records {
		if i == 0 && joined {
			continue
		}
		if err := e.restore(r); err != nil {
			return nil, fmt.Errorf("record %d: %w", i, err)
		}
	}
	if c, known := e.head.state.ledger.candidates[e.self]; known && cfg.Signer != nil {
		e.Chains.With(c.anchor) // making a hash chain takes long, so make it before the delegate's first slot
	}
	e.out.Take() // the driver knows these blocks
	return e, nil
}

// restore applies one record. It skips blocks of forks that lost.
func (e *Engine) restore(r consensus.Record) error {
	switch r.Kind {
	case consensus.RecordPromise:
		p, err := DecodePromise(r.Data)
		if err != nil {
			return err
		}
		e.promise = p
		if len(p.Block) == 0 {
			return nil // the promise was learnt from another node's block
		}
		return e.restoreBlock(p.Block)
	case consensus.RecordBlock:
		return e.restoreBlock(r.Data)
	}
	return fmt.Errorf("%w: kind %d", object.ErrMalformed, r.Kind)
}

func (e *Engine) restoreBlock(data []byte) error {
	b, err := consensus.DecodeBlock(e.Read, data)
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

// Step takes one input. See consensus.Engine.
func (e *Engine) Step(in consensus.Input) []consensus.Output {
	switch in := in.(type) {
	case consensus.Tick:
		e.tick(in.NowMillis)
	case consensus.Received:
		e.receive(in.From, in.Message)
	case consensus.Synced:
		e.release(in.Write)
	case consensus.Built:
		e.built(in)
	case consensus.Executed:
		e.executed(in)
	}
	return e.out.Take()
}

// deferUntilSynced defers h until all writes so far are synced.
func (e *Engine) deferUntilSynced(h deferred) {
	h.after = e.out.Written()
	e.deferred = append(e.deferred, h)
	e.release(e.synced)
}

// release does what was deferred until a write.
func (e *Engine) release(synced uint64) {
	e.synced = max(e.synced, synced)
	waiting := e.deferred
	e.deferred = nil
	for _, h := range waiting {
		if h.after > e.synced {
			e.deferred = append(e.deferred, h)
			continue
		}
		if h.own != nil {
			if n := e.connect(h.own); n != nil {
				e.out.Write(consensus.Record{Kind: consensus.RecordBlock, Data: h.own.Encode()})
				e.adopt(n)
			}
		}
		for _, s := range h.sends {
			e.out.Emit(s)
		}
	}
}

// tick sets the clock. It accepts blocks that arrived before their slot, and asks for a block if
// this delegate is the producer of the slot.
func (e *Engine) tick(nowMillis uint64) {
	e.nowMillis = nowMillis
	g := e.Genesis
	before := e.slot
	e.slot = g.SlotAt(nowMillis)
	if e.forgot {
		e.promise.Slot, e.forgot = max(e.promise.Slot, e.slot), false
	}
	if before == 0 { // this node has just started: it votes for a while even if the chain is stalled
		e.pacemaker.timeout = e.slot + g.Params.firstOf(viewTimeoutRounds)
	}
	early := e.early
	e.early = nil
	for _, b := range early {
		e.receiveBlock(consensus.Everyone, b)
	}
	if e.slot != before {
		e.reconsider()
	}
	if e.announcesNow(before) {
		e.announceStanding()
	}
	e.propose()
}

// propose asks for a block if this delegate is the producer of the slot and its promise allows a
// block on the head.
func (e *Engine) propose() {
	at := e.head.state
	if e.Signer == nil || e.slot <= at.slot || e.slot <= e.attempted || e.slot <= e.promise.Slot || at.votes.rank.compare(e.promise.rank()) < 0 {
		return
	}
	if e.others.head == at.id && e.others.slot == e.slot {
		return // computed at an earlier tick of this slot
	}
	ahead := at.upTo(e.slot)
	h := ahead.template()
	if h.Producer != e.self {
		e.others.head, e.others.slot = at.id, e.slot
		return
	}
	seat := ahead.schedule.seats[findSeat(ahead.schedule.seats, e.self)]
	x := Extra{Round: ahead.schedule.round, MaxProduced: e.promise.Slot, Era: at.votes.rank.era, MaxPrevoted: at.votes.rank.prevoted}
	if !seat.revealed {
		in, ok := e.reveal(seat.in)
		if !ok {
			return
		}
		x.In, x.Signature = in, ahead.schedule.signatureOf(in)
	}
	h.Extra = x.Encode()
	e.attempted, e.proposal = e.slot, &h
	ops := e.evidence.convictions(ahead.ledger)
	e.out.Emit(consensus.Produce{Header: h, Body: EncodeOperations(ops), Rests: len(ops) == 0 && e.mayRest(ahead)})
}

// renewAt is the number of values left in a hash chain at which the next one is registered.
const renewAt = hashchain.Length / 8

// reveal returns the in-value that follows the last one revealed, and false if none is left. When few
// are left, it asks the driver to register the next hash chain.
func (e *Engine) reveal(last object.Hash) (object.Hash, bool) {
	number := e.Chains.With(last)
	if number < 0 {
		return object.Hash{}, false
	}
	chain := e.Chains.Number(number)
	if chain.Left(last) <= renewAt && e.head.state.ledger.candidates[e.self].anchor == chain.Anchor() {
		if next := e.Chains.Number(number + 1); next != nil {
			e.out.Emit(consensus.Renew{Anchor: next.Anchor()})
		}
	}
	return chain.Next(last)
}

// built seals the block that answers a Produce. The promise is synced before the block is sent.
func (e *Engine) built(in consensus.Built) {
	want := e.proposal
	e.proposal = nil
	if want == nil || want.Slot <= e.promise.Slot {
		return
	}
	b, err := consensus.Open(e.Read, in.Raw, key.Signature{}, in.Body)
	if err != nil {
		return
	}
	due := *want
	due.Content, due.Operations = b.Content, b.Operations
	parent := e.nodes[b.Parent]
	if !due.Equal(&b.Header) || parent == nil {
		return
	}
	if _, err := parent.state.apply(b); err != nil {
		return
	}
	b.Seal = e.Signer.Sign(key.DomainBlock, b.Lineage, b.ID)
	r := parent.state.votes.rank
	e.promise = Promise{Slot: b.Slot, Era: r.era, Prevoted: r.prevoted, Block: b.Encode()}
	e.out.Write(consensus.Record{Kind: consensus.RecordPromise, Data: e.promise.Encode()})
	e.deferUntilSynced(deferred{own: b, sends: []consensus.Send{
		{To: consensus.Everyone, Message: consensus.Announce{Blocks: []*consensus.Block{b}}},
	}})
}
