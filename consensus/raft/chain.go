package raft

import "aergo/consensus/finalchain"

// decide buffers a final block until its predecessors have been executed. Blocks too far above the head are
// dropped.
func (e *engine) decide(d *finalchain.Decision) {
	if h := d.Block.Height; h > e.Head.Height && h <= e.Head.Height+finalchain.MaxAhead && e.Decided[h] == nil {
		e.Decided[h] = d
	}
}

// decideAttested treats a proposed child of the head as final if a delegate has attested (signed) that it is
// final. Nodes trust a single attestation; light clients require a majority.
func (e *engine) decideAttested() {
	for _, a := range e.earlyAttestations[e.Height()] {
		if c := e.Candidates[a.ID]; c != nil && a.Delegates == c.Block.Delegates && e.Head.Delegates.Has(a.Signer) {
			e.decide(&finalchain.Decision{Block: c.Block})
		}
	}
}

// finalizeNext makes the next final block the head once this node has executed it, and reports whether the
// head moved. The block is known to be final from the log, from another node's history, or from an
// attestation.
func (e *engine) finalizeNext() bool {
	e.decideAttested()
	d, after := e.NextFinal()
	if d == nil {
		return false
	}

	era := e.Head.era
	e.Extend(d, after)
	for _, a := range e.earlyAttestations[after.Height] {
		d.Add(a)
	}
	delete(e.earlyAttestations, after.Height)

	e.Attest(d) // before Announce, whose record needs an attestation to convince peers
	e.Announce(d)
	e.Certify(d)

	e.work.blockFinalized()
	e.electionRequested, e.distrustedTerm = false, 0
	if e.Head.era != era {
		e.leaderView = leaderView{timeoutStart: e.Clock}
	}
	if e.Head.era != era || e.group == nil || !e.group.advanceHead(e.Head.logPosition) {
		e.rebuildGroup()
	}

	e.ContinueCatchUp(e.Head.Height)
	return true
}
