package raft

import (
	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

const (
	maxHistory = 1024                 // final blocks that are kept for other nodes
	maxAhead   = 2 * consensus.MaxRun // heights above the head for which blocks and attestations are kept
)

// chain is the final blocks, and what is known of the next ones.
type chain struct {
	head    state       // after the last final block that has been executed here
	base    state       // before the oldest block of the history
	history []*decision // oldest first

	candidates map[object.Hash]*candidate         // blocks on the head
	ahead      map[uint64]*decision               // by height: final, and not executed here yet
	early      map[uint64][]consensus.Attestation // by height above the head; their signatures hold
}

func newChain(s state) chain {
	return chain{
		head: s, base: s,
		candidates: map[object.Hash]*candidate{}, ahead: map[uint64]*decision{}, early: map[uint64][]consensus.Attestation{},
	}
}

// decision is a final block with its attestations.
type decision struct {
	block     *consensus.Block
	delegates set                // of its height
	attested  []consensus.Signed // by ascending key; in the history one at least
	certified bool               // the driver has its certificate
}

// candidate is a block with a valid header on the head.
type candidate struct {
	block   *consensus.Block
	after   state
	verdict verdict
}

// verdict is what the execution of a block has found.
type verdict uint8

const (
	executing verdict = iota
	valid
	invalid
)

// height returns the height that is being decided.
func (c *chain) height() uint64 { return c.head.height + 1 }

// decisionAt returns the decision at a height, and nil if it is not in the history.
func (c *chain) decisionAt(height uint64) *decision {
	if height <= c.base.height || height > c.head.height {
		return nil
	}
	return c.history[height-c.base.height-1]
}

// decide keeps a final block until its turn has come.
func (c *chain) decide(d *decision) {
	if h := d.block.Height; h > c.head.height && h <= c.head.height+maxAhead && c.ahead[h] == nil {
		c.ahead[h] = d
	}
}

// admit makes a block a candidate, unless its header is not the one that is due.
func (e *engine) admit(b *consensus.Block, v verdict) bool {
	after, err := e.head.apply(e.genesis, b)
	if err == nil {
		e.candidates[b.ID] = &candidate{block: b, after: after, verdict: v}
	}
	return err == nil
}

// examine returns the verdict on a block on the head. The first time it has the driver execute the block.
func (e *engine) examine(b *consensus.Block) verdict {
	if c := e.candidates[b.ID]; c != nil {
		return c.verdict
	}
	if !e.admit(b, executing) {
		return invalid
	}
	e.emit(consensus.Execute{Block: b})
	return executing
}

func (e *engine) executed(in consensus.Executed) {
	c := e.candidates[in.ID]
	if c == nil || c.verdict != executing {
		return
	}
	if c.verdict = invalid; in.Valid {
		c.verdict = valid
	}
}

func (e *engine) isSealed(b *consensus.Block) bool {
	return e.verifier.Verify(b.Producer, key.DomainBlock, e.genesis.Lineage, b.ID, b.Seal) == nil
}

// nextFinal returns the final block on the head, if it is known: from the log, from another node's history, or
// because a delegate has attested a candidate.
func (e *engine) nextFinal() *decision {
	for _, a := range e.early[e.height()] {
		if c := e.candidates[a.ID]; c != nil && a.Delegates == c.block.Delegates && e.head.delegates.has(a.Signer) {
			e.decide(&decision{block: c.block})
		}
	}
	return e.ahead[e.height()]
}

// finalise makes the next final block the head once it has been executed here, and says whether it has done so.
func (e *engine) finalise() bool {
	d := e.nextFinal()
	if d == nil || e.examine(d.block) != valid {
		return false
	}

	early, era := e.early[e.height()], e.head.era
	e.extend(d, e.candidates[d.block.ID].after)
	for _, a := range early {
		d.add(a)
	}
	if a, attests := e.attest(d); attests {
		e.send(consensus.Everyone, a)
	}

	e.write(d.record())
	e.emit(consensus.HeadChanged{ID: e.head.id, Height: e.head.height})
	e.emit(consensus.Finalised{ID: e.head.id, Height: e.head.height})
	e.certify(d)

	e.work.settle()
	e.roused, e.distrusted = false, 0
	if e.head.era != era {
		e.office = office{since: e.clock}
	}
	if e.head.era != era || e.group == nil || !e.group.settle(e.head.mark) {
		e.regroup()
	}

	e.goOnCatchingUp()
	return true
}

// extend makes a final block the head.
func (e *engine) extend(d *decision, after state) {
	d.delegates = e.head.delegates
	e.history = append(e.history, d)
	if len(e.history) > maxHistory {
		e.base, _ = e.base.apply(e.genesis, e.history[0].block) // it was valid before
		e.history[0], e.history = nil, e.history[1:]
	}

	e.head = after
	clear(e.candidates)
	delete(e.ahead, after.height)
	delete(e.early, after.height)
}
