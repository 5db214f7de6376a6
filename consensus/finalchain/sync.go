package finalchain

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// syncState records the announcements and requests that this node has sent to its peers.
type syncState struct {
	slots        uint64                  // since the start, counting the current one
	statusSentAt uint64                  // slot of the last status broadcast; 0 before the first
	statusHeight uint64                  // height in it
	asked        map[consensus.Peer]bool // for blocks, in this slot and at this height
	ahead        consensus.Peer          // last one that has claimed or shown a higher final block
	aheadAt      uint64                  // height of that block
}

// BroadcastStatus sends this node's head to all peers once per slot, or once per round of slots while the
// chain is idle. An engine calls it at every tick.
func (n *Node[S]) BroadcastStatus(rests bool) {
	p, standing := &n.peers, n.peerStatus()
	slot := n.Clock/n.Genesis.SlotMillis + 1
	if slot == p.slots {
		return
	}
	p.slots = slot
	clear(p.asked)

	hasMoved := p.statusSentAt > 0 && p.statusHeight != standing.Final
	if p.statusSentAt > 0 && !hasMoved && rests && slot < p.statusSentAt+n.Genesis.RoundSlots {
		return
	}
	if !hasMoved || rests { // otherwise the attestations are under way
		n.completeCertificates()
	}
	p.statusSentAt, p.statusHeight = slot, standing.Final
	n.Send(consensus.Everyone, standing)
}

func (n *Node[S]) peerStatus() consensus.PeerStatus {
	head := n.Head.tip()
	return consensus.PeerStatus{Head: head.ID, Final: head.Height}
}

// ReceiveStatus handles a peer's status. It requests blocks from a peer that is ahead, and answers a peer
// that is behind with this node's status.
func (n *Node[S]) ReceiveStatus(from consensus.Peer, s consensus.PeerStatus) {
	switch own := n.peerStatus(); {
	case s.Final > own.Final:
		n.CatchUp(from, s.Final)
	case s.Final < own.Final:
		n.Send(from, own)
	}
}

// MarkPeerAhead notes that a peer has the final block at a height above the head, for ContinueCatchUp.
func (n *Node[S]) MarkPeerAhead(from consensus.Peer, height uint64) {
	n.peers.ahead, n.peers.aheadAt = from, height
}

// IsCatchingUp reports whether a peer has been asked for blocks in this slot and at this height.
func (n *Node[S]) IsCatchingUp() bool { return len(n.peers.asked) > 0 }

// CatchUp is MarkPeerAhead that also asks the peer for the blocks above the head, unless the next one is
// here.
func (n *Node[S]) CatchUp(from consensus.Peer, height uint64) {
	n.MarkPeerAhead(from, height)
	if n.peers.asked[from] || n.Decided[n.Height()] != nil {
		return
	}
	n.peers.asked[from] = true
	n.Send(from, consensus.Want{Have: []object.Hash{n.Head.tip().ID}})
}

// ContinueCatchUp asks for more blocks after the head has moved, if a peer has a final one above a height.
func (n *Node[S]) ContinueCatchUp(above uint64) {
	p := &n.peers
	clear(p.asked)
	if p.aheadAt > above {
		n.CatchUp(p.ahead, p.aheadAt)
	}
}

// Serve answers a Want: with the final blocks after the one that the peer has, or else with the attestations
// of the one that it names.
func (n *Node[S]) Serve(to consensus.Peer, w consensus.Want) {
	if len(w.Have) > 0 {
		n.serveBlocks(to, w.Have[0])
		return
	}

	at := slices.IndexFunc(n.History, func(d *Decision) bool { return d.Block.ID == w.ID })
	if at < 0 {
		return
	}
	d := n.History[at]
	n.addOwn(d)
	for _, s := range d.Attested {
		n.Send(to, d.Attestation(s))
	}
}

// serveBlocks sends the final blocks after one in an unsigned note. Its data has an element for each block:
// the proof, or else the attestations.
func (n *Node[S]) serveBlocks(to consensus.Peer, after object.Hash) {
	at := slices.IndexFunc(n.History, func(d *Decision) bool { return d.Block.Parent == after })
	if at < 0 {
		return
	}

	run := n.History[at:min(at+consensus.MaxRun, len(n.History))]
	note := consensus.Note{Data: object.AppendArray(nil, len(run))}
	for _, d := range run {
		note.Blocks = append(note.Blocks, d.Block)
		if len(d.Proof) > 0 {
			note.Data = append(note.Data, d.Proof...)
		} else {
			note.Data = consensus.AppendSigned(note.Data, d.Attested)
		}
	}
	n.Send(to, note)
}
