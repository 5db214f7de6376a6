package replica

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/consensus/term"
	"aergo/repo"
	"aergo/repo/object"
)

const wireVersion = 1

// Types of messages.
const (
	msgConsensus   = 1 // message of an engine, with the contents of the blocks in it
	msgSubmissions = 2 // submissions that wait for a block
	msgBusy        = 3 // the sender is still building its block
	msgEpoch       = 4 // envelope with the sender's epoch, around an engine message, a vote or nothing
	msgOpening     = 5 // vote for the opening of the next epoch
	msgPresence    = 6 // a candidate's node is running
)

// Types of requests.
const (
	reqContents = 1 // contents of blocks by their hashes
	reqSnapshot = 2
	reqBlocks   = 3 // IDs of final blocks from a given height on
	reqKey      = 4 // whether the node has a key and a hash chain: see Node.AskKey
	reqOffer    = 5 // the state of a restored node that waits: see recovery.go
	reqAnchor   = 6 // the anchor of a key's first hash chain
	reqReport   = 7 // the node's time and last vote: see clock.go
	reqFinal    = 8 // the node's final height: see current.go
)

// Bounds of messages.
const (
	maxMessageBytes = 15 << 20
	maxSubmissions  = 1 << 12 // in one message
	maxBlockIDs     = 1 << 16 // in one answer
)

// peerMessage is a decoded message. At most one field besides contents and epoch is set.
type peerMessage struct {
	consensus   consensus.Message
	contents    [][]byte
	submissions []repo.Submission
	busy        uint64 // slot of the block that the sender is making; 0 for none
	vote        *epoch.Vote
	presence    *term.Presence
	epoch       uint64 // height of the opening of the sender's epoch
}

// appendHead appends the beginning of a message, which is an array of the given number of items.
func appendHead(b []byte, items int, kind uint64) []byte {
	return object.AppendUint(object.AppendUint(object.AppendArray(b, items), wireVersion), kind)
}

// wrapInEpoch wraps a message in an envelope that names the epoch opened at height. Messages of the first
// epoch, height 0, have no envelope.
func wrapInEpoch(height uint64, message []byte) []byte {
	if height == 0 {
		return message
	}
	b := appendHead(make([]byte, 0, len(message)+24), 4, msgEpoch)
	b = object.AppendUint(b, height)
	return object.AppendBytes(b, message)
}

// voteMessage encodes a vote for the first block of the next epoch.
func voteMessage(v *epoch.Vote) []byte {
	return object.AppendBytes(appendHead(nil, 3, msgOpening), v.Encode())
}

// presenceMessage encodes a candidate's signed heartbeat.
func presenceMessage(p term.Presence) []byte {
	return p.Append(appendHead(nil, 3, msgPresence))
}

// busyMessage encodes the notice that this node is still building its block for a slot.
func busyMessage(slot uint64) []byte {
	return object.AppendUint(appendHead(nil, 3, msgBusy), slot)
}

// consensusMessage encodes m, a message of the consensus engine, together with the given contents of blocks,
// for sending to a peer.
func consensusMessage(m consensus.Message, contents [][]byte) []byte {
	b := appendHead(nil, 4, msgConsensus)
	b = object.AppendBytes(b, consensus.EncodeMessage(m))
	return object.AppendList(b, contents, object.AppendBytes)
}

// submissionsMessage encodes submissions.
func submissionsMessage(all []repo.Submission) []byte {
	const headBytes = 24 // typical encoding overhead of one submission
	size := headBytes
	for i := range all {
		size += headBytes + len(all[i].Branch) + len(all[i].Seal) + all[i].SizeBytes()
	}

	return object.Encode(appendHead(make([]byte, 0, size), 3, msgSubmissions), func(c *object.Coder) { codeSubmissions(&all, c) })
}

