package raft

import "aergo/consensus/finalchain"

// decide keeps a final block until its turn has come.
func (e *engine) decide(d *finalchain.Decision) {
	if h := d.Block.Height; h > e.Head.Height && h <= e.Head.Height+finalchain.MaxAhead && e.Decided[h] == nil {
		e.Decided[h] = d
	}
}

// decideAttested takes a candidate for final if a delegate has attested it. Nodes believe a single
// attestation; light clients want those of a majority.
func (e *engine) decideAttested() {
	for _, a := range e.early[e.Height()] {
		if c := e.Candidates[a.ID]; c != nil && a.Delegates == c.Block.Delegates && e.Head.Delegates.Has(a.Signer) {
			e.decide(&finalchain.Decision{Block: c.Block})
		}
	}
}

// finalizeNext makes the next final block the head once it has been executed here, and reports whether it has
// done so. That block is known from the log, from another node's history, or from an attestation.
func (e *engine) finalizeNext() bool {
	e.decideAttested()
	d, after := e.NextFinal()
	if d == nil {
		return false
	}

	era := e.Head.era
	e.Extend(d, after)
	for _, a := range e.early[after.Height] {
		d.Add(a)
	}
	delete(e.early, after.Height)

	e.Attest(d) // first, since the record needs an attestation to convince others
	e.Announce(d)
	e.Certify(d)

	e.work.blockFinalized()
	e.roused, e.distrusted = false, 0
	if e.Head.era != era {
		e.leaderView = leaderView{since: e.Clock}
	}
	if e.Head.era != era || e.group == nil || !e.group.advanceHead(e.Head.logPosition) {
		e.rebuildGroup()
	}

	e.ContinueCatchUp(e.Head.Height)
	return true
}
