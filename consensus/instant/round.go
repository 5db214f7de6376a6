package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// heightState is this node's volatile state at the height being decided. The durable part is voteState.
type heightState struct {
	polka *proof // polka of the highest round known to have one; nil if there is none
	roundState
}

// roundState is this node's volatile state in the current round.
type roundState struct {
	round          uint64
	began          uint64 // start of the round by the engine's clock; reset while the chain is idle
	rebroadcastAt  uint64 // time of the last rebroadcast
	blockRequested bool   // a Produce was emitted, and the driver may still answer it
	blockOptional  bool   // the Produce allowed the driver to make no block
	prevoteTimer   timer  // starts once a quorum has prevoted, for any block or nil
	precommitTimer timer  // starts once a quorum has precommitted, for any block or nil
}

// timer is a timeout that starts at the first call of hasExpired.
type timer struct {
	running bool
	began   uint64
}

func (t *timer) hasExpired(millis, clock uint64) bool {
	if !t.running {
		t.running, t.began = true, clock
	}
	return clock-t.began >= millis
}

// roundTimeout returns how long the current round waits for its proposal, in milliseconds. It grows with the
// round number, so that it eventually exceeds any network delay. The timers for late votes run half as long.
func (e *engine) roundTimeout() uint64 { return e.Genesis.SlotMillis * (2 + e.round) / 2 }

// elapsed returns the duration of the current round so far, in milliseconds.
func (e *engine) elapsed() uint64 { return e.Clock - e.began }

// needsBlock reports whether a block must be agreed at this height, even if it has no content. That is the
// case once any delegate has signed a [statement] at this height, because that delegate waits for the
// decision.
func (e *engine) needsBlock() bool {
	return e.round > 0 || e.polka != nil || e.Head.HandsOver() || !e.currentVotes().isEmpty(e.Head.Delegates) || e.hasChore()
}

// hasChore reports whether this node needs a block for the engine's own sake: to convict a delegate, or to
// end its exclusion.
func (e *engine) hasChore() bool { return e.canVote() && (e.isReturning() || len(e.convictions()) > 0) }

// hasOwnWork reports whether this node needs a block that it produces itself, and may ask for one.
func (e *engine) hasOwnWork() bool { return e.work.Own && !e.isBanned(e.Self) || e.isReturning() }

// isIdle reports whether this node knows of no reason to make a block. No timeout runs while it is idle.
func (e *engine) isIdle() bool { return !(e.work.Waits && e.canVote()) && !e.needsBlock() }

// startRound enters a round, and stops rebroadcasting the statements of earlier rounds.
func (e *engine) startRound(round uint64) {
	e.roundState = roundState{round: round, began: e.Clock, rebroadcastAt: e.Clock}
	e.sent = slices.DeleteFunc(e.sent, func(s ownStatement) bool { return !e.isCurrent(s.statement) })
}

// changeRound skips to a later round that an honest delegate has reached, or starts the next round if the
// current round has failed.
func (e *engine) changeRound() {
	if e.isIdle() {
		e.began = e.Clock
		return
	}

	to := e.currentVotes().honestRound(e.Head.Delegates)
	if e.polka != nil {
		to = max(to, e.polka.round)
	}
	switch {
	case to > e.round:
		e.startRound(to)
	case e.roundHasFailed():
		e.startRound(e.round + 1)
	}
}

// roundHasFailed reports whether this node has waited long enough for a quorum to precommit a block. If the
// round had a proposal, the node waits for the timer even after a quorum has precommitted nil. That gives the
// next leader time to learn of a quorum of prevotes for the block (a polka) that only some delegates have
// seen.
func (e *engine) roundHasFailed() bool {
	if !e.hasTurnout(precommit) {
		return false
	}
	return e.precommitTimer.hasExpired(e.roundTimeout()/2, e.Clock) || e.proposal() == nil && e.hasNilQuorum(precommit)
}

// hasTurnout reports whether the delegates that have cast a vote of kind k in the current round, or have
// moved on to a later round, form a quorum.
func (e *engine) hasTurnout(k kind) bool {
	return e.currentVotes().turnout(e.Head.Delegates, k, e.round) >= e.Head.Quorum()
}

