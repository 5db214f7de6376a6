package dpos

import (
	"bytes"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// node is a block of the tree that grows from the last final block.
type node struct {
	block    *consensus.Block // nil for the genesis
	state    *state           // state of the chain after the block
	voters   *Set             // delegates whose votes make the block final
	parent   *node            // nil for the last final block
	children []*node
	executed bool // its content was found valid
	asked    bool // an Execute was emitted
	rank     rank // rank of the chain up to the parent, as the header states it
	inTime   bool // it arrived before the end of its slot
}

// better is the fork choice rule: higher rank first, then greater height. Ranks are those in the
// headers, so the votes of a block count only once another block is built on it. Of equal blocks
// that are at most one slot old, one that arrived in its slot is better than a late one, so that
// nobody gains by withholding a block. Otherwise the lower id is better, so that nodes agree as
// soon as they know the same blocks.
func (e *Engine) better(n, than *node) bool {
	if c := n.rank.compare(than.rank); c != 0 {
		return c > 0
	}
	a, b := n.state, than.state
	if a.height != b.height {
		return a.height > b.height
	}
	if n.inTime != than.inTime && e.slot <= max(a.slot, b.slot)+1 {
		return n.inTime
	}
	return bytes.Compare(a.id[:], b.id[:]) < 0
}

// connect checks a block by all rules but the validity of its content, and adds it to the tree. It
// returns nil if the block is invalid or its parent is missing.
func (e *Engine) connect(b *consensus.Block) *node {
	parent := e.nodes[b.Parent]
	if parent == nil || e.nodes[b.ID] != nil {
		return nil
	}
	// Verify the cheap things first: anybody can send blocks.
	if _, known := parent.state.ledger.candidates[b.Producer]; !known {
		return nil
	}
	if err := e.Verifier.Verify(b.Producer, key.DomainBlock, b.Lineage, b.ID, b.Seal); err != nil {
		return nil
	}
	s, err := parent.state.apply(b)
	if err != nil || !e.convictionsHold(b) {
		return nil
	}
	n := &node{block: b, state: s, parent: parent, voters: parent.state.votes.voters(b.Height), rank: parent.state.votes.rank, inTime: e.slot <= b.Slot}
	parent.children = append(parent.children, n)
	e.nodes[b.ID] = n
	e.restartTimeout(&b.Header)
	e.detectEquivocation(b)
	return n
}

// grow adds a block and its waiting descendants to the tree.
func (e *Engine) grow(b *consensus.Block) {
	n := e.connect(b)
	if n == nil {
		return
	}
	e.execute(n)
	for _, child := range e.orphans.take(b.ID) {
		e.grow(child)
	}
}

// execute asks the driver to check a block's content, once the parent's is known to be valid.
func (e *Engine) execute(n *node) {
	if n.parent.executed && !n.asked {
		n.asked = true
		e.out.Emit(consensus.Execute{Block: n.block})
	}
}

// executed handles the result of an Execute. A block with invalid content stays in the tree, so
// that it is not fetched again, but no block is built on it.
func (e *Engine) executed(in consensus.Executed) {
	n := e.nodes[in.ID]
	if n == nil || !n.asked || n.executed || !in.Valid {
		return
	}
	e.out.Write(consensus.Record{Kind: consensus.RecordBlock, Data: n.block.Encode()})
	e.adopt(n)
}

// adopt makes a block with valid content a candidate for the head.
func (e *Engine) adopt(n *node) {
	n.executed = true
	e.consider(n)
	for _, child := range n.children {
		e.execute(child)
	}
	for _, child := range e.orphans.take(n.state.id) {
		e.grow(child)
	}
}

// consider makes a block the head if it is better, and updates the last final block.
func (e *Engine) consider(n *node) {
	if !e.better(n, e.head) {
		return
	}
	e.head = n
	e.out.Emit(consensus.HeadChanged{ID: n.state.id, Height: n.state.height})
	if n.state.votes.final <= e.root.state.height {
		return
	}
	var line []*node // newly final blocks, highest first
	for at := n; at != e.root; at = at.parent {
		if at.state.height <= n.state.votes.final {
			line = append(line, at)
		}
	}
	e.prune(line[0])
	e.decided = n
	for i := len(line) - 1; i >= 0; i-- {
		e.archive.add(line[i].block)
	}
	e.checkpoint()
	e.out.Emit(consensus.Finalised{ID: line[0].state.id, Height: line[0].state.height})
	for i := len(line) - 1; i >= 0; i-- {
		e.startCertificate(line[i])
	}
}

// reconsider applies the fork choice again to blocks that are more than one slot old. For them it
// no longer matters whether they arrived late, so all nodes that know the same blocks choose the
// same head.
func (e *Engine) reconsider() {
	best := e.head
	for _, n := range e.nodes {
		if n.executed && e.slot > max(n.state.slot, best.state.slot)+1 && e.better(n, best) {
			best = n
		}
	}
	e.consider(best)
}

// prune removes all blocks that do not descend from the new root.
func (e *Engine) prune(root *node) {
	e.root = root
	root.parent = nil
	e.nodes = map[object.Hash]*node{}
	for stack := []*node{root}; len(stack) > 0; {
		n := stack[len(stack)-1]
		stack = append(stack[:len(stack)-1], n.children...)
		e.nodes[n.state.id] = n
	}
}
