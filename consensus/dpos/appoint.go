package dpos

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
)

// When a contract governs the network, the elections are held by the code that drives the engine (see package
// term). That code learns from Engine.Turn which delegates miss turns or are convicted, and passes each new
// set of delegates to Engine.Body, which appoints the set. From the first appointment on, the stakes in the
// Ledger elect nobody.

// Turn returns the [consensus.Turn] in which the block with header h was made. See consensus.Engine.
func (e *Engine) Turn(h *consensus.Header) (consensus.Turn, bool) {
	parent := e.nodes[h.Parent]
	if parent == nil {
		return consensus.Turn{}, false
	}

	s := parent.state.advanceTo(h.Slot)
	elected := cmp.Or(s.ledger.appointed, s.successors, s.votes.next)
	return consensus.Turn{Delegates: s.sitting.keys(), Elected: elected.keys(), Missed: s.misses, Jailed: s.ledger.Convicted()}, true
}

// Convicted returns the keys of all convicted delegates, ascending.
func (l *Ledger) Convicted() (keys []key.Public) {
	for k, c := range l.candidates {
		if c.jailed {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, consensus.CompareKeys)
	return keys
}

// appoint returns the operations that register the hash chain anchors of the delegates in c.Seated and
// appoint these delegates. It returns no operations if the same delegates with the same anchors are appointed
// already.
func (l *Ledger) appoint(c consensus.Change) []Operation {
	var ops []Operation
	for _, candidate := range c.After.Candidates {
		known := l.candidates[candidate.Key]
		if known.anchor != candidate.Anchor && !known.jailed && slices.Contains(c.Seated, candidate.Key) {
			ops = append(ops, Operation{Kind: OpRegister, Key: candidate.Key, Anchor: candidate.Anchor})
		}
	}
	if len(ops) == 0 && l.appointed != nil && l.appointed.equal(l.setOf(c.Seated)) {
		return nil
	}

	for _, k := range c.Seated {
		ops = append(ops, Operation{Kind: OpSeat, Key: k})
	}
	return ops
}
