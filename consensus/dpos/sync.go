package dpos

import (
	"slices"

	"aergo/consensus"
	"aergo/internal/lists"
	"aergo/repo/object"
)

// Limits on the data stored for peers and received from peers.
const (
	maxArchive  = 1024 // final blocks stored for peers
	maxOrphans  = 256
	maxEarly    = 128
	maxPeers    = 1024
	earlyRounds = 2 // blocks more than this many rounds ahead are dropped
)

// receive handles a message from another node.
func (e *Engine) receive(from consensus.Peer, m consensus.Message) {
	switch m := m.(type) {
	case consensus.Announce:
		for _, b := range m.Blocks[:min(len(m.Blocks), consensus.MaxRun)] {
			e.receiveBlock(from, b)
		}
		e.requestMore(from, m.Blocks)
	case consensus.Want:
		e.serveBlocks(from, m)
	case consensus.PeerStatus:
		if m.Vote != nil {
			e.collectAttestation(*m.Vote)
		}
		if !e.knows(m.Head) {
			e.requestBlock(from, m.Head)
		} else if from != consensus.Everyone && e.isAhead(m.Head) {
			e.out.Send(from, e.peerStatus())
		}
	case consensus.Attestation:
		e.collectAttestation(m)
	case consensus.Accuse:
		e.addEvidence(m.Evidence, false)
	}
}

// receiveBlock adds a block to the tree, or buffers it until its slot begins or its parent arrives.
func (e *Engine) receiveBlock(from consensus.Peer, b *consensus.Block) {
	g := e.Genesis
	if b == nil || b.Slot == 0 || b.Lineage != g.Lineage || b.Branch != g.Branch || b.Height <= e.root.state.height || e.knows(b.ID) {
		return
	}
	if b.Slot > g.SlotAt(e.nowMillis+g.Params.ToleranceMillis) {
		if b.Slot <= e.slot+earlyRounds*uint64(g.Params.Seats+1) && len(e.early) < maxEarly {
			e.early = append(e.early, b)
		}
		return
	}
	if e.nodes[b.Parent] != nil {
		e.addWithDescendants(b)
		return
	}
	if e.orphans.add(b) && from != consensus.Everyone {
		e.requestBlock(from, b.Parent)
	}
}

func (e *Engine) knows(id object.Hash) bool {
	return e.nodes[id] != nil || e.archive.blocks[id] != nil || id == e.Genesis.ID
}

// requestBlock asks a peer for a block or, if that block is an orphan, for its first missing ancestor.
func (e *Engine) requestBlock(from consensus.Peer, id object.Hash) {
	if at := e.orphans.firstMissing(id); !e.knows(at) {
		if len(e.wanted) >= maxPeers {
			clear(e.wanted)
		}
		e.wanted[from] = at
		e.out.Send(from, consensus.Want{ID: at, Have: e.locator()})
	}
}

// requestMore asks for the next blocks after a peer has sent a full Announce. The locator starts with the
// last block received, because the peer may be on a fork that this node's chain does not include.
func (e *Engine) requestMore(from consensus.Peer, got []*consensus.Block) {
	if len(got) < consensus.MaxRun || got[consensus.MaxRun-1] == nil {
		return
	}
	last, wanted := got[consensus.MaxRun-1].ID, e.wanted[from]
	if e.knows(last) && !e.knows(wanted) {
		have := append([]object.Hash{last}, e.locator()...)
		e.out.Send(from, consensus.Want{ID: wanted, Have: have[:min(len(have), consensus.MaxRun)]})
	}
}

// locator returns block IDs from the head down to the last final block, at exponentially growing distances. A
// peer uses them to find the point where its chain diverges.
func (e *Engine) locator() []object.Hash {
	var ids []object.Hash
	for at, step, skip := e.head, 1, 1; at != e.root; at = at.parent {
		skip--
		if skip == 0 && len(ids) < consensus.MaxRun-1 {
			ids = append(ids, at.state.id)
			step *= 2
			skip = step
		}
	}
	return append(ids, e.root.state.id)
}

