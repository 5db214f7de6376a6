package instant

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
)

// receiveProofs verifies and stores the proofs that a peer has relayed. Each [proof] is a quorum of votes for
// one block. It stops at the first proof that is invalid or whose delegates are not known yet.
func (e *engine) receiveProofs(from consensus.Peer, proofs []*proof) {
	for _, p := range proofs {
		height := p.block.Height
		switch {
		case p.kind == prevote && height == e.Height() && (e.polka == nil || p.round > e.polka.round):
			if !e.verifyProof(p, e.Head.Delegates) {
				return
			}
			e.adoptPolka(p)
		case p.kind == precommit && height >= e.Height() && height <= e.Head.Height+finalchain.MaxAhead && e.Decided[height] == nil:
			if !e.verifyProof(p, e.delegatesAt(height)) {
				e.MarkPeerAhead(from, height+1)
				return
			}
			e.decide(p)
		}
	}
}

// verifyProof reports whether p holds a valid quorum of votes by the given delegates, and whether the block
// that they vote for has a valid seal.
func (e *engine) verifyProof(p *proof, delegates finalchain.Set) bool {
	return len(delegates) > 0 && p.isValid(e.Genesis, delegates, e.Verifier) && e.IsSealed(p.block)
}

// delegatesAt returns the delegates of a height above the head, or nil if the decided blocks do not determine
// them yet.
func (e *engine) delegatesAt(height uint64) finalchain.Set {
	switch before := e.Decided[height-1]; {
	case height == e.Height():
		return e.Head.Delegates
	case before != nil && before.Block.NextDelegates == consensus.HashKeys(e.Head.Next):
		return e.Head.Next
	}
	return nil
}
