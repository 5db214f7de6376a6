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
	"aergo/ops/finality"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// Pauses between attempts to get a snapshot. They double from the first to the longest, since
// connections to other nodes are usually established soon.
const (
	firstJoinPause = 25 * time.Millisecond
	joinPause      = 500 * time.Millisecond
)

// backOff sleeps for the pause that follows the given attempt, counted from 0. It returns an error if ctx is
// cancelled.
func backOff(ctx context.Context, attempt int) error {
	return backoff.Sleep(ctx, backoff.Delay(firstJoinPause, joinPause, attempt))
}

// startingPoint is a snapshot from which an engine starts.
type startingPoint struct {
	*snapshot
	own    []journalEntry // this node's records that still apply
	blocks []object.Hash  // IDs of the delegates' chain up to the base; only for a peer's snapshot
}

// entries returns the records with which the journal begins.
func (s *startingPoint) entries() []journalEntry {
	if len(s.state) == 0 {
		return s.own
	}
	return append([]journalEntry{{Record: consensus.Record{Kind: consensus.RecordState, Data: s.state}}}, s.own...)
}

// storeSnapshot saves a peer's snapshot and its block IDs, unless this node has already saved a later
// finality proof. Later proofs depend on the changes of delegates in the snapshot.
func (n *Node) storeSnapshot(ctx context.Context, s *startingPoint) error {
	if err := finality.SetBlocks(ctx, n.opts.Repo.Inside(), s.blocks); err != nil || s.finality == nil {
		return err
	}
	if saved, err := n.opts.Repo.Finality(ctx); err != nil || saved != nil && saved.Height() >= s.finality.Height() {
		return err
	}

	if s.isOpening() { // no engine will certify the opening again, so save its proof now
		s.finality.Tree = s.tree
		return n.saveFinality(ctx, s.snapshot, []object.Hash{s.opening.ID})
	}
	return durable.Replace(n.opts.Folder, snapshotFile, s.encode(), 0o600)
}

// join fetches a snapshot of the network's state from a peer, and the blocks that its Tree of Life names. It
// tries all peers repeatedly until an attempt succeeds, or until the restored delegates have opened an epoch.
func (n *Node) join(ctx context.Context) (*startingPoint, error) {
	lastError, restored := map[peer.ID]string{}, &recovery{began: n.opts.Clock()}
	for attempt := 0; ; attempt++ {
		saved, err := n.opts.Repo.Finality(ctx)
		if err != nil {
			return nil, err
		}
		for _, id := range n.opts.Others() {
			s, err := n.joinFrom(ctx, id, heightOf(saved))
			if err == nil || errors.Is(err, errLaterRules) {
				return s, err
			}
			if lastError[id] != err.Error() { // log each error once
				lastError[id] = err.Error()
				n.log.Info("cannot fetch a snapshot", "peer", string(id), "error", err)
			}
		}
		if n.opts.IsRestored {
			if s, err := n.recover(ctx, restored); s != nil || err != nil {
				return s, err
			}
		}
		if err := backOff(ctx, attempt); err != nil {
			return nil, err
		}
	}
}

var errNotAhead = errors.New("its snapshot is older than this node's state")

// joinFrom fetches and verifies one peer's snapshot, which must prove at least the given height, and the
// blocks that the snapshot's Tree of Life refers to.
func (n *Node) joinFrom(ctx context.Context, id peer.ID, least uint64) (*startingPoint, error) {
	s, err := n.fetchSnapshot(ctx, id)
	if err != nil {
		return nil, err
	}
	if s.height() < least {
		return nil, errNotAhead
	}
	out := &startingPoint{snapshot: s}
	out.blocks, err = n.fetchBlockIDs(ctx, id, s.history)
	if err != nil {
		return nil, err
	}

	err = n.fetchTree(ctx, s.tree, id, keepHistory)
	if errors.Is(err, repo.ErrRemotePartial) {
		err = n.fetchMissing(ctx, s.tree, skipPruned)
	}
	if errors.Is(err, object.ErrLater) && errors.Is(err, directory.ErrInvalid) {
		err = fmt.Errorf("%w: %w", errLaterRules, err)
	}
	if err != nil {
		return nil, err
	}
	return out, n.checkEpoch(ctx, out)
}

