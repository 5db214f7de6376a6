package lightclient

import (
	"bytes"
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
func (f *Finality) Encode() []byte {
	b := object.AppendArray(nil, 7)
	b = object.AppendUint(b, version)
	b = object.AppendBytes(b, f.Genesis)
	b = object.AppendArray(b, len(f.Changes))
	for _, c := range f.Changes {
		b = c.append(b)
	}
	b = f.Last.append(b)
	b = object.AppendBytes(b, f.Content.Encode())
	b = object.AppendBytes(b, f.History.Encode())
	if f.Tree == nil {
		return object.AppendBytes(b, nil)
	}
	return object.AppendBytes(b, f.Tree.Encode())
}

// DecodeFinality decodes a [Finality], the proof that a block is final, without verifying it. The result
// retains data. The error wraps object.ErrMalformed.
func DecodeFinality(data []byte) (*Finality, error) {
	if len(data) > MaxFinalityBytes {
		return nil, fmt.Errorf("%w: finality of %d bytes", object.ErrMalformed, len(data))
	}
	r := object.NewReader(data)
	r.ArrayOf(7)
	r.Version(version)
	f := &Finality{Genesis: r.Bytes(object.MaxSizeBytes)}
	for range r.Array(MaxChanges) {
		c := readCertified(r)
		if n := len(f.Changes); n > 0 && r.Err() == nil && f.Changes[n-1].Certificate.Height >= c.Certificate.Height {
			r.Fail("change of delegates at height %d is out of order", c.Certificate.Height)
		}
		if r.Err() != nil {
			break
		}
		f.Changes = append(f.Changes, c)
	}
	f.Last = readCertified(r)
	f.Content = readNested(r, directorytree.MaxContentBytes, directorytree.DecodeContent)
	f.History = readNested(r, 4<<10, directorytree.DecodeHistory)
	f.Tree = readNested(r, directorytree.MaxTreeBytes, optional(directorytree.DecodeTree))
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("finality: %w", err)
	}
	return f, nil
}

func (c *CertifiedHeader) append(b []byte) []byte {
	b = object.AppendArray(b, 3)
	b = object.AppendBytes(b, c.Raw)
	b = object.AppendBytes(b, c.Certificate.Encode())
	return consensus.AppendKeys(b, c.Keys)
}

func readCertified(r *object.Reader) CertifiedHeader {
	r.ArrayOf(3)
	c := CertifiedHeader{Raw: r.Bytes(consensus.MaxRawBytes), Certificate: readNested(r, maxCertificateBytes, consensus.DecodeCertificate)}
	for range r.Array(consensus.MaxDelegates) {
		k := consensus.ReadKey(r)
		if n := len(c.Keys); n > 0 && bytes.Compare(c.Keys[n-1][:], k[:]) >= 0 {
			r.Fail("key %s is out of order", k.Short())
		}
		if r.Err() != nil {
			break
		}
		c.Keys = append(c.Keys, k)
	}
	return c
}

// readNested reads a byte string that contains another record.
func readNested[T any](r *object.Reader, maxBytes int, decode func([]byte) (T, error)) T {
	var none T
	data := r.Bytes(maxBytes)
	if r.Err() != nil {
		return none
	}
	out, err := decode(data)
	if err != nil {
		r.Fail("%v", err)
		return none
	}
	return out
}

// optional wraps decode so that an empty byte string decodes to nil.
func optional[T any](decode func([]byte) (*T, error)) func([]byte) (*T, error) {
	return func(data []byte) (*T, error) {
		if len(data) == 0 {
			return nil, nil
		}
		return decode(data)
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
		p.Finality = readNested(r, MaxFinalityBytes, DecodeFinality)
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
		p.Inclusion = readNested(r, directorytree.MaxProofBytes, directorytree.DecodeInclusionProof)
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
		p.Call = readNested(r, MaxProofBytes, DecodeCallProof)
	} else {
		p.State = readNested(r, state.MaxProofBytes, state.DecodeProof)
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
