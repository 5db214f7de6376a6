package raft

import (
	"io"
	"log"
	"math"

	etcd "go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"aergo/consensus"
)

const (
	// neverTicks is the Raft library's election timeout in ticks. It is so large that it never expires,
	// because the library adds a random amount to it, which would make the engine nondeterministic. Only
	// leaders get ticks, one for each heartbeat.
	neverTicks = 1 << 29
	// keptEntries is how many of the newest entries, up to the head, the Raft log retains for followers that
	// are slightly behind. It is small enough that the blocks of all these entries fit into one message
	// between nodes.
	keptEntries = consensus.MaxRun / 2
)

// group is one delegate's Raft instance for an era, the period between two changes of delegates. Only this
// type calls the Raft library.
//
// The members of a group never change, and the library's snapshots are never sent: the chain handles both
// membership and catching up. The library returns errors only for indexes outside the log and for messages
// that it ignores, so its errors are discarded.
type group struct {
	self         uint64 // number of the delegate
	node         *etcd.RawNode
	log          *storage
	pendingReady *etcd.Ready // last output of nextReady, until the next call confirms it
}

// storage holds the log entries that nextReady has taken from etcd's Raft library.
type storage struct {
	*etcd.MemoryStorage
	final logPosition // position of the head
}

// Snapshot returns a snapshot without data, positioned at the last final entry. If a follower needs entries
// that the log no longer has, the Raft library resumes replication from that position.
func (s *storage) Snapshot() (*raftpb.Snapshot, error) {
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Term: new(s.final.term), Index: new(s.final.index)}}, nil
}

