package finalchain

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
)

// Light clients know nothing of an engine's votes, so delegates attest each block once it is final. A quorum
// of attestations is the block's certificate. Consensus does not wait for certificates.

// Decision is a final block with the attestations for its certificate.
type Decision struct {
	Block *consensus.Block
	// Proof is encoded data that convinces other nodes that the block is final. It is empty for an engine
	// whose nodes rely on the delegates' signatures in Attested instead.
	Proof     []byte
	Delegates Set                           // delegates at the block's height
	Attested  []consensus.DelegateSignature // sorted by key

	certified bool // the certificate has been reported to the driver
}

// Add stores a verified attestation, unless it is a duplicate, is for another block, or is not signed by one
// of the block's delegates.
func (d *Decision) Add(a consensus.Attestation) {
	at, known := slices.BinarySearchFunc(d.Attested, a.Signer, func(s consensus.DelegateSignature, k key.Public) int {
		return consensus.CompareKeys(s.Key, k)
	})
	if !known && a.ID == d.Block.ID && a.Delegates == d.Block.Delegates && d.Delegates.Has(a.Signer) {
		d.Attested = slices.Insert(d.Attested, at, consensus.DelegateSignature{Key: a.Signer, Signature: a.Signature})
	}
}

// Attestation returns the message in which a delegate attests the decided block, given that delegate's
// signature s.
func (d *Decision) Attestation(s consensus.DelegateSignature) consensus.Attestation {
	b := d.Block
	return consensus.Attestation{Height: b.Height, ID: b.ID, Delegates: b.Delegates, Signer: s.Key, Signature: s.Signature}
}

func (d *Decision) changesDelegates() bool { return d.Block.Delegates != d.Block.NextDelegates }

// Attest adds this node's signature (its attestation) to a block that has just become final, and sends the
// signature to all nodes.
func (n *Node[S]) Attest(d *Decision) {
	if a, ok := n.addOwnAttestation(d); ok {
		n.Send(consensus.Everyone, a)
	}
}

// addOwnAttestation adds this node's attestation to a final block and returns it. It returns false if the
// node was not a delegate at that height.
func (n *Node[S]) addOwnAttestation(d *Decision) (consensus.Attestation, bool) {
	if n.Signer == nil || !d.Delegates.Has(n.Self) {
		return consensus.Attestation{}, false
	}
	a := consensus.Attest(n.Signer, d.Block)
	d.Add(a)
	return a, true
}

// IsSigned reports whether an attestation has a valid signature.
func (n *Node[S]) IsSigned(a consensus.Attestation) bool {
	return a.Verify(n.Genesis.Lineage, n.Genesis.Branch, n.Verifier) == nil
}

// Collect verifies and counts another node's attestation of a block in the history.
func (n *Node[S]) Collect(a consensus.Attestation) {
	if d := n.DecisionAt(a.Height); d != nil && !d.certified && n.IsSigned(a) {
		d.Add(a)
		n.Certify(d)
	}
}

// Certify reports a block's certificate to the driver once a quorum has attested. If the block changes the
// delegates, the certificate is also written to disk: every light client needs it, and its signers may leave.
func (n *Node[S]) Certify(d *Decision) {
	if d.certified || len(d.Attested) < n.Head.tip().chain.quorum(len(d.Delegates)) {
		return
	}

	d.certified = true
	if d.changesDelegates() {
		n.Write(d.record())
	}
	b := d.Block
	c := &consensus.Certificate{Branch: b.Branch, Height: b.Height, ID: b.ID, Delegates: b.Delegates, Signed: slices.Clone(d.Attested)}
	n.Emit(consensus.CertificateEvent{Certificate: c, Delegates: d.Delegates})
}

// completeCertificates asks peers for the missing attestations of the blocks that light client proofs need:
// every block that changes the delegates, and the newest block with content.
func (n *Node[S]) completeCertificates() {
	seenContent := false
	for _, d := range slices.Backward(n.History) {
		hasContent := !d.Block.Content.IsZero()
		if !d.certified && (d.changesDelegates() || hasContent && !seenContent) {
			n.addOwnAttestation(d) // the stored record may lack this node's attestation
			n.Certify(d)
			if !d.certified {
				n.Send(consensus.Everyone, consensus.Want{ID: d.Block.ID})
			}
		}
		seenContent = seenContent || hasContent
	}
}
