package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
)

// Precommits are no certificate for light clients, who know nothing of rounds. So delegates attest each block once
// it is final. Nothing waits for that.

// attest sends this node's attestation of a block that has just become final, and counts those that came early.
func (e *engine) attest(d *decision, early ballots) {
	if a, ok := e.attestation(d); ok {
		e.send(consensus.Everyone, a)
		d.add(a)
	}
	for _, k := range d.delegates {
		if v := early[k]; v != nil && v.attested != nil {
			d.add(*v.attested)
		}
	}
	e.certify(d)
}

// attestation returns this node's attestation of a final block, and false if it was no delegate then.
func (e *engine) attestation(d *decision) (consensus.Attestation, bool) {
	if e.signer == nil || !contains(d.delegates, e.self) {
		return consensus.Attestation{}, false
	}
	b := d.block
	signature := e.signer.Sign(consensus.DomainCertificate, b.Lineage, consensus.Statement(b.Branch, b.Height, b.ID, b.Delegates))
	return d.attestationBy(consensus.Signed{Key: e.self, Signature: signature}), true
}

func (d *decision) attestationBy(s consensus.Signed) consensus.Attestation {
	return consensus.Attestation{Height: d.block.Height, ID: d.block.ID, Delegates: d.block.Delegates, Signer: s.Key, Signature: s.Signature}
}

// add adds a verified attestation if it is of this block and by one of its delegates.
func (d *decision) add(a consensus.Attestation) {
	at, known := slices.BinarySearchFunc(d.attested, a.Signer, func(s consensus.Signed, k key.Public) int { return consensus.CompareKeys(s.Key, k) })
	if !known && a.ID == d.block.ID && a.Delegates == d.block.Delegates && contains(d.delegates, a.Signer) {
		d.attested = slices.Insert(d.attested, at, consensus.Signed{Key: a.Signer, Signature: a.Signature})
	}
}

func (e *engine) receiveAttestation(a consensus.Attestation) {
	d := e.decisionAt(a.Height)
	isEarly := a.Height > e.head.height && a.Height <= e.head.height+maxEarly && e.maySpeak(a.Signer)
	if !isEarly && (d == nil || d.certified) {
		return
	}
	what := consensus.Statement(e.genesis.Branch, a.Height, a.ID, a.Delegates)
	if e.verifier.Verify(a.Signer, consensus.DomainCertificate, e.genesis.Lineage, what, a.Signature) != nil {
		return
	}

	if isEarly {
		e.ballotsAt(a.Height).of(a.Signer).attested = &a
		return
	}
	d.add(a)
	e.certify(d)
}

// certify reports the certificate of a block once it is complete. That of a change of delegates is written down:
// every light client needs it, and its signers may leave.
func (e *engine) certify(d *decision) {
	if d.certified || len(d.attested) < consensus.Quorum(len(d.delegates)) {
		return
	}

	d.certified = true
	if d.changesDelegates() {
		e.write(d.record())
	}
	b := d.block
	e.emit(consensus.Certified{
		Certificate: &consensus.Certificate{Branch: b.Branch, Height: b.Height, ID: b.ID, Delegates: b.Delegates, Signed: slices.Clone(d.attested)},
		Delegates:   d.delegates,
	})
}

func (d *decision) changesDelegates() bool { return d.block.Delegates != d.block.NextDelegates }

// completeCertificates asks for the attestations that proofs still need: those of changes of delegates, and of the
// newest block with content.
func (e *engine) completeCertificates() {
	newest := true
	for _, d := range slices.Backward(e.history) {
		needed := d.changesDelegates() || newest && !d.block.Content.IsZero()
		if newest = newest && d.block.Content.IsZero(); !needed || d.certified {
			continue
		}

		if a, ok := e.attestation(d); ok {
			d.add(a)
		}
		if e.certify(d); !d.certified {
			e.send(consensus.Everyone, consensus.Want{ID: d.block.ID})
		}
	}
}

// serveAttestations sends a peer the attestations of a final block.
func (e *engine) serveAttestations(to consensus.Peer, d *decision) {
	if a, ok := e.attestation(d); ok {
		d.add(a)
	}
	for _, s := range d.attested {
		e.send(to, d.attestationBy(s))
	}
}
