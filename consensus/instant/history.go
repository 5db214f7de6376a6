package instant

import (
	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// decide notes that a quorum has precommitted a block.
func (e *engine) decide(p *proof) {
	e.Decided[p.block.Height] = &finalchain.Decision{Block: p.block, Proof: p.appendTo(nil)}
}

// finalise makes the block that is decided at this height the head, once it has been executed here.
func (e *engine) finalise() bool {
	d, after := e.NextFinal()
	if d == nil {
		return false
	}

	early := e.ballots()
	e.extend(d, after)
	e.Announce(d)

	e.Attest(d)
	for _, k := range d.Delegates {
		if v := early[k]; v != nil && v.attested != nil {
			d.Add(*v.attested)
		}
	}
	e.Certify(d)

	e.GoOnCatchingUp(e.Height()) // if only the next block is missing, its votes are probably under way
	return true
}

// extend makes a final block the head, and begins the next height.
func (e *engine) extend(d *finalchain.Decision, after state) {
	e.countMisses(roundOf(d.Block), &after)
	e.Extend(d, after)

	delete(e.heard, after.Height)
	e.work, e.polka = consensus.Work{}, nil
	e.begin(0)
}

// Records returns the state before the newest final blocks, those blocks, and the promise. See
// consensus.Engine.
func (e *engine) Records() []consensus.Record {
	records := e.HistoryRecords()
	if e.promise.height > e.Head.Height {
		records = append(records, e.promise.record())
	}
	return records
}

// load continues from the records of an earlier engine.
func (e *engine) load(records []consensus.Record) error {
	err := e.Load(records, finalchain.Loader[state]{
		State: decodeState, Extend: e.extend,
		Proof: func(r *object.Reader) []byte { return readProof(r).appendTo(nil) },
		Promise: func(r consensus.Record) (err error) {
			e.promise, err = decodePromise(r.Data)
			return err
		},
	})
	if err == nil {
		e.resume()
	}
	return err
}
