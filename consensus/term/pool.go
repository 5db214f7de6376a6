package term

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
)

// Pool holds the candidates' signed heartbeats ([Presence]) and the evidence of double signing that one node
// has received in an epoch. It is not safe for concurrent use.
type Pool struct {
	protocol  consensus.Protocol
	verifier  consensus.Verifier
	presences map[key.Public]Presence
	evidence  map[key.Public]consensus.Evidence
}

// NewPool returns an empty pool.
func NewPool(p consensus.Protocol, v consensus.Verifier) *Pool {
	return &Pool{protocol: p, verifier: v, presences: map[key.Public]Presence{}, evidence: map[key.Public]consensus.Evidence{}}
}

// AddPresence stores a candidate's signed heartbeat if it is valid, recent, and the candidate's newest. It
// returns true if it stores the heartbeat and the candidate had no recent heartbeat before.
func (p *Pool) AddPresence(presence Presence, e *Election, nowMillis uint64) bool {
	g := p.protocol.Genesis()
	old, known := p.presences[presence.Key]
	wasPresent := known && old.isFresh(g, nowMillis)
	if wasPresent && old.TimeMillis >= presence.TimeMillis || !presence.isFresh(g, nowMillis) {
		return false
	}
	if !e.IsCandidate(presence.Key) || presence.verify(g, p.verifier) != nil {
		return false
	}
	p.presences[presence.Key] = presence
	return !wasPresent
}

// AddEvidence stores the evidence of a consensus.ConvictionEvent, if the evidence is valid and small enough
// to be attached to a block (maxEvidenceBytes).
func (p *Pool) AddEvidence(e consensus.Evidence) {
	k, err := p.protocol.VerifyEvidence(e)
	if err == nil && len(consensus.EncodeEvidence(e)) <= maxEvidenceBytes {
		p.evidence[k] = e
	}
}

// Present returns the keys, in ascending order, of the candidates whose signed heartbeat is recent enough at
// the given time.
func (p *Pool) Present(atMillis uint64) []key.Public {
	g := p.protocol.Genesis()
	var present []key.Public
	for k, presence := range p.presences {
		if presence.isFresh(g, atMillis) {
			present = append(present, k)
		}
	}
	slices.SortFunc(present, consensus.CompareKeys)
	return present
}

// accused returns the delegates against whom the pool has evidence of double signing that the next block can
// use to convict them.
func (p *Pool) accused(r *Roll, e *Election) []key.Public {
	keys := slices.SortedFunc(maps.Keys(p.evidence), consensus.CompareKeys)
	keys = slices.DeleteFunc(keys, func(k key.Public) bool { return !r.mayConvict(e, k) })
	return keys[:min(len(keys), maxEvidence)]
}

// HasWork reports whether the chain needs a block with content, given r, its current record of terms and
// seats. Such a block is needed to convict a delegate, to notify the governor of a conviction, or to change
// the seats. The end of a term does not count as work, so that an idle network stays idle. It returns false
// if r is nil.
func (p *Pool) HasWork(r *Roll, e *Election, nowMillis uint64) bool {
	if r == nil {
		return false
	}
	return len(r.Unreported) > 0 || len(p.accused(r, e)) > 0 || !slices.Equal(r.elect(e, p.Present(nowMillis)), r.Seated)
}

// Propose is like Roll.Apply, for the producer of the block with header h. It also returns the block's rider,
// the part of its body that carries heartbeats and evidence. The rider is empty unless the block convicts a
// delegate or changes the seats.
func (p *Pool) Propose(r *Roll, h *consensus.Header, o Outcome) (after *Roll, rider []byte) {
	claims := Claims{Present: p.Present(h.TimeMillis), Convicted: p.accused(r, o.Election)}
	after = r.Apply(o, claims)

	// The rider omits the [Presence] of each candidate without a seat, because it had no effect on the
	// result.
	var presences []Presence
	for _, k := range claims.Present {
		if slices.Contains(after.Seated, k) && !slices.Equal(after.Seated, r.Seated) {
			presences = append(presences, p.presences[k])
		}
	}
	var evidence []consensus.Evidence
	for _, k := range claims.Convicted {
		evidence = append(evidence, p.evidence[k])
	}
	return after, encodeRider(presences, evidence)
}
