package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/term"
	"aergo/net/statemachine"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// turn is this delegate's turn to build a block.
type turn struct {
	consensus.Produce
	parent *blockState
	roll   *term.Roll // the roll after counting the header; nil if the chain has no terms
	// needsContent is set if the block needs content even if the Tree of Life stays as it is: a delegate must
	// be convicted, the governor must be told of that, or the seats must change or have just changed.
	needsContent bool
	maySeal      bool // false if the producer's key is rotated or revoked, and waits for its seat to be handed over
}

// turnResult is the outcome of this node's turn to make a block. The zero value leads to an idle block, a
// block without content.
type turnResult struct {
	tree   *directorytree.Tree
	effect *blockEffect // nil if the block is idle
	calls  []*call
}

// produce handles the engine's request for a block. It builds a block with the waiting work or an idle block,
// or declines to build any.
func (n *Node) produce(p consensus.Produce) {
	parent := n.states[p.Header.Parent]
	if parent == nil || p.Header.Slot <= n.silentUntil && !n.genesis.Prompt {
		return
	}
	roll, err := n.countBlock(parent, &p.Header)
	if err != nil || n.transition != nil {
		n.decline()
		return
	}
	t := &turn{Produce: p, parent: parent, roll: roll}
	if n.isClosed(parent) || parent.checkDueAmendment() != nil {
		t.Body = nil
		n.buildBlock(t, turnResult{})
		return
	}

	// An idle chain finalizes no block that would rule out other forks. So requeue the calls whose blocks are
	// on other forks, or they would wait forever.
	isIdle := n.newestWork(parent).height <= n.final.height
	n.reclassifyCalls(func(id object.Hash) bool { return n.isLive(id) && (!isIdle || parent.descendsFrom(n.states[id])) })
	if !n.hasWork() && !parent.isUnproven {
		n.buildBlock(t, turnResult{})
		return
	}

	t.needsContent = parent.isUnproven || n.hasElectionWork(parent, p.Header.TimeMillis)
	t.maySeal = n.maySeal(parent, p.Header.Producer)
	deadline := time.UnixMilli(int64(n.genesis.StartOf(p.Header.Slot + 1)))
	if n.genesis.Prompt {
		deadline = n.opts.Clock().Add(pauseLimit)
	}
	n.beginTurn(p.Header.Slot, deadline)
	n.work.foundNothing = true
	n.worker.enqueue(func(ctx context.Context) func() {
		result, err := n.runTurn(ctx, t, deadline)
		if err != nil {
			n.log.Error("cannot produce a block", "slot", p.Header.Slot, "error", err)
		}
		return func() {
			n.pacemaker.turnBegan = time.Time{}
			n.work.foundNothing = n.work.foundNothing && result.effect == nil
			n.buildBlock(t, result)
			n.reportWork()
		}
	})
}

// beginTurn pauses the engine's clock for a turn, and decides when peers are told that it takes long.
//
// A turn begins late if the block before it was slow to execute. Even a short turn may then outlast its slot,
// so the notice is due before the deadline too. Otherwise the next delegate would build on the same parent:
// one block would be wasted, and finality would wait for the votes that were lost with it.
func (n *Node) beginTurn(slot uint64, deadline time.Time) {
	now := n.opts.Clock()
	n.turnSlot, n.pacemaker.turnBegan = slot, now
	n.busyDue = now.Add(n.slotDuration() / 2)
	if last := deadline.Add(-2 * n.tickInterval()); last.Before(n.busyDue) {
		n.busyDue = last
	}
	n.announceBusy(now)
}

// newestWork returns the newest block that is not idle. An idle block has no content, and so changes no
// branch or tag. newestWork searches from the given block back through its ancestors, and stops at the last
// final block.
func (n *Node) newestWork(on *blockState) *blockState {
	for on.idle && on.parent != nil {
		on = on.parent
	}
	return on
}

