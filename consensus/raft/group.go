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
	// never is the library's election timeout in ticks. It adds a random part, so it must not run out: only
	// leaders get ticks, one for each heartbeat.
	never = 1 << 29
	// keptEntries is the number of entries up to the head that the log keeps for followers that are a little
	// behind. All blocks of a log fit into one note.
	keptEntries = consensus.MaxRun / 2
)

// group is one delegate's part in the Raft of an era. Only this type calls the library.
//
// The members of a group never change, and the library's snapshots are never sent: the chain does both jobs.
// The library returns errors only for indexes outside the log and for messages that it ignores, so none is
// passed on.
type group struct {
	self  uint64 // number of the delegate
	node  *etcd.RawNode
	log   *storage
	taken *etcd.Ready // what next has returned last, until it is called again
}

// storage is the log, as far as next has returned it.
type storage struct {
	*etcd.MemoryStorage
	final logPosition // of the head
}

// Snapshot names the head, from where the library goes on with a follower that is behind the log.
func (s *storage) Snapshot() (*raftpb.Snapshot, error) {
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Term: new(s.final.term), Index: new(s.final.index)}}, nil
}

// newGroup returns a follower among so many delegates. The base of the durable state is final.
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
		ID: self, Storage: s, Applied: p.base.index, ElectionTick: never, HeartbeatTick: 1, PreVote: true,
		MaxSizePerMsg: math.MaxUint64, MaxInflightMsgs: keptEntries, DisableProposalForwarding: true,
		Logger: &etcd.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	return &group{self: self, node: node, log: s}
}

// readyBatch is the output of a group: state to sync, messages to send, and committed blocks.
type readyBatch struct {
	mustSync  bool // term, vote or log have changed, which has to be synced before the messages go out
	messages  []message
	committed []*consensus.Block
}

// nextReady returns the group's next output, if there is any. Calling it confirms that the previous output
// has been synced.
func (g *group) nextReady() (readyBatch, bool) {
	if g.taken != nil {
		g.node.Advance(*g.taken)
		g.taken = nil
	}
	if !g.node.HasReady() {
		return readyBatch{}, false
	}

	ready := g.node.Ready()
	g.taken = &ready
	_ = g.log.Append(ready.Entries)

	n := readyBatch{mustSync: ready.MustSync, committed: blocksOf(fromLibrary(ready.CommittedEntries))}
	for _, m := range ready.Messages {
		if m.GetType() == raftpb.MsgSnap {
			g.node.ReportSnapshot(m.GetTo(), etcd.SnapshotFinish)
			continue
		}
		n.messages = append(n.messages, message{
			kind: m.GetType(), to: m.GetTo(), term: m.GetTerm(), at: logPosition{term: m.GetLogTerm(), index: m.GetIndex()},
			commit: m.GetCommit(), refuses: m.GetReject(), hint: m.GetRejectHint(), entries: fromLibrary(m.GetEntries()),
		})
	}
	return n, true
}

// isSyncing reports whether the last output is still being synced. The log may lack the latest entries until
// then.
func (g *group) isSyncing() bool { return g.taken != nil }

// step gives the library a message.
func (g *group) step(l *message) {
	_ = g.node.Step(&raftpb.Message{
		Type: l.kind.Enum(), From: new(l.from), To: new(l.to), Term: new(l.term), LogTerm: new(l.at.term), Index: new(l.at.index),
		Commit: new(l.commit), Reject: new(l.refuses), RejectHint: new(l.hint), Entries: toLibrary(l.at, l.entries),
	})
}

func (g *group) term() uint64 { return g.node.BasicStatus().GetTerm() }

func (g *group) isLeader() bool { return g.node.BasicStatus().RaftState == etcd.StateLeader }

// isTransferring reports whether this leader is passing the lead on.
func (g *group) isTransferring() bool { return g.node.BasicStatus().LeadTransferee != etcd.None }

// transferTo begins to pass the lead on. With the leader's own number it gives that up.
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

// advanceHead moves the head to an entry and drops old ones. It returns false if the log does not have that
// entry.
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

// toLibrary converts the entries that follow a position.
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
			converted.block, _ = consensus.DecodeBlock(consensus.DecodeHeader, x.GetData()) // it was encoded here
		}
		all = append(all, converted)
	}
	return all
}
