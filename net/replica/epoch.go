package replica

import (
	"context"
	"fmt"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/consensus/lightclient"
	"aergo/consensus/term"
	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/ops/governance"
	"aergo/repo/key"
	"aergo/repo/object"
)

// An epoch is a stretch of the chain under one set of consensus settings. A block that enacts an amendment of
// the settings closes its epoch: only idle blocks may follow it, and they are discarded afterwards. Once the
// closing block is final, the delegates certify the opening of the next epoch, and each node starts a new
// engine from that opening. A node that misses the transition learns of the later epoch from its peers'
// messages, and catches up from a snapshot.

// epochRules holds the protocol of an epoch and the facts fixed by its first block, the opening. It is
// immutable.
type epochRules struct {
	consensus.Protocol
	height    uint64 // height of the opening, which identifies the epoch in messages; 0 for the first epoch
	slot      time.Duration
	amended   uint64       // see directory.Network
	convicted []key.Public // delegates convicted in earlier epochs
	first     []key.Public // the first delegates
}

func newEpochRules(p consensus.Protocol) *epochRules {
	rules := &epochRules{Protocol: p, slot: time.Duration(p.Genesis().SlotMillis) * time.Millisecond}
	if engine, err := p.NewEngine(nil, nil); err == nil { // resume reports the error
		rules.first = seatsOf(engine.View())
	}
	return rules
}

// rulesAt returns the rules of the epoch in which the node's journal begins, given the journal's starting
// point, base.
func (n *Node) rulesAt(ctx context.Context, base *journalBase) (*epochRules, error) {
	if base.opening == nil {
		return newEpochRules(n.opts.Protocol), nil
	}

	d, err := n.opts.Repo.DirectoryOf(ctx, &directorytree.Tree{Service: base.opening.Directory})
	if err != nil {
		return nil, err
	}
	p, err := base.opening.Protocol(d)
	if err != nil {
		return nil, err
	}
	if n.tune != nil {
		n.tune(p)
	}
	rules := newEpochRules(p)
	rules.height, rules.amended, rules.convicted = base.opening.Height, d.Network().Amended, base.opening.Convicted
	return rules, nil
}

// isClosed reports whether a block or one of its ancestors has closed the current epoch.
func (n *Node) isClosed(s *blockState) bool {
	return s.charter != nil && s.charter.Directory.Network().Amended != n.rules.Load().amended
}

// hasDueAmendment reports whether the next block must enact an amendment.
func (s *blockState) hasDueAmendment() bool {
	return s != nil && s.charter != nil && s.charter.Due != nil
}

// checkDueAmendment returns an error if the next block must enact an amendment that this version of the
// program does not support.
func (s *blockState) checkDueAmendment() error {
	if !s.hasDueAmendment() || s.charter.Unknown == nil {
		return nil
	}
	return hint.With(fmt.Errorf("%w; this node stops at height %d until you install a newer version of aergo", s.charter.Unknown, s.height),
		"install a newer version of aergo, and start aergo daemon again")
}

// loadCharters loads the governance rules ([governance.Charter]) for each block state that was restored from
// the journal.
func (n *Node) loadCharters(ctx context.Context) error {
	for _, m := range n.states {
		var err error
		m.charter, err = n.opts.Repo.CharterOf(ctx, m.tree)
		if err != nil && n.head.descendsFrom(m) {
			return err // the blocks of another fork may be missing after a backup was restored
		}
	}
	return nil
}

// epochTransition is the state between the finalization of an epoch's last block and the start of the next
// epoch on this node.
type epochTransition struct {
	*epoch.Tally
	last    *blockState
	content *directorytree.Content // content of the opening
	roll    *term.Roll             // after the opening; nil if the chain has no terms
	began   time.Time
	voted   time.Time // when this node last sent its vote or tried to open the epoch
	saving  bool      // the certified opening is being saved
}

// startTransitionIfClosed starts the transition to the next epoch once the closing block is final.
func (n *Node) startTransitionIfClosed() {
	if n.transition != nil || !n.isClosed(n.final) {
		return
	}
	i := len(n.recentFinal) - 1
	for i >= 0 && n.recentFinal[i].idle {
		i--
	}
	if i < 0 {
		n.failure = fmt.Errorf("%w: the block that changed the settings is missing", ErrDamaged)
		return
	}
	last, c := n.recentFinal[i], n.final.charter
	h, err := consensus.DecodeHeader(last.raw)
	if err != nil {
		n.failure = err
		return
	}

	next := &epochTransition{last: last, began: n.opts.Clock()}
	if last.roll != nil {
		next.roll = last.roll.Reopen(termSchedule(c.Directory.Network()), last.id, last.height)
	}
	next.content = &directorytree.Content{Tree: last.tree.Hash(), Engine: commitOpening(next.roll), History: last.history.Root()}
	terms := openingTerms(c, last.roll, n.rules.Load().convicted, n.engine.View())
	opening, err := epoch.NewOpening(h, last.id, object.Sum(next.content.Encode()), c.Directory, terms)
	if err != nil {
		n.failure = err
		return
	}

	next.Tally = epoch.NewTally(opening)
	n.transition = next
	n.voteForOpening(next.began)
}

