package replica

import (
	"context"
	"fmt"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/net/peer"
	"aergo/ops/admin"
	"aergo/repo/object"
)

// step feeds an input to the engine and carries out the outputs. Outputs can cause further inputs, which are
// queued and handled in order, so the engine is never re-entered.
func (n *Node) step(in consensus.Input) {
	n.pending = append(n.pending, in)
	if len(n.pending) > 1 {
		return // an outer call of step handles it
	}
	for len(n.pending) > 0 && n.failure == nil {
		n.handleOutputs(n.engine.Step(n.pending[0]))
		n.pending = n.pending[1:]
	}
	n.pending = nil
}

// handleOutputs carries out the outputs of one engine step. It appends their writes to the journal together,
// and then queues the SyncResult.
func (n *Node) handleOutputs(all []consensus.Output) {
	var entries []journalEntry
	var last uint64
	for _, out := range all {
		switch out := out.(type) {
		case consensus.Write:
			entries, last = append(entries, n.newEntry(out.Record)), out.Number
			if n.genesis.Prompt && out.Record.Kind == consensus.RecordVoteState {
				n.voting.noteVote()
			}
		case consensus.Send:
			n.send(out)
		case consensus.Produce:
			n.produce(out)
		case consensus.Execute:
			n.execute(out.Block)
		case consensus.HeadEvent:
			n.moveHead(n.states[out.ID])
			n.updateSeats()
			n.queueRefUpdate()
		case consensus.FinalityEvent:
			n.handleFinalised(out)
		case consensus.ConvictionEvent:
			n.storeEvidence(out.Evidence)
			n.elections.pool.AddEvidence(out.Evidence)
			n.reportNewWork()
		case consensus.CertificateEvent:
			n.handleCertified(out)
		case consensus.Renew:
			n.renewHashChain(out.Anchor)
		}
	}

	if err := n.journal.append(entries, n.final.tree); err != nil {
		n.failure = fmt.Errorf("%s: %w", journalFile, err) // a vote that is not on disk must not be sent
		return
	}
	if len(entries) == 0 {
		return
	}
	n.pending = append(n.pending, consensus.SyncResult{Write: last})
	if n.journal.needsCompaction(n.compactBytes) {
		n.compactJournal()
	}
}

// newEntry returns the journal entry for r, data that the consensus engine wants stored on disk. If r holds a
// block, the entry includes the block's content, and the state of the elections ([term.Roll]) after that
// block.
func (n *Node) newEntry(r consensus.Record) journalEntry {
	e := journalEntry{Record: r}
	b, _ := r.Block() // b is nil on an error
	if b == nil {
		return e
	}

	if s := n.findState(b.ID); s != nil {
		e.content = s.content
		e.roll = s.roll
	} else {
		e.content = n.contents.known[b.Content]
	}
	return e
}

// findState returns the state after a valid block. It returns nil unless the block is the last final block,
// one of its descendants, or a recent final block.
func (n *Node) findState(id object.Hash) *blockState {
	if s := n.states[id]; s != nil {
		return s
	}
	for _, s := range slices.Backward(n.recentFinal) {
		if s.id == id {
			return s
		}
	}
	return nil
}

// tick gives the engine the time, unless that time is in doubt, or the pacemaker has paused its clock.
func (n *Node) tick() {
	now := n.opts.Clock()
	if !n.trustsClock(now) {
		return
	}
	if n.silentUntil == silentFromFirstTick {
		n.silentUntil = n.genesis.SlotAt(uint64(now.UnixMilli())) + max(2*n.genesis.RoundSlots, minSilentSlots)
	}
	n.switchSigner()
	n.startTransitionIfClosed()
	n.voteForOpening(now)
	n.announcePresence(now)
	n.sweep(now)
	if n.pacemaker.isPaused(now) {
		n.announceBusy(now)
		return
	}
	n.step(consensus.Tick{NowMillis: uint64(now.UnixMilli())})

	// The set of seated delegates may change at the start of each round, even if the chain is idle by then.
	if round := (max(n.slotNow(), 1) - 1) / n.genesis.RoundSlots; round != n.seatCheckRound {
		n.seatCheckRound = round
		n.updateSeats()
	}
}

// handleFinalised records that a block and its ancestors are final.
func (n *Node) handleFinalised(out consensus.FinalityEvent) {
	final := n.states[out.ID]
	if final == nil {
		n.failure = hint.With(fmt.Errorf("block %s is final, but this node does not have it", out.ID.Short()),
			"start aergo daemon again, so that it fetches the block; aergo network status shows which nodes are online")
		return
	}
	line := n.finalize(final)
	n.countVotes(line)
	n.recentFinal = append(n.recentFinal, line...)
	n.recentFinal = n.recentFinal[max(len(n.recentFinal)-pastBlocks, 0):]
	n.reclassifyCalls(n.isLive)
	n.queueRefUpdate()
	n.startTransitionIfClosed()
}

// isRecentFinal reports whether a block is among the last pastBlocks final blocks.
func (n *Node) isRecentFinal(id object.Hash) bool {
	return slices.ContainsFunc(n.recentFinal, func(m *blockState) bool { return m.id == id })
}

