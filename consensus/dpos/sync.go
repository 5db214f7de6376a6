package dpos

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// Bounds of blocks kept for others, and of data received from others.
const (
	maxArchive  = 1024 // final blocks kept for others
	maxOrphans  = 256
	maxEarly    = 128
	maxPeers    = 1024
	earlyRounds = 2 // blocks of later rounds than these are dropped
)

// receive handles a message from another node.
func (e *Engine) receive(from consensus.Peer, m consensus.Message) {
	switch m := m.(type) {
	case consensus.Announce:
		for _, b := range m.Blocks[:min(len(m.Blocks), consensus.MaxRun)] {
			e.receiveBlock(from, b)
		}
		e.requestRest(from, m.Blocks)
	case consensus.Want:
		e.serve(from, m)
	case consensus.Standing:
		if m.Vote != nil {
			e.collect(*m.Vote)
		}
		if !e.knows(m.Head) {
			e.request(from, m.Head)
		} else if from != consensus.Everyone && e.isAhead(m.Head) {
			e.out.Send(from, e.standing())
		}
	case consensus.Attestation:
		e.collect(m)
	case consensus.Accuse:
		e.addEvidence(m.Evidence, false)
	}
}

// receiveBlock adds a block to the tree, or keeps it until its slot begins or its parent arrives.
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
		e.grow(b)
		return
	}
	if e.orphans.add(b) && from != consensus.Everyone {
		e.request(from, b.Parent)
	}
}

func (e *Engine) knows(id object.Hash) bool {
	return e.nodes[id] != nil || e.archive.blocks[id] != nil || id == e.Genesis.ID
}

// request asks a peer for a block or, if descendants of it are waiting, for its first missing ancestor.
func (e *Engine) request(from consensus.Peer, id object.Hash) {
	if at := e.orphans.bottom(id); !e.knows(at) {
		if len(e.wanted) >= maxPeers {
			clear(e.wanted)
		}
		e.wanted[from] = at
		e.out.Send(from, consensus.Want{ID: at, Have: e.locator()})
	}
}

// requestRest asks for more blocks if a peer has sent a full message. The locator then begins with
// the last block received: the peer may be on a fork of which this node's chain has no block.
func (e *Engine) requestRest(from consensus.Peer, got []*consensus.Block) {
	if len(got) < consensus.MaxRun || got[consensus.MaxRun-1] == nil {
		return
	}
	last, wanted := got[consensus.MaxRun-1].ID, e.wanted[from]
	if e.knows(last) && !e.knows(wanted) {
		have := append([]object.Hash{last}, e.locator()...)
		e.out.Send(from, consensus.Want{ID: wanted, Have: have[:min(len(have), consensus.MaxRun)]})
	}
}

// locator returns ids of this node's chain from the head down to the last final block, with exponentially
// growing distances.
func (e *Engine) locator() []object.Hash {
	var ids []object.Hash
	for at, step, skip := e.head, 1, 1; at != e.root; at = at.parent {
		if skip--; skip == 0 && len(ids) < consensus.MaxRun-1 {
			ids = append(ids, at.state.id)
			step *= 2
			skip = step
		}
	}
	return append(ids, e.root.state.id)
}

// serve sends the blocks that a peer lacks, lowest first.
func (e *Engine) serve(to consensus.Peer, w consensus.Want) {
	has := map[object.Hash]bool{}
	for _, id := range w.Have[:min(len(w.Have), consensus.MaxRun)] {
		has[id] = true
	}
	var line []*consensus.Block
	for id := w.ID; !has[id]; {
		b := e.archive.blocks[id]
		if n := e.nodes[id]; n != nil {
			b = n.block
		}
		if b == nil {
			break
		}
		line = append(line, b)
		id = b.Parent
	}
	if len(line) == 0 {
		return
	}
	slices.Reverse(line)
	e.out.Send(to, consensus.Announce{Blocks: line[:min(len(line), consensus.MaxRun)]})
}

// announceStanding sends this node's head and final height to everyone.
func (e *Engine) announceStanding() {
	e.out.Send(consensus.Everyone, e.standing())
}

func (e *Engine) standing() consensus.Standing {
	turn := e.slot
	if e.head.state.rests() {
		turn, _ = e.Genesis.Params.RoundOf(max(e.slot, 1))
	}
	return consensus.Standing{Head: e.head.state.id, Final: e.root.state.height, Vote: e.certifier.reminder(turn)}
}

// announcesNow reports whether announceStanding is due: once a slot, or once a round while the chain rests.
// before is the slot of the last tick.
func (e *Engine) announcesNow(before uint64) bool {
	if e.slot == 0 || e.slot == before {
		return false
	}
	if before == 0 || !e.head.state.rests() {
		return true
	}
	last, _ := e.Genesis.Params.RoundOf(before)
	now, _ := e.Genesis.Params.RoundOf(e.slot)
	return now != last
}

// isAhead reports whether this node's chain rests and is ahead of a peer's head that this node knows. The
// node then answers the peer, which would otherwise wait for the next round. Of two nodes at most one is
// ahead of the other, so that they do not answer each other forever.
func (e *Engine) isAhead(head object.Hash) bool {
	if !e.head.state.rests() {
		return false
	}
	n := e.nodes[head]
	if n == nil {
		return true
	}
	c := e.head.rank.compare(n.rank)
	return c > 0 || c == 0 && e.head.state.height > n.state.height
}

// archive holds the newest final blocks, for other nodes.
type archive struct {
	blocks map[object.Hash]*consensus.Block
	line   []object.Hash // oldest first
}

func newArchive() archive { return archive{blocks: map[object.Hash]*consensus.Block{}} }

func (a *archive) add(b *consensus.Block) {
	a.blocks[b.ID] = b
	a.line = append(a.line, b.ID)
	if len(a.line) > maxArchive {
		delete(a.blocks, a.line[0])
		a.line = a.line[1:]
	}
}

// orphans are blocks whose parents are missing. The oldest are dropped first.
type orphans struct {
	blocks map[object.Hash]*consensus.Block
	queue  []object.Hash
}

func newOrphans() orphans { return orphans{blocks: map[object.Hash]*consensus.Block{}} }

// add keeps a block, and reports whether it is new.
func (o *orphans) add(b *consensus.Block) bool {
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

// take removes and returns the children of a block in order of arrival.
func (o *orphans) take(parent object.Hash) []*consensus.Block {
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

// bottom returns the block itself, or its first ancestor, that is not an orphan.
func (o *orphans) bottom(id object.Hash) object.Hash {
	for range maxOrphans {
		b := o.blocks[id]
		if b == nil {
			break
		}
		id = b.Parent
	}
	return id
}
