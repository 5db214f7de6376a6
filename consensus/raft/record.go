package raft

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/object"
)

// promise is what Raft has a delegate keep on disk: its term, its vote, and its log above a final block. Each one
// replaces the one before, so the log on disk does not grow.
type promise struct {
	era, term uint64
	vote      uint64 // number of a delegate; 0 for none
	base      mark
	entries   []entry // at most one has a block
}

// above returns what is left of a promise when the head is at a state, and false if the promise was made after a
// later block.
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

const decisionItems = 3

func (d *decision) record() consensus.Record {
	b := object.AppendUint(object.AppendArray(nil, decisionItems), consensus.Version)
	b = appendSigned(b, d.attested)
	return consensus.Record{Kind: consensus.RecordOwn, Data: object.AppendBytes(b, d.block.Encode())}
}

// Records returns the state before the newest final blocks, those blocks, and the promise. See consensus.Engine.
func (e *engine) Records() []consensus.Record {
	records := []consensus.Record{{Kind: consensus.RecordState, Data: e.base.encode(e.genesis)}}
	for _, d := range e.history {
		records = append(records, d.record())
	}

	p, fits := e.promise.above(&e.head)
	if !fits {
		p = e.promise
	}
	return append(records, p.record())
}

// load continues from the records of an earlier engine.
func (e *engine) load(records []consensus.Record) error {
	for i, r := range records {
		var err error
		switch {
		case r.Kind == consensus.RecordState && i == 0:
			var s state
			s, err = decodeState(e.genesis, r.Data)
			e.chain = newChain(s)
		case r.Kind == consensus.RecordPromise:
			e.promise, err = decodePromise(r)
		case r.Kind == consensus.RecordOwn:
			err = e.loadDecision(r.Data)
		default:
			err = fmt.Errorf("%w: kind %d", object.ErrMalformed, r.Kind)
		}
		if err != nil {
			return fmt.Errorf("record %d: %w", i, err)
		}
	}

	for _, b := range blocksOf(e.promise.entries) {
		e.admit(b, valid) // it was executed before it came into the log
	}
	e.regroup()
	return nil
}

// loadDecision takes a final block from its record. A later record of the same block has its certificate. Blocks
// that do not follow the state from which the engine starts are left out.
func (e *engine) loadDecision(data []byte) error {
	r := object.NewReader(data)
	r.ArrayOf(decisionItems)
	consensus.ReadVersion(r)
	attested, encoded := readSigned(r), r.Bytes(consensus.MaxBlockBytes)
	if err := r.End(); err != nil {
		return err
	}
	b, err := consensus.DecodeBlock(consensus.DecodeHeader, encoded)
	if err != nil {
		return err
	}

	if b.Height == e.height() {
		after, err := e.head.apply(e.genesis, b)
		if err != nil {
			return err
		}
		e.extend(&decision{block: b}, after)
	}
	if d := e.decisionAt(b.Height); d != nil && d.block.ID == b.ID {
		d.attested = attested
	}
	return nil
}
