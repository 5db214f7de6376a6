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

// group is one delegate's part in the Raft of an era. It is all that speaks to the library.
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
	final mark // of the head
}

// Snapshot names the head, from where the library goes on with a follower that is behind the log.
func (s *storage) Snapshot() (*raftpb.Snapshot, error) {
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Term: new(s.final.term), Index: new(s.final.index)}}, nil
}

// newGroup returns a follower among so many delegates. The base of the promise is final.
func newGroup(self uint64, delegates int, p promise) *group {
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

// news is what a group has to say.
type news struct {
	binds     bool // term, vote or log have changed, which has to be synced before the letters go out
	letters   []letter
	committed []*consensus.Block
}

// next returns what the group has to say, if anything. The call says that the news before have been synced.
func (g *group) next() (news, bool) {
	if g.taken != nil {
		g.node.Advance(*g.taken)
		g.taken = nil
	}
	if !g.node.HasReady() {
		return news{}, false
	}

	ready := g.node.Ready()
	g.taken = &ready
	_ = g.log.Append(ready.Entries)

	n := news{binds: ready.MustSync, committed: blocksOf(fromLibrary(ready.CommittedEntries))}
	for _, m := range ready.Messages {
		if m.GetType() == raftpb.MsgSnap {
			g.node.ReportSnapshot(m.GetTo(), etcd.SnapshotFinish)
			continue
		}
		n.letters = append(n.letters, letter{
			kind: m.GetType(), to: m.GetTo(), term: m.GetTerm(), at: mark{term: m.GetLogTerm(), index: m.GetIndex()},
			commit: m.GetCommit(), refuses: m.GetReject(), hint: m.GetRejectHint(), entries: fromLibrary(m.GetEntries()),
		})
	}
	return n, true
}

// waits says whether news are being synced. The log may lack the latest entries then.
func (g *group) waits() bool { return g.taken != nil }

// step gives the library a letter.
func (g *group) step(l *letter) {
	_ = g.node.Step(&raftpb.Message{
		Type: l.kind.Enum(), From: new(l.from), To: new(l.to), Term: new(l.term), LogTerm: new(l.at.term), Index: new(l.at.index),
		Commit: new(l.commit), Reject: new(l.refuses), RejectHint: new(l.hint), Entries: toLibrary(l.at, l.entries),
	})
}

func (g *group) term() uint64 { return g.node.BasicStatus().GetTerm() }

func (g *group) leads() bool { return g.node.BasicStatus().RaftState == etcd.StateLeader }

// yields says whether this leader is passing the lead on.
func (g *group) yields() bool { return g.node.BasicStatus().LeadTransferee != etcd.None }

// yieldTo begins to pass the lead on. With the leader's own number it gives that up.
func (g *group) yieldTo(number uint64) { g.node.TransferLeader(number) }

func (g *group) campaign() { _ = g.node.Campaign() }

func (g *group) heartbeat() { g.node.Tick() }

func (g *group) propose(b *consensus.Block) { _ = g.node.Propose(b.Encode()) }

// last returns the index of the last entry.
func (g *group) last() uint64 {
	index, _ := g.log.LastIndex()
	return index
}

// isCommitted says whether the whole log is known to be committed.
func (g *group) isCommitted() bool { return g.node.BasicStatus().GetCommit() >= g.last() }

// termAt returns the term of an entry, and 0 if the log does not have it.
func (g *group) termAt(index uint64) uint64 {
	term, _ := g.log.Term(index)
	return term
}

// open returns the entries above the head. At most one of them has a block.
func (g *group) open() []entry {
	if g.last() == g.log.final.index {
		return nil
	}
	entries, _ := g.log.Entries(g.log.final.index+1, g.last()+1, math.MaxUint64)
	return fromLibrary(entries)
}

// promise returns what the delegate has bound itself to.
func (g *group) promise(head *state) promise {
	s := g.node.BasicStatus()
	return promise{era: head.era, term: s.GetTerm(), vote: s.GetVote(), base: head.mark, entries: g.open()}
}

// settle moves the head to an entry and drops old ones. It returns false if the log does not have that entry.
func (g *group) settle(final mark) bool {
	if g.termAt(final.index) != final.term {
		return false
	}

	g.log.final = final
	if done := min(final.index, g.node.BasicStatus().Applied); done > keptEntries {
		_ = g.log.Compact(done - keptEntries)
	}
	return true
}

// toLibrary converts the entries that follow a mark.
func toLibrary(after mark, entries []entry) []*raftpb.Entry {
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
