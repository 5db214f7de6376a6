package instant

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxHistory is the number of final blocks that are kept for other nodes.
const maxHistory = 1024

// decision is a final block with its precommits, and the attestations for its certificate.
type decision struct {
	*proof
	delegates []key.Public
	attested  []consensus.Signed // by ascending key
	certified bool               // the driver has its certificate
}

// finalise makes the block that is decided at this height the head, once it has been executed here.
func (e *engine) finalise() bool {
	p := e.decided[e.height()]
	if p == nil || e.examine(p.block) != valid {
		return false
	}

	early := e.ballots()
	d := e.extend(p, e.candidates[p.block.ID].after)
	e.write(d.record())
	e.emit(consensus.HeadChanged{ID: e.head.id, Height: e.head.height})
	e.emit(consensus.Finalised{ID: e.head.id, Height: e.head.height})

	e.attest(d, early)
	e.goOnCatchingUp()
	return true
}

// extend makes a final block the head, and begins the next height.
func (e *engine) extend(p *proof, after state) *decision {
	e.countMisses(roundOf(p.block), &after)
	d := &decision{proof: p, delegates: e.head.delegates}
	e.history = append(e.history, d)
	if len(e.history) > maxHistory {
		e.base, _ = e.base.apply(e.genesis, e.history[0].block) // it was valid before
		e.history[0], e.history = nil, e.history[1:]
	}

	delete(e.heard, after.height)
	delete(e.decided, after.height)
	e.moveTo(after)
	return d
}

func (e *engine) moveTo(s state) {
	e.head, e.work, e.contest = s, consensus.Work{}, contest{candidates: map[object.Hash]*candidate{}}
	e.begin(0)
}

// decisionAt returns the decision at a height, and nil if it is not in the history.
func (e *engine) decisionAt(height uint64) *decision {
	if height <= e.base.height || height > e.head.height {
		return nil
	}
	return e.history[height-e.base.height-1]
}

// Records returns the state before the newest final blocks, those blocks, and the promise. See consensus.Engine.
func (e *engine) Records() []consensus.Record {
	records := []consensus.Record{{Kind: consensus.RecordState, Data: e.base.encode(e.genesis)}}
	for _, d := range e.history {
		records = append(records, d.record())
	}
	if e.promise.height > e.head.height {
		records = append(records, e.promise.record())
	}
	return records
}

// load continues from the records of an earlier engine.
func (e *engine) load(records []consensus.Record) error {
	e.moveTo(e.base)
	for i, r := range records {
		var err error
		switch {
		case r.Kind == consensus.RecordState && i == 0:
			e.base, err = decodeState(e.genesis, r.Data)
			e.moveTo(e.base)
		case r.Kind == consensus.RecordPromise:
			e.promise, err = decodePromise(r.Data)
		case r.Kind == consensus.RecordOwn:
			err = e.loadDecision(r.Data)
		default:
			err = fmt.Errorf("%w: kind %d", object.ErrMalformed, r.Kind)
		}
		if err != nil {
			return fmt.Errorf("record %d: %w", i, err)
		}
	}

	e.resume()
	return nil
}

const decisionItems = 4

func (d *decision) record() consensus.Record {
	b := object.AppendArray(nil, decisionItems)
	b = object.AppendUint(b, consensus.Version)
	b = appendSigned(d.appendTo(b), d.attested)
	return consensus.Record{Kind: consensus.RecordOwn, Data: object.AppendBytes(b, d.block.Encode())}
}

// loadDecision takes a final block from its record. A later record of the same block has its certificate. Blocks
// before the state from which the engine starts are left out.
func (e *engine) loadDecision(data []byte) error {
	r := object.NewReader(data)
	r.ArrayOf(decisionItems)
	consensus.ReadVersion(r)
	p, attested, block := readProof(r), readSigned(r), r.Bytes(consensus.MaxBlockBytes)
	err := r.End()
	if err == nil {
		p.block, err = consensus.DecodeBlock(consensus.DecodeHeader, block)
	}
	if err != nil {
		return err
	}

	if p.block.Height == e.height() {
		after, err := e.head.apply(e.genesis, p.block)
		if err != nil {
			return err
		}
		e.extend(p, after)
	}
	if d := e.decisionAt(p.block.Height); d != nil && d.block.ID == p.block.ID {
		d.attested = attested
	}
	return nil
}
