package replica

import (
	"context"
	"fmt"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/net/peer"
	"aergo/repo/object"
)

// step gives the engine an input, carries out the outputs, and does the same for inputs that follow
// from them.
func (n *Node) step(in consensus.Input) {
	n.pending = append(n.pending, in)
	if len(n.pending) > 1 {
		return // an outer call of step handles it
	}
	for len(n.pending) > 0 && n.failure == nil {
		n.outputs(n.engine.Step(n.pending[0]))
		n.pending = n.pending[1:]
	}
	n.pending = nil
}

func (n *Node) outputs(all []consensus.Output) {
	var entries []entry
	var last uint64
	for _, out := range all {
		switch out := out.(type) {
		case consensus.Write:
			entries, last = append(entries, n.entry(out.Record)), out.Number
		case consensus.Send:
			n.send(out)
		case consensus.Produce:
			n.produce(out)
		case consensus.Execute:
			n.execute(out.Block)
		case consensus.HeadChanged:
			n.moveHead(n.positions[out.ID])
			n.seated.Store(n.hasSeat())
			n.follow()
		case consensus.Finalised:
			n.finalised(out)
		case consensus.Convicted:
			n.convicted(out.Evidence)
		case consensus.Certified:
			n.certified(out)
		case consensus.Renew:
			n.renew(out.Anchor)
		}
	}
	if len(entries) == 0 {
		return
	}
	if err := n.journal.append(entries); err != nil {
		n.failure = fmt.Errorf("%s: %w", journalFile, err) // a promise that is not on disk must not be sent
		return
	}
	n.pending = append(n.pending, consensus.Synced{Write: last})
	if n.journal.isLong(n.condenseBytes) {
		n.condense()
	}
}

// entry returns a record with the content of its block.
func (n *Node) entry(r consensus.Record) entry {
	e := entry{Record: r}
	if data, err := r.Block(); err == nil && data != nil {
		if b, err := consensus.DecodeBlock(consensus.DecodeHeader, data); err == nil && !b.Content.IsZero() {
			e.content = n.contentOf(b)
		}
	}
	return e
}

// contentOf returns the content of a valid block.
func (n *Node) contentOf(b *consensus.Block) []byte {
	if m := n.positions[b.ID]; m != nil {
		return m.content
	}
	if i := slices.IndexFunc(n.past, func(m *position) bool { return m.id == b.ID }); i >= 0 {
		return n.past[i].content
	}
	return n.contents.known[b.Content]
}

// tick gives the engine the time, unless the pacemaker has paused its clock.
func (n *Node) tick() {
	now := n.opts.Clock()
	n.closeIfEnded()
	n.voteForOpening(now)
	n.sweep(now)
	if n.pacemaker.isPaused(now) {
		n.announceBusy(now)
		return
	}
	n.step(consensus.Tick{NowMillis: uint64(now.UnixMilli())})

	// Seats may change with a round, even if the chain rests by then.
	if round := (max(n.slotNow(), 1) - 1) / n.genesis.RoundSlots; round != n.seatedIn {
		n.seatedIn = round
		n.seated.Store(n.hasSeat())
	}
}

// finalised handles a new final block.
func (n *Node) finalised(out consensus.Finalised) {
	final := n.positions[out.ID]
	if final == nil {
		n.failure = fmt.Errorf("block %s: final, and not known here", out.ID.Short())
		return
	}
	line := n.settle(final)
	n.past = append(n.past, line...)
	n.past = n.past[max(len(n.past)-pastBlocks, 0):]
	n.calls.sort(n.isPast, func(id object.Hash) bool { return n.positions[id] != nil })
	n.follow()
	n.closeIfEnded()
}

// isPast reports whether a block is one of the newest final ones.
func (n *Node) isPast(id object.Hash) bool {
	return slices.ContainsFunc(n.past, func(m *position) bool { return m.id == id })
}

// follow queues a task that moves the repository's refs to the engine's head and last final block.
func (n *Node) follow() {
	if n.follows || n.head == nil {
		return
	}
	n.follows = true
	n.worker.enqueue(n.followTask)
}

