package link

import (
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table/value"
)

const proofMark = "aergo/link/v1"

// MaxProofBytes bounds a proof of any kind: it is one argument of a call.
const MaxProofBytes = value.MaxBytes - 1<<10

// Proof proves data of another aergo ledger to which there is a direct link (the kind Aergo).
type Proof struct {
	// Finality is the delegates' certificate. It omits the Tree of Life that the certificate covers, and the
	// changes of delegates that the link already knows. It is nil if the owner's signature vouches for the
	// block instead.
	Finality  *lightclient.Finality
	Inclusion directorytree.InclusionProof // proves the branch's head in the tree of Finality
	Then      lightclient.Consistency      // the log at the size that the link knows; zero unless it has split
	Seal      key.Signature                // signature of the first header, if the owner vouches
	Sealers   *Sealers                     // the keys that may seal; nil unless the link trusts writers
	// Headers holds encoded block headers, newest first. They lead from the block that a signature or
	// certificate vouches for back to the block that the proof is about.
	Headers [][]byte
	// Trail holds further encoded headers, older than the last of Headers. It ends with a header that refers
	// to the block that the link has already accepted.
	Trail [][]byte
	Contents
}

// Encode returns the canonical encoding of p.
func (p *Proof) Encode() []byte {
	b := object.AppendText(object.AppendArray(nil, 4+min(len(p.Trail), 1)), proofMark)
	switch {
	case p.Sealers != nil:
		b = p.Sealers.append(object.AppendBytes(object.AppendArray(b, 2), p.Seal[:]))
	case p.Finality == nil:
		b = object.AppendBytes(b, p.Seal[:])
	default:
		b = object.AppendBytes(object.AppendArray(b, 3), p.Finality.Encode())
		b = object.Encode(object.AppendBytes(b, p.Inclusion.Encode()), p.Then.Layout)
	}

	b = p.Contents.Append(object.AppendList(b, p.Headers, object.AppendBytes))
	if len(p.Trail) == 0 {
		return b
	}
	return object.AppendList(b, p.Trail, object.AppendBytes)
}

func readHeaders(r *object.Reader) (headers [][]byte) {
	for range r.Array(lightclient.MaxHeaders) {
		headers = append(headers, r.Bytes(MaxProofBytes))
	}
	return headers
}

// DecodeProof decodes a proof without verifying it. The result aliases data. The error wraps
// object.ErrMalformed.
func DecodeProof(data []byte) (*Proof, error) {
	r, p := object.NewReader(data), &Proof{}
	elements := r.Array(5)
	if elements < 4 || r.Text(len(proofMark)) != proofMark {
		r.Fail("it is not a proof for a link")
	}

	p.readVoucher(r)
	p.Headers = readHeaders(r)
	p.Contents = ReadContents(r)
	if elements == 5 {
		p.Trail = readHeaders(r)
		if len(p.Trail) == 0 {
			r.Fail("the trail is empty")
		}
	}
	return p, r.End()
}

func (p *Proof) readVoucher(r *object.Reader) {
	if r.Peek() != object.ItemArray {
		readSeal(r, &p.Seal)
		return
	}
	switch parts := r.Array(3); parts {
	case 2:
		readSeal(r, &p.Seal)
		p.Sealers = readSealers(r)
	case 3:
		p.readFinality(r)
	default:
		r.Fail("a voucher of %d parts", parts)
	}
}

func (p *Proof) readFinality(r *object.Reader) {
	var err error
	if p.Finality, err = lightclient.DecodeFinality(r.Bytes(MaxProofBytes)); err != nil {
		r.Fail("%v", err)
	}
	if p.Inclusion, err = directorytree.DecodeInclusionProof(r.Bytes(directorytree.MaxProofBytes)); err != nil {
		r.Fail("%v", err)
	}
	p.Then.Layout(r.Coder())
}
