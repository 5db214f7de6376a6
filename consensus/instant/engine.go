package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
)

// engine is the consensus.Engine of one node.
type engine struct {
	*finalchain.Node[state]

	contest                    // for the height above the head
	heard   map[uint64]ballots // by height, from that one on
	work    consensus.Work
	wished  uint64 // highest height at which this node has asked for the turn

	promise promise
	held    []spoken // notes that wait for their promise to be synced, oldest first
	spoken  []spoken // notes that have gone out and still matter

	misses    map[key.Public]*misses // of the delegates that have missed a turn
	convicted map[key.Public]bool
}

func newEngine(p *Protocol, signer consensus.Signer) *engine {
	return &engine{
		Node:  finalchain.NewNode(state{Tip: p.Origin()}, signer),
		heard: map[uint64]ballots{}, misses: map[key.Public]*misses{}, convicted: map[key.Public]bool{},
	}
}

// Step handles one input. See consensus.Engine.
func (e *engine) Step(in consensus.Input) []consensus.Output {
	e.synced(0) // votes of an earlier run go out in the first step

	switch in := in.(type) {
	case consensus.Tick:
		e.Tick(in.NowMillis)
		e.repeat()
		e.TellStanding(e.rests())
	case consensus.Work:
		e.work, e.NowMillis = in, in.NowMillis
	case consensus.Received:
		if !e.receive(in.From, in.Message) {
			return e.Take()
		}
	case consensus.Synced:
		e.synced(in.Write)
	case consensus.Built:
		e.built(in)
	case consensus.Executed:
		e.Executed(in)
	}

	e.advance()
	return e.Take()
}

// advance applies every rule whose condition holds. One pass is enough, since this node's own votes count
// only after the next Synced.
func (e *engine) advance() {
	e.noteCommit()
	for e.finalise() {
		e.noteCommit()
	}
	if e.Decided[e.Height()] != nil {
		return // only its execution is missing
	}

	e.notePolka()
	e.changeRound()
	e.takeTurn()
	e.prevote()
	e.precommit()
	e.askForTurn()
}

// receive handles a message, and says whether that may have changed what the rules of a round look at.
func (e *engine) receive(from consensus.Peer, m consensus.Message) bool {
	switch m := m.(type) {
	case consensus.Note:
		if m.Signer != (key.Public{}) {
			return e.receiveStatement(from, m)
		}
		e.receiveProofs(from, proofsIn(m))
		return true
	case consensus.Attestation:
		e.receiveAttestation(m)
	case consensus.Standing:
		e.ReceiveStanding(from, m)
	case consensus.Want:
		e.Serve(from, m)
	case consensus.Accuse:
		if k, err := verifyEvidence(m.Evidence, e.Genesis.Lineage, e.Verifier); err == nil && e.maySpeak(k) {
			e.convict(k, m.Evidence)
		}
	}
	return false
}

// maxEarly is the number of heights above the head whose statements are kept.
const maxEarly = 8

// receiveStatement verifies and keeps a statement of a delegate, and says whether it is new.
func (e *engine) receiveStatement(from consensus.Peer, n consensus.Note) bool {
	s, _, err := decodeStatement(n.Data)
	if err != nil || s.height < e.Height() || !slices.Equal(n.Data, s.encode(e.Genesis, n.Signer)) {
		return false
	}
	if s.height > e.Height()+1 {
		e.CatchUp(from, s.height-1)
	}
	if s.height > e.Head.Height+maxEarly || !e.maySpeak(n.Signer) {
		return false
	}

	earlier := e.heard[s.height][n.Signer].said(s.kind, s.round)
	if earlier != nil && (earlier.about == s.about || !s.kind.binds()) || n.Verify(e.Genesis.Lineage, e.Verifier) != nil {
		return false
	}
	if earlier != nil {
		e.convict(n.Signer, consensus.Evidence{
			A: consensus.Sealed{Raw: earlier.encode(e.Genesis, n.Signer), Seal: earlier.signature},
			B: consensus.Sealed{Raw: slices.Clone(n.Data), Seal: n.Signature},
		})
		return false
	}

	e.hear(s, n)
	return true
}

// hear keeps a verified statement. A proposal needs its sealed block.
func (e *engine) hear(s statement, n consensus.Note) {
	w := word{statement: s, signature: n.Signature}
	if s.kind == proposal {
		if len(n.Blocks) != 1 {
			return
		}
		if w.block = finalchain.CopyOf(n.Blocks[0]); w.block == nil || w.block.ID != s.about || !e.IsSealed(w.block) {
			return
		}
	}

	if v := e.ballotsAt(s.height).of(n.Signer); v.said(s.kind, s.round) == nil {
		v.add(w)
	}
	if m := e.misses[n.Signer]; m != nil {
		m.inRow = 0
	}
}

// receiveAttestation counts an attestation of a final block, and keeps one that has come before its block is
// final here.
func (e *engine) receiveAttestation(a consensus.Attestation) {
	switch {
	case a.Height < e.Height():
		e.Collect(a)
	case a.Height <= e.Head.Height+maxEarly && e.maySpeak(a.Signer) && e.IsSigned(a):
		e.ballotsAt(a.Height).of(a.Signer).attested = &a
	}
}

// convict reports a delegate that has contradicted itself, once.
func (e *engine) convict(k key.Public, evidence consensus.Evidence) {
	if e.convicted[k] {
		return
	}
	e.convicted[k] = true
	e.Emit(consensus.Convicted{Evidence: evidence})
	e.Send(consensus.Everyone, consensus.Accuse{Evidence: evidence})
}

// ballotsAt returns what has been said at a height above the head.
func (e *engine) ballotsAt(height uint64) ballots {
	if e.heard[height] == nil {
		e.heard[height] = ballots{}
	}
	return e.heard[height]
}

// ballots returns what has been said at the height that is being decided.
func (e *engine) ballots() ballots { return e.ballotsAt(e.Height()) }

// maySpeak says whether a key is that of a delegate of this height or the next one.
func (e *engine) maySpeak(k key.Public) bool { return e.Head.Delegates.Has(k) || e.Head.Next.Has(k) }

// votes says whether this node's delegate takes part at this height. It does not if it has voted at a higher
// one, since it no longer knows what it said at this one.
func (e *engine) votes() bool {
	return e.Signer != nil && e.Head.Delegates.Has(e.Self) && e.promise.height <= e.Height()
}