// serveBlocks sends the blocks that a peer lacks, lowest first.
func (e *Engine) serveBlocks(to consensus.Peer, w consensus.Want) {
	has := lists.SetOf(w.Have[:min(len(w.Have), consensus.MaxRun)])
	var blocks []*consensus.Block
	for id := w.ID; !has[id]; {
		b := e.archive.blocks[id]
		if n := e.nodes[id]; n != nil {
			b = n.block
		}
		if b == nil {
			break
		}
		blocks = append(blocks, b)
		id = b.Parent
	}
	if len(blocks) == 0 {
		return
	}
	slices.Reverse(blocks)
	e.out.Send(to, consensus.Announce{Blocks: blocks[:min(len(blocks), consensus.MaxRun)]})
}

// broadcastStatus sends this node's head and final height to everyone.
func (e *Engine) broadcastStatus() {
	e.out.Send(consensus.Everyone, e.peerStatus())
}

func (e *Engine) peerStatus() consensus.PeerStatus {
	turn := e.slot
	if e.head.state.isIdle() {
		turn, _ = e.Genesis.Params.RoundOf(max(e.slot, 1))
	}
	return consensus.PeerStatus{Head: e.head.state.id, Final: e.root.state.height, Vote: e.certifier.attestationToRepeat(turn)}
}

// isStatusDue reports whether to call broadcastStatus: once per slot, or once per round while the chain is
// idle. before is the slot of the previous tick.
func (e *Engine) isStatusDue(before uint64) bool {
	if e.slot == 0 || e.slot == before {
		return false
	}
	if before == 0 || !e.head.state.isIdle() {
		return true
	}
	last, _ := e.Genesis.Params.RoundOf(before)
	now, _ := e.Genesis.Params.RoundOf(e.slot)
	return now != last
}

// isAhead reports whether this node's chain is idle and ahead of a peer's head, which must be a known block.
// The node then replies with its own status, so that the peer need not wait for the next round. Of two nodes
// at most one is ahead, so replies cannot loop.
func (e *Engine) isAhead(head object.Hash) bool {
	if !e.head.state.isIdle() {
		return false
	}
	n := e.nodes[head]
	if n == nil {
		return true
	}
	c := e.head.rank.compare(n.rank)
	return c > 0 || c == 0 && e.head.state.height > n.state.height
}

// archive holds the newest final blocks, to serve them to peers.
type archive struct {
	blocks map[object.Hash]*consensus.Block
	order  []object.Hash // oldest first
}

func newArchive() archive { return archive{blocks: map[object.Hash]*consensus.Block{}} }

func (a *archive) add(b *consensus.Block) {
	a.blocks[b.ID] = b
	a.order = append(a.order, b.ID)
	if len(a.order) > maxArchive {
		delete(a.blocks, a.order[0])
		a.order = a.order[1:]
	}
}

// orphanPool holds blocks whose parents are missing. When it is full, the oldest block is dropped.
type orphanPool struct {
	blocks map[object.Hash]*consensus.Block
	queue  []object.Hash
}

func newOrphans() orphanPool { return orphanPool{blocks: map[object.Hash]*consensus.Block{}} }

// add stores a block, and reports whether it is new.
func (o *orphanPool) add(b *consensus.Block) bool {
	if o.blocks[b.ID] != nil {
		return false
	}
	o.blocks[b.ID] = b
	o.queue = append(o.queue, b.ID)
	if len(o.queue) > maxOrphans {
		delete(o.blocks, o.queue[0])
		o.queue = o.queue[1:]
	}
	return true
}

// take removes and returns the blocks in the pool that have the given parent, in order of arrival.
func (o *orphanPool) take(parent object.Hash) []*consensus.Block {
	var children []*consensus.Block
	o.queue = slices.DeleteFunc(o.queue, func(id object.Hash) bool {
		b := o.blocks[id]
		if b.Parent != parent {
			return false
		}
		children = append(children, b)
		delete(o.blocks, id)
		return true
	})
	return children
}

// firstMissing returns the ID of the first block that is not in the pool, starting at id and following
// parents.
func (o *orphanPool) firstMissing(id object.Hash) object.Hash {
	for range maxOrphans {
		b := o.blocks[id]
		if b == nil {
			break
		}
		id = b.Parent
	}
	return id
}
