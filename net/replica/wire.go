package replica

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/consensus/term"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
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

// appendHead appends the beginning of a message or request, which is an array of the given number of items.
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

	b := appendHead(make([]byte, 0, size), 3, msgSubmissions)
	b = object.AppendArray(b, len(all))
	for _, s := range all {
		b = object.AppendArray(b, 4)
		b = object.AppendText(b, string(s.Branch))
		b = object.AppendBytes(b, s.Batch)
		b = object.AppendBytes(b, s.Seal)
		b = object.AppendList(b, s.Chunks, object.AppendBytes)
	}
	return b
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
		m.contents = readByteStrings(r, consensus.MaxRun, directorytree.MaxContentBytes)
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
		m.submissions = readSubmissions(r)
	case msgType == msgPresence && items == 3:
		presence := term.ReadPresence(r)
		m.presence = &presence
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

func readSubmissions(r *object.Reader) []repo.Submission {
	var all []repo.Submission
	for range r.Array(maxSubmissions) {
		r.ArrayOf(4)
		s := repo.Submission{
			Branch: ref.Name(r.Text(256)), Batch: r.Bytes(object.MaxSizeBytes), Seal: r.Bytes(object.SealSize),
			Chunks: readByteStrings(r, object.MaxChunks, object.MaxSizeBytes),
		}
		if r.Err() != nil {
			return nil
		}
		all = append(all, s)
	}
	return all
}

func readByteStrings(r *object.Reader, most, maxBytes int) [][]byte {
	var list [][]byte
	for range r.Array(most) {
		x := r.Bytes(maxBytes)
		if r.Err() != nil {
			return nil
		}
		list = append(list, x)
	}
	return list
}

// request is a request to another node.
type request struct {
	kind   uint64
	hashes []object.Hash // for reqContents; for reqKey, the key and the anchor; for reqAnchor, the key
	height uint64        // for reqBlocks
}

func (q *request) encode() []byte {
	b := appendHead(nil, 4, q.kind)
	b = object.AppendList(b, q.hashes, object.AppendHash)
	return object.AppendUint(b, q.height)
}

// readRequest decodes a request. The error wraps object.ErrMalformed.
func readRequest(data []byte) (*request, error) {
	r := object.NewReader(data)
	r.ArrayOf(4)
	r.Version(wireVersion)
	q := &request{kind: r.UintMax(reqFinal)}
	for range r.Array(consensus.MaxRun) {
		q.hashes = append(q.hashes, r.Hash())
	}
	q.height = r.Uint()
	return q, r.End()
}

// blocksAnswer encodes IDs of blocks, lowest first.
func blocksAnswer(ids []object.Hash) []byte {
	return object.AppendList(nil, ids, object.AppendHash)
}

func readBlocksAnswer(data []byte) ([]object.Hash, error) {
	r := object.NewReader(data)
	var ids []object.Hash
	for range r.Array(maxBlockIDs) {
		ids = append(ids, r.Hash())
	}
	return ids, r.End()
}

// contentsAnswer encodes the answer to a peer's request for block contents. The contents may be in any order.
func contentsAnswer(contents [][]byte) []byte {
	return object.AppendList(nil, contents, object.AppendBytes)
}

func readContentsAnswer(data []byte) ([][]byte, error) {
	r := object.NewReader(data)
	list := readByteStrings(r, consensus.MaxRun, directorytree.MaxContentBytes)
	return list, r.End()
}
