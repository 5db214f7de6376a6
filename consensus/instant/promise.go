package instant

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// promise is what this node's delegate has bound itself to. It is on disk before anybody hears of it.
type promise struct {
	height, round uint64               // of its last statement that binds
	said          map[kind]object.Hash // in that round
	locked        object.Hash          // block that it has last precommitted at that height; zero if it has not
	lockedIn      uint64               // round of that precommit
	polka         *proof               // the latest one of a valid block then; after a crash of all, nobody else has it
}

// spoken is a statement of this node with its note.
type spoken struct {
	statement
	note  consensus.Note
	write uint64 // number of the write that has to be synced first
}

// hasSaid says whether this node has made a statement of a kind that binds in this round.
func (e *engine) hasSaid(k kind) bool {
	_, said := e.promise.said[k]
	return said && e.promise.height == e.Height() && e.promise.round == e.number
}

// vow makes a statement that binds. It goes out, and counts here, when the promise is synced.
func (e *engine) vow(k kind, about object.Hash, blocks ...*consensus.Block) {
	p := &e.promise
	if p.height != e.Height() {
		*p = promise{height: e.Height()}
	}
	if p.round != e.number || p.said == nil {
		p.round, p.said = e.number, map[kind]object.Hash{}
	}

	p.said[k] = about
	if k == precommit && !about.IsZero() {
		p.locked, p.lockedIn = about, e.number
	}
	if e.polka != nil && e.Examine(e.polka.block) == finalchain.Valid {
		p.polka = e.polka
	}
	e.Write(p.record())

	s := e.sign(e.statement(k, about), blocks...)
	s.write = e.Written()
	e.held = append(e.held, s)
}

func (e *engine) sign(s statement, blocks ...*consensus.Block) spoken {
	return spoken{statement: s, note: consensus.SignNote(e.Signer, e.Genesis.Lineage, s.encode(e.Genesis, e.Self), blocks...)}
}

// synced sends the notes whose promises are on disk.
func (e *engine) synced(write uint64) {
	for len(e.held) > 0 && e.held[0].write <= write {
		e.speak(e.held[0])
		e.held = e.held[1:]
	}
}

// speak sends a note of this node to everyone, and counts it.
func (e *engine) speak(s spoken) {
	e.Send(consensus.Everyone, s.note)
	if s.height >= e.Height() {
		e.hear(s.statement, s.note)
	}
	if e.matters(s.statement) {
		e.spoken = append(e.spoken, s)
	}
}

// matters says whether a statement is of this round or a later height.
func (e *engine) matters(s statement) bool {
	return s.height > e.Height() || s.height == e.Height() && s.round == e.number
}

// repeat sends this node's notes and the latest polka again while a round lasts, since messages may be lost.
func (e *engine) repeat() {
	if e.Clock-max(e.began, e.repeated) < e.Genesis.SlotMillis/2 {
		return
	}

	e.repeated = e.Clock
	if e.polka != nil && e.votes() {
		e.Send(consensus.Everyone, e.polka.note())
	}
	for _, s := range e.spoken {
		e.Send(consensus.Everyone, s.note)
	}
}

// resume goes on where a promise of an earlier run has left off. A proposal is not repeated: its block is
// lost.
func (e *engine) resume() {
	p := &e.promise
	if p.height != e.Height() || !e.votes() {
		return
	}

	e.begin(p.round)
	if p.polka != nil && e.Admit(p.polka.block, finalchain.Valid) {
		e.polka = p.polka
	}
	for _, k := range [...]kind{prevote, precommit} {
		if about, said := p.said[k]; said {
			e.held = append(e.held, e.sign(e.statement(k, about)))
		}
	}
}

const promiseItems = 8

func (p *promise) record() consensus.Record {
	b := object.AppendArray(nil, promiseItems)
	b = object.AppendUint(b, consensus.Version)
	b = object.AppendUint(b, p.height)
	b = object.AppendUint(b, p.round)
	b = object.AppendArray(b, len(p.said))
	for _, k := range slices.Sorted(maps.Keys(p.said)) {
		b = object.AppendHash(object.AppendUint(object.AppendArray(b, 2), uint64(k)), p.said[k])
	}
	b = object.AppendHash(b, p.locked)
	b = object.AppendUint(b, p.lockedIn)

	if p.polka == nil {
		b = object.AppendBytes((&proof{}).appendTo(b), nil)
	} else {
		b = object.AppendBytes(p.polka.appendTo(b), p.polka.block.Encode())
	}
	return consensus.Record{Kind: consensus.RecordPromise, Data: b}
}

// decodePromise decodes a promise. The error wraps object.ErrMalformed.
func decodePromise(data []byte) (promise, error) {
	r := object.NewReader(data)
	r.ArrayOf(promiseItems)
	consensus.ReadVersion(r)
	p := promise{height: r.Uint(), round: r.Uint(), said: map[kind]object.Hash{}}
	for range r.Array(int(precommit)) {
		r.ArrayOf(2)
		k := kind(r.UintMax(uint64(precommit)))
		p.said[k] = r.Hash()
	}
	p.locked, p.lockedIn = r.Hash(), r.Uint()
	polka, block := readProof(r), r.Bytes(consensus.MaxBlockBytes)
	err := r.End()
	if err != nil || len(block) == 0 {
		return p, err
	}

	p.polka = polka
	polka.block, err = consensus.DecodeBlock(consensus.DecodeHeader, block)
	return p, err
}
