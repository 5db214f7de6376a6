package finalchain

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// syncState records the announcements and requests that this node has sent to its peers.
type syncState struct {
	slots        uint64                  // slots since the start, including the current slot
	statusSentAt uint64                  // slot of the last status broadcast; 0 before the first
	statusHeight uint64                  // final height in the last status broadcast
	asked        map[consensus.Peer]bool // peers asked for blocks in this slot and at this height
	ahead        consensus.Peer          // last peer that claimed or showed a higher final block
	aheadAt      uint64                  // height of that peer's final block
}

// BroadcastStatus sends this node's head to all peers once per slot, or once per round of slots while the
// chain is idle. An engine calls it at every tick.
func (n *Node[S]) BroadcastStatus(idle bool) {
	p, status := &n.peers, n.peerStatus()
	slot := n.Clock/n.Genesis.SlotMillis + 1
	if slot == p.slots {
		return
	}
	p.slots = slot
	clear(p.asked)

	hasMoved := p.statusSentAt > 0 && p.statusHeight != status.Final
	if p.statusSentAt > 0 && !hasMoved && idle && slot < p.statusSentAt+n.Genesis.RoundSlots {
		return
	}
	if !hasMoved || idle { // on a busy chain the attestations are still in flight
		n.completeCertificates()
	}
	p.statusSentAt, p.statusHeight = slot, status.Final
	n.Send(consensus.Everyone, status)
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

// MarkPeerAhead records that a peer has a final block at a height above the head, so that ContinueCatchUp can
// ask it for blocks.
func (n *Node[S]) MarkPeerAhead(from consensus.Peer, height uint64) {
	n.peers.ahead, n.peers.aheadAt = from, height
}

// IsCatchingUp reports whether a peer has been asked for blocks in this slot and at this height.
func (n *Node[S]) IsCatchingUp() bool { return len(n.peers.asked) > 0 }

// CatchUp calls MarkPeerAhead and asks the peer for the blocks above the head. It does not ask if it has just
// done so, or if the next final block has already arrived.
func (n *Node[S]) CatchUp(from consensus.Peer, height uint64) {
	n.MarkPeerAhead(from, height)
	if n.peers.asked[from] || n.Decided[n.Height()] != nil {
		return
	}
	n.peers.asked[from] = true
	n.Send(from, consensus.Want{Have: []object.Hash{n.Head.tip().ID}})
}

// ContinueCatchUp asks for more blocks after the head has moved, if a peer is known to have a final block
// whose height exceeds the argument above.
func (n *Node[S]) ContinueCatchUp(above uint64) {
	p := &n.peers
	clear(p.asked)
	if p.aheadAt > above {
		n.CatchUp(p.ahead, p.aheadAt)
	}
}

// Serve answers a Want. If w.Have is set, it sends the final blocks after w.Have[0]; otherwise it sends the
// attestations of the block w.ID.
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
	n.addOwnAttestation(d)
	for _, s := range d.Attested {
		n.Send(to, d.Attestation(s))
	}
}

// serveBlocks sends a peer the final blocks that follow the block with the ID after, in an unsigned
// [consensus.Note]. The note's data has one element per block: the proof that the block is final or, if there
// is no proof, the delegates' signatures on the block.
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
