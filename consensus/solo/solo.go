// Package solo is a consensus engine with a single block producer, the leader. The leader makes a block
// whenever there is work, and the block is final as soon as the leader has synced it. The other nodes
// validate the block and follow.
//
// The engine suits a repository whose owner wants others to replicate it and check every block. It is also
// the simplest engine to read. The leader is the candidate with the most votes, so a vote can move leadership
// to another machine.
//
// The engine tolerates no fault of the leader. Without the leader no block is made, not even to elect a new
// leader, and if it signs two blocks at one height, each node accepts the first that it receives. Use
// consensus/dpos if the chain must survive such faults.
package solo

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Config is the configuration of a node's engine.
type Config struct {
	Genesis      consensus.Genesis
	Leader       key.Public // first leader
	CertifyEvery uint64     // certify each block whose height is a multiple of this, and each change of leader
	Verifier     consensus.Verifier
	Signer       consensus.Signer // nil for a node that only follows
}

const (
	maxHistory = 1024 // blocks kept for other nodes
	maxAhead   = 256  // blocks kept until their parents arrive
	maxVotes   = 8    // newest attestations kept for rebroadcast
)

// Engine is the consensus.Engine of one node.
type Engine struct {
	Config
	head          state
	base          state              // state before the oldest block of the history
	history       []*consensus.Block // newest final blocks, oldest first
	slot          uint64             // current slot
	requestedSlot uint64             // slot of the last Produce
	proposal      *consensus.Header  // header of the last Produce; nil once the driver has answered
	unsynced      *consensus.Block   // sealed block whose write is not synced yet
	unsyncedWrite uint64             // number of the write that stores the unsynced block
	executing     *consensus.Block   // block whose content is being checked
	refused       object.Hash        // child of the head with invalid content
	ahead         map[object.Hash]*consensus.Block
	votes         []*consensus.Attestation // newest signatures of this node, oldest first
	// certified holds the IDs of the blocks whose certificates are complete, oldest first.
	certified []object.Hash
	out       consensus.Outbox
}

// New returns an engine restored from the records of an earlier run. See consensus.Protocol.
func New(cfg Config, records []consensus.Record) (*Engine, error) {
	if cfg.Genesis.SlotMillis == 0 || cfg.CertifyEvery == 0 || cfg.Verifier == nil {
		return nil, errors.New("solo: incomplete configuration")
	}
	e := &Engine{Config: cfg, ahead: map[object.Hash]*consensus.Block{}}
	e.base = state{id: cfg.Genesis.ID, height: cfg.Genesis.Height, leader: cfg.Leader, next: cfg.Leader}
	if len(records) > 0 && records[0].Kind == consensus.RecordState {
		var err error
		if e.base, err = decodeState(&cfg.Genesis, records[0].Data); err != nil {
			return nil, fmt.Errorf("record 0: %w", err)
		}
		records = records[1:]
	}
	e.head = e.base
	for i, r := range records {
		if r.Kind != consensus.RecordBlock {
			return nil, fmt.Errorf("record %d: %w: kind %d", i, object.ErrMalformed, r.Kind)
		}
		b, err := consensus.DecodeBlock(r.Data)
		if err != nil {
			return nil, fmt.Errorf("record %d: %w", i, err)
		}
		isHead := e.extend(b)
		if isHead && cfg.Signer != nil && b.Producer == cfg.Signer.Public() {
			e.attest(b)
		}
	}
	e.out.Take() // discard the events: the driver already knows these blocks
	return e, nil
}

// Status returns the head, which is also the last final block.
func (e *Engine) Status() consensus.Status {
	s := &e.head
	return consensus.Status{Head: s.id, HeadHeight: s.height, HeadSlot: s.slot, Final: s.id, FinalHeight: s.height}
}

// Records returns a record of the engine's state before its most recent blocks, followed by a record of each
// of these blocks. See consensus.Engine.
func (e *Engine) Records() []consensus.Record {
	records := []consensus.Record{{Kind: consensus.RecordState, Data: e.base.encode(&e.Genesis)}}
	for _, b := range e.history {
		records = append(records, recordOf(b))
	}
	if e.unsynced != nil {
		records = append(records, recordOf(e.unsynced))
	}
	return records
}

// State returns the encoded state after the head. See consensus.Engine.
func (e *Engine) State(block object.Hash) ([]byte, bool) {
	if block != e.head.id {
		return nil, false
	}
	return e.head.encode(&e.Genesis), true
}

// Body returns the encoded key of the next leader if the change c elects a different leader, and nil
// otherwise. See consensus.Engine.
func (e *Engine) Body(parent object.Hash, _ []byte, c consensus.Change) []byte {
	to := ElectLeader(c.After, e.head.next)
	if len(c.Seated) > 0 {
		to = c.Seated[0]
	}
	if parent != e.head.id || to == e.head.next {
		return nil
	}
	return encodeBody(to)
}

// Turn implements [consensus.Engine]. It returns the delegates in office for the block h, which must be a
// child of the head. It never reports a missed turn, because in this engine only the leader makes blocks.
func (e *Engine) Turn(h *consensus.Header) (consensus.Turn, bool) {
	return consensus.Turn{Delegates: []key.Public{e.head.leader}, Elected: []key.Public{e.head.next}}, h.Parent == e.head.id
}

// Producers returns a list that repeats the leader's key n times, since only a new block can change the
// leader. See consensus.Engine.
func (e *Engine) Producers(_ uint64, n int) []key.Public {
	return slices.Repeat([]key.Public{e.head.leader}, n)
}