func codeSubmissions(all *[]repo.Submission, c *object.Coder) {
	for _, s := range c.Elements(all, maxSubmissions) {
		c.Array(4)
		c.Text(&s.Branch, 256)
		c.Bytes(&s.Batch, object.MaxSizeBytes)
		c.Bytes(&s.Seal, object.SealSize)
		c.ByteStrings(&s.Chunks, object.MaxChunks, object.MaxSizeBytes)
	}
}

// readMessage decodes a message. The result retains data. The error wraps object.ErrMalformed.
func readMessage(data []byte) (*peerMessage, error) {
	return readInEpoch(data, 0)
}

// readInEpoch decodes a message from a peer. If height is not 0, data is the inner message of a wrapper that
// addresses the epoch that began at that height. If height is 0, data is a top-level message.
func readInEpoch(data []byte, height uint64) (*peerMessage, error) {
	if len(data) > maxMessageBytes {
		return nil, fmt.Errorf("%w: message of %d bytes", object.ErrMalformed, len(data))
	}
	r := object.NewReader(data)
	items := r.Array(4)
	r.Version(wireVersion)
	m := &peerMessage{epoch: height}
	switch msgType := r.UintMax(msgPresence); {
	case r.Err() != nil:
	case msgType == msgConsensus && items == 4:
		inner := r.Bytes(consensus.MaxMessageBytes)
		m.contents = r.Record(codeContents)
		if r.Err() == nil {
			var err error
			m.consensus, err = consensus.DecodeMessage(inner)
			if err != nil {
				return nil, err
			}
		}
	case msgType == msgOpening && items == 3:
		var err error
		m.vote, err = epoch.DecodeVote(r.Bytes(consensus.MaxBodyBytes))
		if err != nil {
			return nil, err
		}
	case height > 0:
		r.Fail("message %d in an epoch", msgType)
	case msgType == msgEpoch && items == 4:
		m.epoch = r.Uint()
		inner := r.Bytes(maxMessageBytes)
		if m.epoch == 0 {
			r.Fail("no epoch")
		}
		if r.End() == nil && len(inner) > 0 {
			return readInEpoch(inner, m.epoch)
		}
	case msgType == msgSubmissions && items == 3:
		m.submissions = r.Record(codeSubmissions)
	case msgType == msgPresence && items == 3:
		m.presence = new(term.ReadPresence(r))
	case msgType == msgBusy && items == 3:
		m.busy = r.Uint()
		if m.busy == 0 {
			r.Fail("no slot")
		}
	default:
		r.Fail("message %d with %d items", msgType, items)
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return m, nil
}

// request is a request to another node.
type request struct {
	kind   uint64
	hashes []object.Hash // for reqContents; for reqKey, the key and the anchor; for reqAnchor, the key
	height uint64        // for reqBlocks
}

func (q *request) layout(c *object.Coder) {
	c.Versioned(4, wireVersion)
	c.UintMax(&q.kind, reqFinal)
	c.List(&q.hashes, consensus.MaxRun, c.Hash)
	c.Uint(&q.height)
}

func (q *request) encode() []byte { return object.Encode(nil, q.layout) }

// readRequest decodes a request. The error wraps object.ErrMalformed.
func readRequest(data []byte) (*request, error) { return object.DecodeNew(data, (*request).layout) }

// blocksAnswer encodes IDs of blocks, lowest first.
func blocksAnswer(ids []object.Hash) []byte {
	return object.AppendList(nil, ids, object.AppendHash)
}

func readBlocksAnswer(data []byte) ([]object.Hash, error) {
	return object.Decode(data, func(ids *[]object.Hash, c *object.Coder) { c.List(ids, maxBlockIDs, c.Hash) })
}

// contentsAnswer encodes the answer to a peer's request for block contents. The contents may be in any order.
func contentsAnswer(contents [][]byte) []byte {
	return object.AppendList(nil, contents, object.AppendBytes)
}

func readContentsAnswer(data []byte) ([][]byte, error) { return object.Decode(data, codeContents) }

func codeContents(contents *[][]byte, c *object.Coder) {
	c.ByteStrings(contents, consensus.MaxRun, directorytree.MaxContentBytes)
}
