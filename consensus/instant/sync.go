package instant

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
)

// receiveProofs verifies and keeps quorums that another node has seen. It stops at the first one that does
// not hold, or whose delegates are not known here yet.
func (e *engine) receiveProofs(from consensus.Peer, proofs []*proof) {
	for _, p := range proofs {
		height := p.block.Height
		switch {
		case p.kind == prevote && height == e.Height() && (e.polka == nil || p.round > e.polka.round):
			if !e.isProven(p, e.Head.Delegates) {
				return
			}
			e.keepPolka(p)
		case p.kind == precommit && height >= e.Height() && height <= e.Head.Height+finalchain.MaxAhead && e.Decided[height] == nil:
			if !e.isProven(p, e.delegatesAt(height)) {
				e.NoteAhead(from, height+1)
				return
			}
			e.decide(p)
		}
	}
}

func (e *engine) isProven(p *proof, delegates finalchain.Set) bool {
	return len(delegates) > 0 && p.holds(e.Genesis, delegates, e.Verifier) && e.IsSealed(p.block)
}

// delegatesAt returns the delegates of a height above the head, as far as final blocks tell them, and else
// nil.
func (e *engine) delegatesAt(height uint64) finalchain.Set {
	switch before := e.Decided[height-1]; {
	case height == e.Height():
		return e.Head.Delegates
	case before != nil && before.Block.NextDelegates == consensus.HashKeys(e.Head.Next):
		return e.Head.Next
	}
	return nil
}
