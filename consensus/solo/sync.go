package solo

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

func (e *Engine) receive(from consensus.Peer, m consensus.Message) {
	switch m := m.(type) {
	case consensus.Announce:
		for _, b := range m.Blocks[:min(len(m.Blocks), consensus.MaxRun)] {
			if b != nil && b.Height > e.head.height && len(e.ahead) < maxAhead && e.isLeader(b.Producer) && e.isSealed(b) {
				e.ahead[b.Parent] = b
			}
		}
	case consensus.PeerStatus:
		if m.Final > e.head.height {
			e.out.Send(from, consensus.Want{ID: m.Head, Have: []object.Hash{e.head.id}})
		}
		if m.Vote != nil {
			e.collectAttestation(*m.Vote)
		}
	case consensus.Attestation:
		e.collectAttestation(m)
	case consensus.Want:
		e.serve(from, m)
	}
}

// isLeader reports whether k is the current or the next leader. Blocks of later leaders are dropped; this
// node asks for them again.
func (e *Engine) isLeader(k key.Public) bool { return k == e.head.leader || k == e.head.next }

// serve sends the blocks that a peer lacks, lowest first.
func (e *Engine) serve(to consensus.Peer, w consensus.Want) {
	has := w.Have[:min(len(w.Have), consensus.MaxRun)]
	first := 0
	for i, b := range slices.Backward(e.history) {
		if slices.Contains(has, b.ID) {
			first = i + 1
			break
		}
	}
	if line := e.history[first:]; len(line) > 0 {
		e.out.Send(to, consensus.Announce{Blocks: line[:min(len(line), consensus.MaxRun)]})
	}
}

// attest returns the leader's attestation of its own block if the block needs a certificate, and nil
// otherwise.
func (e *Engine) attest(b *consensus.Block) *consensus.Attestation {
	if b.Height%e.CertifyEvery != 0 && b.Delegates == b.NextDelegates {
		return nil
	}
	a := new(consensus.Attest(e.Signer, b))
	e.votes = append(e.votes, a)
	if len(e.votes) > maxVotes {
		e.votes = e.votes[1:]
	}
	return a
}

// collectAttestation verifies the leader's attestation of a final block and emits the certificate.
func (e *Engine) collectAttestation(a consensus.Attestation) {
	i := slices.IndexFunc(e.history, func(b *consensus.Block) bool { return b.ID == a.ID })
	if i < 0 || e.history[i].Producer != a.Signer || slices.Contains(e.certified, a.ID) {
		return
	}
	b := e.history[i]
	c := &consensus.Certificate{
		Branch: b.Branch, Height: b.Height, ID: b.ID, Delegates: b.Delegates,
		Signed: []consensus.DelegateSignature{{Key: a.Signer, Signature: a.Signature}},
	}
	keys := []key.Public{b.Producer}
	if c.Verify(b.Lineage, keys, e.Verifier) != nil {
		return
	}
	e.certified = append(e.certified, b.ID)
	if len(e.certified) > maxHistory {
		e.certified = e.certified[1:]
	}
	e.out.Emit(consensus.CertificateEvent{Certificate: c, Delegates: keys})
}
