package via

import (
	"aergo/contract/link"
	"aergo/repo/object"
)

const proofMark = "aergo/via/v1"

// Proof proves data of a ledger that is linked indirectly, through a route of other ledgers.
type Proof struct {
	Route string // as Route.String writes it
	// Hops has one proof for each link of the route. Each proof except the last proves the row that describes
	// the next link. The first proof is in the format that the first link's kind uses. The later proofs are
	// encoded [link.Proof] values. Their headers begin at the block named in the row that the previous proof
	// proves, and their signatures are ignored.
	Hops [][]byte
}

// Encode returns the encoding of p.
func (p *Proof) Encode() []byte {
	b := object.AppendText(object.AppendText(object.AppendArray(nil, 3), proofMark), p.Route)
	return object.AppendList(b, p.Hops, object.AppendBytes)
}

// DecodeProof decodes a proof without verifying it. The result aliases data. The error wraps
// object.ErrMalformed.
func DecodeProof(data []byte) (*Proof, error) {
	r, p := object.NewReader(data), &Proof{}
	r.ArrayOf(3)
	if r.Text(len(proofMark)) != proofMark {
		r.Fail("it is not a proof via other links")
	}

	p.Route = r.Text(link.MaxProofBytes)
	for range r.Array(MaxHops) {
		p.Hops = append(p.Hops, r.Bytes(link.MaxProofBytes))
	}
	if len(p.Hops) == 0 {
		r.Fail("it has no hops")
	}
	return p, r.End()
}
