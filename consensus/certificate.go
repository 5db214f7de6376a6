package consensus

import (
	"fmt"

	"aergo/repo/key"
	"aergo/repo/object"
)

// DomainCertificate is the signature domain of attestations.
const DomainCertificate key.Domain = "aergo/certificate/v1"

// Certificate holds the signatures of a quorum of delegates on a final block.
type Certificate struct {
	Branch    object.Hash
	Height    uint64
	ID        object.Hash
	Delegates object.Hash         // HashKeys of the set that made the block final: Header.Delegates
	Signed    []DelegateSignature // by ascending key
}

// DelegateSignature is one delegate's signature.
type DelegateSignature struct {
	Key       key.Public
	Signature key.Signature
}

// AttestationHash returns the hash that delegates sign to certify a final block. It omits the repository's
// lineage ID, because signing adds that to every hash.
func AttestationHash(branch object.Hash, height uint64, id, delegates object.Hash) object.Hash {
	b := object.AppendArray(make([]byte, 0, 128), 5)
	b = object.AppendUint(b, Version)
	b = object.AppendHash(b, branch)
	b = object.AppendUint(b, height)
	b = object.AppendHash(b, id)
	return object.Sum(object.AppendHash(b, delegates))
}

// Attest returns a delegate's attestation of a final block.
func Attest(by Signer, b *Block) Attestation {
	signature := by.Sign(DomainCertificate, b.Lineage, AttestationHash(b.Branch, b.Height, b.ID, b.Delegates))
	return Attestation{Height: b.Height, ID: b.ID, Delegates: b.Delegates, Signer: by.Public(), Signature: signature}
}

// Verify verifies the signature of an attestation. It does not check that the signer is a delegate.
func (a *Attestation) Verify(lineage, branch object.Hash, verifier Verifier) error {
	return verifier.Verify(a.Signer, DomainCertificate, lineage, AttestationHash(branch, a.Height, a.ID, a.Delegates), a.Signature)
}

// Verify checks that a quorum of delegates has signed c. The delegates must be in ascending order. The error
// wraps ErrInvalid or key.ErrBadSignature.
func (c *Certificate) Verify(lineage object.Hash, delegates []key.Public, verifier Verifier) error {
	quorum, known := QuorumOf(c.Delegates, delegates)
	if !known {
		return fmt.Errorf("certificate of %s: %w: it is from a different set of delegates", c.ID.Short(), ErrInvalid)
	}
	if len(c.Signed) < quorum {
		return fmt.Errorf("certificate of %s: %w: %d signatures, want %d", c.ID.Short(), ErrInvalid, len(c.Signed), quorum)
	}

	hash := AttestationHash(c.Branch, c.Height, c.ID, c.Delegates)
	next := 0
	for _, s := range c.Signed {
		for next < len(delegates) && delegates[next] != s.Key {
			next++
		}
		if next == len(delegates) {
			return fmt.Errorf("certificate of %s: %w: %s is not a delegate, or is out of order", c.ID.Short(), ErrInvalid, s.Key.Short())
		}
		next++
		if err := verifier.Verify(s.Key, DomainCertificate, lineage, hash, s.Signature); err != nil {
			return err
		}
	}
	return nil
}

func (c *Certificate) layout(code *object.Coder) {
	code.Versioned(6, Version)
	code.Hash(&c.Branch)
	code.Uint(&c.Height)
	code.Hash(&c.ID)
	code.Hash(&c.Delegates)
	code.Field(&c.Signed, AppendSigned, ReadSigned)
}

// Encode returns the canonical encoding of c.
func (c *Certificate) Encode() []byte {
	return object.Encode(make([]byte, 0, 160+100*len(c.Signed)), c.layout)
}

// DecodeCertificate decodes a certificate without verifying it. The error wraps object.ErrMalformed.
func DecodeCertificate(data []byte) (*Certificate, error) {
	return object.DecodeNew(data, (*Certificate).layout)
}

// AppendSigned appends a list of signatures.
func AppendSigned(b []byte, all []DelegateSignature) []byte {
	b = object.AppendArray(b, len(all))
	for _, s := range all {
		b = object.AppendArray(b, 2)
		b = object.AppendBytes(b, s.Key[:])
		b = object.AppendBytes(b, s.Signature[:])
	}
	return b
}

// ReadSigned reads a list of signatures without verifying them. It requires strictly ascending keys, so that
// no delegate counts twice.
func ReadSigned(r *object.Reader) []DelegateSignature {
	var all []DelegateSignature
	for i := range r.Array(MaxDelegates) {
		r.ArrayOf(2)
		all = append(all, DelegateSignature{Key: ReadKey(r), Signature: ReadSignature(r)})
		if i > 0 && CompareKeys(all[i-1].Key, all[i].Key) >= 0 {
			r.Fail("signer %s out of order", all[i].Key.Short())
		}
	}
	return all
}

// LightClient follows a chain's changes of delegates using only headers and certificates. Its initial value
// holds the lineage, branch and first delegates from the Directory.
type LightClient struct {
	Lineage   object.Hash
	Branch    object.Hash
	Delegates object.Hash // hash of the set that must sign the next certificate
	Height    uint64      // height of the last accepted header
}

// Accept verifies that c certifies the header raw and is signed by the current delegates, whose keys must be
// in ascending order. It returns the client's state after the header, and leaves l unchanged. A client may
// skip headers, but no change of delegates; engines certify every such change.
func (l LightClient) Accept(raw []byte, c *Certificate, keys []key.Public, verifier Verifier) (LightClient, error) {
	h, err := DecodeHeader(raw)
	if err != nil {
		return l, err
	}
	if object.Sum(raw) != c.ID || h.Height != c.Height || h.Branch != c.Branch || h.Delegates != c.Delegates ||
		h.Lineage != l.Lineage || h.Branch != l.Branch || h.Delegates != l.Delegates || h.Height <= l.Height {
		return l, fmt.Errorf("header %s: %w: it does not match its certificate or the preceding chain", c.ID.Short(), ErrInvalid)
	}

	if err := c.Verify(l.Lineage, keys, verifier); err != nil {
		return l, err
	}
	l.Delegates, l.Height = h.NextDelegates, h.Height
	return l, nil
}
