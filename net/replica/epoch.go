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
	"aergo/net/peer"
	"aergo/ops/governance"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A block that enacts an amendment closes its epoch: the engine gets only empty blocks on top of it, and
// those count for nothing. When it is final the delegates certify the opening of the next epoch, and each
// node makes a new engine from there. A node that has missed that hears of the later epoch from others, and
// goes by a snapshot of theirs.

// rules are the protocol of an epoch and what it began with. They are immutable.
type rules struct {
	consensus.Protocol
	height    uint64 // of the opening, by which messages name the epoch; 0 for the first
	slot      time.Duration
	amended   uint64       // see directory.Network
	convicted []key.Public // in earlier epochs
}

func firstRules(p consensus.Protocol) *rules { return &rules{Protocol: p, slot: slotOf(p)} }

func slotOf(p consensus.Protocol) time.Duration {
	return time.Duration(p.Genesis().SlotMillis) * time.Millisecond
}

// rulesAt returns the rules of the epoch that a base is in.
func (n *Node) rulesAt(ctx context.Context, g *base) (*rules, error) {
	if g.opening == nil {
		return firstRules(n.opts.Protocol), nil
	}

	d, err := n.opts.Repo.DirectoryOf(ctx, &directorytree.Tree{Service: g.opening.Directory})
	if err != nil {
		return nil, err
	}
	p, err := g.opening.Protocol(d)
	if err != nil {
		return nil, err
	}
	if n.tune != nil {
		n.tune(p)
	}
	return &rules{Protocol: p, slot: slotOf(p), height: g.opening.Height, amended: d.Height, convicted: g.opening.Convicted}, nil
}

// isClosed reports whether a block, or one below it, has closed the epoch.
func (n *Node) isClosed(m *position) bool {
	return m.charter != nil && m.charter.Directory.Network().Amended != n.rules.Load().amended
}

// isDue reports whether the block after one has to enact an amendment.
func (m *position) isDue() bool { return m != nil && m.charter != nil && m.charter.Due != nil }

// unknownChange returns an error if the block after one has to enact what this program does not know.
func (m *position) unknownChange() error {
	if !m.isDue() || m.charter.Unknown == nil {
		return nil
	}
	return fmt.Errorf("%w; this node stops at height %d until its program is replaced by a later one", m.charter.Unknown, m.height)
}

// electorates returns the change of the electorate between two trees, and the charter of the second.
func (n *Node) electorates(ctx context.Context, before, after *directorytree.Tree) (consensus.Change, *governance.Charter, error) {
	old, err := n.opts.Repo.CharterOf(ctx, before)
	if err != nil {
		return consensus.Change{}, nil, err
	}
	now, err := n.opts.Repo.CharterOf(ctx, after)
	if err != nil || before.Service == after.Service && slices.Equal(old.Denied, now.Denied) {
		return consensus.Change{}, now, err
	}
	if old.Directory.Network().Amended != now.Directory.Network().Amended {
		return consensus.Change{}, now, nil // the next engine elects for itself
	}

	convicted := n.rules.Load().convicted
	return consensus.Change{Before: epoch.Without(old.Electorate(), convicted), After: epoch.Without(now.Electorate(), convicted)}, now, nil
}

// loadCharters reads the charters of the positions that a journal has led to.
func (n *Node) loadCharters(ctx context.Context) error {
	for _, m := range n.positions {
		var err error
		if m.charter, err = n.opts.Repo.CharterOf(ctx, m.tree); err != nil && n.head.descendsFrom(m) {
			return err // the blocks of another fork may be missing after a backup was restored
		}
	}
	return nil
}

// closing is the end of an epoch, from when its last block is final until the next one runs here.
type closing struct {
	*epoch.Tally
	last    *position
	content *directorytree.Content // of the opening
	began   time.Time
	voted   time.Time // when this node last sent its vote, or tried to go on
	saving  bool      // the certified opening is being saved
}

