package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/consensus/lightclient"
	"aergo/consensus/term"
	"aergo/net/peer"
	"aergo/ops/finality"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A backup has no journal, so a restored node waits for a snapshot of a running one. If all delegates are
// restored, none runs. They then open a new epoch on top of the newest backup:
//
//  1. Each node shows its [offer] to the others, and adopts any offer that is newer than its own.
//  2. From its offer, each node computes the first block of the next epoch.
//  3. A node signs that block once every delegate offers the same one. From then on it adopts nothing.
//
// The invariant is that no two histories continue. A delegate that still has its journal makes no offer, so
// nothing is signed while one runs or cannot be reached. Votes that were lost with the journals belong to the
// old epoch, and cannot contradict those of the new one. The delegates of the newest certificate sign the
// opening, so light clients follow it as they follow any other.

// offer is the newest final state that a node without a journal has.
type offer struct {
	finality *lightclient.Finality // nil before the first certificate
	snapshot *snapshot             // supplies terms and convictions; nil before the first certificate
	tree     *directorytree.Tree   // the certified tree, with the final blocks that came before the next certificate
	opening  object.Hash           // ID of the block that the node would sign
	vote     *epoch.Vote           // nil until it has signed
}

func (o *offer) height() uint64 { return heightOf(o.finality) }

func heightOf(f *lightclient.Finality) uint64 {
	if f == nil {
		return 0
	}
	return f.Height()
}

func (s *snapshot) height() uint64 {
	if s == nil {
		return 0
	}
	return heightOf(s.finality)
}

func (o *offer) layout(c *object.Coder) {
	c.Versioned(3, wireVersion)
	c.Hash(&o.opening)
	c.Array(4)
	c.Nested(&o.tree, maxSnapshotBytes, (*directorytree.Tree).Encode, directorytree.DecodeTree)
	c.OptionalNested(&o.finality, maxSnapshotBytes, (*lightclient.Finality).Encode, lightclient.DecodeFinality)
	c.OptionalNested(&o.snapshot, maxSnapshotBytes, (*snapshot).encode, readSnapshot)
	c.OptionalNested(&o.vote, maxSnapshotBytes, (*epoch.Vote).Encode, epoch.DecodeVote)
}

func (o *offer) encode() []byte { return object.Encode(nil, o.layout) }

// readOffer decodes an offer without verifying it.
func readOffer(data []byte) (*offer, error) { return object.DecodeNew(data, (*offer).layout) }

// recovery is a restored node's progress towards a new epoch.
type recovery struct {
	began time.Time
	own   *offer // nil if it must be read from the repository
	tally *epoch.Tally
	start *snapshot    // the state after the opening, without its certificate
	needs []key.Public // the present keys of the delegates who must make the same offer
}

// meetingTime is how long a restored node looks for other nodes before it signs. A node that only follows
// may have survived with a later state.
const meetingTime = 3 * time.Second

// recover makes one attempt to open an epoch with the other restored nodes. It returns nil if it must be
// called again.
func (n *Node) recover(ctx context.Context, r *recovery) (*startingPoint, error) {
	if r.own == nil {
		if err := n.makeOffer(ctx, r); err != nil {
			return nil, err
		}
	}

	agrees := map[peer.ID]bool{}
	for _, id := range n.opts.Others() {
		theirs, err := n.fetchOffer(ctx, id)
		if err != nil {
			continue
		}
		agrees[id] = theirs.opening == r.tally.ID
		if agrees[id] && theirs.vote != nil {
			r.tally.Add(theirs.vote)
		}
		if agrees[id] || r.own.vote != nil {
			continue
		}
		if isNewer, err := n.adopt(ctx, id, r.own, theirs); err != nil {
			n.log.Info("cannot take the state of another restored node", "peer", string(id), "error", err)
		} else if isNewer {
			r.own = nil
			return nil, nil
		}
	}

	own := n.opts.Signers()
	missing := slices.DeleteFunc(slices.Clone(r.needs), func(k key.Public) bool {
		id, _ := n.opts.Where(k)
		return agrees[id] || len(own) > 0 && own[0].Public() == k
	})
	n.awaited.Store(&missing)
	if r.own.vote == nil && (len(missing) > 0 || len(agrees) < len(n.opts.Others()) && n.opts.Clock().Sub(r.began) < meetingTime) {
		return nil, nil
	}
	for _, signer := range own {
		if vote := r.tally.Sign(signer); vote != nil {
			r.own.vote = vote
			n.offer.Store(new(r.own.encode()))
		}
	}

	certificate, keys := r.tally.Certificate()
	if certificate == nil {
		return nil, nil
	}
	r.start.finality.Last = lightclient.CertifiedHeader{Raw: r.tally.Raw, Certificate: certificate, Keys: keys}
	n.log.Warn("all delegates were restored, and continue from the newest backup", "height", r.own.height())
	return &startingPoint{snapshot: r.start}, nil
}

// Awaited returns the delegates for whom this restored node waits, because they neither run nor have been
// restored.
func (n *Node) Awaited() []key.Public {
	if keys := n.awaited.Load(); keys != nil {
		return *keys
	}
	return nil
}

func (n *Node) fetchOffer(ctx context.Context, id peer.ID) (*offer, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchWait)
	defer cancel()
	data, err := n.opts.Peers.Ask(ctx, id, (&request{kind: reqOffer}).encode())
	if err != nil {
		return nil, err
	}
	return readOffer(data)
}

