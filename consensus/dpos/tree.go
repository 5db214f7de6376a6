package dpos

import (
	"bytes"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// node is a block in the tree of forks that is rooted at the last final block.
type node struct {
	block     *consensus.Block // nil for the genesis
	state     *state           // state of the chain after the block
	voters    *Set             // delegates whose votes make the block final
	parent    *node            // nil for the last final block
	children  []*node
	executed  bool // the content was found valid
	requested bool // an Execute was emitted
	rank      rank // rank of the chain up to the parent, as the header states it
	inTime    bool // the block arrived before the end of its slot
}

// isBetter is the fork choice rule: it reports whether n is a better head than the other node. Higher rank
// wins, then greater height. Ranks are taken from the headers, so a block's votes count only once it has a
// child. Between tied blocks at most one slot old, a punctual block beats a late block, so that withholding a
// block gains nothing. Otherwise the lower ID wins, so that nodes that know the same blocks choose the same
// head.
func (e *Engine) isBetter(n, other *node) bool {
	if c := n.rank.compare(other.rank); c != 0 {
		return c > 0
	}
	a, b := n.state, other.state
	if a.height != b.height {
		return a.height > b.height
	}
	if n.inTime != other.inTime && e.slot <= max(a.slot, b.slot)+1 {
		return n.inTime
	}
	return bytes.Compare(a.id[:], b.id[:]) < 0
}

// connect validates everything about a block except its content, and adds it to the tree. It returns nil if
// the block is invalid or already known, or if its parent is missing.
func (e *Engine) connect(b *consensus.Block) *node {
	parent := e.nodes[b.Parent]
	if parent == nil || e.nodes[b.ID] != nil {
		return nil
	}

	// Run the cheap checks first, because any peer can send blocks.
	if _, known := parent.state.ledger.candidates[b.Producer]; !known {
		return nil
	}
	if err := e.Verifier.Verify(b.Producer, key.DomainBlock, b.Lineage, b.ID, b.Seal); err != nil {
		return nil
	}
	s, err := parent.state.apply(b)
	if err == nil {
		_, err = parent.state.ledger.ApplyBody(b.EngineBody(), e.judge) // apply does not verify evidence
	}
	if err != nil {
		return nil
	}

	n := &node{
		block: b, state: s, parent: parent,
		voters: parent.state.votes.voters(b.Height), rank: parent.state.votes.rank, inTime: e.slot <= b.Slot,
	}
	parent.children = append(parent.children, n)
	e.nodes[b.ID] = n
	e.restartTimeout(&b.Header)
	e.detectEquivocation(b)
	return n
}

// addWithDescendants adds a block to the tree, along with the orphans that descend from it.
func (e *Engine) addWithDescendants(b *consensus.Block) {
	n := e.connect(b)
	if n == nil {
		return
	}
	e.requestExecution(n)
	for _, child := range e.orphans.take(b.ID) {
		e.addWithDescendants(child)
	}
}

// requestExecution asks the driver, the node that runs this engine, to validate the content of n's block. It
// does so only once, and only after the content of the parent block is known to be valid.
func (e *Engine) requestExecution(n *node) {
	if n.parent.executed && !n.requested {
		n.requested = true
		e.out.Emit(consensus.Execute{Block: n.block})
	}
}

// handleExecuted handles the answer to an Execute. A block with invalid content stays in the tree, so that it
// is not fetched again, but it never becomes the head.
func (e *Engine) handleExecuted(in consensus.ExecuteResult) {
	n := e.nodes[in.ID]
	if n == nil || !n.requested || n.executed || !in.Valid {
		return
	}
	e.out.Write(consensus.Record{Kind: consensus.RecordBlock, Data: n.block.Encode()})
	e.adopt(n)
}

// adopt marks a block's content as valid, and makes the block the head if it is the best choice. It then
// processes the block's children that have been waiting for it.
func (e *Engine) adopt(n *node) {
	n.executed = true
	e.updateHead(n)
	for _, child := range n.children {
		e.requestExecution(child)
	}
	for _, child := range e.orphans.take(n.state.id) {
		e.addWithDescendants(child)
	}
}

// updateHead makes n the head if it is better than the current head, and advances the last final block.
func (e *Engine) updateHead(n *node) {
	if !e.isBetter(n, e.head) {
		return
	}
	e.head = n
	e.out.Emit(consensus.HeadEvent{ID: n.state.id, Height: n.state.height})
	if n.state.votes.final <= e.root.state.height {
		return
	}

	var finalized []*node // newly final blocks, highest first
	for at := n; at != e.root; at = at.parent {
		if at.state.height <= n.state.votes.final {
			finalized = append(finalized, at)
		}
	}

	e.prune(finalized[0])
	e.finalizer = n
	for i := len(finalized) - 1; i >= 0; i-- {
		e.archive.add(finalized[i].block)
	}
	e.advanceCheckpoints()

	e.out.Emit(consensus.FinalityEvent{ID: finalized[0].state.id, Height: finalized[0].state.height})
	for i := len(finalized) - 1; i >= 0; i-- {
		e.startCertificate(finalized[i])
	}
}

// reselectHead reruns the fork choice over blocks that are more than one slot old. For these blocks it no
// longer matters whether they reached this node on time, so all nodes that know the same blocks converge on
// the same head.
func (e *Engine) reselectHead() {
	best := e.head
	for _, n := range e.nodes {
		if n.executed && e.slot > max(n.state.slot, best.state.slot)+1 && e.isBetter(n, best) {
			best = n
		}
	}
	e.updateHead(best)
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
