package replica

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

const wireVersion = 1

// Types of messages.
const (
	aboutConsensus   = 1 // message of an engine, with the contents of the blocks in it
	aboutSubmissions = 2 // submissions that wait for a block
	aboutWork        = 3 // the sender's block takes longer than its slot
	aboutEpoch       = 4 // the sender's epoch, if it is not the first, around a message of an engine, a vote or nothing
	aboutOpening     = 5 // vote for the opening of the next epoch
)

// Types of requests.
const (
	askContents = 1 // contents of blocks by their hashes
	askSnapshot = 2
	askBlocks   = 3 // ids of final blocks from a height on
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
	epoch       uint64 // height of the opening of the sender's epoch
}

// inEpoch encodes a message of the epoch that was opened at a height. Those of the first epoch stay as they
// are.
func inEpoch(height uint64, message []byte) []byte {
	if height == 0 {
		return message
	}
	b := object.AppendArray(make([]byte, 0, len(message)+24), 4)
	b = object.AppendUint(b, wireVersion)
	b = object.AppendUint(b, aboutEpoch)
	b = object.AppendUint(b, height)
	return object.AppendBytes(b, message)
}

// voteMessage encodes a vote for an opening.
func voteMessage(v *epoch.Vote) []byte {
	b := object.AppendArray(nil, 3)
	b = object.AppendUint(b, wireVersion)
	b = object.AppendUint(b, aboutOpening)
	return object.AppendBytes(b, v.Encode())
}

// busyMessage encodes the message that this node's block for a slot takes longer.
func busyMessage(slot uint64) []byte {
	b := object.AppendArray(nil, 3)
	b = object.AppendUint(b, wireVersion)
	b = object.AppendUint(b, aboutWork)
	return object.AppendUint(b, slot)
}

// consensusMessage encodes a message of an engine with contents of blocks.
func consensusMessage(m consensus.Message, contents [][]byte) []byte {
	b := object.AppendArray(nil, 4)
	b = object.AppendUint(b, wireVersion)
	b = object.AppendUint(b, aboutConsensus)
	b = object.AppendBytes(b, consensus.EncodeMessage(m))
	return appendAll(b, contents)
}

// submissionsMessage encodes submissions.
func submissionsMessage(all []repo.Submission) []byte {
	b := object.AppendArray(nil, 3)
	b = object.AppendUint(b, wireVersion)
	b = object.AppendUint(b, aboutSubmissions)
	b = object.AppendArray(b, len(all))
	for _, s := range all {
		b = object.AppendArray(b, 4)
		b = object.AppendText(b, string(s.Branch))
		b = object.AppendBytes(b, s.Batch)
		b = object.AppendBytes(b, s.Seal)
		b = appendAll(b, s.Chunks)
	}
	return b
}

func appendAll(b []byte, list [][]byte) []byte {
	b = object.AppendArray(b, len(list))
	for _, x := range list {
		b = object.AppendBytes(b, x)
	}
	return b
}

// readMessage decodes a message. It keeps data. The error wraps object.ErrMalformed.
func readMessage(read consensus.Reader, data []byte) (*peerMessage, error) {
	return readInEpoch(read, data, 0)
}

// readInEpoch is readMessage for the inside of a message that names an epoch, or with 0 for a whole one.
func readInEpoch(read consensus.Reader, data []byte, height uint64) (*peerMessage, error) {
	if len(data) > maxMessageBytes {
		return nil, fmt.Errorf("%w: message of %d bytes", object.ErrMalformed, len(data))
	}
	r := object.NewReader(data)
	items := r.Array(4)
	r.Version(wireVersion)
	m := &peerMessage{epoch: height}
	switch about := r.UintMax(aboutOpening); {
	case r.Err() != nil:
	case about == aboutConsensus && items == 4:
		inner := r.Bytes(consensus.MaxMessageBytes)
		m.contents = readAll(r, consensus.MaxRun, directorytree.MaxContentBytes)
		if r.Err() == nil {
			var err error
			if m.consensus, err = consensus.DecodeMessage(read, inner); err != nil {
				return nil, err
			}
		}
	case about == aboutOpening && items == 3:
		var err error
		if m.vote, err = epoch.DecodeVote(r.Bytes(consensus.MaxBodyBytes)); err != nil {
			return nil, err
		}
	case height > 0:
		r.Fail("message %d in an epoch", about)
	case about == aboutEpoch && items == 4:
		m.epoch = r.Uint()
		inner := r.Bytes(maxMessageBytes)
		if m.epoch == 0 {
			r.Fail("no epoch")
		}
		if r.End() == nil && len(inner) > 0 {
			return readInEpoch(read, inner, m.epoch)
		}
	case about == aboutSubmissions && items == 3:
		m.submissions = readSubmissions(r)
	case about == aboutWork && items == 3:
		if m.busy = r.Uint(); m.busy == 0 {
			r.Fail("no slot")
		}
	default:
		r.Fail("message %d with %d items", about, items)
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
			Chunks: readAll(r, object.MaxChunks, object.MaxSizeBytes),
		}
		if r.Err() != nil {
			return nil
		}
		all = append(all, s)
	}
	return all
}

func readAll(r *object.Reader, most, maxBytes int) [][]byte {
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
	about  uint64
	hashes []object.Hash // of askContents
	height uint64        // of askBlocks
}

func (q *request) encode() []byte {
	b := object.AppendArray(nil, 4)
	b = object.AppendUint(b, wireVersion)
	b = object.AppendUint(b, q.about)
	b = object.AppendArray(b, len(q.hashes))
	for _, h := range q.hashes {
		b = object.AppendHash(b, h)
	}
	return object.AppendUint(b, q.height)
}

// readRequest decodes a request. The error wraps object.ErrMalformed.
func readRequest(data []byte) (*request, error) {
	r := object.NewReader(data)
	r.ArrayOf(4)
	r.Version(wireVersion)
	q := &request{about: r.UintMax(askBlocks)}
	for range r.Array(consensus.MaxRun) {
		q.hashes = append(q.hashes, r.Hash())
	}
	q.height = r.Uint()
	return q, r.End()
}

// blocksAnswer encodes ids of blocks, lowest first.
func blocksAnswer(ids []object.Hash) []byte {
	b := object.AppendArray(nil, len(ids))
	for _, id := range ids {
		b = object.AppendHash(b, id)
	}
	return b
}

func readBlocksAnswer(data []byte) ([]object.Hash, error) {
	r := object.NewReader(data)
	var ids []object.Hash
	for range r.Array(maxBlockIDs) {
		ids = append(ids, r.Hash())
	}
	return ids, r.End()
}

// contentsAnswer encodes contents in any order.
func contentsAnswer(contents [][]byte) []byte { return appendAll(nil, contents) }

func readContentsAnswer(data []byte) ([][]byte, error) {
	r := object.NewReader(data)
	list := readAll(r, consensus.MaxRun, directorytree.MaxContentBytes)
	return list, r.End()
}
