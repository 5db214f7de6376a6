package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxAhead is the number of heights above the head whose final blocks are kept until their turn has come.
const maxAhead = 2 * consensus.MaxRun

// peers is what this node has told other nodes, and asked of them.
type peers struct {
	beats   uint64                  // slots since the start, counting the current one
	toldAt  uint64                  // beat of the last standing; 0 before the first
	told    uint64                  // height in it
	asked   map[consensus.Peer]bool // for blocks, in this slot and at this height
	ahead   consensus.Peer          // last one that has claimed or shown a higher final block
	aheadAt uint64                  // height of that block
}

// beat tells the others once a slot where this node stands; once a round of slots while the chain rests.
func (e *engine) beat() {
	p := &e.peers
	beat := e.clock/e.genesis.SlotMillis + 1
	if beat == p.beats {
		return
	}
	p.beats = beat
	clear(p.asked)

	if p.toldAt > 0 && p.told == e.head.height && e.rests() && beat < p.toldAt+e.genesis.RoundSlots {
		return
	}
	if p.toldAt == 0 || p.told == e.head.height || e.rests() { // otherwise the attestations are under way
		e.completeCertificates()
	}
	p.toldAt, p.told = beat, e.head.height
	e.send(consensus.Everyone, e.standing())
}

func (e *engine) standing() consensus.Standing {
	return consensus.Standing{Head: e.head.id, Final: e.head.height}
}

func (e *engine) receiveStanding(from consensus.Peer, s consensus.Standing) {
	switch {
	case s.Final > e.head.height:
		e.catchUp(from, s.Final)
	case s.Final < e.head.height:
		e.send(from, e.standing())
	}
}

// catchUp asks a peer that claims a higher final block for the blocks above the head.
func (e *engine) catchUp(from consensus.Peer, height uint64) {
	p := &e.peers
	p.ahead, p.aheadAt = from, height
	if p.asked[from] || e.decided[e.height()] != nil {
		return
	}
	p.asked[from] = true
	e.send(from, consensus.Want{Have: []object.Hash{e.head.id}})
}

// goOnCatchingUp asks for more blocks when those that have come are used up. If only the next one is missing, its
// votes are probably under way.
func (e *engine) goOnCatchingUp() {
	p := &e.peers
	clear(p.asked)
	if p.aheadAt > e.height() {
		e.catchUp(p.ahead, p.aheadAt)
	}
}

// serve answers a Want: with the final blocks after the one that the peer has, or else with the attestations of the
// one that it names.
func (e *engine) serve(to consensus.Peer, w consensus.Want) {
	id := w.ID
	if len(w.Have) > 0 {
		id = w.Have[0]
	}
	at := slices.IndexFunc(e.history, func(d *decision) bool { return d.block.ID == id })

	switch {
	case len(w.Have) == 0 && at >= 0:
		e.serveAttestations(to, e.history[at])
	case len(w.Have) > 0 && (at >= 0 || id == e.base.id) && id != e.head.id:
		var proofs []*proof
		for _, d := range e.history[at+1 : min(at+1+consensus.MaxRun, len(e.history))] {
			proofs = append(proofs, d.proof)
		}
		e.send(to, noteOf(proofs...))
	}
}

// receiveProofs verifies and keeps quorums that another node has seen. It stops at the first one that does not
// hold, or whose delegates are not known here yet.
func (e *engine) receiveProofs(from consensus.Peer, proofs []*proof) {
	for _, p := range proofs {
		height := p.block.Height
		switch {
		case p.kind == prevote && height == e.height() && (e.polka == nil || p.round > e.polka.round):
			if !e.isProven(p, e.head.delegates) {
				return
			}
			e.keepPolka(p)
		case p.kind == precommit && height >= e.height() && height <= e.head.height+maxAhead && e.decided[height] == nil:
			if !e.isProven(p, e.delegatesAt(height)) {
				e.peers.ahead, e.peers.aheadAt = from, height+1
				return
			}
			e.decided[height] = p
		}
	}
}

func (e *engine) isProven(p *proof, delegates []key.Public) bool {
	return len(delegates) > 0 && p.holds(e.genesis, delegates, e.verifier) && e.isSealed(p.block)
}

// delegatesAt returns the delegates of a height above the head, as far as final blocks tell them, and else nil.
func (e *engine) delegatesAt(height uint64) []key.Public {
	switch before := e.decided[height-1]; {
	case height == e.height():
		return e.head.delegates
	case before != nil && before.block.NextDelegates == consensus.HashKeys(e.head.next):
		return e.head.next
	}
	return nil
}
