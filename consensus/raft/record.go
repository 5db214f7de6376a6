package raft

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// durableState is the state that Raft requires on disk: the delegate's term, its vote, and its log above a
// final block. It is stored as a consensus.RecordVoteState. Each record replaces the previous one, so the log
// on disk does not grow.
type durableState struct {
	era, term uint64
	vote      uint64 // number of a delegate; 0 for none
	base      logPosition
	entries   []entry // entries after base; at most one holds a block
}

// trimTo returns p without the log entries up to the final block whose state is s. It returns false if p was
// written when a later block was already final.
func (p durableState) trimTo(s *state) (durableState, bool) {
	rest := durableState{era: s.era, term: s.term, base: s.logPosition}
	switch {
	case p.era < s.era:
		return rest, true
	case p.era > s.era || p.base.index > s.index:
		return durableState{}, false
	}

	if p.term >= s.term {
		rest.term, rest.vote = p.term, p.vote
	}
	// Keep the entries only if the log contains the head: entries that follow a conflicting entry can never
	// be committed.
	if n := s.index - p.base.index; n == 0 || n <= uint64(len(p.entries)) && p.entries[n-1].term == s.term {
		rest.entries = p.entries[n:]
	}
	return rest, true
}

const durableStateItems = 7

func (p durableState) record() consensus.Record {
	b := object.AppendArray(nil, durableStateItems)
	for _, n := range [...]uint64{consensus.Version, p.era, p.term, p.vote} {
		b = object.AppendUint(b, n)
	}
	b = appendEntries(p.base.appendTo(b), p.entries)

	var block []byte
	for _, open := range blocksOf(p.entries) {
		block = open.Encode()
	}
	return consensus.Record{Kind: consensus.RecordVoteState, Data: object.AppendBytes(b, block)}
}

// decodeDurableState decodes a durable state. The error wraps object.ErrMalformed.
func decodeDurableState(record consensus.Record) (durableState, error) {
	b, err := record.Block()
	if err != nil {
		return durableState{}, err
	}
	var blocks []*consensus.Block
	if b != nil {
		blocks = append(blocks, b)
	}

	r := object.NewReader(record.Data)
	r.ArrayOf(durableStateItems)
	consensus.ReadVersion(r)
	p := durableState{era: r.Uint(), term: r.UintMax(maxCount), vote: r.UintMax(consensus.MaxDelegates), base: readLogPosition(r)}
	p.entries = readEntries(r, p.base, p.term, blocks)
	r.Bytes(consensus.MaxBlockBytes)
	return p, r.End()
}

// Records returns the records from which the engine can be restored: the chain's state before the newest
// final blocks, these blocks, and Raft's durable state. See consensus.Engine.
func (e *engine) Records() []consensus.Record {
	p, fits := e.durable.trimTo(&e.Head)
	if !fits {
		p = e.durable
	}
	return append(e.HistoryRecords(), p.record())
}

// load restores the engine from the records of an earlier run.
func (e *engine) load(records []consensus.Record) error {
	err := e.Load(records, finalchain.Loader[state]{
		State: decodeState, Extend: e.Extend,
		VoteState: func(r consensus.Record) (err error) {
			e.durable, err = decodeDurableState(r)
			return err
		},
	})
	if err != nil {
		return err
	}

	for _, b := range blocksOf(e.durable.entries) {
		e.Admit(b, finalchain.Valid) // the block was executed before it entered the log
	}
	e.rebuildGroup()
	return nil
}
