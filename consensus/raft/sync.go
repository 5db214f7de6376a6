package raft

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// receiveAttestation counts a delegate's signature on a final block (a [consensus.Attestation]). A signature
// that arrives before its block is final on this node is buffered.
func (e *engine) receiveAttestation(from consensus.Peer, a consensus.Attestation) {
	if a.Height <= e.Head.Height {
		e.Collect(a)
		return
	}

	counts := a.Height <= e.Head.Height+finalchain.MaxAhead && (e.Head.Delegates.Has(a.Signer) || e.Head.Next.Has(a.Signer))
	known := slices.ContainsFunc(e.earlyAttestations[a.Height], func(other consensus.Attestation) bool { return other.Signer == a.Signer })
	if counts && !known && e.IsSigned(a) {
		e.earlyAttestations[a.Height] = append(e.earlyAttestations[a.Height], a)
		e.decideAttested()
	}
	e.notePeerAhead(from, a.Height)
}

// notePeerAhead records that a peer has a final block above the head, and asks the peer for it unless a
// request is already outstanding.
func (e *engine) notePeerAhead(from consensus.Peer, height uint64) {
	if e.IsCatchingUp() {
		e.MarkPeerAhead(from, height)
		return
	}
	e.CatchUp(from, height)
}

// receiveFinalBlocks buffers the final blocks in the answer to a Want. It stops at the first block that does
// not continue the chain, or that none of its delegates has attested.
func (e *engine) receiveFinalBlocks(n consensus.Note) {
	r := object.NewReader(n.Data)
	r.ArrayOf(min(len(n.Blocks), consensus.MaxRun))

	at := e.Head
	for _, b := range n.Blocks {
		signed, d := consensus.ReadSigned(r), &finalchain.Decision{Block: finalchain.CopyBlock(b), Delegates: at.Delegates}
		if r.Err() != nil || d.Block == nil {
			return
		}
		if d.Block.Height <= e.Head.Height {
			continue
		}

		after, err := at.Apply(d.Block)
		if err != nil || !e.IsSealed(d.Block) {
			return
		}
		for _, s := range signed {
			if a := d.Attestation(s); at.Delegates.Has(s.Key) && e.IsSigned(a) {
				d.Add(a)
			}
		}
		if len(d.Attested) == 0 {
			return
		}

		e.decide(d)
		at = after
	}
}
