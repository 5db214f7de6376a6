package instant

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// decide records that a quorum has precommitted a block. The block becomes the head in finalizeNext.
func (e *engine) decide(p *proof) {
	e.Decided[p.block.Height] = &finalchain.Decision{Block: p.block, Proof: p.appendTo(nil)}
}

// finalizeNext makes the block decided at this height the head, once it has been executed here. It reports
// whether the head moved.
func (e *engine) finalizeNext() bool {
	d, after := e.NextFinal()
	if d == nil {
		return false
	}

	early := e.currentVotes()
	e.extend(d, after)
	e.Announce(d)

	e.Attest(d)
	for _, k := range d.Delegates {
		if v := early[k]; v != nil && v.attestation != nil {
			d.Add(*v.attestation)
		}
	}
	e.Certify(d)

	e.ContinueCatchUp(e.Height()) // if only the next block is missing, its votes are probably under way
	return true
}

// extend makes a final block the head, and starts round 0 of the next height.
func (e *engine) extend(d *finalchain.Decision, after state) {
	e.countMisses(roundOf(d.Block), &after)
	e.noteFinal(d.Block)
	e.Extend(d, after)

	delete(e.received, after.Height)
	e.work = consensus.Work{}
	e.polka = nil
	e.startRound(0)
}

// Records returns the data from which the engine can be restored: the state before the recent final blocks,
// one record for each of these blocks, and the state of this node's voting. See consensus.Engine.
func (e *engine) Records() []consensus.Record {
	records := e.HistoryRecords()
	if e.voteState.height > e.Head.Height {
		records = append(records, e.voteState.record())
	}
	return records
}

// load restores the engine from the records of an earlier run.
func (e *engine) load(records []consensus.Record) error {
	err := e.Load(records, finalchain.Loader[state]{
		State: e.Head.protocol.decodeState, Extend: e.extend,
		Proof: func(r *object.Reader) []byte { return readProof(r).appendTo(nil) },
		VoteState: func(r consensus.Record) (err error) {
			e.voteState, err = decodeVoteState(r.Data)
			return err
		},
	})
	if err == nil {
		e.resume()
	}
	return err
}