// runTurn executes the waiting calls, submissions and Directory changes on top of the parent. It stops taking
// calls and submissions after a fraction of the slot, because every other node has to execute them too. If
// the deadline has already passed, it does nothing.
func (n *Node) runTurn(ctx context.Context, t *turn, deadline time.Time) (result turnResult, err error) {
	parent := t.parent
	if !n.opts.Clock().Before(deadline) {
		return result, nil // the worker was busy, and the slot is over
	}
	sandbox, err := n.sandboxForTurn(ctx, parent, t.roll)
	if err != nil {
		return result, err
	}
	if erasing, err := sandbox.IsErasing(ctx); err != nil || erasing {
		return result, err // only idle blocks may follow until the erasure is final
	}

	switch {
	case !t.maySeal:
		result.tree = parent.tree
	case parent.hasDueAmendment():
		result.tree, err = sandbox.Enact(ctx, parent.charter.Due.Number)
	default:
		changes, limit := n.changes.take(), n.slotDuration()/turnShare
		result.calls, err = n.calls.run(ctx, sandbox, n.calls.take(), limit)
		if err == nil {
			result.tree, err = sandbox.PrepareProposal(ctx, changes, n.submissionTime())
		}
	}
	if err == nil {
		_, err = n.openSubmissions(ctx)
	}
	// Only a block with content is sure to become final, and so to rule out a call's earlier blocks.
	if err == nil && (result.tree != parent.tree || t.needsContent || slices.ContainsFunc(result.calls, (*call).hasRun)) {
		result.effect, err = n.effectOf(ctx, parent.tree, result.tree, t.roll)
	}
	if err != nil {
		n.calls.requeue(result.calls)
		n.sandbox = nil // the sandbox's state is unknown after an error
		return turnResult{}, err
	}
	return result, nil
}

// turnShare limits the time that a delegate spends on making a block: submissions may take 1/turnShare of a
// slot, and so may calls. Peers need the rest of the slot to execute the block.
const turnShare = 3

// submissionTime returns how long this node may spend executing submissions in its turn to make a block. If
// the consensus engine makes blocks on demand (Genesis.Prompt), that is half a slot. Such an engine ends no
// slot before peers have executed the submissions, and larger blocks rewrite fewer tree nodes per row. If the
// turn took longer than half a slot, peers would have to be told that this node is busy.
func (n *Node) submissionTime() time.Duration {
	if n.rules.Load().Genesis().Prompt {
		return n.slotDuration() / 2
	}
	return n.slotDuration() / turnShare
}

// openSubmissions returns the submissions that were accepted here and are not final, and updates
// hasOpenSubmissions.
func (n *Node) openSubmissions(ctx context.Context) ([]repo.Submission, error) {
	n.hasOpenSubmissions.Store(false)
	open, err := mempool.OpenSubmissions(ctx, n.opts.Repo.Inside())
	if len(open) > 0 || err != nil {
		n.hasOpenSubmissions.Store(true)
	}
	return open, err
}

// sandboxAt returns the node's sandbox, a view of the repository whose refs are kept in memory, after setting
// these refs to the branches and tags in tree. It fetches missing blocks from peers.
func (n *Node) sandboxAt(ctx context.Context, tree *directorytree.Tree) (*statemachine.Sandbox, error) {
	err := n.moveSandbox(ctx, tree)
	if errors.Is(err, statemachine.ErrAbsent) {
		if err = n.fetchMissing(ctx, tree, keepHistory); err == nil {
			err = n.moveSandbox(ctx, tree)
		}
	}
	return n.sandbox, err
}

func (n *Node) moveSandbox(ctx context.Context, tree *directorytree.Tree) (err error) {
	if n.sandbox == nil {
		n.sandbox, err = n.opts.Repo.Sandbox(ctx, tree)
	} else {
		err = n.sandbox.MoveTo(ctx, tree)
	}
	if err != nil {
		n.sandbox = nil // the sandbox's state is unknown after an error
	}
	return err
}

