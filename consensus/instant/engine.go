package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/consensus/hashchain"
	"aergo/repo/key"
)

// engine implements consensus.Engine for one node.
type engine struct {
	*finalchain.Node[state]

	heightState                     // progress at the height being decided
	received     map[uint64]voteSet // verified statements by height, from the height being decided on
	work         consensus.Work
	wishedHeight uint64 // highest height for which this node has sent a wish

	voteState voteState
	unsynced  []ownStatement // signed statements that wait for a write to be synced, oldest first
	sent      []ownStatement // sent statements that rebroadcast repeats

	misses   map[key.Public]*missCount         // only for delegates that have missed a turn
	evidence map[key.Public]consensus.Evidence // against each delegate that has signed twice

	chains    *hashchain.Chains // nil unless the leaders rotate and this node signs
	revealsAt uint64            // slot before which this node reveals no in-value
	bans      map[key.Public]ban
}

func newEngine(p *Protocol, signer consensus.Signer) *engine {
	return &engine{
		Node:     finalchain.NewNode(state{Tip: p.Origin(), protocol: p, rotation: p.first}, signer),
		received: map[uint64]voteSet{}, misses: map[key.Public]*missCount{}, evidence: map[key.Public]consensus.Evidence{},
		bans: map[key.Public]ban{},
	}
}

// Step handles one input. See consensus.Engine.
func (e *engine) Step(in consensus.Input) []consensus.Output {
	e.sendSynced(0) // votes restored from disk go out in the first step

	switch in := in.(type) {
	case consensus.Tick:
		e.Tick(in.NowMillis)
		e.rebroadcast()
		e.BroadcastStatus(e.isIdle())
	case consensus.Work:
		e.work = in
		e.NowMillis = in.NowMillis
	case consensus.Delivery:
		if !e.receive(in.From, in.Message) {
			return e.Take()
		}
	case consensus.SyncResult:
		e.sendSynced(in.Write)
	case consensus.BuildResult:
		e.proposeBuilt(in)
	case consensus.ExecuteResult:
		e.HandleExecuted(in)
	}

	e.advance()
	return e.Take()
}

// advance applies every rule whose condition holds. One pass is enough, because this node's own votes count
// only after the next SyncResult input.
func (e *engine) advance() {
	e.detectCommit()
	for e.finalizeNext() {
		e.detectCommit()
	}
	if e.Decided[e.Height()] != nil {
		return // the block is decided, and waits for its execution
	}

	e.updatePolka()
	e.changeRound()
	e.takeTurn()
	e.prevote()
	e.precommit()
	e.askForTurn()
}

// receive handles a message from a peer. It reports whether the message may have changed the votes or the
// evidence, so that advance has to run.
func (e *engine) receive(from consensus.Peer, m consensus.Message) bool {
	switch m := m.(type) {
	case consensus.Note:
		if m.Signer != (key.Public{}) {
			return e.receiveStatement(from, m)
		}
		e.receiveProofs(from, decodeProofs(m))
		return true
	case consensus.Attestation:
		e.receiveAttestation(m)
	case consensus.PeerStatus:
		e.ReceiveStatus(from, m)
	case consensus.Want:
		e.Serve(from, m)
	case consensus.Accuse:
		if k, err := verifyEvidence(m.Evidence, e.Genesis.Lineage, e.Verifier); err == nil && e.isDelegate(k) {
			e.convict(k, m.Evidence)
			return true
		}
	}
	return false
}

// maxHeightsAhead is the number of heights above the head for which received votes, proposals and other
// statements are kept.
const maxHeightsAhead = 8

// receiveStatement verifies a delegate's statement and passes it to handleVote. It reports whether the
// statement is valid and new. A statement that conflicts with an earlier one convicts its signer.
func (e *engine) receiveStatement(from consensus.Peer, n consensus.Note) bool {
	s, _, err := decodeStatement(n.Data)
	if err != nil || s.height < e.Height() || !slices.Equal(n.Data, s.encode(e.Genesis, n.Signer)) {
		return false
	}
	if s.height > e.Height()+1 {
		e.CatchUp(from, s.height-1)
	}
	if s.height > e.Head.Height+maxHeightsAhead || !e.isDelegate(n.Signer) {
		return false
	}

	earlier := e.received[s.height][n.Signer].find(s.kind, s.round)
	if earlier != nil && (earlier.subject == s.subject || !s.kind.isBinding()) || n.Verify(e.Genesis.Lineage, e.Verifier) != nil {
		return false
	}
	if earlier != nil {
		e.convict(n.Signer, consensus.Evidence{
			A: consensus.SealedHeader{Raw: earlier.encode(e.Genesis, n.Signer), Seal: earlier.signature},
			B: consensus.SealedHeader{Raw: slices.Clone(n.Data), Seal: n.Signature},
		})
		return true
	}

	e.handleVote(s, n)
	return true
}

// handleVote stores a verified vote or other consensus message. It drops a proposal that does not come with
// the sealed block that it proposes.
func (e *engine) handleVote(s statement, n consensus.Note) {
	signed := signedStatement{statement: s, signature: n.Signature}
	if s.kind == proposal {
		if len(n.Blocks) != 1 {
			return
		}
		signed.block = finalchain.CopyBlock(n.Blocks[0])
		if signed.block == nil || signed.block.ID != s.subject || !e.IsSealed(signed.block) {
			return
		}
	}

	if v := e.votesAt(s.height).logOf(n.Signer); v.find(s.kind, s.round) == nil {
		v.add(signed)
	}
	if m := e.misses[n.Signer]; m != nil {
		m.consecutive = 0
	}
}

// receiveAttestation counts an attestation of a final block. An attestation that arrives before its block is
// final here is stored for finalizeNext.
func (e *engine) receiveAttestation(a consensus.Attestation) {
	switch {
	case a.Height < e.Height():
		e.Collect(a)
	case a.Height <= e.Head.Height+maxHeightsAhead && e.isDelegate(a.Signer) && e.IsSigned(a):
		e.votesAt(a.Height).logOf(a.Signer).attestation = &a
	}
}

// convict reports a delegate that has signed conflicting statements to the driver and to all peers, once per
// delegate.
func (e *engine) convict(k key.Public, evidence consensus.Evidence) {
	if _, isKnown := e.evidence[k]; isKnown {
		return
	}
	e.evidence[k] = evidence
	e.Emit(consensus.ConvictionEvent{Evidence: evidence})
	e.Send(consensus.Everyone, consensus.Accuse{Evidence: evidence})
}

// votesAt returns the signed votes, proposals and other [statement] values that have been received for a
// height above the head.
func (e *engine) votesAt(height uint64) voteSet {
	if e.received[height] == nil {
		e.received[height] = voteSet{}
	}
	return e.received[height]
}

// currentVotes returns the votes and other signed consensus messages received for the height being decided.
func (e *engine) currentVotes() voteSet { return e.votesAt(e.Height()) }

// isDelegate reports whether k is a delegate at the height being decided or at the next height.
func (e *engine) isDelegate(k key.Public) bool { return e.Head.Delegates.Has(k) || e.Head.Next.Has(k) }

// canVote reports whether this node may vote at the height being decided. It may not if it has already voted
// at a greater height, because its vote state for this height has been overwritten.
func (e *engine) canVote() bool {
	return e.Signer != nil && e.Head.Delegates.Has(e.Self) && e.voteState.height <= e.Height()
}
