package dpos

import (
	"maps"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxPending bounds the incomplete certificates. Signatures are kept up to maxAhead heights above the
// last final block.
const (
	maxPending = 8
	maxAhead   = 4 * consensus.MaxDelegates
)

// certifier collects the delegates' signatures under final blocks.
type certifier struct {
	own          []*consensus.Attestation // newest signatures of this node, oldest first
	pending      []*pendingCertificate    // final blocks without a certificate, lowest first
	attestations map[uint64]map[key.Public]consensus.Attestation
	floor        uint64 // signatures at or below this height are ignored
}

// pendingCertificate is a final block whose certificate is incomplete.
type pendingCertificate struct {
	id     object.Hash
	height uint64
	voters *Set
}

func newCertifier() certifier {
	return certifier{attestations: map[uint64]map[key.Public]consensus.Attestation{}}
}

// needsCertificate reports whether delegates certify a block. They do at regular heights and at every change
// of delegates.
func needsCertificate(b *consensus.Block, p Params) bool {
	return b.Height%p.CertifyEvery == 0 || b.Delegates != b.NextDelegates
}

// reminder returns one of this node's newest signatures. They take turns from slot to slot.
func (n *certifier) reminder(slot uint64) *consensus.Attestation {
	if len(n.own) == 0 {
		return nil
	}
	return n.own[slot%uint64(len(n.own))]
}

// drop removes a pending certificate, and the signatures below all others.
func (n *certifier) drop(i int) {
	n.floor = max(n.floor, n.pending[i].height)
	n.pending = append(n.pending[:i:i], n.pending[i+1:]...)
	if len(n.pending) > 0 {
		n.floor = min(n.floor, n.pending[0].height-1)
	}
	maps.DeleteFunc(n.attestations, func(height uint64, _ map[key.Public]consensus.Attestation) bool { return height <= n.floor })
}

// startCertificate begins to collect signatures under a final block. If this node's delegate voted for
// the block, it signs, too. The signature is sent once all earlier writes are synced.
func (e *Engine) startCertificate(at *node) {
	b := at.block
	if !needsCertificate(b, e.Genesis.Params) {
		return
	}
	n := &e.certifier
	n.pending = append(n.pending, &pendingCertificate{id: b.ID, height: b.Height, voters: at.voters})
	if len(n.pending) > maxPending {
		n.drop(0)
	}
	if e.Signer != nil && at.voters.index(e.self) >= 0 {
		a := consensus.Attest(e.Signer, b)
		n.own = append(n.own, &a)
		if len(n.own) > maxPending {
			n.own = n.own[1:]
		}
		e.deferUntilSynced(deferred{sends: []consensus.Send{{To: consensus.Everyone, Message: a}}})
		n.put(a)
	}
	e.complete(b.Height)
}

// collect verifies and keeps another delegate's signature.
func (e *Engine) collect(a consensus.Attestation) {
	if a.Height <= e.certifier.floor || a.Height > e.root.state.height+maxAhead {
		return
	}
	if known, ok := e.certifier.attestations[a.Height][a.Signer]; ok && known.ID == a.ID {
		return
	}
	if e.head.state.sitting.index(a.Signer) < 0 && e.head.state.votes.next.index(a.Signer) < 0 {
		return
	}
	if a.Verify(e.Genesis.Lineage, e.Genesis.Branch, e.Verifier) != nil {
		return
	}
	e.certifier.put(a)
	e.complete(a.Height)
}

func (n *certifier) put(a consensus.Attestation) {
	if n.attestations[a.Height] == nil {
		n.attestations[a.Height] = map[key.Public]consensus.Attestation{}
	}
	n.attestations[a.Height][a.Signer] = a
}

// complete emits the certificate of a height once it has enough signatures.
func (e *Engine) complete(height uint64) {
	for i, d := range e.certifier.pending {
		if d.height == height {
			if c := e.certify(d); c != nil {
				e.out.Emit(consensus.Certified{Certificate: c, Delegates: d.voters.keys()})
				e.certifier.drop(i)
			}
			return
		}
	}
}

// certify returns a certificate, or nil while signatures are missing.
func (e *Engine) certify(d *pendingCertificate) *consensus.Certificate {
	c := &consensus.Certificate{Branch: e.Genesis.Branch, Height: d.height, ID: d.id, Delegates: d.voters.hash}
	for _, m := range d.voters.members {
		a, ok := e.certifier.attestations[d.height][m.Key]
		if ok && a.ID == d.id && a.Delegates == d.voters.hash {
			c.Signed = append(c.Signed, consensus.Signed{Key: m.Key, Signature: a.Signature})
		}
	}
	if len(c.Signed) < d.voters.Quorum() {
		return nil
	}
	return c
}