// closeIfEnded begins the closing once the last block of the epoch is final.
func (n *Node) closeIfEnded() {
	if n.closing != nil || !n.isClosed(n.final) {
		return
	}
	i := len(n.past) - 1
	for i >= 0 && n.past[i].idle {
		i--
	}
	if i < 0 {
		n.failure = fmt.Errorf("%w: it lacks the block that has changed the settings", ErrDamaged)
		return
	}
	last, c := n.past[i], n.final.charter
	h, err := consensus.DecodeHeader(last.raw)
	if err != nil {
		n.failure = err
		return
	}

	// The blocks above the last one convict nobody, so every node has the same list, whatever its head is.
	terms := epoch.Terms{Directory: c.Directory.ID, Convicted: slices.Clone(n.rules.Load().convicted), Denied: c.Denied}
	for _, candidate := range n.engine.View().Candidates {
		if candidate.Jailed {
			terms.Convicted = append(terms.Convicted, candidate.Key)
		}
	}
	content := &directorytree.Content{Tree: last.tree.Hash(), History: last.history.Root()}
	opening, err := epoch.Open(h, last.id, object.Sum(content.Encode()), c.Directory, terms)
	if err != nil {
		n.failure = err
		return
	}

	n.closing = &closing{Tally: epoch.NewTally(opening), last: last, content: content, began: n.opts.Clock()}
	n.voteForOpening(n.closing.began)
}

// voteForOpening sends this node's vote, once a slot since it may get lost.
func (n *Node) voteForOpening(now time.Time) {
	c := n.closing
	if c == nil || now.Sub(c.voted).Abs() < min(n.slot(), time.Second) {
		return
	}
	c.voted = now

	view := n.engine.View()
	var seats []key.Public
	for _, s := range view.Seats {
		seats = append(seats, s.Key)
	}
	for _, set := range [][]key.Public{seats, view.Next, n.proofs.proof.Keys} {
		c.Learn(set)
	}
	for _, change := range n.proofs.changes {
		c.Learn(change.Keys)
	}

	if vote := c.Sign(n.opts.Signer); vote != nil {
		n.spread(inEpoch(n.rules.Load().height, voteMessage(vote)))
	}
	n.openIfCertified()
}

// receiveInEpoch handles a message of an engine or a vote if it is of this node's epoch. Otherwise one of the
// two nodes is behind.
func (n *Node) receiveInEpoch(from peer.ID, m *peerMessage) {
	here := n.rules.Load().height
	if m.epoch != here {
		n.finals[from] = m.epoch // that opening is final there, and no more of what counts here
	}

	switch {
	case m.epoch > here:
		// The votes that have sufficed there are usually on their way.
		if n.closing == nil || !n.closing.saving && n.opts.Clock().Sub(n.closing.began) > min(n.slot(), time.Second)/2 {
			n.catchUp(from, m.epoch)
		}
	case m.epoch < here:
		n.sendTo(from, inEpoch(here, nil))
	case m.consensus != nil:
		n.receiveConsensus(from, m)
	case m.vote != nil && n.closing != nil && n.closing.Add(m.vote):
		// Its sender may have been the first, when nobody counted votes yet; this node's vote may have come
		// too early, too.
		n.closing.voted = time.Time{}
		n.voteForOpening(n.opts.Clock())
	}
}

// openIfCertified saves the proof of the opening, and then begins the next epoch.
func (n *Node) openIfCertified() {
	c := n.closing
	certificate, keys := c.Certificate()
	if certificate == nil || c.saving {
		return
	}

	// If the last block has named other delegates, they never came to decide anything.
	f := &lightclient.Finality{
		Changes: slices.DeleteFunc(slices.Clone(n.proofs.changes), func(x lightclient.Certified) bool { return x.Certificate.Height >= c.last.height }),
		Last:    lightclient.Certified{Raw: c.Raw, Certificate: certificate, Keys: keys},
		Content: c.content, History: c.last.history, Tree: c.last.tree,
	}
	s := &snapshot{finality: f, base: base{tree: c.last.tree, history: c.last.history.Append(c.ID), opening: c.Opening}}
	var blocks []object.Hash
	for _, m := range n.past {
		if m.height > n.proofs.savedHeight && m.height <= c.last.height {
			blocks = append(blocks, m.id)
		}
	}

	c.saving = true
	n.worker.enqueue(func(ctx context.Context) func() {
		err := n.saveFinality(ctx, s, append(blocks, c.ID))
		return func() {
			if c.saving = false; err == nil && n.closing == c {
				n.restart(ctx, &startingPoint{snapshot: s})
			} else if n.closing == c {
				n.log.Warn("the next epoch does not begin yet", "error", err.Error())
			}
		}
	})
}
