package instant

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// voteState records this node's votes and lock, so that it does not contradict them after a crash. It is
// stored as a consensus.RecordVoteState, and PROTOCOL.md calls it the promise.
type voteState struct {
	height, round uint64               // position of the last binding statement
	signed        map[kind]object.Hash // subjects of the statements signed in that round
	locked        object.Hash          // block last precommitted at that height; zero if none
	lockedRound   uint64               // round in which the node precommitted the locked block
	polka         *proof               // latest polka for a valid block; if all nodes crash, it survives only here
}

// ownStatement is a statement that this node has signed, with the message ([consensus.Note]) in which it is
// sent.
type ownStatement struct {
	statement
	note  consensus.Note
	write uint64 // number of the write that must be synced before the note is sent
}

// hasSigned reports whether this node has already signed a statement of kind k in the current round. k is one
// of the kinds that a delegate may sign only once per round.
func (e *engine) hasSigned(k kind) bool {
	_, signed := e.voteState.signed[k]
	return signed && e.voteState.height == e.Height() && e.voteState.round == e.round
}

// signVote records a vote or proposal and queues it. It is sent, and counted here, only after the record is
// on disk: otherwise a restarted node could vote twice in one round, and be convicted. A precommit for a
// block moves the lock to that block.
func (e *engine) signVote(k kind, subject object.Hash, blocks ...*consensus.Block) {
	vs := &e.voteState
	if vs.height != e.Height() {
		*vs = voteState{height: e.Height()}
	}
	if vs.round != e.round || vs.signed == nil {
		vs.round = e.round
		vs.signed = map[kind]object.Hash{}
	}

	vs.signed[k] = subject
	if k == precommit && !subject.IsZero() {
		vs.locked = subject
		vs.lockedRound = e.round
	}
	if e.polka != nil && e.Examine(e.polka.block) == finalchain.Valid {
		vs.polka = e.polka
	}
	e.Write(vs.record())

	s := e.sign(e.newStatement(k, subject), blocks...)
	s.write = e.Written()
	e.unsynced = append(e.unsynced, s)
}

func (e *engine) sign(s statement, blocks ...*consensus.Block) ownStatement {
	return ownStatement{statement: s, note: consensus.SignNote(e.Signer, e.Genesis.Lineage, s.encode(e.Genesis, e.Self), blocks...)}
}

// sendSynced broadcasts the queued statements whose records are on disk. Its argument is the number of the
// last write that has been synced.
func (e *engine) sendSynced(write uint64) {
	for len(e.unsynced) > 0 && e.unsynced[0].write <= write {
		e.broadcast(e.unsynced[0])
		e.unsynced = e.unsynced[1:]
	}
}

// broadcast sends a statement of this node to all peers, and counts it locally.
func (e *engine) broadcast(s ownStatement) {
	e.Send(consensus.Everyone, s.note)
	if s.height >= e.Height() {
		e.handleVote(s.statement, s.note)
	}
	if e.isCurrent(s.statement) {
		e.sent = append(e.sent, s)
	}
}

// isCurrent reports whether s belongs to the current round or to a later height.
func (e *engine) isCurrent(s statement) bool {
	return s.height > e.Height() || s.height == e.Height() && s.round == e.round
}

// rebroadcast resends this node's current votes and other signed messages, and the latest quorum of prevotes
// (polka). It does so every half slot, because messages may be lost.
func (e *engine) rebroadcast() {
	if e.Clock-max(e.began, e.rebroadcastAt) < e.Genesis.SlotMillis/2 {
		return
	}

	e.rebroadcastAt = e.Clock
	if e.polka != nil && e.canVote() {
		e.Send(consensus.Everyone, e.polka.note())
	}
	for _, s := range e.sent {
		e.Send(consensus.Everyone, s.note)
	}
}

// resume re-enters the round recorded in the vote state of an earlier run, and queues that round's votes
// again. A proposal is not repeated, because its block was not stored.
func (e *engine) resume() {
	vs := &e.voteState
	if vs.height != e.Height() || !e.canVote() {
		return
	}

	e.startRound(vs.round)
	if vs.polka != nil && e.Admit(vs.polka.block, finalchain.Valid) {
		e.polka = vs.polka
	}
	for _, k := range [...]kind{prevote, precommit} {
		if subject, signed := vs.signed[k]; signed {
			e.unsynced = append(e.unsynced, e.sign(e.newStatement(k, subject)))
		}
	}
}

const voteStateItems = 8

func (vs *voteState) record() consensus.Record {
	b := object.AppendArray(nil, voteStateItems)
	b = object.AppendUint(b, consensus.Version)
	b = object.AppendUint(b, vs.height)
	b = object.AppendUint(b, vs.round)
	b = object.AppendArray(b, len(vs.signed))
	for _, k := range slices.Sorted(maps.Keys(vs.signed)) {
		b = object.AppendHash(object.AppendUint(object.AppendArray(b, 2), uint64(k)), vs.signed[k])
	}
	b = object.AppendHash(b, vs.locked)
	b = object.AppendUint(b, vs.lockedRound)

	if vs.polka == nil {
		b = object.AppendBytes((&proof{}).appendTo(b), nil)
	} else {
		b = object.AppendBytes(vs.polka.appendTo(b), vs.polka.block.Encode())
	}
	return consensus.Record{Kind: consensus.RecordVoteState, Data: b}
}

// decodeVoteState decodes the data of a record written by voteState.record. The error wraps
// object.ErrMalformed.
func decodeVoteState(data []byte) (voteState, error) {
	r := object.NewReader(data)
	r.ArrayOf(voteStateItems)
	consensus.ReadVersion(r)
	vs := voteState{height: r.Uint(), round: r.Uint(), signed: map[kind]object.Hash{}}
	for range r.Array(int(precommit)) {
		r.ArrayOf(2)
		k := kind(r.UintMax(uint64(precommit)))
		vs.signed[k] = r.Hash()
	}
	vs.locked = r.Hash()
	vs.lockedRound = r.Uint()
	polka, block := readProof(r), r.Bytes(consensus.MaxBlockBytes)
	err := r.End()
	if err != nil || len(block) == 0 {
		return vs, err
	}

	vs.polka = polka
	polka.block, err = consensus.DecodeBlock(block)
	return vs, err
}
