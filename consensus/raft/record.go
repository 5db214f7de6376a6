package raft

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// promise is what Raft has a delegate keep on disk: its term, its vote, and its log above a final block. Each
// one replaces the one before, so the log on disk does not grow.
type promise struct {
	era, term uint64
	vote      uint64 // number of a delegate; 0 for none
	base      mark
	entries   []entry // at most one has a block
}

// above returns what is left of a promise when the head is at a state, and false if the promise was made
// after a later block.
func (p promise) above(s *state) (promise, bool) {
	rest := promise{era: s.era, term: s.term, base: s.mark}
	switch {
	case p.era < s.era:
		return rest, true
	case p.era > s.era || p.base.index > s.index:
		return promise{}, false
	}

	if p.term >= s.term {
		rest.term, rest.vote = p.term, p.vote
	}
	// Entries after another one than the head's can never be committed.
	if n := s.index - p.base.index; n == 0 || n <= uint64(len(p.entries)) && p.entries[n-1].term == s.term {
		rest.entries = p.entries[n:]
	}
	return rest, true
}

const promiseItems = 7

func (p promise) record() consensus.Record {
	b := object.AppendArray(nil, promiseItems)
	for _, n := range [...]uint64{consensus.Version, p.era, p.term, p.vote} {
		b = object.AppendUint(b, n)
	}
	b = appendEntries(p.base.appendTo(b), p.entries)

	var block []byte
	for _, open := range blocksOf(p.entries) {
		block = open.Encode()
	}
	return consensus.Record{Kind: consensus.RecordPromise, Data: object.AppendBytes(b, block)}
}

// blocksIn returns the block in a record, if it has one.
func blocksIn(record consensus.Record) ([]*consensus.Block, error) {
	data, err := record.Block()
	if data == nil {
		return nil, err
	}
	b, err := consensus.DecodeBlock(consensus.DecodeHeader, data)
	return []*consensus.Block{b}, err
}

// decodePromise decodes a promise. The error wraps object.ErrMalformed.
func decodePromise(record consensus.Record) (promise, error) {
	blocks, err := blocksIn(record)
	if err != nil {
		return promise{}, err
	}

	r := object.NewReader(record.Data)
	r.ArrayOf(promiseItems)
	consensus.ReadVersion(r)
	p := promise{era: r.Uint(), term: r.UintMax(maxCount), vote: r.UintMax(consensus.MaxDelegates), base: readMark(r)}
	p.entries = readEntries(r, p.base, p.term, blocks)
	r.Bytes(consensus.MaxBlockBytes)
	return p, r.End()
}

// Records returns the state before the newest final blocks, those blocks, and the promise. See
// consensus.Engine.
func (e *engine) Records() []consensus.Record {
	p, fits := e.promise.above(&e.Head)
	if !fits {
		p = e.promise
	}
	return append(e.HistoryRecords(), p.record())
}

// load continues from the records of an earlier engine.
func (e *engine) load(records []consensus.Record) error {
	err := e.Load(records, finalchain.Loader[state]{
		State: decodeState, Extend: e.Extend,
		Promise: func(r consensus.Record) (err error) {
			e.promise, err = decodePromise(r)
			return err
		},
	})
	if err != nil {
		return err
	}

	for _, b := range blocksOf(e.promise.entries) {
		e.Admit(b, finalchain.Valid) // it was executed before it came into the log
	}
	e.regroup()
	return nil
}