// commitOpening returns the hash that an epoch's first block has in the field Engine of its content. That
// block has no engine state, so the hash covers only roll. It is zero if roll is nil.
func commitOpening(roll *term.Roll) object.Hash {
	if roll == nil {
		return object.Hash{}
	}
	return term.Commit(nil, roll)
}

// openingTerms returns the settings and the restrictions on delegates with which the next epoch begins. roll
// is the record of election terms and seats after the block that closes the current epoch, and may be nil.
func openingTerms(c *governance.Charter, roll *term.Roll, convicted []key.Public, v consensus.View) epoch.Terms {
	terms := epoch.Terms{Directory: c.Directory.ID}
	if roll != nil {
		terms.Seated = roll.Seated
		return terms
	}

	// If the new governor contract requires the elections that package term holds, the delegates that the
	// governor bars from election are not removed here. They lose their seats only in an election, which
	// shows which candidates are online.
	if !c.NeedsTerms() {
		terms.Denied = c.Denied
	}

	// Blocks after the block that closes the epoch convict no delegate of misbehaviour, so every node
	// computes the same list of convicted delegates regardless of its head.
	terms.Convicted = slices.Clone(convicted)
	for _, candidate := range v.Candidates {
		if candidate.Jailed {
			terms.Convicted = append(terms.Convicted, candidate.Key)
		}
	}
	return terms
}

// voteForOpening sends this node's vote for the opening, the first block of the next epoch. It repeats the
// vote once per slot or second, whichever is shorter, because messages may be lost.
func (n *Node) voteForOpening(now time.Time) {
	c := n.transition
	if c == nil || n.voting.isPaused() || now.Sub(c.voted).Abs() < min(n.slotDuration(), time.Second) {
		return
	}
	c.voted = now

	view := n.engine.View()
	for _, set := range [][]key.Public{seatsOf(view), view.Next, n.proofs.proof.Keys} {
		c.SetDelegates(set)
	}
	for _, change := range n.proofs.changes {
		c.SetDelegates(change.Keys)
	}

	for _, signer := range n.opts.Signers() {
		if vote := c.Sign(signer); vote != nil {
			n.broadcast(wrapInEpoch(n.rules.Load().height, voteMessage(vote)))
		}
	}
	n.openIfCertified()
}

// receiveInEpoch handles a message for the consensus engine, or a vote for the block that opens the next
// epoch. If the message is from another epoch, it instead makes the node that is behind, this node or the
// sender, catch up.
func (n *Node) receiveInEpoch(from peer.ID, m *peerMessage) {
	here := n.rules.Load().height
	if m.epoch != here {
		n.peerFinals[from] = m.epoch // the peer's opening is final; its later blocks are of another epoch
	}

	switch {
	case m.epoch > here:
		// The peer has seen enough votes for the next epoch's first block. These votes are usually on their
		// way to this node too, so wait for them briefly before fetching a snapshot.
		if n.transition == nil || !n.transition.saving && n.opts.Clock().Sub(n.transition.began) > min(n.slotDuration(), time.Second)/2 {
			n.catchUp(from, 0) // a new epoch may begin below the idle blocks that end this one
		}
	case m.epoch < here:
		n.sendTo(from, wrapInEpoch(here, nil))
	case m.consensus != nil:
		n.receiveConsensus(from, m)
	case m.vote != nil && n.transition != nil && n.transition.Add(m.vote):
		// If the sender began its transition to the next epoch only after this node had voted, it has
		// discarded this node's vote. So send the vote again.
		n.transition.voted = time.Time{}
		n.voteForOpening(n.opts.Clock())
	}
}

// openIfCertified begins the next epoch if the block that opens it has a certificate. It first saves the
// proof that this block is final.
func (n *Node) openIfCertified() {
	c := n.transition
	certificate, keys := c.Certificate()
	if certificate == nil || c.saving {
		return
	}

	// A change of delegates in the last block of the closing epoch never took effect, so the proof omits that
	// change.
	f := &lightclient.Finality{
		Changes: slices.DeleteFunc(slices.Clone(n.proofs.changes), func(x lightclient.CertifiedHeader) bool {
			return x.Certificate.Height >= c.last.height
		}),
		Last:    lightclient.CertifiedHeader{Raw: c.Raw, Certificate: certificate, Keys: keys},
		Content: c.content, History: c.last.history, Tree: c.last.tree,
	}
	base := journalBase{tree: c.last.tree, history: c.last.history.Append(c.ID), opening: c.OpeningBlock, roll: c.roll}
	s := &snapshot{finality: f, journalBase: base}
	var blocks []object.Hash
	for _, m := range n.recentFinal {
		if m.height > n.proofs.savedHeight && m.height <= c.last.height {
			blocks = append(blocks, m.id)
		}
	}

	c.saving = true
	n.worker.enqueue(func(ctx context.Context) func() {
		err := n.saveFinality(ctx, s, append(blocks, c.ID))
		return func() {
			c.saving = false
			if err == nil && n.transition == c {
				n.restart(ctx, &startingPoint{snapshot: s})
			} else if n.transition == c {
				n.log.Warn("cannot switch to the network's new settings yet", "error", err)
			}
		}
	})
}