// queueRefUpdate queues updateRefsTask, unless it is already queued.
func (n *Node) queueRefUpdate() {
	if n.refUpdateQueued || n.head == nil {
		return
	}
	n.refUpdateQueued = true
	n.worker.enqueue(n.updateRefsTask)
}

// storeEvidence saves the evidence against a delegate in the repository.
func (n *Node) storeEvidence(e consensus.Evidence) {
	h, err := consensus.DecodeHeader(e.A.Raw)
	if err != nil {
		return
	}
	n.log.Warn("a delegate signed conflicting messages", "key", h.Producer.Short(), "slot", h.Slot)
	n.worker.enqueue(func(ctx context.Context) func() {
		if err := admin.StoreEvidence(ctx, n.opts.Repo.Inside(), h.Producer, e); err != nil {
			n.log.Error("cannot save the evidence against a delegate", "error", err)
		}
		return nil
	})
}

// send sends an engine message, along with the contents of the blocks it carries.
func (n *Node) send(out consensus.Send) {
	message := wrapInEpoch(n.rules.Load().height, consensusMessage(out.Message, n.contents.forBlocks(consensus.BlocksIn(out.Message))))
	if out.To == consensus.Everyone {
		n.broadcast(message)
	} else if int(out.To) <= len(n.peerIDs) {
		n.sendTo(n.peerIDs[out.To-1], message)
	}
}

// broadcast sends a message to all peers. An error is treated as a lost message.
func (n *Node) broadcast(message []byte) {
	if err := n.opts.Peers.Spread(message); err != nil {
		n.log.Debug("cannot send a message", "error", err)
	}
}

// sendTo sends a message to one peer. An error is treated as a lost message.
func (n *Node) sendTo(id peer.ID, message []byte) {
	if err := n.opts.Peers.Send(id, message); err != nil {
		n.log.Debug("cannot send a message", "peer", string(id), "error", err)
	}
}

// peerNumber returns the number by which the engine knows a peer, assigning a number if necessary.
func (n *Node) peerNumber(id peer.ID) consensus.Peer {
	if p, known := n.peerNumbers[id]; known {
		return p
	}
	n.peerIDs = append(n.peerIDs, id)
	n.peerNumbers[id] = consensus.Peer(len(n.peerIDs))
	return n.peerNumbers[id]
}

// receiveConsensus handles a message from another node's engine.
func (n *Node) receiveConsensus(from peer.ID, m *peerMessage) {
	for _, data := range m.contents {
		n.contents.add(data)
	}
	for _, b := range consensus.BlocksIn(m.consensus) {
		n.sources.add(b.ID, from)
		if at, known := n.opts.Where(b.Producer); known {
			n.pacemaker.endBusyPause(at, n.opts.Clock())
		}
	}
	if s, ok := m.consensus.(consensus.PeerStatus); ok {
		n.peerFinals[from] = s.Final
		n.catchUpIfBehind(from, s)
	}
	if !n.voting.isPaused() {
		n.step(consensus.Delivery{From: n.peerNumber(from), Message: m.consensus})
	}
}

// pastBlocks is the number of final blocks whose states stay in memory. It is large enough to cover the
// oldest block to which Engine.Records can refer.
const pastBlocks = 1100

// compactJournal replaces the journal's entries with Engine.Records.
func (n *Node) compactJournal() {
	if n.isClosed(n.final) {
		return // the next epoch begins another journal, and needs the last block of this epoch
	}
	records := n.engine.Records()
	id, _, err := consensus.StateOf(records[0].Data)
	if err != nil {
		n.failure = err
		return
	}
	i := slices.IndexFunc(n.recentFinal, func(m *blockState) bool { return m.id == id })
	if i < 0 {
		n.journal.baseBytes = n.journal.sizeBytes
		return // the journal begins with this state already
	}

	base := n.baseAt(n.recentFinal[i])
	entries := lists.Map(records, n.newEntry)
	if err := n.journal.replace(&base, entries, n.final.tree); err != nil {
		n.failure = fmt.Errorf("%s: %w", journalFile, err)
	}
}

// announceBusy notifies the peers, once per slot, that this node is still building its block.
func (n *Node) announceBusy(now time.Time) {
	if n.pacemaker.turnBegan.IsZero() || now.Before(n.busyDue) {
		return
	}
	n.busyDue = now.Add(n.slotDuration())
	for _, id := range n.opts.Others() {
		n.sendTo(id, busyMessage(n.turnSlot))
	}
}

// handleBusy handles a peer's notice that it is still building the block of a slot. The notice counts only if
// the peer is that slot's producer.
func (n *Node) handleBusy(from peer.ID, slot uint64) {
	now := n.opts.Clock()
	if at := n.genesis.SlotAt(uint64(now.UnixMilli())); slot > at || slot+n.genesis.RoundSlots*pauseSlots < at {
		return
	}
	if producers := n.engine.Producers(slot, 1); len(producers) == 1 {
		if id, known := n.opts.Where(producers[0]); known && id == from {
			n.pacemaker.pauseForBusy(id, now, n.slotDuration())
		}
	}
}

// slotDuration returns the length of a slot. It may be called outside the node's event loop.
func (n *Node) slotDuration() time.Duration { return n.rules.Load().slot }