// convicted stores the evidence against a delegate in the repository.
func (n *Node) convicted(e consensus.Evidence) {
	h, err := consensus.DecodeHeader(e.A.Raw)
	if err != nil {
		return
	}
	n.log.Warn("a delegate has contradicted itself", "key", h.Producer.Short(), "slot", h.Slot)
	n.worker.enqueue(func(ctx context.Context) func() {
		if err := n.opts.Repo.KeepEvidence(ctx, h.Producer, e); err != nil {
			n.log.Error("evidence not kept", "error", err.Error())
		}
		return nil
	})
}

// send sends a message of the engine, with the contents of the blocks in it.
func (n *Node) send(out consensus.Send) {
	message := inEpoch(n.rules.Load().height, consensusMessage(out.Message, n.contents.of(consensus.BlocksIn(out.Message))))
	if out.To == consensus.Everyone {
		n.spread(message)
	} else if int(out.To) <= len(n.names) {
		n.sendTo(n.names[out.To-1], message)
	}
}

// spread sends a message to all other nodes. An error counts as a lost message.
func (n *Node) spread(message []byte) {
	if err := n.opts.Peers.Spread(message); err != nil {
		n.log.Debug("message not sent", "error", err.Error())
	}
}

// sendTo is spread for one node.
func (n *Node) sendTo(id peer.ID, message []byte) {
	if err := n.opts.Peers.Send(id, message); err != nil {
		n.log.Debug("message not sent", "peer", string(id), "error", err.Error())
	}
}

// number returns the engine's number for a peer.
func (n *Node) number(id peer.ID) consensus.Peer {
	if p, known := n.numbers[id]; known {
		return p
	}
	n.names = append(n.names, id)
	n.numbers[id] = consensus.Peer(len(n.names))
	return n.numbers[id]
}

// receiveConsensus handles a message from another node's engine.
func (n *Node) receiveConsensus(from peer.ID, m *peerMessage) {
	for _, data := range m.contents {
		n.contents.keep(data)
	}
	for _, b := range consensus.BlocksIn(m.consensus) {
		n.sources.note(b.ID, from)
		if at, known := n.opts.Where(b.Producer); known {
			n.pacemaker.blockArrived(at, n.opts.Clock())
		}
	}
	if s, ok := m.consensus.(consensus.Standing); ok {
		n.finals[from] = s.Final
		n.joinIfBehind(from, s)
	}
	n.step(consensus.Received{From: n.number(from), Message: m.consensus})
}

// pastBlocks is the number of final blocks whose positions are kept. Engine.Records goes back less.
const pastBlocks = 1100

// condense replaces the records in the journal by Engine.Records.
func (n *Node) condense() {
	if n.isClosed(n.final) {
		return // the next epoch begins another journal, and needs the last block of this one
	}
	records := n.engine.Records()
	id, _, err := consensus.StateOf(records[0].Data)
	if err != nil {
		n.failure = err
		return
	}
	i := slices.IndexFunc(n.past, func(m *position) bool { return m.id == id })
	if i < 0 {
		return // the journal begins with this state already
	}
	g := &base{tree: n.past[i].tree, history: n.past[i].history, opening: n.base.opening}
	entries := make([]entry, len(records))
	for i, r := range records {
		entries[i] = n.entry(r)
	}
	if err := n.journal.replace(g, entries); err != nil {
		n.failure = fmt.Errorf("%s: %w", journalFile, err)
	}
}

// announceBusy tells the other nodes once a slot that this node's turn takes longer.
func (n *Node) announceBusy(now time.Time) {
	slot := n.slot()
	if n.pacemaker.turnBegan.IsZero() || now.Sub(n.pacemaker.turnBegan) < slot/2 || now.Sub(n.saidBusy) < slot {
		return
	}
	n.saidBusy = now
	for _, id := range n.opts.Others() {
		n.sendTo(id, busyMessage(n.asked))
	}
}

// busy handles a busy message. It counts only if the sender is the producer of the slot.
func (n *Node) busy(from peer.ID, slot uint64) {
	now := n.opts.Clock()
	if at := n.genesis.SlotAt(uint64(now.UnixMilli())); slot > at || slot+n.genesis.RoundSlots*pauseSlots < at {
		return
	}
	if whose := n.engine.Producers(slot, 1); len(whose) == 1 {
		if id, known := n.opts.Where(whose[0]); known && id == from {
			n.pacemaker.delegateIsBusy(id, now, n.slot())
		}
	}
}

// slot returns the length of a slot. It may be called outside the loop.
func (n *Node) slot() time.Duration { return n.rules.Load().slot }
