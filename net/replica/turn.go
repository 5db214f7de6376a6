package replica

import (
	"cmp"
	"context"
	"errors"
	"time"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/net/statemachine"
	"aergo/ops/governance"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// turnResult is the change of the repository by this node's delegate in its turn.
type turnResult struct {
	tree  *directorytree.Tree
	turns consensus.Change // of the electorate
	calls []*call

	charter *governance.Charter // of the tree; nil if that is the parent's
}

// produce answers a Produce with a block of all waiting work, with an idle block, or not at all.
func (n *Node) produce(p consensus.Produce) {
	parent := n.positions[p.Header.Parent]
	if parent == nil || p.Header.Slot <= n.silentTo && !n.genesis.Prompt {
		return
	}
	if n.closing != nil {
		n.decline()
		return
	}
	if n.isClosed(parent) || parent.unknownChange() != nil {
		p.Body = nil
		n.answer(p, parent, &turnResult{tree: parent.tree}) // it only votes
		return
	}
	// A resting chain never decides about other forks, so calls do not wait for blocks there.
	if n.newestWork(parent).height <= n.final.height && n.calls.sort(n.isPast, func(id object.Hash) bool { m := n.positions[id]; return m != nil && parent.descendsFrom(m) }) {
		n.follow()
	}
	if !n.hasWork() {
		n.answer(p, parent, &turnResult{tree: parent.tree})
		return
	}
	ends := time.UnixMilli(int64(n.genesis.StartOf(p.Header.Slot + 1)))
	if n.genesis.Prompt {
		ends = n.opts.Clock().Add(pauseLimit)
	}
	n.asked, n.pacemaker.turnBegan, n.work.barren = p.Header.Slot, n.opts.Clock(), true
	n.worker.enqueue(func(ctx context.Context) func() {
		m, err := n.turn(ctx, parent, ends)
		if err != nil {
			n.log.Error("turn", "slot", p.Header.Slot, "error", err.Error())
			m = &turnResult{tree: parent.tree}
		}
		return func() {
			n.pacemaker.turnBegan = time.Time{}
			n.work.barren = n.work.barren && m.tree == parent.tree
			n.answer(p, parent, m)
			n.tellWork()
		}
	})
}

// newestWork returns the newest block up to another one that is not idle.
func (n *Node) newestWork(on *position) *position {
	for on.idle && on.parent != nil {
		on = on.parent
	}
	return on
}

// turn executes calls, submissions and changes of the Directory after a parent block. It stops to
// take calls and submissions after a part of the slot, because all other nodes have to execute
// them, too. After the end of the slot it does nothing.
func (n *Node) turn(ctx context.Context, parent *position, ends time.Time) (*turnResult, error) {
	m := &turnResult{tree: parent.tree}
	if !n.opts.Clock().Before(ends) {
		return m, nil // the worker was busy, and the slot is over
	}
	sandbox, err := n.sandboxAt(ctx, parent.tree)
	if err != nil {
		return nil, err
	}
	if erasing, err := sandbox.IsErasing(ctx); err != nil || erasing {
		return m, err // only idle blocks follow until it is final
	}
	if parent.isDue() {
		m.tree, err = sandbox.Enact(ctx, parent.charter.Due.Number)
	} else {
		changes, within := n.changes.take(), n.slot()/turnShare
		if m.calls, err = n.calls.run(ctx, sandbox, n.calls.take(), within); err == nil {
			m.tree, err = sandbox.PrepareProposal(ctx, changes, within)
		}
	}
	if err == nil {
		_, err = n.openSubmissions(ctx)
	}
	if err == nil {
		m.turns, m.charter, err = n.electorates(ctx, parent.tree, m.tree)
	}
	if err != nil {
		n.calls.requeue(m.calls)
		n.sandbox = nil // its state is unknown after an error
		return nil, err
	}
	return m, nil
}

// turnShare is the part of a slot, one in turnShare, that submissions may take; calls may take as
// much. The other nodes need the rest to execute them.
const turnShare = 3

// openSubmissions returns the submissions that were accepted here and are not final, and updates
// waiting.
func (n *Node) openSubmissions(ctx context.Context) ([]repo.Submission, error) {
	n.waiting.Store(false)
	open, err := n.opts.Repo.OpenSubmissions(ctx)
	if len(open) > 0 || err != nil {
		n.waiting.Store(true)
	}
	return open, err
}

// sandboxAt returns the sandbox at a tree. It fetches missing blocks.
func (n *Node) sandboxAt(ctx context.Context, tree *directorytree.Tree) (*statemachine.Sandbox, error) {
	err := n.moveSandbox(ctx, tree)
	if errors.Is(err, statemachine.ErrAbsent) {
		if err = n.fetchMissing(ctx, tree); err == nil {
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
		n.sandbox = nil // its state is unknown after an error
	}
	return err
}

// answer gives the engine a block with the result of a turn.
func (n *Node) answer(p consensus.Produce, parent *position, m *turnResult) {
	idle := m.tree == parent.tree
	if idle && p.Rests && len(p.Body) == 0 {
		n.answerUnchanged(m.calls, parent)
		n.decline()
		return
	}
	h := p.Header
	state, known := n.engine.State(parent.id)
	if !known {
		n.calls.requeue(m.calls) // the parent's fork has lost in the meantime
		n.decline()
		return
	}
	body := n.engine.Body(parent.id, p.Body, m.turns)
	h.Operations = consensus.HashBody(body)
	var data []byte
	if !idle {
		c := directorytree.Content{Tree: m.tree.Hash(), Engine: object.Sum(state), History: parent.history.Root(), Change: directorytree.Diff(parent.tree, m.tree)}
		data = c.Encode()
		n.contents.keep(data)
		h.Content = object.Sum(data)
	}
	raw := h.Encode()
	id := object.Sum(raw)
	n.positions[id] = &position{id: id, height: h.Height, raw: raw, parent: parent, tree: m.tree, history: parent.history.Append(id), idle: idle, content: data}
	n.positions[id].charter = cmp.Or(m.charter, parent.charter)
	if idle {
		n.answerUnchanged(m.calls, parent)
	} else {
		n.positions[id].before = n.snapshotAt(parent, state)
		n.calls.placeIn(m.calls, id)
	}
	n.step(consensus.Built{Raw: raw, Body: body})
	if idle {
		return
	}
	if _, known := n.engine.State(id); !known {
		delete(n.positions, id) // the engine has refused it because the slot is over
		n.calls.lost(id)
	}
}

// decline answers a Produce with no block. Only prompt engines wait for that.
func (n *Node) decline() {
	if n.genesis.Prompt {
		n.step(consensus.Built{})
	}
}

// executed answers an Execute. v is valid if invalid is nil.
func (n *Node) executed(b *consensus.Block, parent *position, v verdict, invalid error) {
	var state []byte // only blocks with content have its hash
	if !b.Content.IsZero() {
		state, _ = n.engine.State(parent.id)
	}
	if invalid == nil {
		invalid = n.checkBody(b, parent, v, state)
	}
	if invalid != nil {
		n.log.Warn("block refused", "block", b.ID.Short(), "height", b.Height, "producer", b.Producer.Short(), "reason", invalid.Error())
		n.step(consensus.Executed{ID: b.ID})
		return
	}
	if n.positions[b.Parent] != nil {
		n.positions[b.ID] = v.position
		if !v.position.idle {
			v.position.before = n.snapshotAt(parent, state)
		}
	}
	n.step(consensus.Executed{ID: b.ID, Valid: true})
}

// followTask moves the refs to the engine's head and last final block, and then answers callers
// whose changes are final.
func (n *Node) followTask(ctx context.Context) func() {
	var accepted, final *directorytree.Tree
	var done []*call
	var unknown error
	if n.ask(ctx, func() {
		n.follows = false
		accepted, final, done = n.head.tree, n.final.tree, n.calls.settled()
		unknown = n.final.unknownChange()
	}) != nil {
		return nil
	}
	if accepted != n.followed[0] || final != n.followed[1] {
		if err := n.followTo(ctx, accepted, final); err != nil {
			return func() { n.failure = err }
		}
		if n.followed[1] == nil || n.followed[1].Service != final.Service {
			if n.opts.Governed != nil {
				if err := n.opts.Governed(ctx); err != nil {
					return func() { n.failure = err }
				}
			}
			n.directoryChanged.notify()
		}
		n.followed = [2]*directorytree.Tree{accepted, final}
	}
	for _, v := range done {
		v.done <- v.found
	}
	if unknown != nil {
		return func() { n.failure = unknown }
	}
	return n.tellWork
}

// key returns the public key of this node's delegate, and zero if the node only follows.
func (n *Node) key() key.Public {
	if n.opts.Signer == nil {
		return key.Public{}
	}
	return n.opts.Signer.Public()
}