// buildBlock builds a consensus block from the changes that this delegate made in its turn to produce, and
// passes the block to the engine.
func (n *Node) buildBlock(t *turn, result turnResult) {
	parent, idle := t.parent, result.effect == nil
	if idle && t.Rests && len(t.Body) == 0 {
		n.answerUnchanged(result.calls, parent)
		n.decline()
		return
	}

	state, known := n.engine.State(parent.id)
	if !known || !n.trustsClock(n.opts.Clock()) {
		n.calls.requeue(result.calls) // the parent's fork has been abandoned, or the clock has jumped, in the meantime
		n.decline()
		return
	}

	h := t.Header
	s := &blockState{height: h.Height, parent: parent, tree: parent.tree, idle: idle, charter: parent.charter, roll: t.roll}
	s.noteDelegates(&h)
	var rider []byte
	if !idle {
		c := directorytree.Content{
			Tree: result.tree.Hash(), Engine: term.Commit(state, parent.roll), History: parent.history.Root(),
			Change: directorytree.Diff(parent.tree, result.tree),
		}
		s.tree = result.tree
		s.charter = result.effect.charter
		s.content = c.Encode()
		s.parentSnapshot = n.snapshotAt(parent, state)
		n.contents.add(s.content)
		h.Content = object.Sum(s.content)
	}
	if !idle && t.roll != nil {
		s.roll, rider = n.elections.pool.Propose(t.roll, &h, result.effect.outcome)
	}
	body := consensus.JoinBody(rider, n.engine.Body(parent.id, t.Body, result.effect.change(s.roll)))
	h.Operations = consensus.HashBody(body)

	raw := h.Encode()
	id := object.Sum(raw)
	s.id, s.raw, s.history = id, raw, parent.history.Append(id)
	n.states[id] = s
	if idle {
		n.answerUnchanged(result.calls, parent)
	} else {
		n.calls.markInBlock(result.calls, s)
	}

	n.step(consensus.BuildResult{Raw: raw, Body: body})
	if idle {
		return
	}
	if _, known := n.engine.State(id); !known {
		delete(n.states, id) // the engine has refused the block because the slot is over
		n.calls.requeueBlock(id)
	}
}

// decline tells the consensus engine that its request to produce a block has yielded no block. The engine
// waits for such an answer only if Genesis.Prompt is set.
func (n *Node) decline() {
	if n.genesis.Prompt {
		n.step(consensus.BuildResult{})
	}
}

// finishExecution runs the last checks on a block, and tells the consensus engine, which has asked for the
// block's execution, whether the block is valid. If invalid is not nil, the block has already been rejected
// and v is ignored.
func (n *Node) finishExecution(b *consensus.Block, parent *blockState, v executionResult, invalid error) {
	var state []byte // only blocks with content commit to the engine's state
	if !b.Content.IsZero() {
		state, _ = n.engine.State(parent.id)
	}
	if invalid == nil {
		invalid = n.applyRider(b, v.state, v.effect)
	}
	if invalid == nil {
		invalid = n.checkBody(b, parent, v, state)
	}
	if invalid != nil {
		n.log.Warn("block refused", "block", b.ID.Short(), "height", b.Height, "producer", b.Producer.Short(), "reason", invalid)
		n.step(consensus.ExecuteResult{ID: b.ID})
		return
	}
	if n.states[b.Parent] != nil {
		n.states[b.ID] = v.state
		if !v.state.idle {
			v.state.parentSnapshot = n.snapshotAt(parent, state)
		}
	}
	n.step(consensus.ExecuteResult{ID: b.ID, Valid: true})
}

// updateRefsTask moves the refs to match the consensus engine's head and last final block, and then answers
// the callers whose changes are final.
func (n *Node) updateRefsTask(ctx context.Context) func() {
	var accepted, final *directorytree.Tree
	var done []*call
	var unknown error
	var excluded []key.Public
	var height uint64
	if n.awaitInLoop(ctx, func() {
		n.refUpdateQueued = false
		if c := n.final.charter; c != nil {
			excluded = c.Excluded
		}
		accepted, final, done = n.head.tree, n.final.tree, n.calls.takeFinal()
		unknown, height = n.final.checkDueAmendment(), n.final.height
	}) != nil {
		return nil
	}

	if accepted != n.appliedTrees[0] || final != n.appliedTrees[1] {
		if err := n.moveRefs(ctx, accepted, final); err != nil {
			return func() { n.failure = err }
		}
		if n.appliedTrees[1] == nil || n.appliedTrees[1].Service != final.Service || !slices.Equal(n.excluded, excluded) {
			n.excluded = excluded
			if n.opts.Governed != nil {
				if err := n.opts.Governed(ctx); err != nil {
					return func() { n.failure = err }
				}
			}
			n.directoryChanged.Raise()
		}
		n.appliedTrees = [2]*directorytree.Tree{accepted, final}
	}
	n.heights.noteApplied(height)

	for _, c := range done {
		c.done <- c.result
	}
	if unknown != nil {
		return func() { n.failure = unknown }
	}
	return n.reportWork
}