// checkEpoch checks that the snapshot's opening block, the first block of an epoch, starts the epoch that the
// snapshot's tree belongs to. The blocks of the tree must have been fetched.
func (n *Node) checkEpoch(ctx context.Context, s *startingPoint) error {
	if o := s.opening; o != nil && (o.Height > uint64(len(s.blocks)) || s.blocks[o.Height-1] != o.ID) {
		return fmt.Errorf("snapshot: %w: its opening block is not on the chain", consensus.ErrInvalid)
	}
	rules, err := n.rulesAt(ctx, &s.journalBase)
	if err != nil {
		return err
	}
	d, err := n.opts.Repo.DirectoryOf(ctx, s.tree)
	if err == nil && d.Network().Amended != rules.amended {
		err = fmt.Errorf("snapshot: %w: its opening block belongs to another epoch", consensus.ErrInvalid)
	}
	return err
}

func (n *Node) slotNow() uint64 {
	return n.genesis.SlotAt(n.nowMillis())
}

func (n *Node) fetchSnapshot(ctx context.Context, id peer.ID) (*snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchWait)
	defer cancel()
	data, err := n.opts.Peers.Ask(ctx, id, (&request{kind: reqSnapshot}).encode())
	if err != nil {
		return nil, err
	}
	s, err := readSnapshot(data)
	if err != nil {
		return nil, err
	}
	return s, s.check(n.opts.Protocol.Genesis())
}

// fetchBlockIDs fetches the IDs of all blocks in a history, and verifies them against its root. A node needs
// them to prove the consistency of checkpoints.
func (n *Node) fetchBlockIDs(ctx context.Context, id peer.ID, want directorytree.History) ([]object.Hash, error) {
	var ids []object.Hash
	var got directorytree.History
	for got.Size() < want.Size() {
		more, err := n.askBlockIDs(ctx, id, got.Size()+1)
		if err != nil {
			return nil, fmt.Errorf("blocks above height %d: %w", got.Size(), err)
		}
		for _, b := range more[:min(uint64(len(more)), want.Size()-got.Size())] {
			ids, got = append(ids, b), got.Append(b)
		}
	}
	if got.Root() != want.Root() {
		return nil, fmt.Errorf("blocks up to height %d: %w: they do not match the history", got.Size(), directorytree.ErrInvalid)
	}
	return ids, nil
}

// askBlockIDs asks a peer for the IDs of its final blocks from a height on. It fails if there are none.
func (n *Node) askBlockIDs(ctx context.Context, id peer.ID, height uint64) ([]object.Hash, error) {
	data, err := n.opts.Peers.Ask(ctx, id, (&request{kind: reqBlocks, height: height}).encode())
	if err != nil {
		return nil, err
	}
	ids, err := readBlocksAnswer(data)
	if err == nil && len(ids) == 0 {
		err = errNoContent
	}
	return ids, err
}

// fetchMode says what to do about blocks that a peer has pruned.
type fetchMode int

const (
	keepHistory fetchMode = iota // fail
	skipPruned                   // do without them; only for a final tree, whose history the delegates vouch for
)

// fetchTree fetches from one peer the blocks that a Tree of Life refers to.
func (n *Node) fetchTree(ctx context.Context, tree *directorytree.Tree, from peer.ID, mode fetchMode) error {
	other, err := n.opts.Remote(ctx, from)
	if err != nil {
		return err
	}
	_, err = remote.FollowErasures(ctx, n.opts.Repo.Inside(), other) // no peer can serve erased values any more
	var floor []object.Hash
	if err == nil && mode == skipPruned {
		refs, _ := other.Refs(ctx) // on error, the peer is asked for all blocks
		floor = refs.Boundary
	}
	if err == nil {
		err = n.opts.Repo.FetchTree(ctx, tree, other.Objects(), floor...)
	}
	return errors.Join(err, other.Close())
}
