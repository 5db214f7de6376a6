package raft

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/key"
)

// Protocol implements consensus.Protocol for one chain.
type Protocol struct {
	// Verifier verifies signatures for all engines of the protocol; nil for Ed25519.
	Verifier consensus.Verifier

	genesis consensus.Genesis
	seats   int
	first   set // delegates at the genesis
}

// NewProtocol returns the protocol of a chain whose first delegates an electorate elects. It fills in Delegates,
// RoundSlots and Prompt of the genesis. The error wraps consensus.ErrInvalid.
func NewProtocol(g consensus.Genesis, seats int, e consensus.Electorate) (*Protocol, error) {
	if seats < 1 || seats > consensus.MaxDelegates || g.SlotMillis == 0 {
		return nil, fmt.Errorf("genesis: %w: %d seats and slots of %d ms", consensus.ErrInvalid, seats, g.SlotMillis)
	}
	first := set(e.Elect(seats))
	if len(first) == 0 {
		return nil, fmt.Errorf("genesis: %w: no candidate has a vote", consensus.ErrInvalid)
	}

	g.Delegates, g.RoundSlots, g.Prompt = first.hash(), uint64(len(first)), true
	return &Protocol{genesis: g, seats: seats, first: first}, nil
}

// Genesis implements consensus.Protocol.
func (p *Protocol) Genesis() consensus.Genesis { return p.genesis }

// NewEngine implements consensus.Protocol.
func (p *Protocol) NewEngine(signer consensus.Signer, records []consensus.Record) (consensus.Engine, error) {
	e := newEngine(p, signer)
	if err := e.load(records); err != nil {
		return nil, err
	}
	return e, nil
}

// VerifyEvidence implements consensus.Protocol. Nothing is evidence here.
func (p *Protocol) VerifyEvidence(consensus.Evidence) (key.Public, error) {
	return key.Public{}, fmt.Errorf("evidence: %w: the engine raft convicts nobody", consensus.ErrInvalid)
}