// newGroup returns a follower in a group with the given number of delegates. The entry p.base must be final.
func newGroup(self uint64, delegates int, p durableState) *group {
	s := &storage{MemoryStorage: etcd.NewMemoryStorage(), final: p.base}
	first, _ := s.Snapshot()
	first.Metadata.ConfState = &raftpb.ConfState{}
	for i := range uint64(delegates) {
		first.Metadata.ConfState.Voters = append(first.Metadata.ConfState.Voters, i+1)
	}
	_ = s.ApplySnapshot(first)
	_ = s.Append(toLibrary(p.base, p.entries))
	_ = s.SetHardState(&raftpb.HardState{Term: new(p.term), Vote: new(p.vote), Commit: new(p.base.index)})

	node, _ := etcd.NewRawNode(&etcd.Config{
		ID: self, Storage: s, Applied: p.base.index, ElectionTick: neverTicks, HeartbeatTick: 1, PreVote: true,
		MaxSizePerMsg: math.MaxUint64, MaxInflightMsgs: keptEntries, DisableProposalForwarding: true,
		Logger: &etcd.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	return &group{self: self, node: node, log: s}
}

// readyBatch is the output of the Raft library (see [group]): state to sync to disk, messages to send, and
// committed blocks.
type readyBatch struct {
	mustSync  bool // the term, vote or log has changed, and must be synced before the messages are sent
	messages  []message
	committed []*consensus.Block
}

// nextReady returns the Raft library's next messages to send and newly committed blocks, if it has any
// output. Calling nextReady confirms that the previous output has been synced to disk.
func (g *group) nextReady() (readyBatch, bool) {
	if g.pendingReady != nil {
		g.node.Advance(*g.pendingReady)
		g.pendingReady = nil
	}
	if !g.node.HasReady() {
		return readyBatch{}, false
	}

	ready := g.node.Ready()
	g.pendingReady = &ready
	_ = g.log.Append(ready.Entries)

	n := readyBatch{mustSync: ready.MustSync, committed: blocksOf(fromLibrary(ready.CommittedEntries))}
	for _, m := range ready.Messages {
		if m.GetType() == raftpb.MsgSnap {
			g.node.ReportSnapshot(m.GetTo(), etcd.SnapshotFinish)
			continue
		}
		n.messages = append(n.messages, message{
			kind: m.GetType(), to: m.GetTo(), term: m.GetTerm(), at: logPosition{term: m.GetLogTerm(), index: m.GetIndex()},
			commit: m.GetCommit(), reject: m.GetReject(), hint: m.GetRejectHint(), entries: fromLibrary(m.GetEntries()),
		})
	}
	return n, true
}

// isSyncing reports whether the last output is still being synced. The log may lack the latest entries until
// then.
func (g *group) isSyncing() bool { return g.pendingReady != nil }

// step passes a message to the underlying Raft library.
func (g *group) step(l *message) {
	_ = g.node.Step(&raftpb.Message{
		Type: l.kind.Enum(), From: new(l.from), To: new(l.to), Term: new(l.term), LogTerm: new(l.at.term), Index: new(l.at.index),
		Commit: new(l.commit), Reject: new(l.reject), RejectHint: new(l.hint), Entries: toLibrary(l.at, l.entries),
	})
}

func (g *group) term() uint64 { return g.node.BasicStatus().GetTerm() }

func (g *group) isLeader() bool { return g.node.BasicStatus().RaftState == etcd.StateLeader }

// isTransferring reports whether this leader is transferring its leadership.
func (g *group) isTransferring() bool { return g.node.BasicStatus().LeadTransferee != etcd.None }

// transferTo starts to transfer leadership to the delegate with the given number. Passing the leader's own
// number aborts a transfer that is in progress.
func (g *group) transferTo(number uint64) { g.node.TransferLeader(number) }

func (g *group) campaign() { _ = g.node.Campaign() }

func (g *group) heartbeat() { g.node.Tick() }

func (g *group) propose(b *consensus.Block) { _ = g.node.Propose(b.Encode()) }

// lastIndex returns the index of the last entry.
func (g *group) lastIndex() uint64 {
	index, _ := g.log.LastIndex()
	return index
}

// isCommitted reports whether the whole log is known to be committed.
func (g *group) isCommitted() bool { return g.node.BasicStatus().GetCommit() >= g.lastIndex() }

// termAt returns the term of an entry, and 0 if the log does not have it.
func (g *group) termAt(index uint64) uint64 {
	term, _ := g.log.Term(index)
	return term
}

// pendingEntries returns the entries above the head. At most one of them has a block.
func (g *group) pendingEntries() []entry {
	if g.lastIndex() == g.log.final.index {
		return nil
	}
	entries, _ := g.log.Entries(g.log.final.index+1, g.lastIndex()+1, math.MaxUint64)
	return fromLibrary(entries)
}

// durableState returns the state that must be on disk before the group's messages are sent.
func (g *group) durableState(head *state) durableState {
	s := g.node.BasicStatus()
	return durableState{era: head.era, term: s.GetTerm(), vote: s.GetVote(), base: head.logPosition, entries: g.pendingEntries()}
}

// advanceHead moves the head to the entry final, and compacts older entries. It returns false if the log does
// not contain that entry.
func (g *group) advanceHead(final logPosition) bool {
	if g.termAt(final.index) != final.term {
		return false
	}

	g.log.final = final
	if done := min(final.index, g.node.BasicStatus().Applied); done > keptEntries {
		_ = g.log.Compact(done - keptEntries)
	}
	return true
}

// toLibrary converts entries, which follow the position after, to the library's type.
func toLibrary(after logPosition, entries []entry) []*raftpb.Entry {
	var all []*raftpb.Entry
	for i, x := range entries {
		converted := &raftpb.Entry{Term: new(x.term), Index: new(after.index + 1 + uint64(i))}
		if x.block != nil {
			converted.Data = x.block.Encode()
		}
		all = append(all, converted)
	}
	return all
}

func fromLibrary(entries []*raftpb.Entry) []entry {
	var all []entry
	for _, x := range entries {
		converted := entry{term: x.GetTerm()}
		if len(x.GetData()) > 0 {
			converted.block, _ = consensus.DecodeBlock(x.GetData()) // cannot fail: this node encoded the block
		}
		all = append(all, converted)
	}
	return all
}
