package replica

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/consensus/term"
	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/net/statemachine"
	"aergo/ops/finality"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// snapshot is the data that a node needs to join a network after some block: the consensus engine's state,
// the record of terms and seats ([term.Roll]), the Tree of Life, and the history of final blocks. The next
// block commits to the hashes of them all, and the field finality proves that this next block is final.
//
// There are two special cases. Before the first certificate, a snapshot holds only the network's first Tree
// of Life. A snapshot taken at the first block of an epoch has no engine state, and finality proves that
// block itself.
type snapshot struct {
	finality *lightclient.Finality // nil before the first certificate
	state    []byte
	journalBase
}

func (s *snapshot) layout(c *object.Coder) {
	withoutTree := func(f *lightclient.Finality) []byte { return f.WithoutTree().Encode() } // it follows from base and content
	c.Versioned(4, wireVersion)
	c.OptionalNested(&s.finality, lightclient.MaxFinalityBytes, withoutTree, lightclient.DecodeFinality)
	c.Bytes(&s.state, maxFrameBytes)
	c.Nested(&s.journalBase, maxFrameBytes, journalBase.encode, readBase)
}

func (s *snapshot) encode() []byte { return object.Encode(nil, s.layout) }

func readSnapshot(data []byte) (*snapshot, error) { return object.DecodeNew(data, (*snapshot).layout) }

// isOpening reports whether the snapshot was taken at the first block of an epoch.
func (s *snapshot) isOpening() bool {
	return s.opening != nil && s.finality != nil && s.finality.ID() == s.opening.ID
}

// check verifies a snapshot, trusting only the founding delegates in g.
func (s *snapshot) check(g consensus.Genesis) error {
	if s.finality == nil {
		if s.tree.Service != g.ID || s.history.Size() != 0 || len(s.state) > 0 || s.opening != nil || s.roll != nil {
			return fmt.Errorf("snapshot: %w: it has no proof that it is final", consensus.ErrInvalid)
		}
		return nil
	}

	final, err := s.finality.Verify(lightclient.Trust{Lineage: g.Lineage, Delegates: g.Delegates})
	if err != nil {
		return err
	}
	h, err := consensus.DecodeHeader(s.finality.Last.Raw)
	if err != nil {
		return err
	}
	c := s.finality.Content
	if s.isOpening() {
		if len(s.state) > 0 || s.history.Root() != final.Log.Root || s.tree.Hash() != c.Tree || commitOpening(s.roll) != c.Engine {
			return fmt.Errorf("snapshot: %w: opening block %s does not match its tree, history or roll", consensus.ErrInvalid, final.ID.Short())
		}
		return nil
	}

	id, _, err := consensus.StateOf(s.state)
	if err != nil {
		return err
	}
	after, err := s.tree.Apply(c.Change)
	if err != nil {
		return err
	}
	if id != h.Parent || term.Commit(s.state, s.roll) != c.Engine || s.history.Root() != c.History || after.Hash() != c.Tree {
		return fmt.Errorf("snapshot: %w: block %s does not match its state, tree or history", consensus.ErrInvalid, final.ID.Short())
	}
	return nil
}

// moveRefs moves the repository's refs to match the accepted and the final Tree of Life. If blocks are
// missing because the repository was restored from a backup, it fetches them from other nodes and retries
// until it succeeds.
func (n *Node) moveRefs(ctx context.Context, accepted, final *directorytree.Tree) error {
	for attempt := 0; ; attempt++ {
		err := n.opts.Repo.FinalizeBlock(ctx, accepted, final)
		if !errors.Is(err, statemachine.ErrAbsent) {
			return err
		}
		n.log.Warn("blocks are missing", "error", err)
		if err = n.fetchMissing(ctx, final, skipPruned); err == nil {
			err = n.fetchMissing(ctx, accepted, keepHistory)
		}
		if err == nil {
			continue
		}
		n.log.Warn("blocks are still missing", "error", err)
		if err := backOff(ctx, attempt); err != nil {
			return err
		}
	}
}

// fetchMissing fetches the blocks that a tree refers to from the first peer that has them. It skips pruned
// blocks only if no peer has them.
func (n *Node) fetchMissing(ctx context.Context, tree *directorytree.Tree, mode fetchMode) error {
	err := errNoPeers
	for try := keepHistory; try <= mode; try++ {
		for _, id := range n.opts.Others() {
			if err = n.fetchTree(ctx, tree, id, try); err == nil || ctx.Err() != nil {
				return err
			}
		}
	}
	return err
}

