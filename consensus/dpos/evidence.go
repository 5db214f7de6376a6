package dpos

import (
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxSeenHeaders bounds the recent headers stored per producer.
const maxSeenHeaders = 256

// evidencePool detects delegates that sign contradicting headers.
type evidencePool struct {
	headers   map[key.Public][]seenHeader // oldest first
	convicted map[key.Public]consensus.Evidence
}

// seenHeader is a block with a verified seal, and the vote in its header.
type seenHeader struct {
	headerVote
	block *consensus.Block
}

func newEvidencePool() evidencePool {
	return evidencePool{headers: map[key.Public][]seenHeader{}, convicted: map[key.Public]consensus.Evidence{}}
}

// detectEquivocation compares a block with the earlier blocks of its producer, and records evidence if they
// conflict. The block's seal must have been verified.
func (e *Engine) detectEquivocation(b *consensus.Block) {
	x, err := DecodeExtra(b.Extra)
	if err != nil {
		return
	}
	if b.Producer == e.self {
		e.raiseVoteState(b.Slot, x.rank())
	}
	fresh := seenHeader{headerVote: headerVote{slot: b.Slot, maxProduced: x.MaxProduced, rank: x.rank()}, block: b}
	list := e.evidence.headers[b.Producer]
	for _, old := range list {
		if old.block.ID != b.ID && conflicts(old.headerVote, fresh.headerVote) {
			e.addEvidence(consensus.Evidence{
				A: consensus.SealedHeader{Raw: old.block.Raw, Seal: old.block.Seal}, B: consensus.SealedHeader{Raw: b.Raw, Seal: b.Seal},
			}, true)
			break
		}
	}
	if len(list) == maxSeenHeaders {
		list = list[1:]
	}
	e.evidence.headers[b.Producer] = append(list, fresh)
}

// raiseVoteState updates this delegate's VoteState with a block that it has signed, so that it signs no
// conflicting block. A node that has lost its disk learns of its earlier blocks from peers, and is still
// bound by them.
func (e *Engine) raiseVoteState(slot uint64, r rank) {
	if slot > e.voteState.Slot {
		e.voteState.Slot = slot
		e.proposal = nil // the proposal's MaxProduced is too low now
	}
	if r.compare(e.voteState.rank()) > 0 {
		e.voteState.Era = r.era
		e.voteState.Prevoted = r.prevoted
		e.proposal = nil
	}
}

// addEvidence verifies evidence and stores it for this node's next block. If broadcast is set, it also sends
// new evidence to all peers.
func (e *Engine) addEvidence(evidence consensus.Evidence, broadcast bool) {
	k, err := e.judge(evidence)
	if err != nil {
		return
	}
	if _, known := e.evidence.convicted[k]; known {
		return
	}
	e.evidence.convicted[k] = evidence
	e.out.Emit(consensus.ConvictionEvent{Evidence: evidence})
	if broadcast {
		e.out.Send(consensus.Everyone, consensus.Accuse{Evidence: evidence})
	}
}

// Convictions returns an OpConvict for each candidate against whom there is evidence, and whom l does not
// list as jailed yet. The operations are sorted by key.
func (l *Ledger) Convictions(evidence map[key.Public]consensus.Evidence) []Operation {
	var ops []Operation
	for k, e := range evidence {
		if c, known := l.candidates[k]; known && !c.jailed {
			ops = append(ops, Convict(k, e))
		}
	}
	slices.SortFunc(ops, func(a, b Operation) int { return consensus.CompareKeys(a.Key, b.Key) })
	return ops
}

// Judge returns the delegate that evidence convicts by the rules of an engine, or an error.
type Judge func(consensus.Evidence) (key.Public, error)

func (e *Engine) judge(evidence consensus.Evidence) (key.Public, error) {
	return VerifyEvidence(evidence, e.Genesis, e.Verifier)
}

// isUnproven reports whether op is a conviction without valid evidence.
func (judge Judge) isUnproven(op Operation) bool {
	if op.Kind != OpConvict {
		return false
	}
	if op.Evidence == nil {
		return true
	}
	k, err := judge(*op.Evidence)
	return err != nil || k != op.Key
}

// ApplyBody returns the ledger after the operations of a block. It fails if a conviction is not proven.
func (l *Ledger) ApplyBody(body []byte, judge Judge) (*Ledger, error) {
	ops, err := DecodeOperations(body)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(ops, judge.isUnproven) {
		return nil, fmt.Errorf("%w: a conviction is not proven", consensus.ErrInvalid)
	}
	return l.Apply(ops)
}

// Body returns the encoded operations of a block on parent. See consensus.Engine.
func (e *Engine) Body(parent object.Hash, body []byte, c consensus.Change) []byte {
	n := e.nodes[parent]
	if n == nil {
		return nil
	}
	return n.state.ledger.Body(body, c, e.judge)
}

// Body returns the encoded operations of the next block: first the convictions for double signing in the
// given body, then the operations that follow from the change c of the electorate. If c appoints the
// delegates (c.Seated), these operations come before the convictions instead, so that they always fit in the
// body.
func (l *Ledger) Body(body []byte, c consensus.Change, judge Judge) []byte {
	ops, err := DecodeOperations(body)
	if err != nil {
		return nil
	}
	ops = slices.DeleteFunc(ops, func(op Operation) bool { return op.Kind != OpConvict })
	if c.Seated == nil {
		return EncodeOperations(l.filterAdmissible(append(ops, diffElectorate(c)...), consensus.MaxBodyBytes, judge))
	}
	return EncodeOperations(l.filterAdmissible(append(l.appoint(c), ops...), consensus.MaxBodyBytes-consensus.MaxRiderBytes, judge))
}

// filterAdmissible applies ops in order to a copy of l, and returns the operations that succeed. It skips an
// operation that would make the block invalid, or would make the encoded operations larger than maxBytes.
func (l *Ledger) filterAdmissible(ops []Operation, maxBytes int, judge Judge) []Operation {
	if len(ops) == 0 {
		return nil
	}
	next, capacity := l.clone(), maxBytes-16
	var admitted []Operation
	for _, op := range ops {
		if len(admitted) == MaxOperations || judge.isUnproven(op) {
			continue
		}
		if size := len(EncodeOperations([]Operation{op})); size <= capacity && next.apply(op) == nil {
			admitted = append(admitted, op)
			capacity -= size
		}
	}
	return admitted
}
