// Package conformance is the test suite that every consensus engine must pass. It checks that:
//
//   - the same inputs give the same outputs;
//   - binding messages are synced to disk before they are sent;
//   - no block is built on invalid content;
//   - a node that crashes never makes a second block in one turn;
//   - final blocks stay final;
//   - invalid messages are ignored;
//   - connected nodes agree and make progress;
//   - a driver can replace an engine's records, let a node join, and check blocks through the interfaces of
//     package consensus alone.
//
// The package runs clusters in lockstep, without network faults. For those, see internal/test/simulator.
package conformance

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Cluster describes the nodes of one chain.
type Cluster struct {
	Protocol consensus.Protocol
	Signers  []consensus.Signer // one per node; nil for a node that only follows
	Slots    int                // slots after which every node must have a final block
}

// Run runs the suite.
func Run(t *testing.T, c Cluster) {
	t.Run("agrees and goes on", c.agrees)
	t.Run("is deterministic", c.isDeterministic)
	t.Run("syncs before it sends", c.syncsBeforeItSends)
	t.Run("executes before it builds", c.executesBeforeItBuilds)
	t.Run("survives a crash at any write", func(t *testing.T) { c.survivesCrashes(t, false) })
	t.Run("survives a crash after it was condensed", func(t *testing.T) { c.survivesCrashes(t, true) })
	t.Run("ignores rubbish", c.ignoresInvalidMessages)
	t.Run("joins from a state", c.joins)
	t.Run("tells a driver what it needs", c.checkDriverMethods)
}

// node is one engine with its disk.
type node struct {
	t                  *testing.T
	engine             consensus.Engine
	trace              []string // every output of the engine
	disk               []consensus.Record
	writes             uint64
	status             consensus.Status
	blocks             map[object.Hash]*consensus.Block // blocks that were sent or executed
	sent               map[turn]object.Hash             // this node's own blocks that were sent
	prompt             bool                             // see consensus.Genesis
	hasWork            bool                             // a prompt engine has work; if it always had, it would never stop
	own                map[object.Hash]bool             // blocks that this node built
	withholdsSync      bool                             // send no SyncResult once the node has built a block, so an election can finish first
	withholdsExecution bool                             // send no ExecuteResult
	crashAt            uint64                           // write after which nothing reaches the disk; 0 for never
	// If condense is set, the write numbered crashAt replaces all records on disk with the result of
	// Engine.Records.
	condense bool
	outbox   []consensus.Send
}

// turn identifies an opportunity to make one block. It is a slot or, for an engine that makes a block as soon
// as it has work (consensus.Genesis.Prompt), a height together with the header's field Extra.
type turn struct {
	slot, height uint64
	extra        string
}

func (n *node) turnOf(b *consensus.Block) turn {
	if n.prompt {
		return turn{height: b.Height, extra: string(b.Extra)}
	}
	return turn{slot: b.Slot}
}

type testNetwork struct {
	cluster Cluster
	nodes   []*node
}

func (c Cluster) start(t *testing.T) *testNetwork {
	t.Helper()
	l := &testNetwork{cluster: c}
	for i := range c.Signers {
		n := &node{t: t, blocks: map[object.Hash]*consensus.Block{}, sent: map[turn]object.Hash{}, own: map[object.Hash]bool{}}
		n.prompt = c.Protocol.Genesis().Prompt
		n.boot(c, i)
		l.nodes = append(l.nodes, n)
	}
	return l
}

func (n *node) boot(c Cluster, i int) {
	engine, err := c.Protocol.NewEngine(c.Signers[i], n.disk)
	if err != nil {
		n.t.Fatalf("node %d does not start: %v", i, err)
	}
	n.engine, n.writes, n.status = engine, 0, engine.Status()
}

// step feeds one input to the engine and handles all resulting outputs. Messages are only queued, not
// delivered.
func (n *node) step(in consensus.Input) {
	for queue := []consensus.Input{in}; len(queue) > 0; queue = queue[1:] {
		for _, out := range n.engine.Step(queue[0]) {
			n.trace = append(n.trace, fmt.Sprintf("%T%+v", out, out))
			if answer := n.handleOutput(out); answer != nil {
				queue = append(queue, answer)
			}
		}
	}
	n.checkInvariants()
}