// snapshotAt returns the [snapshot] from which a new node can join the network after the block of m. The
// argument state is the consensus engine's state after that block. If it is nil, the result is nil.
func (n *Node) snapshotAt(m *blockState, state []byte) *snapshot {
	if state == nil {
		return nil
	}
	return &snapshot{state: state, journalBase: n.baseAt(m)}
}

// restoreSnapshots gives a parentSnapshot to the replayed blocks that may still need a proof: those that are
// not final, and the newest final block with content. Without it, the node would ignore their certificates.
func (n *Node) restoreSnapshots(records []consensus.Record, final *blockState) error {
	for _, s := range n.states {
		if !s.idle && s.height > final.height {
			state, _ := n.engine.State(s.parent.id) // nil on an abandoned fork
			s.parentSnapshot = n.snapshotAt(s.parent, state)
		}
	}

	last := final
	for last.idle && last.parent != nil {
		last = last.parent
	}
	if last.idle || last.height <= min(n.proofs.savedHeight, n.proofs.restored.height()) {
		return nil
	}

	// The engine has dropped the states below its final block. Another that stops before last still has it.
	end := slices.IndexFunc(records, func(r consensus.Record) bool { return holdsBlock(r, last.id) })
	earlier, err := n.rules.Load().NewEngine(nil, records[:end])
	if err != nil {
		return err
	}
	state, _ := earlier.State(last.parent.id)
	last.parentSnapshot = n.snapshotAt(last.parent, state)
	return nil
}

// holdsBlock reports whether r is a record of the block with the given ID.
func holdsBlock(r consensus.Record, id object.Hash) bool {
	b, _ := r.Block() // b is nil on an error
	return b != nil && b.ID == id
}

// baseAt returns the [journalBase], the starting state, for a journal that begins after the block m. The
// block must belong to the current epoch.
func (n *Node) baseAt(m *blockState) journalBase {
	return journalBase{tree: m.tree, history: m.history, opening: n.base.opening, roll: m.roll}
}

// handleCertified stores the certificate of a final block, and schedules saveFinalityTask.
func (n *Node) handleCertified(out consensus.CertificateEvent) {
	i := slices.IndexFunc(n.recentFinal, func(m *blockState) bool { return m.id == out.Certificate.ID })
	if i < 0 {
		return
	}
	m := n.recentFinal[i]
	n.proofs.add(m, lightclient.CertifiedHeader{Raw: m.raw, Certificate: out.Certificate, Keys: out.Delegates}, n.contents)
	if m.changesDelegates {
		n.updateSeats()
	}
	n.scheduleSave()
}

// scheduleSave schedules saveFinalityTask if there is something to save.
func (n *Node) scheduleSave() {
	if n.proofs.unsaved && !n.savingFinality {
		n.savingFinality = true
		time.AfterFunc(time.Until(n.proofs.nextSave), func() { n.worker.enqueue(n.saveFinalityTask) })
	}
}

// savePauseFactor rate-limits saveFinalityTask: the pause after a save is this multiple of its duration, but
// at most a slot. A save syncs more often than a block, and there may be dozens of blocks per second.
const savePauseFactor = 100

// saveFinalityTask saves the newest finality proof and snapshot.
func (n *Node) saveFinalityTask(ctx context.Context) func() {
	var s *snapshot
	var blocks []object.Hash
	if n.awaitInLoop(ctx, func() {
		n.savingFinality = false
		if n.transition == nil || !n.transition.saving { // the proof of the opening supersedes this proof
			s, blocks = n.proofs.takeUnsaved(n.recentFinal)
		}
	}) != nil || s == nil {
		return nil
	}

	began := time.Now()
	err := n.saveFinality(ctx, s, blocks)
	if errors.Is(err, errUnproven) {
		return func() { n.repairProof(s.finality.Height()) }
	}
	if err != nil && ctx.Err() == nil {
		n.log.Error("cannot save the certificate of a final block", "error", err)
		return nil
	}
	next := time.Now().Add(min(savePauseFactor*time.Since(began), n.slotDuration()))
	return func() { n.proofs.savedHeight, n.proofs.nextSave = max(n.proofs.savedHeight, s.finality.Height()), next }
}

var errUnproven = errors.New("the certificate of a change of delegates is missing")

// maxRepairPause is the longest pause between two requests for missing certificates.
const maxRepairPause = time.Minute

