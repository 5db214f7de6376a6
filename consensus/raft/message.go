package raft

import (
	"go.etcd.io/raft/v3/raftpb"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// The kinds of message. All except msgRequestHeartbeat and msgRequestLead come from the Raft library, and
// keep the library's numbers.
const (
	msgAppend           = raftpb.MsgApp
	msgAppendResp       = raftpb.MsgAppResp
	msgVote             = raftpb.MsgVote
	msgVoteResp         = raftpb.MsgVoteResp
	msgHeartbeat        = raftpb.MsgHeartbeat
	msgHeartbeatResp    = raftpb.MsgHeartbeatResp
	msgTimeoutNow       = raftpb.MsgTimeoutNow
	msgPreVote          = raftpb.MsgPreVote
	msgPreVoteResp      = raftpb.MsgPreVoteResp
	msgRequestHeartbeat = raftpb.MessageType(64)
	msgRequestLead      = raftpb.MessageType(65)
	highestKind         = uint64(msgRequestLead)
	maxMessageEntries   = 1 << 16 // bounds the entries of one message
)

// message is a message from one delegate to another. It travels as a signed note in this package's own
// encoding, because the library's encoding is not canonical and can express much that no delegate should
// send.
type message struct {
	kind     raftpb.MessageType
	era      uint64
	from, to uint64 // delegate numbers; from is derived from the note's signer
	term     uint64
	at       logPosition // entry before entries, a candidate's last entry, or the entry that a response refers to
	commit   uint64
	reject   bool
	hint     uint64 // in a rejection, the index up to which the follower's log may match
	entries  []entry
}

// entry is an entry of a Raft log. A new leader begins with an entry that has no block.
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
	return l.kind == msgVote || l.kind == msgPreVote || (l.kind == msgVoteResp || l.kind == msgPreVoteResp) && !l.reject
}

const messageItems = 11

func (l *message) encode(g *consensus.Genesis) []byte {
	b := object.AppendUint(object.AppendArray(nil, messageItems), consensus.Version)
	b = object.AppendHash(b, g.ID)
	for _, n := range [...]uint64{l.era, uint64(l.kind), l.to, l.term} {
		b = object.AppendUint(b, n)
	}
	b = object.AppendUint(l.at.appendTo(b), l.commit)
	b = object.AppendUint(object.AppendBool(b, l.reject), l.hint)
	return appendEntries(b, l.entries)
}

// readMessage decodes the Raft message that n carries. It returns nil if the message is malformed or belongs
// to another chain. It verifies no signature.
func readMessage(g *consensus.Genesis, n consensus.Note) *message {
	r := object.NewReader(n.Data)
	r.ArrayOf(messageItems)
	consensus.ReadVersion(r)
	chain := r.Hash()
	l := &message{
		era: r.Uint(), kind: raftpb.MessageType(r.UintMax(highestKind)), to: r.Uint(), term: r.UintMax(maxCount),
		at: readLogPosition(r), commit: r.Uint(), reject: r.UintMax(1) == 1, hint: r.UintMax(maxCount),
	}
	l.entries = readEntries(r, l.at, l.term, n.Blocks)

	if r.End() != nil || chain != g.ID || l.term == 0 || l.kind != msgAppend && len(l.entries) > 0 {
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

// readEntries decodes the Raft log entries that follow the log position at. No entry may have a later term
// than the argument term. The entries must name exactly the given blocks, each at the log position that the
// block was made for.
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