// makeOffer reads this node's offer from its repository, and publishes it.
func (n *Node) makeOffer(ctx context.Context, r *recovery) (err error) {
	o := &offer{}
	if o.finality, err = finality.Rewind(ctx, n.opts.Repo.Inside()); err != nil {
		return err
	}
	if o.snapshot, err = loadSnapshot(n.opts.Folder); err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	if o.tree, err = n.opts.Repo.Tree(ctx); err != nil {
		return err
	}
	if o.finality != nil {
		if o.tree, err = n.opts.Repo.Extend(ctx, o.finality.Tree, o.tree); err != nil {
			return err
		}
	}
	if err := n.moveRestored(ctx, o.tree); err != nil {
		return err
	}

	if err := n.planOpening(ctx, o, r); err != nil {
		return err
	}
	o.opening, r.own = r.tally.ID, o
	n.offer.Store(new(o.encode()))
	return nil
}

// moveRestored moves the refs to a final tree, whose Directory may name other peers and keys.
func (n *Node) moveRestored(ctx context.Context, to *directorytree.Tree) error {
	if err := n.opts.Repo.FinalizeBlock(ctx, to, to); err != nil || n.opts.Governed == nil {
		return err
	}
	return n.opts.Governed(ctx)
}

// adopt verifies and stores the parts of a peer's offer that are newer than this node's own, and reports
// whether there were any.
func (n *Node) adopt(ctx context.Context, from peer.ID, own, theirs *offer) (isNewer bool, err error) {
	founded := n.opts.Protocol.Genesis()
	if theirs.snapshot.height() > own.snapshot.height() {
		if err := theirs.snapshot.check(founded); err != nil {
			return false, err
		}
		isNewer = true
	}
	if theirs.height() < own.height() {
		return false, nil
	}

	base, blocks := own.tree, []object.Hash(nil)
	if f := theirs.finality; theirs.height() > own.height() {
		final, err := f.Verify(lightclient.Trust{Lineage: founded.Lineage, Delegates: founded.Delegates})
		if err != nil || final.Tree == nil {
			return false, errors.Join(err, consensus.ErrInvalid)
		}
		if blocks, err = n.fetchBlockIDs(ctx, from, f.History); err != nil {
			return false, err
		}
		base, blocks = final.Tree, append(blocks, final.ID)
		if err := n.fetchTree(ctx, base, from, skipPruned); err != nil {
			return false, err
		}
	}

	// No certificate covers the rest of their tree, so it counts only as far as it adds to the base.
	if err := n.fetchTree(ctx, theirs.tree, from, keepHistory); err != nil {
		return false, err
	}
	tree, err := n.opts.Repo.Extend(ctx, base, theirs.tree)
	if err == nil {
		err = n.moveRestored(ctx, tree)
	}
	if err == nil && blocks != nil {
		err = n.opts.Repo.SetFinality(ctx, theirs.finality, blocks)
	}
	if err == nil && isNewer {
		err = durable.Replace(n.opts.Folder, snapshotFile, theirs.snapshot.encode(), 0o600)
	}
	return isNewer || blocks != nil || tree.Hash() != own.tree.Hash(), err
}

// planOpening computes the first block of the epoch that continues from an offer, and who must agree to it.
func (n *Node) planOpening(ctx context.Context, o *offer, r *recovery) error {
	c, err := n.opts.Repo.CharterOf(ctx, o.tree)
	if err != nil {
		return err
	}
	earlier := o.snapshot
	if earlier == nil {
		earlier = &snapshot{}
	}
	rules, err := n.rulesAt(ctx, &earlier.journalBase)
	if err != nil {
		return err
	}
	engine, err := rules.NewEngine(nil, recordsOf((&startingPoint{snapshot: earlier}).entries()))
	if err != nil {
		return err
	}

	g := n.opts.Protocol.Genesis()
	last := &consensus.Header{Lineage: g.Lineage, Branch: g.Branch, TimeMillis: g.TimeMillis, Delegates: g.Delegates}
	id, signers, proof := g.ID, rules.first, &lightclient.Finality{Tree: o.tree}
	if f := o.finality; f != nil {
		if last, err = consensus.DecodeHeader(f.Last.Raw); err != nil {
			return err
		}
		id, signers, proof.Changes, proof.History = f.ID(), f.Last.Keys, f.Changes, f.History.Append(f.ID())
		if last.Producer.IsZero() { // an opening has handed over at once
			signers, last.Delegates, proof.Changes = rules.first, last.NextDelegates, f.Changed()
		}
	}

	var roll *term.Roll
	if earlier.roll != nil {
		roll = earlier.roll.Resume(termSchedule(c.Directory.Network()), last, signers)
	}
	proof.Content = &directorytree.Content{Tree: o.tree.Hash(), Engine: commitOpening(roll), History: proof.History.Root()}
	terms := openingTerms(c, roll, rules.convicted, engine.View())
	opening, err := epoch.NewOpening(last, id, object.Sum(proof.Content.Encode()), c.Directory, terms)
	if err != nil {
		return err
	}

	r.tally = epoch.NewTally(opening)
	r.tally.SetDelegates(signers)
	base := journalBase{tree: o.tree, history: proof.History.Append(opening.ID), opening: opening, roll: roll}
	r.start = &snapshot{finality: proof, journalBase: base}
	next, err := n.rulesAt(ctx, &base)
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	r.needs = presentKeys(c.Directory, slices.Concat(signers, next.first))
	return nil
}

// presentKeys returns the present keys of those who hold or held the given keys. It leaves out revoked
// people.
func presentKeys(d *directory.Directory, keys []key.Public) (present []key.Public) {
	for _, name := range d.NamesOf(keys) {
		if k := d.Identity(name).Key; k != (directory.Key{}) {
			present = append(present, k)
		}
	}
	return present
}
