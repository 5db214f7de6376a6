package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/backoff"
	"aergo/net/peer"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// Pauses between attempts to get a snapshot. They double from the first to the longest, since
// connections to other nodes are usually established soon.
const (
	firstJoinPause = 25 * time.Millisecond
	joinPause      = 500 * time.Millisecond
)

// backOff waits after attempt number attempt, from 0. It returns an error if ctx is cancelled.
func backOff(ctx context.Context, attempt int) error {
	return backoff.Sleep(ctx, backoff.Delay(firstJoinPause, joinPause, attempt))
}

// startingPoint is a snapshot from which an engine starts.
type startingPoint struct {
	*snapshot
	own    []entry       // records of this node that still count
	blocks []object.Hash // ids of all blocks of the delegates' chain up to the base, if they come from another node
}

// entries returns the records with which the journal begins.
func (s *startingPoint) entries() []entry {
	if len(s.state) == 0 {
		return s.own
	}
	return append([]entry{{Record: consensus.Record{Kind: consensus.RecordState, Data: s.state}}}, s.own...)
}

// keep saves what proves a snapshot of another node, unless this one has saved a later proof. No later proof
// holds without the changes of delegates in it.
func (n *Node) keep(ctx context.Context, s *startingPoint) error {
	if err := n.opts.Repo.KeepFinalBlocks(ctx, s.blocks); err != nil || s.finality == nil {
		return err
	}
	if saved, err := n.opts.Repo.Finality(ctx); err != nil || saved != nil && saved.Height() >= s.finality.Height() {
		return err
	}

	if s.isOpening() { // which no engine certifies again
		s.finality.Tree = s.tree
		return n.saveFinality(ctx, s.snapshot, []object.Hash{s.opening.ID})
	}
	return durable.Replace(n.opts.Folder, snapshotFile, s.encode(), 0o600)
}

// join gets a snapshot from another node and the blocks in its tree. It tries all nodes until one
// answers.
func (n *Node) join(ctx context.Context) (*startingPoint, error) {
	said := map[peer.ID]string{}
	for attempt := 0; ; attempt++ {
		for _, id := range n.opts.Others() {
			s, err := n.joinBy(ctx, id)
			if err == nil || errors.Is(err, errLaterRules) {
				return s, err
			}
			if said[id] != err.Error() { // log each error once
				said[id] = err.Error()
				n.log.Info("no snapshot", "peer", string(id), "error", err.Error())
			}
		}
		if err := backOff(ctx, attempt); err != nil {
			return nil, err
		}
	}
}

// joinBy gets the snapshot of one node and the blocks in its tree.
func (n *Node) joinBy(ctx context.Context, id peer.ID) (*startingPoint, error) {
	s, err := n.snapshotOf(ctx, id)
	if err != nil {
		return nil, err
	}
	out := &startingPoint{snapshot: s}
	if out.blocks, err = n.blocksOf(ctx, id, s.history); err != nil {
		return nil, err
	}

	err = n.obtain(ctx, s.tree, id)
	if errors.Is(err, object.ErrLater) && errors.Is(err, directory.ErrInvalid) {
		err = fmt.Errorf("%w: %w", errLaterRules, err)
	}
	if err != nil {
		return nil, err
	}
	return out, n.checkEpoch(ctx, out)
}

// checkEpoch checks that a snapshot has the opening of the epoch that its tree is in. The blocks of the tree
// are here.
func (n *Node) checkEpoch(ctx context.Context, s *startingPoint) error {
	if o := s.opening; o != nil && (o.Height > uint64(len(s.blocks)) || s.blocks[o.Height-1] != o.ID) {
		return fmt.Errorf("snapshot: %w: its opening is no block of the chain", consensus.ErrInvalid)
	}
	rules, err := n.rulesAt(ctx, &s.base)
	if err != nil {
		return err
	}
	d, err := n.opts.Repo.DirectoryOf(ctx, s.tree)
	if err == nil && d.Network().Amended != rules.amended {
		err = fmt.Errorf("snapshot: %w: its opening is that of another epoch", consensus.ErrInvalid)
	}
	return err
}

func (n *Node) slotNow() uint64 {
	return n.genesis.SlotAt(uint64(n.opts.Clock().UnixMilli()))
}

func (n *Node) snapshotOf(ctx context.Context, id peer.ID) (*snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchWait)
	defer cancel()
	data, err := n.opts.Peers.Ask(ctx, id, (&request{about: askSnapshot}).encode())
	if err != nil {
		return nil, err
	}
	s, err := readSnapshot(data)
	if err != nil {
		return nil, err
	}
	return s, s.check(n.opts.Protocol.Genesis())
}

// blocksOf fetches the ids of all blocks of a history. A node needs them to prove the consistency
// of checkpoints.
func (n *Node) blocksOf(ctx context.Context, id peer.ID, want directorytree.History) ([]object.Hash, error) {
	var ids []object.Hash
	var got directorytree.History
	for got.Size() < want.Size() {
		data, err := n.opts.Peers.Ask(ctx, id, (&request{about: askBlocks, height: got.Size() + 1}).encode())
		if err != nil {
			return nil, err
		}
		more, err := readBlocksAnswer(data)
		if err == nil && len(more) == 0 {
			err = errNoContent
		}
		if err != nil {
			return nil, fmt.Errorf("blocks above height %d: %w", got.Size(), err)
		}
		for _, b := range more[:min(uint64(len(more)), want.Size()-got.Size())] {
			ids, got = append(ids, b), got.Append(b)
		}
	}
	if got.Root() != want.Root() {
		return nil, fmt.Errorf("blocks up to height %d: %w: they are not those of the history", got.Size(), directorytree.ErrInvalid)
	}
	return ids, nil
}

// obtain fetches the blocks in a tree from one node.
func (n *Node) obtain(ctx context.Context, tree *directorytree.Tree, from peer.ID) error {
	other, err := n.opts.Remote(ctx, from)
	if err != nil {
		return err
	}
	_, err = n.opts.Repo.FollowErasures(ctx, other) // nobody has any more what was erased
	if err == nil {
		err = n.opts.Repo.FetchTree(ctx, tree, other.Objects())
	}
	return errors.Join(err, other.Close())
}