func (n *node) handleOutput(out consensus.Output) consensus.Input {
	switch out := out.(type) {
	case consensus.Write:
		n.writes++
		if out.Number != n.writes {
			n.t.Fatalf("write %d is numbered %d", n.writes, out.Number)
		}
		if n.crashAt > 0 && n.writes > n.crashAt {
			return nil
		}
		n.disk = append(n.disk, out.Record)
		if n.writes == n.crashAt && n.condense {
			n.disk = n.engine.Records()
		}
		if !n.withholdsSync || len(n.own) == 0 {
			return consensus.SyncResult{Write: out.Number}
		}
	case consensus.Send:
		n.send(out)
	case consensus.Produce:
		if n.prompt && out.Rests && !n.hasWork {
			return consensus.BuildResult{}
		}
		n.hasWork = false
		h := out.Header
		h.Content = object.Sum(fmt.Appendf(nil, "content of slot %d on %s after %d outputs", h.Slot, h.Parent, len(n.trace)))
		h.Operations = consensus.HashBody(out.Body)
		raw := h.Encode()
		n.own[object.Sum(raw)] = true
		return consensus.BuildResult{Raw: raw, Body: out.Body}
	case consensus.Execute:
		n.blocks[out.Block.ID] = out.Block
		if !n.withholdsExecution {
			return consensus.ExecuteResult{ID: out.Block.ID, Valid: true}
		}
	}
	return nil
}

// send queues a message for delivery, and fails the test if the node sends two of its own blocks for one
// turn.
func (n *node) send(s consensus.Send) {
	n.outbox = append(n.outbox, s)
	for _, b := range consensus.BlocksIn(s.Message) {
		n.blocks[b.ID] = b
		if !n.own[b.ID] {
			continue
		}
		if before, twice := n.sent[n.turnOf(b)]; twice && before != b.ID {
			n.t.Fatalf("two blocks of turn %+v went out: %s and %s", n.turnOf(b), before.Short(), b.ID.Short())
		}
		n.sent[n.turnOf(b)] = b.ID
	}
}

// checkInvariants checks that finality never goes back, and that the head descends from the final block
// through blocks that the node has made or executed.
func (n *node) checkInvariants() {
	now := n.engine.Status()
	if now.FinalHeight < n.status.FinalHeight || now.FinalHeight == n.status.FinalHeight && now.Final != n.status.Final {
		n.t.Fatalf("what was final at height %d is not any more", n.status.FinalHeight)
	}
	at := now.Head
	for height := now.HeadHeight; height > now.FinalHeight; height-- {
		b := n.blocks[at]
		if b == nil || b.Height != height {
			n.t.Fatalf("the head's ancestor at height %d was neither made here nor executed", height)
		}
		at = b.Parent
	}
	if at != now.Final {
		n.t.Fatalf("head %s does not descend from the final block %s", now.Head.Short(), now.Final.Short())
	}
	n.status = now
}

// runSlots advances the clock through the slots in [from, to), with four ticks per slot. Messages arrive
// without delay.
func (l *testNetwork) runSlots(from, to int) {
	g := l.cluster.Protocol.Genesis()
	for quarter := from * 4; quarter < to*4; quarter++ {
		now := g.TimeMillis + uint64(quarter)*g.SlotMillis/4
		for _, n := range l.nodes {
			n.step(consensus.Tick{NowMillis: now})
			l.deliver()
		}
		if g.Prompt && quarter%4 == 0 {
			l.giveWork(now, quarter/4%len(l.nodes))
		}
	}
}

// giveWork notifies all engines that make blocks on demand (consensus.Genesis.Prompt) that work is waiting.
// The argument own is the index of the node that is told that the work is its own.
func (l *testNetwork) giveWork(now uint64, own int) {
	for i, n := range l.nodes {
		n.hasWork = true
		n.step(consensus.Work{NowMillis: now, Waits: true, Own: i == own})
	}
	l.deliver()
}

// deliver delivers queued messages until none are left.
func (l *testNetwork) deliver() {
	for busy := true; busy; {
		busy = false
		for i, n := range l.nodes {
			outbox := n.outbox
			n.outbox = nil
			for _, s := range outbox {
				busy = true
				for j, to := range l.nodes {
					if j != i && (s.To == consensus.Everyone || int(s.To) == j+1) {
						to.step(consensus.Delivery{From: consensus.Peer(i + 1), Message: s.Message})
					}
				}
			}
		}
	}
}