// View returns the leader and, while the leadership is passing to another node, the leader's successor. See
// consensus.Engine.
func (e *Engine) View() consensus.View {
	v := consensus.View{
		Now: e.slot, FinalHeight: e.head.height, Rests: true, Quorum: 1, Seats: []consensus.Seat{{Key: e.head.leader}},
		Promised: e.head.slot,
	}
	if e.head.next != e.head.leader {
		v.Rests, v.Handover, v.Next = false, true, []key.Public{e.head.next}
	}
	return v
}

// Step handles one input. See consensus.Engine.
func (e *Engine) Step(in consensus.Input) []consensus.Output {
	switch in := in.(type) {
	case consensus.Tick:
		e.tick(in.NowMillis)
	case consensus.Delivery:
		e.receive(in.From, in.Message)
	case consensus.SyncResult:
		e.handleSynced(in.Write)
	case consensus.BuildResult:
		e.sealBuilt(in)
	case consensus.ExecuteResult:
		e.handleExecuted(in)
	}
	e.executeNext()
	return e.out.Take()
}

func recordOf(b *consensus.Block) consensus.Record {
	return consensus.Record{Kind: consensus.RecordBlock, Data: b.Encode()}
}

// tick sends the status of this node once a slot, and asks for a block if this node's delegate leads.
func (e *Engine) tick(nowMillis uint64) {
	before := e.slot
	e.slot = e.Genesis.SlotAt(nowMillis)
	e.requestedSlot = min(e.requestedSlot, e.slot) // the clock may have been set back
	if e.slot != before {
		s := consensus.PeerStatus{Head: e.head.id, Final: e.head.height}
		if n := uint64(len(e.votes)); n > 0 {
			s.Vote = e.votes[e.slot%n]
		}
		e.out.Send(consensus.Everyone, s)
	}
	if before == 0 {
		for _, a := range e.votes { // first tick: certify the attestations that New has recreated
			e.collectAttestation(*a)
		}
	}
	if e.Signer == nil || e.Signer.Public() != e.head.leader || e.slot <= e.head.slot || e.slot <= e.requestedSlot || e.unsynced != nil {
		return
	}
	e.requestedSlot = e.slot
	h := e.head.template(&e.Genesis, e.slot)
	e.proposal = &h
	e.out.Emit(consensus.Produce{Header: h, Rests: e.head.leader == e.head.next}) // only a handover needs an idle block
}

// sealBuilt seals the block that was built in answer to a [consensus.Produce] request. The block is sent to
// peers once it is synced to disk.
func (e *Engine) sealBuilt(in consensus.BuildResult) {
	due := e.proposal
	e.proposal = nil
	b, err := consensus.NewBlock(in.Raw, key.Signature{}, in.Body)
	if due == nil || err != nil || b.Slot != due.Slot {
		return
	}
	if _, err := e.head.apply(&e.Genesis, b); err != nil {
		return
	}
	b.Seal = e.Signer.Sign(key.DomainBlock, b.Lineage, b.ID)
	e.out.Write(recordOf(b))
	e.unsynced, e.unsyncedWrite = b, e.out.Written()
}

func (e *Engine) handleSynced(write uint64) {
	if e.unsynced == nil || write < e.unsyncedWrite {
		return
	}
	b := e.unsynced
	e.unsynced = nil
	if !e.extend(b) {
		return
	}
	e.out.Send(consensus.Everyone, consensus.Announce{Blocks: []*consensus.Block{b}})
	if a := e.attest(b); a != nil {
		e.out.Send(consensus.Everyone, *a)
		e.collectAttestation(*a)
	}
}

func (e *Engine) handleExecuted(in consensus.ExecuteResult) {
	b := e.executing
	if b == nil || b.ID != in.ID {
		return
	}
	e.executing = nil
	if !in.Valid {
		e.refused = b.ID
		return
	}
	e.out.Write(recordOf(b))
	e.extend(b)
}

// executeNext asks the code that drives the engine to check a received block whose parent is the head, if
// there is such a block.
func (e *Engine) executeNext() {
	b := e.ahead[e.head.id]
	if b == nil || e.executing != nil || e.unsynced != nil {
		return
	}
	delete(e.ahead, e.head.id)
	if _, err := e.head.apply(&e.Genesis, b); err == nil && b.ID != e.refused {
		e.executing = b
		e.out.Emit(consensus.Execute{Block: b})
	}
}

// extend makes b the new head if it is a valid child of the head, and reports whether it did. A refused block
// must not be attested: the leader's signature alone is a certificate that the block is final.
func (e *Engine) extend(b *consensus.Block) bool {
	next, err := e.head.apply(&e.Genesis, b)
	if err != nil || !e.isSealed(b) {
		return false
	}
	e.head = next
	e.history = append(e.history, b)
	if len(e.history) > maxHistory {
		e.base, _ = e.base.apply(&e.Genesis, e.history[0]) // cannot fail: the block has been applied before
		e.history = e.history[1:]
	}
	maps.DeleteFunc(e.ahead, func(_ object.Hash, waiting *consensus.Block) bool { return waiting.Height <= b.Height })
	e.out.Emit(consensus.HeadEvent{ID: b.ID, Height: b.Height})
	e.out.Emit(consensus.FinalityEvent{ID: b.ID, Height: b.Height})
	return true
}

func (e *Engine) isSealed(b *consensus.Block) bool {
	return e.Verifier.Verify(b.Producer, key.DomainBlock, b.Lineage, b.ID, b.Seal) == nil
}
