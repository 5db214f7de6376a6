package raft

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// peers is what this node knows of other nodes, has told them, and has asked of them.
type peers struct {
	routes map[key.Public]consensus.Peer // where a delegate's last letter came from; without one, letters go to everyone

	slots   uint64                  // since the start, counting the current one
	toldAt  uint64                  // slot of the last standing; 0 before the first
	told    uint64                  // height in it
	asked   map[consensus.Peer]bool // for blocks, in this slot and at this height
	leading consensus.Peer          // last one that has claimed a higher final block
	leadsTo uint64                  // height of that block
}

// tellStanding tells the others once a slot where this node stands; once a round of slots while the chain rests.
func (e *engine) tellStanding() {
	p := &e.peers
	slot := e.clock/e.genesis.SlotMillis + 1
	if slot == p.slots {
		return
	}
	p.slots = slot
	clear(p.asked)

	hasMoved := p.toldAt > 0 && p.told != e.head.height
	if p.toldAt > 0 && !hasMoved && e.rests() && slot < p.toldAt+e.genesis.RoundSlots {
		return
	}
	if !hasMoved || e.rests() { // otherwise the attestations are under way
		e.completeCertificates()
	}
	p.toldAt, p.told = slot, e.head.height
	e.send(consensus.Everyone, e.standing())
}

func (e *engine) standing() consensus.Standing {
	return consensus.Standing{Head: e.head.id, Final: e.head.height}
}

func (e *engine) receiveStanding(from consensus.Peer, s consensus.Standing) {
	switch {
	case s.Final > e.head.height:
		e.peers.leading, e.peers.leadsTo = from, s.Final
		e.askForBlocks(from)
	case s.Final < e.head.height:
		e.send(from, e.standing())
	}
}

// hearOf notes that a peer has a final block above the head, and asks for it unless another peer has been asked.
func (e *engine) hearOf(from consensus.Peer, height uint64) {
	p := &e.peers
	p.leading, p.leadsTo = from, height
	if len(p.asked) == 0 {
		e.askForBlocks(from)
	}
}

// askForBlocks asks a peer for the blocks above the head, unless the next one is here.
func (e *engine) askForBlocks(from consensus.Peer) {
	if e.peers.asked[from] || e.nextFinal() != nil {
		return
	}
	e.peers.asked[from] = true
	e.send(from, consensus.Want{Have: []object.Hash{e.head.id}})
}

// goOnCatchingUp asks for more blocks when those that have come are used up.
func (e *engine) goOnCatchingUp() {
	p := &e.peers
	clear(p.asked)
	if p.leadsTo > e.head.height {
		e.askForBlocks(p.leading)
	}
}

// serve answers a Want: with the final blocks after the one that the peer has, or else with the attestations of the
// one that it names.
func (e *engine) serve(to consensus.Peer, w consensus.Want) {
	if len(w.Have) == 0 {
		if at := e.find(func(b *consensus.Block) bool { return b.ID == w.ID }); at >= 0 {
			for _, s := range e.history[at].attested {
				e.send(to, e.history[at].attestation(s))
			}
		}
		return
	}

	at := e.find(func(b *consensus.Block) bool { return b.Parent == w.Have[0] })
	if at < 0 {
		return
	}
	run := e.history[at:min(at+consensus.MaxRun, len(e.history))]
	n := consensus.Note{Data: object.AppendArray(nil, len(run))}
	for _, d := range run {
		n.Data, n.Blocks = appendSigned(n.Data, d.attested), append(n.Blocks, d.block)
	}
	e.send(to, n)
}

// find returns the place of a block in the history, or -1.
func (c *chain) find(is func(*consensus.Block) bool) int {
	return slices.IndexFunc(c.history, func(d *decision) bool { return is(d.block) })
}

// receiveRun keeps the final blocks in the answer to a Want. It stops at the first one that does not follow from
// the head, or that none of its delegates has attested.
func (e *engine) receiveRun(n consensus.Note) {
	r := object.NewReader(n.Data)
	r.ArrayOf(min(len(n.Blocks), consensus.MaxRun))

	at := e.head
	for _, b := range n.Blocks {
		signed, d := readSigned(r), &decision{block: copyOf(b), delegates: at.delegates}
		if r.Err() != nil || d.block == nil {
			return
		}
		if d.block.Height <= e.head.height {
			continue
		}

		after, err := at.apply(e.genesis, d.block)
		if err != nil || !e.isSealed(d.block) {
			return
		}
		for _, s := range signed {
			if a := d.attestation(s); at.delegates.has(s.Key) && e.isSigned(a) {
				d.add(a)
			}
		}
		if len(d.attested) == 0 {
			return
		}

		e.decide(d)
		at = after
	}
}
