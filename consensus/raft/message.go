package raft

import (
	"go.etcd.io/raft/v3/raftpb"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// The kinds of message. All but the last two are the library's, with its numbers.
const (
	appending         = raftpb.MsgApp
	appended          = raftpb.MsgAppResp
	askVote           = raftpb.MsgVote
	answerVote        = raftpb.MsgVoteResp
	heartbeat         = raftpb.MsgHeartbeat
	answerBeat        = raftpb.MsgHeartbeatResp
	takeOver          = raftpb.MsgTimeoutNow
	askPrevote        = raftpb.MsgPreVote
	answerPrevote     = raftpb.MsgPreVoteResp
	askForBeat        = raftpb.MessageType(64)
	askForTheLead     = raftpb.MessageType(65)
	highestKind       = uint64(askForTheLead)
	maxMessageEntries = 1 << 16 // entries
)

// message is a message from one delegate to another. It travels as a signed note, in a format of ours: that
// of the library is not canonical, and can say much that no delegate should.
type message struct {
	kind     raftpb.MessageType
	era      uint64
	from, to uint64 // numbers of delegates; from is that of the note's signer
	term     uint64
	at       logPosition // entry before the entries; a candidate's last one; what an answer is about
	commit   uint64
	refuses  bool
	hint     uint64 // index up to which the log of a follower that refuses may match
	entries  []entry
}

// entry is an entry of a log. A new leader begins with one that has no block.
type entry struct {
	term  uint64
	block *consensus.Block
}

func blocksOf(entries []entry) []*consensus.Block {
	var blocks []*consensus.Block
	for _, x := range entries {
		if x.block != nil {
			blocks = append(blocks, x.block)
		}
	}
	return blocks
}

func (l *message) blocks() []*consensus.Block { return blocksOf(l.entries) }

// isElectionMessage reports whether a message asks for a vote or gives one.
func (l *message) isElectionMessage() bool {
	return l.kind == askVote || l.kind == askPrevote || (l.kind == answerVote || l.kind == answerPrevote) && !l.refuses
}

const messageItems = 11

func (l *message) encode(g *consensus.Genesis) []byte {
	b := object.AppendUint(object.AppendArray(nil, messageItems), consensus.Version)
	b = object.AppendHash(b, g.ID)
	for _, n := range [...]uint64{l.era, uint64(l.kind), l.to, l.term} {
		b = object.AppendUint(b, n)
	}
	b = object.AppendUint(l.at.appendTo(b), l.commit)

	refuses := uint64(0)
	if l.refuses {
		refuses = 1
	}
	b = object.AppendUint(object.AppendUint(b, refuses), l.hint)
	return appendEntries(b, l.entries)
}

// readMessage returns the message in a note, and nil if it is malformed or of another chain. It verifies no
// signature.
func readMessage(g *consensus.Genesis, n consensus.Note) *message {
	r := object.NewReader(n.Data)
	r.ArrayOf(messageItems)
	consensus.ReadVersion(r)
	chain := r.Hash()
	l := &message{
		era: r.Uint(), kind: raftpb.MessageType(r.UintMax(highestKind)), to: r.Uint(), term: r.UintMax(maxCount),
		at: readLogPosition(r), commit: r.Uint(), refuses: r.UintMax(1) == 1, hint: r.UintMax(maxCount),
	}
	l.entries = readEntries(r, l.at, l.term, n.Blocks)

	if r.End() != nil || chain != g.ID || l.term == 0 || l.kind != appending && len(l.entries) > 0 {
		return nil
	}
	return l
}

// appendEntries appends entries with the ids of their blocks.
func appendEntries(b []byte, entries []entry) []byte {
	b = object.AppendArray(b, len(entries))
	for _, x := range entries {
		var id object.Hash
		if x.block != nil {
			id = x.block.ID
		}
		b = object.AppendHash(object.AppendUint(object.AppendArray(b, 2), x.term), id)
	}
	return b
}

// readEntries reads the entries after a position, up to a term. They have to name exactly the given blocks,
// each at the position that it was made for.
func readEntries(r *object.Reader, at logPosition, term uint64, blocks []*consensus.Block) []entry {
	var entries []entry
	for range r.Array(maxMessageEntries) {
		r.ArrayOf(2)
		x, id := entry{term: r.UintMax(term)}, r.Hash()
		if r.Err() != nil || x.term < max(at.term, 1) {
			r.Fail("entry of term %d after one of term %d", x.term, at.term)
			return nil
		}

		at = logPosition{term: x.term, index: at.index + 1}
		if !id.IsZero() {
			if len(blocks) > 0 {
				x.block, blocks = finalchain.CopyBlock(blocks[0]), blocks[1:]
			}
			if x.block == nil || x.block.ID != id || logPositionOf(x.block) != at {
				r.Fail("entry %d lacks its block", at.index)
				return nil
			}
		}
		entries = append(entries, x)
	}

	if len(blocks) > 0 {
		r.Fail("%d blocks without an entry", len(blocks))
	}
	return entries
}
