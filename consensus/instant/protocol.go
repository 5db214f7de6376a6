package instant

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
	first   []key.Public // delegates at the genesis, ascending
}

// NewProtocol returns the protocol of a chain whose first delegates an electorate elects. It fills in Delegates,
// RoundSlots and Prompt of the genesis. The error wraps consensus.ErrInvalid.
func NewProtocol(g consensus.Genesis, seats int, e consensus.Electorate) (*Protocol, error) {
	if seats < 1 || seats > consensus.MaxDelegates || g.SlotMillis == 0 {
		return nil, fmt.Errorf("genesis: %w: %d seats and slots of %d ms", consensus.ErrInvalid, seats, g.SlotMillis)
	}
	first := e.Elect(seats)
	if len(first) == 0 {
		return nil, fmt.Errorf("genesis: %w: no candidate has a vote", consensus.ErrInvalid)
	}

	g.Delegates, g.RoundSlots, g.Prompt = consensus.HashKeys(first), uint64(len(first)), true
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

// VerifyEvidence implements consensus.Protocol.
func (p *Protocol) VerifyEvidence(e consensus.Evidence) (key.Public, error) {
	return verifyEvidence(e, p.genesis.Lineage, p.newVerifier())
}

func (p *Protocol) newVerifier() consensus.Verifier {
	if p.Verifier != nil {
		return p.Verifier
	}
	return key.NewCache(1 << 8)
}