// repairProof fetches, from a peer's snapshot, the certificates for the changes of delegates below a height.
// Delegates resend their signatures for a certificate only briefly. So a node that was down while the
// delegates changed cannot collect the certificate of that change itself, and without it could never prove a
// later block.
func (n *Node) repairProof(height uint64) {
	if n.proofs.isRepairing {
		return
	}
	n.proofs.isRepairing = true
	n.inBackground(func(ctx context.Context) func() {
		changes := n.fetchChanges(ctx, height)
		return func() {
			n.proofs.isRepairing = false
			for _, c := range changes {
				n.proofs.addChange(c)
			}
			n.proofs.unsaved = n.proofs.last != nil && n.proofs.last.height > n.proofs.savedHeight
			n.scheduleSave()
		}
	})
}

// fetchChanges returns the changes of delegates in the first verified snapshot that reaches a height. It
// retries all peers until ctx is done, and then returns nil.
func (n *Node) fetchChanges(ctx context.Context, height uint64) []lightclient.CertifiedHeader {
	for attempt := 0; backoff.Sleep(ctx, backoff.Delay(n.slotDuration(), maxRepairPause, attempt)) == nil; attempt++ {
		for _, id := range n.opts.Others() {
			if s, err := n.fetchSnapshot(ctx, id); err == nil && s.finality != nil && s.finality.Height() >= height {
				return s.finality.Changed()
			}
		}
		n.log.Warn("cannot prove the newest final block", "error", errUnproven)
	}
	return nil
}

// snapshotFile is the file beside the journal with the snapshot for nodes that join.
const snapshotFile = "snapshot"

// saveFinality verifies the finality proof of s and saves it in the repository, where clones and row proofs
// use it. It also writes the snapshot file.
func (n *Node) saveFinality(ctx context.Context, s *snapshot, blocks []object.Hash) error {
	if n.trust.IsZero() {
		founded := n.opts.Protocol.Genesis()
		n.trust = lightclient.Trust{Lineage: founded.Lineage, Delegates: founded.Delegates}
	}
	if _, err := s.finality.Verify(n.trust); err != nil {
		return fmt.Errorf("%w: %w", errUnproven, err)
	}
	if err := n.opts.Repo.SetFinality(ctx, s.finality, blocks); err != nil {
		return err
	}
	n.trust = s.finality.Follow()
	return durable.Replace(n.opts.Folder, snapshotFile, s.encode(), 0o600)
}

// loadSnapshot returns the saved snapshot, and nil if there is none.
func loadSnapshot(folder billy.Filesystem) (*snapshot, error) {
	data, err := durable.ReadFile(folder, snapshotFile, maxSnapshotBytes)
	if err != nil {
		return nil, plumbing.Ignore(err, os.ErrNotExist)
	}
	s, err := readSnapshot(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", snapshotFile, ErrDamaged, err)
	}
	return s, nil
}

// maxSnapshotBytes bounds a snapshot.
const maxSnapshotBytes = 4 * maxFrameBytes

// Answer implements gossip.Handler.
func (n *Node) Answer(ctx context.Context, _ peer.ID, data []byte) ([]byte, error) {
	q, err := readRequest(data)
	if err != nil {
		return nil, err
	}
	switch q.kind {
	case reqBlocks:
		ids, err := finality.BlocksFrom(ctx, n.opts.Repo.Inside(), q.height, maxBlockIDs)
		return blocksAnswer(ids), err
	case reqKey:
		return n.answerKey(ctx, q), nil
	case reqAnchor:
		return object.AppendHash(nil, n.findAnchor(ctx, q)), nil
	case reqReport:
		return n.answerReport(), nil
	case reqOffer:
		if offer := n.offer.Load(); offer != nil {
			return *offer, nil
		}
		return nil, errNoOffer
	}
	select {
	case <-n.ready:
	default:
		return nil, errNotReady
	}
	if q.kind == reqFinal {
		return object.AppendUint(nil, n.heights.final.Load()), nil
	}

	var answer []byte
	err = n.awaitInLoop(ctx, func() {
		switch q.kind {
		case reqSnapshot:
			answer = n.proofs.snapshot(n.base).encode()
		default:
			var list [][]byte
			for _, h := range q.hashes {
				if data := n.contents.known[h]; data != nil {
					list = append(list, data)
				}
			}
			answer = contentsAnswer(list)
		}
	})
	if err != nil {
		return nil, err // the loop may still write to answer
	}
	return answer, nil
}

var errNoOffer = errors.New("this node is not waiting after a restore")

var errNotReady = hint.With(errors.New("this node is still starting"), "try again in a moment")
