package instant

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// proof is a quorum of votes for one block in one round. A proof of precommits makes the block final. A proof
// of prevotes is a polka, and releases the locks of earlier rounds.
type proof struct {
	kind   kind
	round  uint64
	signed []consensus.DelegateSignature // by ascending key
	block  *consensus.Block
}

// isValid reports whether p has valid signatures from a quorum of delegates, which must be the set that the
// block names.
func (p *proof) isValid(g *consensus.Genesis, delegates finalchain.Set, v consensus.Verifier) bool {
	if len(p.signed) < consensus.Quorum(len(delegates)) || consensus.HashKeys(delegates) != p.block.Delegates {
		return false
	}

	vote := statement{kind: p.kind, height: p.block.Height, round: p.round, subject: p.block.ID}
	for _, s := range p.signed {
		n := consensus.Note{Data: vote.encode(g, s.Key), Signer: s.Key, Signature: s.Signature}
		if !delegates.Has(s.Key) || n.Verify(g.Lineage, v) != nil {
			return false
		}
	}
	return true
}

// appendTo appends p without its block.
func (p *proof) appendTo(b []byte) []byte {
	b = object.AppendArray(b, 3)
	b = object.AppendUint(b, uint64(p.kind))
	b = object.AppendUint(b, p.round)
	return consensus.AppendSigned(b, p.signed)
}

func readProof(r *object.Reader) *proof {
	r.ArrayOf(3)
	return &proof{kind: kind(r.UintMax(uint64(precommit))), round: r.Uint(), signed: consensus.ReadSigned(r)}
}

// note returns a message that passes p on to other nodes. The message is unsigned, because the signatures in
// p authenticate it.
func (p *proof) note() consensus.Note {
	return consensus.Note{Data: p.appendTo(object.AppendArray(nil, 1)), Blocks: []*consensus.Block{p.block}}
}

// decodeProofs returns the proofs in the message n without verifying them, or nil if the message is
// malformed.
func decodeProofs(n consensus.Note) []*proof {
	r := object.NewReader(n.Data)
	r.ArrayOf(min(len(n.Blocks), consensus.MaxRun))

	var proofs []*proof
	for _, b := range n.Blocks {
		p := readProof(r)
		p.block = finalchain.CopyBlock(b)
		if p.block == nil || r.Err() != nil {
			return nil
		}
		proofs = append(proofs, p)
	}
	if r.End() != nil {
		return nil
	}
	return proofs
}
