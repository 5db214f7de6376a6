package instant

import (
	"bytes"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// proof is the votes of a quorum for a block in one round. Precommits make the block final. Prevotes release
// delegates from the locks of earlier rounds.
type proof struct {
	kind   kind
	round  uint64
	signed []consensus.Signed // by ascending key
	block  *consensus.Block
}

// holds says whether a quorum of delegates has signed p.
func (p *proof) holds(g *consensus.Genesis, delegates []key.Public, v consensus.Verifier) bool {
	if len(p.signed) < consensus.Quorum(len(delegates)) || consensus.HashKeys(delegates) != p.block.Delegates {
		return false
	}

	vote := statement{kind: p.kind, height: p.block.Height, round: p.round, about: p.block.ID}
	for _, s := range p.signed {
		n := consensus.Note{Data: vote.encode(g, s.Key), Signer: s.Key, Signature: s.Signature}
		if !contains(delegates, s.Key) || n.Verify(g.Lineage, v) != nil {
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
	return appendSigned(b, p.signed)
}

func readProof(r *object.Reader) *proof {
	r.ArrayOf(3)
	return &proof{kind: kind(r.UintMax(uint64(precommit))), round: r.Uint(), signed: readSigned(r)}
}

// noteOf returns the note that passes proofs on. It needs no signer.
func noteOf(proofs ...*proof) consensus.Note {
	n := consensus.Note{Data: object.AppendArray(nil, len(proofs))}
	for _, p := range proofs {
		n.Data, n.Blocks = p.appendTo(n.Data), append(n.Blocks, p.block)
	}
	return n
}

// proofsIn returns the proofs in a note, unverified, and nil if it is malformed.
func proofsIn(n consensus.Note) []*proof {
	r := object.NewReader(n.Data)
	r.ArrayOf(min(len(n.Blocks), consensus.MaxRun))

	var proofs []*proof
	for _, b := range n.Blocks {
		p := readProof(r)
		if p.block = copyOf(b); p.block == nil || r.Err() != nil {
			return nil
		}
		proofs = append(proofs, p)
	}
	if r.End() != nil {
		return nil
	}
	return proofs
}

// maxBlockBytes bounds header and body of a valid block: the body has at most a set of delegates.
const maxBlockBytes = 512 + consensus.MaxDelegates*(key.PublicSize+2)

// copyOf returns a copy of a block of another node, and nil if it cannot be valid. The original would keep its
// whole message in memory.
func copyOf(b *consensus.Block) *consensus.Block {
	if b == nil || len(b.Raw)+len(b.Body) > maxBlockBytes {
		return nil
	}
	c, err := consensus.Open(consensus.DecodeHeader, bytes.Clone(b.Raw), b.Seal, bytes.Clone(b.Body))
	if err != nil {
		return nil
	}
	return c
}

func appendSigned(b []byte, all []consensus.Signed) []byte {
	b = object.AppendArray(b, len(all))
	for _, s := range all {
		b = object.AppendArray(b, 2)
		b = object.AppendBytes(b, s.Key[:])
		b = object.AppendBytes(b, s.Signature[:])
	}
	return b
}

// readSigned reads signatures by ascending key, so that none counts twice.
func readSigned(r *object.Reader) []consensus.Signed {
	var all []consensus.Signed
	for i := range r.Array(consensus.MaxDelegates) {
		r.ArrayOf(2)
		all = append(all, consensus.Signed{Key: consensus.ReadKey(r), Signature: consensus.ReadSignature(r)})
		if i > 0 && consensus.CompareKeys(all[i-1].Key, all[i].Key) >= 0 {
			r.Fail("signer %s out of order", all[i].Key.Short())
		}
	}
	return all
}
