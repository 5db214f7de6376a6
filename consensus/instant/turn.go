package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// proposer returns the delegate that proposes in the current round: the leader, or the delegate to which the
// leader has handed its turn with a yield statement. Safety does not depend on the choice. Yields count only
// in round 0, so that a delegate that asks for turns and wastes them cannot stop the chain.
func (e *engine) proposer() key.Public { return e.proposerOf(e.round) }

func (e *engine) proposerOf(round uint64) key.Public {
	leader := e.Head.leader(round)
	if s := e.currentVotes()[leader].find(yield, 0); s != nil && round == 0 && e.Head.Delegates.Has(key.Public(s.subject)) {
		return key.Public(s.subject)
	}
	return leader
}

// proposal returns the block proposed in the current round, or nil. A proposal counts only if the proposer
// made the block for this round, or if the block has the latest polka (a quorum of prevotes in one round).
func (e *engine) proposal() *consensus.Block {
	proposer := e.proposer()
	s := e.currentVotes()[proposer].find(proposal, e.round)
	if s == nil {
		return nil
	}

	isNew := s.block.Producer == proposer && roundOf(s.block) == e.round
	if isNew || e.polka != nil && e.polka.block.ID == s.subject {
		return s.block
	}
	return nil
}

// mayPropose reports whether this node is the proposer, and has neither proposed nor voted in this round.
func (e *engine) mayPropose() bool {
	return e.canVote() && e.proposer() == e.Self && !e.hasSigned(proposal) && !e.hasSigned(prevote) && !e.hasSigned(precommit)
}

// takeTurn acts as the proposer. If a block has had a quorum of prevotes (a polka), it proposes the latest
// such block again. Otherwise it yields to another delegate, or asks the driver for a new block.
func (e *engine) takeTurn() {
	if e.blockRequested || e.isIdle() || !e.mayPropose() {
		return
	}

	if e.polka != nil {
		if e.Examine(e.polka.block) == finalchain.Valid {
			e.Send(consensus.Everyone, e.polka.note())
			e.signVote(proposal, e.polka.block.ID, e.polka.block)
		}
		return
	}

	if to := e.nextInLine(); to != e.Self {
		e.broadcast(e.sign(e.newStatement(yield, object.Hash(to))))
		return
	}

	e.blockRequested = true
	e.blockOptional = !e.needsBlock()
	e.work = consensus.Work{}
	e.Produce(encodeExtra(e.round, e.nextInValue()), dpos.EncodeOperations(e.convictions()), e.blockOptional)
}

// nextInLine returns the delegate to which the leader hands its turn: the first delegate that has asked to
// propose (sent a wish), searching cyclically from after the producer of the last block. Starting there makes
// delegates take turns fairly. It returns this node if this node is first in line itself, if no delegate has
// asked, or if this node may not hand over the turn.
func (e *engine) nextInLine() key.Public {
	if e.round > 0 || e.Head.leader(0) != e.Self {
		return e.Self
	}

	all := e.Head.Delegates
	last := slices.Index(all, e.Head.producer)
	for i := range all {
		k := all[(last+1+i)%len(all)]
		if e.currentVotes()[k].find(wish, 0) != nil && !e.isBanned(k) || k == e.Self && e.hasOwnWork() {
			return k
		}
	}
	return e.Self
}

// proposeBuilt seals and proposes the block that the driver has built, unless the block's round is over.
func (e *engine) proposeBuilt(in consensus.BuildResult) {
	if len(in.Raw) == 0 {
		e.blockRequested = e.blockRequested && !e.blockOptional // there was no work; more may come in this round
		return
	}

	b, err := consensus.NewBlock(in.Raw, key.Signature{}, in.Body)
	if err != nil || !e.mayPropose() || b.Producer != e.Self || roundOf(b) != e.round {
		return
	}
	b.Seal = e.Signer.Sign(key.DomainBlock, e.Genesis.Lineage, b.ID)
	if !e.Admit(b, finalchain.Valid) {
		return
	}

	e.signVote(proposal, b.ID, b)
	if e.isTimely(b) && e.lockAllows(b) {
		e.signVote(prevote, b.ID) // prevote now, so that one sync covers both records
	}
}

// askForTurn broadcasts a request to propose a block (a wish), if this node has work for a block. If no other
// node has the work, this node asks at once: for the current height, or for the next height if the turn to
// propose at the current height is taken. If the work was sent to all delegates, this node asks only after
// half a timeout has passed without a proposal.
func (e *engine) askForTurn() {
	if !e.work.Waits && !e.hasChore() || !e.canVote() {
		return
	}

	height, taken := e.Height(), e.round > 0 || e.blockRequested || len(e.Candidates) > 0
	switch {
	case e.hasOwnWork() && taken:
		height++
	case e.hasOwnWork():
	case taken || e.elapsed() < e.roundTimeout()/2:
		return
	}

	if e.wishedHeight < height {
		e.wishedHeight = height
		e.broadcast(e.sign(statement{kind: wish, height: height}))
	}
}