func (c Cluster) agrees(t *testing.T) {
	l := c.start(t)
	l.runSlots(0, c.Slots)
	first := l.nodes[0].status
	for i, n := range l.nodes {
		if n.status.FinalHeight == 0 || n.status != first {
			t.Errorf("node %d stands at %+v, node 0 at %+v", i, n.status, first)
		}
	}
	l.runSlots(c.Slots, 2*c.Slots)
	if l.nodes[0].status.FinalHeight <= first.FinalHeight {
		t.Errorf("nothing became final between slots %d and %d", c.Slots, 2*c.Slots)
	}
}

func (c Cluster) isDeterministic(t *testing.T) {
	a, b := c.start(t), c.start(t)
	a.runSlots(0, c.Slots)
	b.runSlots(0, c.Slots)
	for i := range a.nodes {
		if len(a.nodes[i].trace) == 0 || !reflect.DeepEqual(a.nodes[i].disk, b.nodes[i].disk) || len(a.nodes[i].trace) != len(b.nodes[i].trace) {
			t.Fatalf("node %d: %d outputs in one run, %d in the other", i, len(a.nodes[i].trace), len(b.nodes[i].trace))
		}
	}
}

func (c Cluster) syncsBeforeItSends(t *testing.T) {
	l := c.start(t)
	for _, n := range l.nodes {
		n.withholdsSync = true
	}
	l.runSlots(0, c.Slots)
	built := 0
	for i, n := range l.nodes {
		built += len(n.own)
		if len(n.sent) > 0 {
			t.Errorf("node %d sent blocks that a crash would have made it forget", i)
		}
		n.withholdsSync = false
		n.step(consensus.SyncResult{Write: n.writes})
	}
	if built == 0 {
		t.Fatal("nobody built anything")
	}
	sent := 0
	for _, n := range l.nodes {
		sent += len(n.sent)
	}
	if sent == 0 {
		t.Error("nothing went out once it was synced")
	}
}

func (c Cluster) executesBeforeItBuilds(t *testing.T) {
	l := c.start(t)
	for _, n := range l.nodes {
		n.withholdsExecution = true
	}
	l.runSlots(0, c.Slots)
	for i, n := range l.nodes {
		if !n.own[n.status.Head] && n.status.HeadHeight > 0 {
			t.Errorf("node %d builds on %s, whose content it never checked", i, n.status.Head.Short())
		}
	}
}

// survivesCrashes crashes each node at each of its first writes, drops the later writes, and restarts the
// node in the slot in which it stopped. The node must then finalize more blocks. If condensed is set,
// Engine.Records replaces the node's records at the last write before the crash.
func (c Cluster) survivesCrashes(t *testing.T, condensed bool) {
	writes := uint64(2 * c.Slots)
	if condensed {
		writes = uint64(c.Slots)
	}
	for crashAt := range writes {
		for i := range c.Signers {
			l := c.start(t)
			n := l.nodes[i]
			n.crashAt, n.condense = crashAt+1, condensed
			at := 0
			for ; at < 2*c.Slots && n.writes <= n.crashAt; at++ {
				l.runSlots(at, at+1)
			}
			n.crashAt, n.outbox = 0, nil
			final := n.status.Final
			n.boot(c, i)
			l.runSlots(at-1, at+c.Slots)
			if last := n.status; last.FinalHeight == 0 || last.Final == final {
				t.Fatalf("node %d, crashed at write %d, does not go on", i, crashAt+1)
			}
		}
	}
}

