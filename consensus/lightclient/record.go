package lightclient

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
)

// maxCertificateBytes bounds a certificate with all signatures.
const maxCertificateBytes = 256 + consensus.MaxDelegates*(key.PublicSize+key.SignatureSize+8)

// Encode returns the canonical encoding of f.
func (f *Finality) Encode() []byte { return object.Encode(nil, f.layout) }

// DecodeFinality decodes a [Finality], the proof that a block is final, without verifying it. The result
// retains data. The error wraps object.ErrMalformed.
func DecodeFinality(data []byte) (*Finality, error) {
	if len(data) > MaxFinalityBytes {
		return nil, fmt.Errorf("%w: finality of %d bytes", object.ErrMalformed, len(data))
	}
	f, err := object.DecodeNew(data, (*Finality).layout)
	if err != nil {
		return nil, fmt.Errorf("finality: %w", err)
	}
	return f, nil
}

func (f *Finality) layout(c *object.Coder) {
	c.Versioned(7, version)
	c.Bytes(&f.Genesis, object.MaxSizeBytes)
	for i, h := range c.Elements(&f.Changes, MaxChanges) {
		codeCertified(c, h)
		if i > 0 && h.Certificate != nil && f.Changes[i-1].Certificate.Height >= h.Certificate.Height {
			c.Fail("change of delegates at height %d is out of order", h.Certificate.Height)
		}
	}
	codeCertified(c, &f.Last)
	c.Nested(&f.Content, directorytree.MaxContentBytes, (*directorytree.Content).Encode, directorytree.DecodeContent)
	c.Nested(&f.History, 4<<10, directorytree.History.Encode, directorytree.DecodeHistory)
	c.OptionalNested(&f.Tree, directorytree.MaxTreeBytes, (*directorytree.Tree).Encode, directorytree.DecodeTree)
}

func codeCertified(c *object.Coder, h *CertifiedHeader) {
	c.Array(3)
	c.Bytes(&h.Raw, consensus.MaxRawBytes)
	c.Nested(&h.Certificate, maxCertificateBytes, (*consensus.Certificate).Encode, consensus.DecodeCertificate)
	for i, k := range c.Elements(&h.Keys, consensus.MaxDelegates) {
		c.Key(k)
		if i > 0 && consensus.CompareKeys(h.Keys[i-1], *k) >= 0 {
			c.Fail("key %s is out of order", k.Short())
		}
	}
}

// proofMark is the first element of an encoded Proof.
const proofMark = "aergo/proof/v1"

// DecodeProof decodes a proof without verifying it. The result retains data. The error wraps
// object.ErrMalformed or state.ErrTooLarge.
func DecodeProof(data []byte) (*Proof, error) {
	if len(data) > MaxProofBytes {
		return nil, fmt.Errorf("%w: proof of %d bytes", object.ErrMalformed, len(data))
	}
	r := object.NewReader(data)
	elements := r.Array(allElements)
	if r.Err() == nil && elements != basicElements && elements != allElements {
		r.Fail("it has %d elements", elements)
	}
	if mark := r.Text(len(proofMark)); r.Err() == nil && mark != proofMark {
		r.Fail("it begins with %q", mark)
	}
	p := &Proof{}
	if r.Peek() == object.ItemBytes {
		p.Finality = r.Nested(MaxFinalityBytes, DecodeFinality)
	} else {
		r.ArrayOf(5)
		p.Owner = &Ownership{
			Genesis: r.Bytes(object.MaxSizeBytes), GenesisSeal: consensus.ReadSignature(r), Seal: consensus.ReadSignature(r),
			Root: r.Hash(), Nonce: r.Uint(),
		}
	}
	p.Name = ref.Name(r.Text(ref.NameMaxBytes))
	if r.Err() == nil && (p.Finality != nil || p.Name != "") {
		if err := p.Name.Check(); err != nil {
			r.Fail("%v", err)
		}
	}
	if p.Finality != nil {
		p.Inclusion = r.Nested(directorytree.MaxProofBytes, directorytree.DecodeInclusionProof)
	} else {
		r.Bytes(0)
	}
	n := r.Array(MaxHeaders)
	if r.Err() == nil && (n == 0 || p.Owner != nil && n > 1) {
		r.Fail("%d headers", n)
	}
	for range n {
		p.Headers = append(p.Headers, r.Bytes(object.MaxSizeBytes))
		if r.Err() != nil {
			break
		}
	}
	p.Table, p.Key = r.Text(object.MaxNameBytes), r.Bytes(object.MaxStateKeyBytes)
	if p.Table == "" && len(p.Key) == 0 {
		p.Call = r.Nested(MaxProofBytes, DecodeCallProof)
	} else {
		p.State = r.Nested(state.MaxProofBytes, state.DecodeProof)
	}
	if elements == allElements {
		p.readSelectionAndTrail(r)
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("proof: %w", err)
	}
	return p, nil
}

// readSelectionAndTrail decodes the optional last elements of a proof into p.Selection and p.Trail. At least
// one of the two must be non-empty.
func (p *Proof) readSelectionAndTrail(r *object.Reader) {
	if len(p.Key) == 0 {
		p.Selection = ReadSelection(r)
	} else {
		p.Selection = ReadSelection(r, p.Key)
	}
	for range r.Array(MaxHeaders) {
		p.Trail = append(p.Trail, r.Bytes(object.MaxSizeBytes))
	}

	if p.Selection.IsZero() && len(p.Trail) == 0 || p.Call != nil && !p.Selection.IsZero() {
		r.Fail("its last elements are empty, or select rows of a call")
	}
}
