package instant

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/repo/key"
	"aergo/repo/object"
)

// With rotating leaders the chain has the elections, the convictions and the schedule of dpos, in a
// [dpos.Rotation]. None of this bears on the votes for a block.

// applyRotating implements Apply for a chain with rotating leaders.
func (s state) applyRotating(b *consensus.Block) (state, error) {
	round, in := decodeExtra(b.Extra)
	tip, err := s.AfterHeader(b, encodeExtra(round, in))
	if err != nil {
		return state{}, err
	}

	after := state{Tip: tip, protocol: s.protocol, producer: b.Producer}
	ledger, err := s.rotation.Ledger.ApplyBody(b.EngineBody(), s.protocol.VerifyEvidence)
	if err == nil {
		after.rotation, err = s.rotation.After(round, b.Producer, in, ledger, tip.Delegates)
	}
	if err != nil {
		return state{}, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}

	if ledger == s.rotation.Ledger {
		return after, nil
	}
	if elected := after.rotation.Elected(s.protocol.seats); len(elected) > 0 {
		after.Next = elected
	}
	return after, nil
}

// Body returns the engine's part of a block's body. See consensus.Engine.
func (e *engine) Body(parent object.Hash, body []byte, c consensus.Change) []byte {
	if e.Head.rotation == nil || parent != e.Head.ID {
		return e.Node.Body(parent, body, c)
	}
	return e.Head.rotation.Ledger.Body(body, c, e.Head.protocol.VerifyEvidence)
}

// convictions returns the operations for this node's evidence that no final block has used yet.
func (e *engine) convictions() []dpos.Operation {
	if e.Head.rotation == nil {
		return nil
	}
	return e.Head.rotation.Ledger.Convictions(e.evidence)
}

// ban is a time in which no leader yields to a delegate, because it has wasted a turn that was yielded to it.
// Such a delegate, perhaps one with a wrong clock, would otherwise cost a timeout at every height, get the
// leaders excluded, and keep them from returning. Each node keeps the bans by what it has seen.
type ban struct {
	slots  uint64 // doubles with each wasted turn, up to maxBanSlots
	until  uint64 // by the engine's clock
	height uint64 // from which on the delegate tries to end its exclusion, so that an idle chain comes to rest
}

const maxBanSlots = 64

func (e *engine) isBanned(k key.Public) bool { return e.Clock < e.bans[k].until }

// isReturning reports whether this node's delegate is excluded, and asks for a turn to end that.
func (e *engine) isReturning() bool {
	return e.Head.rotation != nil && e.Head.rotation.IsExcluded(e.Self) && !e.isBanned(e.Self) && e.Height() >= e.bans[e.Self].height
}

// noteFinal updates what this node remembers of the turns, just before b becomes its head.
func (e *engine) noteFinal(b *consensus.Block) {
	if k := e.proposerOf(0); e.Head.rotation != nil && roundOf(b) > 0 && k != e.Head.leader(0) {
		slots := min(max(2*e.bans[k].slots, 1), maxBanSlots)
		e.bans[k] = ban{slots: slots, until: e.Clock + slots*e.Genesis.SlotMillis, height: b.Height + slots}
	}
	delete(e.bans, b.Producer)
	if _, in := decodeExtra(b.Extra); b.Producer == e.Self && !in.IsZero() {
		e.revealsAt = b.Slot + uint64(e.Head.protocol.seats) + 1
	}
}

// nextInValue returns the value of its hash chain that this node reveals in its next block, or zero. It
// reveals no more often than a delegate of dpos does, or a busy network would use the chain up in hours.
func (e *engine) nextInValue() object.Hash {
	if e.chains == nil || e.Head.Slot < e.revealsAt {
		return object.Hash{}
	}
	last, isDue := e.Head.rotation.LastRevealed(e.Self)
	if !isDue {
		return object.Hash{}
	}
	return e.Head.rotation.Ledger.NextInValue(e.Self, e.chains, last, &e.Outbox)
}

// encodeExtra returns the Extra of a header: the round, and then the in-value unless that is zero.
func encodeExtra(round uint64, in object.Hash) []byte {
	b := object.AppendUint(nil, round)
	if in.IsZero() {
		return b
	}
	return object.AppendHash(b, in)
}

// decodeExtra is the inverse of encodeExtra. It returns zeros for what is missing or malformed.
func decodeExtra(extra []byte) (round uint64, in object.Hash) {
	r := object.NewReader(extra)
	round = r.Uint()
	if len(extra) > len(in) {
		in = r.Hash()
	}
	return round, in
}