// ignoresInvalidMessages feeds a node messages and results that no honest peer or driver sends, and checks
// that its status does not change. It then checks that the node catches up after losing its disk.
func (c Cluster) ignoresInvalidMessages(t *testing.T) {
	l := c.start(t)
	l.runSlots(0, c.Slots)
	n := l.nodes[0]
	before := n.status
	var rubbish []consensus.Message
	for _, b := range n.blocks {
		forged, raised, late := *b, *b, *b
		forged.Seal[0] ^= 1
		raised.Header.Height += 1000
		raised.Raw = raised.Header.Encode()
		raised.ID = object.Sum(raised.Raw)
		late.Header.Slot += 1 << 40
		late.Raw = late.Header.Encode()
		late.ID = object.Sum(late.Raw)
		for _, bad := range []*consensus.Block{nil, {}, &forged, &raised, &late} {
			rubbish = append(rubbish, consensus.Announce{Blocks: []*consensus.Block{bad}})
			rubbish = append(rubbish, consensus.Note{Data: b.Raw, Blocks: []*consensus.Block{bad}, Signer: b.Producer, Signature: b.Seal})
		}
		same := consensus.SealedHeader{Raw: b.Raw, Seal: b.Seal}
		rubbish = append(rubbish, consensus.Accuse{Evidence: consensus.Evidence{A: same, B: same}})
	}
	vote := consensus.Attestation{Height: before.FinalHeight, ID: before.Final, Signer: key.Public{1}}
	rubbish = append(rubbish, nil, consensus.Accuse{}, consensus.Announce{},
		consensus.Note{}, consensus.Want{}, consensus.PeerStatus{Vote: &vote}, vote)
	for _, m := range rubbish {
		n.step(consensus.Delivery{From: 2, Message: m})
	}
	n.step(consensus.BuildResult{Raw: []byte{0x80}})
	n.step(consensus.ExecuteResult{ID: before.Head, Valid: false})
	n.step(consensus.SyncResult{Write: 1 << 60})
	if n.status != before {
		t.Fatalf("rubbish moved the node from %+v to %+v", before, n.status)
	}
	n.writes = 0
	n.disk = n.disk[:0:0]
	n.blocks, n.sent = map[object.Hash]*consensus.Block{}, map[turn]object.Hash{}
	n.boot(c, 0)
	l.runSlots(c.Slots, 2*c.Slots+1)
	if n.status.FinalHeight <= before.FinalHeight {
		t.Error("a node that lost its disk does not catch up")
	}
}

// joins tests that a node can join from a snapshot. For each node in turn, it replaces the node's disk with
// only another node's final state, and restarts the node in a slot in which it may already have made a block.
// The node must then finalize more blocks.
func (c Cluster) joins(t *testing.T) {
	for i := range c.Signers {
		l := c.start(t)
		l.runSlots(0, c.Slots)
		n, other := l.nodes[i], l.nodes[(i+1)%len(l.nodes)]
		state, known := other.engine.State(other.status.Final)
		if !known {
			t.Fatal("an engine does not know the state after its last final block")
		}
		final := other.status.FinalHeight
		n.disk, n.outbox = []consensus.Record{{Kind: consensus.RecordState, Data: state}}, nil
		n.boot(c, i)
		if n.status.Final != other.status.Final {
			t.Errorf("node %d begins at height %d, with a state of height %d", i, n.status.FinalHeight, final)
		}
		l.runSlots(c.Slots-1, 3*c.Slots)
		if n.status.FinalHeight <= final {
			t.Errorf("node %d does not go on from a state of height %d", i, final)
		}
	}
}

// checkDriverMethods checks the Engine methods that drivers need besides Step.
func (c Cluster) checkDriverMethods(t *testing.T) {
	l := c.start(t)
	l.runSlots(0, c.Slots)
	first, g := l.nodes[0], c.Protocol.Genesis()
	head := first.status.Head
	state, _ := first.engine.State(head)
	if id, height, err := consensus.StateOf(state); err != nil || id != head || height != first.status.HeadHeight {
		t.Errorf("the state after block %s is that of block %s at height %d, %v", head.Short(), id.Short(), height, err)
	}
	for i, n := range l.nodes {
		if other, known := n.engine.State(head); !known || !bytes.Equal(other, state) {
			t.Errorf("node %d has another state after block %s", i, head.Short())
		}
		if _, known := n.engine.State(object.Hash{1}); known {
			t.Errorf("node %d has a state after a block that does not exist", i)
		}
		records := n.engine.Records()
		if _, _, err := consensus.StateOf(records[0].Data); err != nil || records[0].Kind != consensus.RecordState {
			t.Errorf("the first record of node %d is of kind %d, %v", i, records[0].Kind, err)
		}
		for _, r := range records[1:] {
			if _, err := r.Block(); err != nil {
				t.Errorf("node %d has a record of kind %d whose block cannot be read: %v", i, r.Kind, err)
			}
		}
		if body := n.engine.Body(head, nil, consensus.Change{}); len(body) > 0 {
			t.Errorf("node %d wants %d bytes of operations where nothing has changed", i, len(body))
		}
		producers := n.engine.Producers(first.status.HeadSlot+1, int(g.RoundSlots))
		v := n.engine.View()
		for _, k := range producers {
			if !v.HasSeat(k) {
				t.Errorf("node %d expects a block of %s, who has no seat", i, k.Short())
			}
		}
		if len(producers) != int(g.RoundSlots) || v.FinalHeight != n.status.FinalHeight {
			t.Errorf("node %d tells of %d producers and %+v", i, len(producers), v)
		}
	}
}
