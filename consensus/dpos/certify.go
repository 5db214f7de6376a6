package dpos

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxPending bounds the incomplete certificates. Attestations are accepted up to maxAhead heights above the
// last final block.
const (
	maxPending = 8
	maxAhead   = 4 * consensus.MaxDelegates
)

// certifier collects the delegates' attestations of final blocks into certificates.
type certifier struct {
	own          []*consensus.Attestation // this node's newest attestations, oldest first
	pending      []*pendingCertificate    // final blocks without a certificate, lowest first
	attestations map[uint64]map[key.Public]consensus.Attestation
	floor        uint64 // attestations at or below this height are ignored
	newestWork   uint64 // height of the newest final block with content that needs a certificate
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

// needsCertificate reports whether delegates certify a block. They do so at regular heights and at every
// change of delegates.
func needsCertificate(b *consensus.Block, p Params) bool {
	return b.Height%p.CertifyEvery == 0 || b.Delegates != b.NextDelegates
}

// attestationToRepeat returns one of this node's newest attestations, rotating through them by slot, or nil
// if there is none.
func (c *certifier) attestationToRepeat(slot uint64) *consensus.Attestation {
	if len(c.own) == 0 {
		return nil
	}
	return c.own[slot%uint64(len(c.own))]
}

// victim returns the index of the entry to evict from a full list of attestations or incomplete certificates.
// firstHeight is the block height of the first entry. That entry is evicted, unless it belongs to the newest
// non-idle block. A stalled chain can finalize any number of idle blocks together with that block, and proofs
// of the repository's rows need that block's certificate.
func (c *certifier) victim(firstHeight uint64) int {
	if firstHeight == c.newestWork {
		return 1
	}
	return 0
}

// drop removes pending certificate i, and the attestations that no remaining certificate needs.
func (c *certifier) drop(i int) {
	c.floor = max(c.floor, c.pending[i].height)
	c.pending = append(c.pending[:i:i], c.pending[i+1:]...)
	if len(c.pending) > 0 {
		c.floor = min(c.floor, c.pending[0].height-1)
	}
	maps.DeleteFunc(c.attestations, func(height uint64, _ map[key.Public]consensus.Attestation) bool { return height <= c.floor })
}

// startCertificate starts collecting attestations of a block that has become final. If this node's delegate
// is in the set that decided the block, it attests too, and sends the attestation once all earlier writes are
// synced.
func (e *Engine) startCertificate(at *node) {
	b := at.block
	if !needsCertificate(b, e.Genesis.Params) {
		return
	}
	c := &e.certifier
	if !b.Content.IsZero() {
		c.newestWork = b.Height
	}
	c.pending = append(c.pending, &pendingCertificate{id: b.ID, height: b.Height, voters: at.voters})
	if len(c.pending) > maxPending {
		c.drop(c.victim(c.pending[0].height))
	}
	if e.Signer != nil && at.voters.index(e.self) >= 0 {
		a := consensus.Attest(e.Signer, b)
		c.own = append(c.own, &a)
		if len(c.own) > maxPending {
			i := c.victim(c.own[0].Height)
			c.own = slices.Delete(c.own, i, i+1)
		}
		e.deferUntilSynced(deferredAction{sends: []consensus.Send{{To: consensus.Everyone, Message: a}}})
		c.put(a)
	}
	e.tryCompleteCertificate(b.Height)
}

// collectAttestation verifies and stores another delegate's attestation.
func (e *Engine) collectAttestation(a consensus.Attestation) {
	if a.Height <= e.certifier.floor || a.Height > e.root.state.height+maxAhead {
		return
	}
	if known, ok := e.certifier.attestations[a.Height][a.Signer]; ok && known.ID == a.ID {
		return
	}
	// The signer of an attestation may have lost its seat since, if the attested block has changed the
	// delegates.
	isAwaited := slices.ContainsFunc(e.certifier.pending, func(p *pendingCertificate) bool {
		return p.height == a.Height && p.voters.index(a.Signer) >= 0
	})
	if !isAwaited && e.head.state.sitting.index(a.Signer) < 0 && e.head.state.votes.next.index(a.Signer) < 0 {
		return
	}
	if a.Verify(e.Genesis.Lineage, e.Genesis.Branch, e.Verifier) != nil {
		return
	}
	e.certifier.put(a)
	e.tryCompleteCertificate(a.Height)
}

func (c *certifier) put(a consensus.Attestation) {
	if c.attestations[a.Height] == nil {
		c.attestations[a.Height] = map[key.Public]consensus.Attestation{}
	}
	c.attestations[a.Height][a.Signer] = a
}

// tryCompleteCertificate emits the certificate of a height if it has a quorum of attestations.
func (e *Engine) tryCompleteCertificate(height uint64) {
	for i, d := range e.certifier.pending {
		if d.height == height {
			if c := e.buildCertificate(d); c != nil {
				e.out.Emit(consensus.CertificateEvent{Certificate: c, Delegates: d.voters.keys()})
				e.certifier.drop(i)
			}
			return
		}
	}
}

// buildCertificate returns the certificate of a pending block, or nil if it lacks a quorum.
func (e *Engine) buildCertificate(d *pendingCertificate) *consensus.Certificate {
	c := &consensus.Certificate{Branch: e.Genesis.Branch, Height: d.height, ID: d.id, Delegates: d.voters.hash}
	for _, m := range d.voters.members {
		a, ok := e.certifier.attestations[d.height][m.Key]
		if ok && a.ID == d.id && a.Delegates == d.voters.hash {
			c.Signed = append(c.Signed, consensus.DelegateSignature{Key: m.Key, Signature: a.Signature})
		}
	}
	if len(c.Signed) < d.voters.Quorum() {
		return nil
	}
	return c
}
