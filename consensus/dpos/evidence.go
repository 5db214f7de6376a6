package dpos

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxSeenHeaders bounds the recent headers that are kept of each producer.
const maxSeenHeaders = 256

// evidencePool detects delegates that sign contradicting headers.
type evidencePool struct {
	headers   map[key.Public][]seenHeader // oldest first
	convicted map[key.Public]consensus.Evidence
}

// seenHeader is a sealed header with the votes in it.
type seenHeader struct {
	vote
	block *consensus.Block
}

func newEvidencePool() evidencePool {
	return evidencePool{headers: map[key.Public][]seenHeader{}, convicted: map[key.Public]consensus.Evidence{}}
}

// detectEquivocation compares a block with earlier blocks of its producer. The block's seal must have
// been verified.
func (e *Engine) detectEquivocation(b *consensus.Block) {
	x, err := DecodeExtra(b.Extra)
	if err != nil {
		return
	}
	if b.Producer == e.self {
		e.raisePromise(b.Slot, x.rank())
	}
	fresh := seenHeader{vote: vote{slot: b.Slot, maxProduced: x.MaxProduced, rank: x.rank()}, block: b}
	list := e.evidence.headers[b.Producer]
	for _, old := range list {
		if old.block.ID != b.ID && contradict(old.vote, fresh.vote) {
			e.addEvidence(consensus.Evidence{
				A: consensus.Sealed{Raw: old.block.Raw, Seal: old.block.Seal}, B: consensus.Sealed{Raw: b.Raw, Seal: b.Seal},
			}, true)
			break
		}
	}
	if len(list) == maxSeenHeaders {
		list = list[1:]
	}
	e.evidence.headers[b.Producer] = append(list, fresh)
}

// raisePromise raises the promise to that of a block of this node's own. A node that has lost its disk
// learns of its earlier blocks from others, and is still bound by them.
func (e *Engine) raisePromise(slot uint64, r rank) {
	if slot > e.promise.Slot {
		e.promise.Slot, e.proposal = slot, nil // the proposal's MaxProduced is too low now
	}
	if r.compare(e.promise.rank()) > 0 {
		e.promise.Era, e.promise.Prevoted, e.proposal = r.era, r.prevoted, nil
	}
}

// addEvidence verifies evidence and keeps it for this node's next block. With tell it also sends the
// evidence to everyone.
func (e *Engine) addEvidence(evidence consensus.Evidence, tell bool) {
	k, err := VerifyEvidence(evidence, e.Genesis, e.Read, e.Verifier)
	if err != nil {
		return
	}
	if _, known := e.evidence.convicted[k]; known {
		return
	}
	e.evidence.convicted[k] = evidence
	e.out.Emit(consensus.Convicted{Evidence: evidence})
	if tell {
		e.out.Send(consensus.Everyone, consensus.Accuse{Evidence: evidence})
	}
}

// convictions returns operations for the known convictions that a ledger does not have yet, by
// ascending key.
func (c *evidencePool) convictions(l *Ledger) []Operation {
	var ops []Operation
	for _, k := range ascending(maps.Keys(c.convicted)) {
		if who, known := l.candidates[k]; known && !who.jailed {
			ops = append(ops, Convict(k, c.convicted[k]))
		}
	}
	return ops
}

// convictionsHold reports whether all evidence in a block is valid.
func (e *Engine) convictionsHold(b *consensus.Block) bool {
	ops, err := DecodeOperations(b.Body)
	return err == nil && !slices.ContainsFunc(ops, e.unfounded)
}

// unfounded reports whether an operation is a conviction without valid evidence.
func (e *Engine) unfounded(op Operation) bool {
	if op.Kind != OpConvict {
		return false
	}
	if op.Evidence == nil {
		return true
	}
	k, err := VerifyEvidence(*op.Evidence, e.Genesis, e.Read, e.Verifier)
	return err != nil || k != op.Key
}

// Body returns the operations of a block on a parent: first the convictions in the given body, then
// the operations that follow from a change of the electorate. See consensus.Engine.
func (e *Engine) Body(parent object.Hash, body []byte, c consensus.Change) []byte {
	ops, err := DecodeOperations(body)
	if err != nil {
		return nil
	}
	ops = slices.DeleteFunc(ops, func(op Operation) bool { return op.Kind != OpConvict })
	return EncodeOperations(e.admissible(parent, append(ops, operations(c)...)))
}

// admissible applies operations in order to the ledger after a parent and returns those that succeed.
// It skips operations that would make the block invalid or the body too large. It returns nil if the
// parent is not in the tree.
func (e *Engine) admissible(parent object.Hash, ops []Operation) []Operation {
	n := e.nodes[parent]
	if n == nil {
		return nil
	}
	next, room := n.state.ledger.clone(), consensus.MaxBodyBytes-16
	var admitted []Operation
	for _, op := range ops {
		if len(admitted) == MaxOperations || e.unfounded(op) {
			continue
		}
		if size := len(EncodeOperations([]Operation{op})); size <= room && next.apply(op) == nil {
			admitted = append(admitted, op)
			room -= size
		}
	}
	return admitted
}
