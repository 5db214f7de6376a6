package raft

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A delegate attests each block once it is final. Nodes believe a single attestation; light clients want those of
// a majority, which are the block's certificate.

// attest adds and returns this node's attestation of a final block; false if it was no delegate then.
func (e *engine) attest(d *decision) (consensus.Attestation, bool) {
	if !d.delegates.has(e.self) {
		return consensus.Attestation{}, false
	}

	b := d.block
	signature := e.signer.Sign(consensus.DomainCertificate, b.Lineage, consensus.Statement(b.Branch, b.Height, b.ID, b.Delegates))
	a := d.attestation(consensus.Signed{Key: e.self, Signature: signature})
	d.add(a)
	return a, true
}

func (d *decision) attestation(s consensus.Signed) consensus.Attestation {
	return consensus.Attestation{Height: d.block.Height, ID: d.block.ID, Delegates: d.block.Delegates, Signer: s.Key, Signature: s.Signature}
}

// add adds a verified attestation if it is of this block and by one of its delegates.
func (d *decision) add(a consensus.Attestation) {
	at, known := slices.BinarySearchFunc(d.attested, a.Signer, func(s consensus.Signed, k key.Public) int {
		return consensus.CompareKeys(s.Key, k)
	})
	if !known && a.ID == d.block.ID && a.Delegates == d.block.Delegates && d.delegates.has(a.Signer) {
		d.attested = slices.Insert(d.attested, at, consensus.Signed{Key: a.Signer, Signature: a.Signature})
	}
}

func (e *engine) isSigned(a consensus.Attestation) bool {
	what := consensus.Statement(e.genesis.Branch, a.Height, a.ID, a.Delegates)
	return e.verifier.Verify(a.Signer, consensus.DomainCertificate, e.genesis.Lineage, what, a.Signature) == nil
}

func (e *engine) receiveAttestation(from consensus.Peer, a consensus.Attestation) {
	if a.Height <= e.head.height {
		if d := e.decisionAt(a.Height); d != nil && !d.certified && e.isSigned(a) {
			d.add(a)
			e.certify(d)
		}
		return
	}

	counts := a.Height <= e.head.height+maxAhead && (e.head.delegates.has(a.Signer) || e.head.next.has(a.Signer))
	known := slices.ContainsFunc(e.early[a.Height], func(other consensus.Attestation) bool { return other.Signer == a.Signer })
	if counts && !known && e.isSigned(a) {
		e.early[a.Height] = append(e.early[a.Height], a)
	}
	e.hearOf(from, a.Height)
}

// certify reports the certificate of a block once it is complete. That of a change of delegates is written down:
// every light client needs it, and its signers may leave.
func (e *engine) certify(d *decision) {
	if d.certified || len(d.attested) < d.delegates.quorum() {
		return
	}

	d.certified = true
	if d.endsEra() {
		e.write(d.record())
	}
	b := d.block
	c := &consensus.Certificate{Branch: b.Branch, Height: b.Height, ID: b.ID, Delegates: b.Delegates, Signed: slices.Clone(d.attested)}
	e.emit(consensus.Certified{Certificate: c, Delegates: d.delegates})
}

func (d *decision) endsEra() bool { return d.block.Delegates != d.block.NextDelegates }

// completeCertificates asks for the attestations that proofs still need: those of the last block of each era, and
// of the newest block with content.
func (e *engine) completeCertificates() {
	seenContent := false
	for _, d := range slices.Backward(e.history) {
		hasContent := !d.block.Content.IsZero()
		if d.endsEra() || hasContent && !seenContent {
			if e.certify(d); !d.certified {
				e.send(consensus.Everyone, consensus.Want{ID: d.block.ID})
			}
		}
		seenContent = seenContent || hasContent
	}
}

func appendSigned(b []byte, all []consensus.Signed) []byte {
	b = object.AppendArray(b, len(all))
	for _, s := range all {
		b = object.AppendBytes(object.AppendBytes(object.AppendArray(b, 2), s.Key[:]), s.Signature[:])
	}
	return b
}

func readSigned(r *object.Reader) []consensus.Signed {
	var all []consensus.Signed
	for range r.Array(consensus.MaxDelegates) {
		r.ArrayOf(2)
		all = append(all, consensus.Signed{Key: consensus.ReadKey(r), Signature: consensus.ReadSignature(r)})
	}
	return all
}