// hasNilQuorum reports whether a quorum has cast a nil vote of kind k in the current round.
func (e *engine) hasNilQuorum(k kind) bool {
	return len(e.currentVotes().signatures(e.Head.Delegates, e.newStatement(k, object.Hash{}))) >= e.Head.Quorum()
}

// newStatement returns an unsigned consensus message of kind k, such as a vote, for the current height and
// round.
func (e *engine) newStatement(k kind, subject object.Hash) statement {
	return statement{kind: k, height: e.Height(), round: e.round, subject: subject}
}

// prevote prevotes the proposal of the current round, or nil if the proposal is invalid or the round times
// out. Nodes that do not vote execute the proposal too, so that they are ready when it becomes final.
func (e *engine) prevote() {
	b, v := e.proposal(), finalchain.Executing
	if b != nil {
		v = e.Examine(b)
	}
	if !e.canVote() || e.hasSigned(prevote) || e.hasSigned(precommit) || e.isIdle() {
		return
	}

	switch {
	case v == finalchain.Valid && e.isTimely(b) && e.lockAllows(b):
		e.signVote(prevote, b.ID)
	case v == finalchain.Invalid || e.elapsed() >= e.roundTimeout():
		e.signVote(prevote, object.Hash{})
	}
}

// isTimely reports whether b's slot has begun, or will begin within half a slot.
func (e *engine) isTimely(b *consensus.Block) bool {
	return b.Slot <= e.Genesis.SlotAt(e.NowMillis+e.Genesis.SlotMillis/2)
}

// lockAllows reports whether this node may prevote for b, given the block on which the node is locked. The
// locked block may already be final on another node. Only a quorum of prevotes for b (a polka) in a later
// round proves that it is not. See the package comment.
func (e *engine) lockAllows(b *consensus.Block) bool {
	vs := &e.voteState
	if vs.height != e.Height() || vs.locked.IsZero() || vs.locked == b.ID {
		return true
	}
	return e.polka != nil && e.polka.block.ID == b.ID && e.polka.round > vs.lockedRound
}

// precommit casts this node's precommit vote. It votes for the block that has a polka (a quorum of prevotes)
// in the current round. Once a polka is no longer expected, it votes for nil, which means no block.
func (e *engine) precommit() {
	if !e.canVote() || e.hasSigned(precommit) {
		return
	}

	switch {
	case e.polka != nil && e.polka.round == e.round && e.Examine(e.polka.block) == finalchain.Valid:
		e.signVote(precommit, e.polka.block.ID)
	case !e.hasSigned(prevote) || !e.hasTurnout(prevote):
	case e.hasNilQuorum(prevote) || e.prevoteTimer.hasExpired(e.roundTimeout()/2, e.Clock):
		e.signVote(precommit, object.Hash{})
	}
}

// updatePolka adopts the latest polka, a quorum of prevotes for one block in one round, among the received
// prevotes.
func (e *engine) updatePolka() {
	if e.polka != nil && e.polka.round == e.round {
		return // a polka of a later round would move this node to that round
	}
	if p := e.findQuorum(prevote); p != nil {
		e.adoptPolka(p)
	}
}

// adoptPolka stores p, a quorum of prevotes for one block (a polka), if it is from a later round than the
// stored polka. It then starts the execution of p's block.
func (e *engine) adoptPolka(p *proof) {
	if e.polka == nil || p.round > e.polka.round {
		e.polka = p
		e.Examine(p.block)
	}
}

// detectCommit decides the height if a quorum has precommitted a block in any round.
func (e *engine) detectCommit() {
	if e.Decided[e.Height()] != nil {
		return
	}
	if p := e.findQuorum(precommit); p != nil {
		e.decide(p)
	}
}

// findQuorum returns a proof of the latest quorum of votes of kind k for a block. It returns nil if there is
// no such quorum or the block has not arrived.
func (e *engine) findQuorum(k kind) *proof {
	vote, found := e.currentVotes().latestQuorum(e.Head.Delegates, k)
	if !found {
		return nil
	}

	p := &proof{kind: k, round: vote.round, signed: e.currentVotes().signatures(e.Head.Delegates, vote)}
	if c := e.Candidates[vote.subject]; c != nil {
		p.block = c.Block
		return p
	}

	p.block = e.currentVotes().findProposed(e.Head.Delegates, vote.subject)
	if p.block == nil {
		return nil
	}
	return p
}
