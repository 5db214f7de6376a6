package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// contest is the state of this node at the height that is being decided, besides its promise.
type contest struct {
	polka *proof // quorum of prevotes for a block, of the highest round that is known to have one
	round
}

// round is the state of this node in one round.
type round struct {
	number     uint64
	began      uint64 // by the engine's clock; while the chain rests, it keeps beginning
	repeated   uint64 // when this node last repeated its notes
	asked      bool   // for a block; the driver may still answer
	optional   bool   // the driver was told that it need not make one
	prevotes   timer  // runs once a quorum has prevoted anything
	precommits timer  // likewise
}

// timer is a timeout that starts when it is first looked at.
type timer struct {
	running bool
	began   uint64
}

func (t *timer) hasRun(millis, clock uint64) bool {
	if !t.running {
		t.running, t.began = true, clock
	}
	return clock-t.began >= millis
}

// patience returns how long a round waits for its proposal, in milliseconds. It grows with the round, so that
// delegates agree in the end however slow their network is. They wait half as long for the last votes.
func (e *engine) patience() uint64 { return e.Genesis.SlotMillis * (2 + e.number) / 2 }

// elapsed returns how long this round has lasted, in milliseconds.
func (e *engine) elapsed() uint64 { return e.Clock - e.began }

// needsBlock says whether this height has to be decided, if only by an idle block: once a delegate has
// spoken, others wait for that.
func (e *engine) needsBlock() bool {
	return e.number > 0 || e.polka != nil || e.Head.HandsOver() || !e.ballots().areEmpty(e.Head.Delegates)
}

// rests says whether this node knows no reason for a block. No timeout runs then.
func (e *engine) rests() bool { return !(e.work.Waits && e.votes()) && !e.needsBlock() }

// begin begins a round.
func (e *engine) begin(number uint64) {
	e.round = round{number: number, began: e.Clock, repeated: e.Clock}
	e.spoken = slices.DeleteFunc(e.spoken, func(s spoken) bool { return !e.matters(s.statement) })
}

// changeRound goes to a later round that honest delegates have reached, or to the next one if this one has
// failed.
func (e *engine) changeRound() {
	if e.rests() {
		e.began = e.Clock
		return
	}

	to := e.ballots().reached(e.Head.Delegates)
	if e.polka != nil {
		to = max(to, e.polka.round)
	}
	switch {
	case to > e.number:
		e.begin(to)
	case e.hasFailed():
		e.begin(e.number + 1)
	}
}

// hasFailed says whether this node has waited long enough for a quorum of precommits for a block. After a
// round with a proposal it waits in any case, so that the next leader can hear of a polka that only some have
// seen.
func (e *engine) hasFailed() bool {
	if !e.hasTurnout(precommit) {
		return false
	}
	return e.precommits.hasRun(e.patience()/2, e.Clock) || e.proposal() == nil && e.isRefused(precommit)
}

func (e *engine) hasTurnout(k kind) bool {
	return e.ballots().turnout(e.Head.Delegates, k, e.number) >= e.Head.Quorum()
}

// isRefused says whether a quorum has voted for no block in this round.
func (e *engine) isRefused(k kind) bool {
	return len(e.ballots().signed(e.Head.Delegates, e.statement(k, object.Hash{}))) >= e.Head.Quorum()
}

// statement returns a statement in this round.
func (e *engine) statement(k kind, about object.Hash) statement {
	return statement{kind: k, height: e.Height(), round: e.number, about: about}
}

// prevote prevotes the proposal of this round, or no block if that is invalid or late. Nodes that do not vote
// execute it, too, so that they are ready when it is final.
func (e *engine) prevote() {
	b, v := e.proposal(), finalchain.Executing
	if b != nil {
		v = e.Examine(b)
	}
	if !e.votes() || e.hasSaid(prevote) || e.hasSaid(precommit) || e.rests() {
		return
	}

	switch {
	case v == finalchain.Valid && e.isTimely(b) && e.isFreeFor(b):
		e.vow(prevote, b.ID)
	case v == finalchain.Invalid || e.elapsed() >= e.patience():
		e.vow(prevote, object.Hash{})
	}
}

// isTimely says whether the slot of a block has come, or will within half a slot.
func (e *engine) isTimely(b *consensus.Block) bool {
	return b.Slot <= e.Genesis.SlotAt(e.NowMillis+e.Genesis.SlotMillis/2)
}

// isFreeFor says whether this node's lock lets it prevote a block. The block that it has precommitted may be
// final elsewhere, unless a quorum has prevoted another one since.
func (e *engine) isFreeFor(b *consensus.Block) bool {
	p := &e.promise
	if p.height != e.Height() || p.locked.IsZero() || p.locked == b.ID {
		return true
	}
	return e.polka != nil && e.polka.block.ID == b.ID && e.polka.round > p.lockedIn
}

// precommit precommits the block that a quorum has prevoted in this round, or no block if there will be no
// such quorum.
func (e *engine) precommit() {
	if !e.votes() || e.hasSaid(precommit) {
		return
	}

	switch {
	case e.polka != nil && e.polka.round == e.number && e.Examine(e.polka.block) == finalchain.Valid:
		e.vow(precommit, e.polka.block.ID)
	case !e.hasSaid(prevote) || !e.hasTurnout(prevote):
	case e.isRefused(prevote) || e.prevotes.hasRun(e.patience()/2, e.Clock):
		e.vow(precommit, object.Hash{})
	}
}

// notePolka looks for a quorum of prevotes in a higher round than the last one.
func (e *engine) notePolka() {
	if e.polka != nil && e.polka.round == e.number {
		return // one of a later round would take this node there
	}
	if p := e.quorumOf(prevote); p != nil {
		e.keepPolka(p)
	}
}

func (e *engine) keepPolka(p *proof) {
	if e.polka == nil || p.round > e.polka.round {
		e.polka = p
		e.Examine(p.block)
	}
}

// noteCommit looks for a quorum of precommits in any round.
func (e *engine) noteCommit() {
	if e.Decided[e.Height()] != nil {
		return
	}
	if p := e.quorumOf(precommit); p != nil {
		e.decide(p)
	}
}

// quorumOf returns the proof of the latest quorum of votes of a kind, and nil if there is none or its block
// is not here.
func (e *engine) quorumOf(k kind) *proof {
	vote, found := e.ballots().winner(e.Head.Delegates, k)
	if !found {
		return nil
	}

	p := &proof{kind: k, round: vote.round, signed: e.ballots().signed(e.Head.Delegates, vote)}
	if c := e.Candidates[vote.about]; c != nil {
		p.block = c.Block
	} else if p.block = e.ballots().proposed(e.Head.Delegates, vote.about); p.block == nil {
		return nil
	}
	return p
}
