package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// proposer returns the delegate whose turn it is: the leader of this round, or whom that has yielded to.
// Safety does not depend on who proposes. A leader yields only in round 0, so that a delegate that asks for
// turns and wastes them cannot stop the chain.
func (e *engine) proposer() key.Public {
	leader := e.Head.leader(e.number)
	if w := e.ballots()[leader].said(yield, 0); w != nil && e.number == 0 && e.Head.Delegates.Has(key.Public(w.about)) {
		return key.Public(w.about)
	}
	return leader
}

// proposal returns the block that is proposed in this round, or nil. It is a new one of the proposer, or the
// one with the latest polka.
func (e *engine) proposal() *consensus.Block {
	proposer := e.proposer()
	w := e.ballots()[proposer].said(proposal, e.number)
	if w == nil {
		return nil
	}

	isNew := w.block.Producer == proposer && roundOf(w.block) == e.number
	if isNew || e.polka != nil && e.polka.block.ID == w.about {
		return w.block
	}
	return nil
}

// mayPropose says whether it is the turn of this node's delegate, and it has not used it.
func (e *engine) mayPropose() bool {
	return e.votes() && e.proposer() == e.Self && !e.hasSaid(proposal) && !e.hasSaid(prevote) && !e.hasSaid(precommit)
}

// takeTurn proposes the block with the latest polka again, yields the turn, or asks the driver for a new
// block.
func (e *engine) takeTurn() {
	if e.asked || e.rests() || !e.mayPropose() {
		return
	}

	if e.polka != nil {
		if e.Examine(e.polka.block) == finalchain.Valid {
			e.Send(consensus.Everyone, e.polka.note())
			e.vow(proposal, e.polka.block.ID, e.polka.block)
		}
		return
	}

	if to := e.nextInLine(); to != e.Self {
		e.speak(e.sign(e.statement(yield, object.Hash(to))))
		return
	}

	e.asked, e.optional, e.work = true, !e.needsBlock(), consensus.Work{}
	e.Produce(object.AppendUint(nil, e.number), e.optional)
}

// nextInLine returns whom this node gives its turn to: of those that wish for it, the first after the
// producer of the last block. It is this node if nobody does, or if the turn cannot be passed on.
func (e *engine) nextInLine() key.Public {
	if e.number > 0 || e.Head.leader(0) != e.Self {
		return e.Self
	}

	all := e.Head.Delegates
	last := slices.Index(all, e.Head.producer)
	for i := range all {
		if k := all[(last+1+i)%len(all)]; e.ballots()[k].said(wish, 0) != nil || k == e.Self && e.work.Own {
			return k
		}
	}
	return e.Self
}

// built seals and proposes the block that answers a Produce, unless its round is over.
func (e *engine) built(in consensus.Built) {
	if len(in.Raw) == 0 {
		e.asked = e.asked && !e.optional // there was no work; more may come in this round
		return
	}

	b, err := consensus.Open(consensus.DecodeHeader, in.Raw, key.Signature{}, in.Body)
	if err != nil || !e.mayPropose() || b.Producer != e.Self || roundOf(b) != e.number {
		return
	}
	b.Seal = e.Signer.Sign(key.DomainBlock, e.Genesis.Lineage, b.ID)
	if !e.Admit(b, finalchain.Valid) {
		return
	}

	e.vow(proposal, b.ID, b)
	if e.isTimely(b) && e.isFreeFor(b) {
		e.vow(prevote, b.ID) // now, so that one sync serves both
	}
}

// askForTurn tells the others that this node has work: at once if only this node can do it, and otherwise
// when the leader seems not to have it. If the turn at this height is taken, it asks for the next one.
func (e *engine) askForTurn() {
	if !e.work.Waits || !e.votes() {
		return
	}

	height, taken := e.Height(), e.number > 0 || e.asked || len(e.Candidates) > 0
	switch {
	case e.work.Own && taken:
		height++
	case e.work.Own:
	case taken || e.elapsed() < e.patience()/2:
		return
	}

	if e.wished < height {
		e.wished = height
		e.speak(e.sign(statement{kind: wish, height: height}))
	}
}
