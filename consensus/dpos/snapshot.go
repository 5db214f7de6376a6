package dpos

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// State returns the encoded state after the last final block or one of its descendants. See
// consensus.Engine.
func (e *Engine) State(id object.Hash) ([]byte, bool) {
	n := e.nodes[id]
	if n == nil {
		return nil, false
	}
	return n.state.encode(), true
}

// Records returns a state, the blocks executed since, and the vote state. The state is taken from an older
// final block, so that a restored engine has recent blocks to serve to peers and attests them again. The
// result includes writes that are not synced yet. See consensus.Engine.
func (e *Engine) Records() []consensus.Record {
	from, finalBlocks := e.recentFinalBlocks()
	records := []consensus.Record{{Kind: consensus.RecordState, Data: from.encode()}}
	add := func(b *consensus.Block) {
		records = append(records, consensus.Record{Kind: consensus.RecordBlock, Data: b.Encode()})
	}
	for _, b := range finalBlocks {
		add(b)
	}

	// Record first the fork whose votes made the last final block (e.root) final, so that New arrives at the
	// same final block when it replays the records.
	first := map[*node]bool{}
	for n := e.finalizer; n != nil; n = n.parent {
		first[n] = true
	}
	for stack := []*node{e.root}; len(stack) > 0; {
		n := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if n != e.root {
			add(n.block)
		}
		var next *node
		for _, child := range slices.Backward(n.children) {
			switch {
			case first[child]:
				next = child
			case child.executed:
				stack = append(stack, child)
			}
		}
		if next != nil {
			stack = append(stack, next)
		}
	}

	if e.Signer != nil && !e.voteStateLost {
		records = append(records, consensus.Record{Kind: consensus.RecordVoteState, Data: e.voteState.Encode()})
	}
	return records
}

// recentFinalBlocks returns the older of the two states that advanceCheckpoints has saved, and the final
// blocks since that state, lowest first.
func (e *Engine) recentFinalBlocks() (*state, []*consensus.Block) {
	from := e.checkpoints[0]
	var blocks []*consensus.Block
	for id := e.root.state.id; id != from.id; {
		b := e.archive.blocks[id]
		if b == nil { // more blocks became final at once than the archive holds
			return e.root.state, nil
		}
		blocks = append(blocks, b)
		id = b.Parent
	}
	slices.Reverse(blocks)
	return from, blocks
}

// advanceCheckpoints saves the state after the last final block every maxArchive/2 final blocks, and keeps
// the two newest saved states. So the archive of recent final blocks normally still holds all blocks since
// the older saved state.
func (e *Engine) advanceCheckpoints() {
	if e.root.state.height >= e.checkpoints[1].height+maxArchive/2 {
		e.checkpoints = [2]*state{e.checkpoints[1], e.root.state}
	}
}
