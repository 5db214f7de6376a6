package dpos

import (
	"aergo/consensus"
	"aergo/consensus/hashchain"
	"aergo/repo/key"
)

// Protocol implements consensus.Protocol for one chain.
type Protocol struct {
	// ChainLength is the length of the delegates' hash chains.
	ChainLength int
	genesis     *Genesis
	first       *Set
}

// NewProtocol returns the protocol of the chain that starts at g. The caller must not modify g afterwards.
// The error wraps consensus.ErrInvalid.
func NewProtocol(g *Genesis) (*Protocol, error) {
	s, err := newState(g)
	if err != nil {
		return nil, err
	}
	return &Protocol{ChainLength: hashchain.Length, genesis: g, first: s.sitting}, nil
}

// Genesis implements consensus.Protocol.
func (p *Protocol) Genesis() consensus.Genesis {
	g := p.genesis.common()
	g.Delegates = p.first.Hash()
	return g
}

// NewEngine implements consensus.Protocol. The delegate's hash chains are derived from its key.
func (p *Protocol) NewEngine(signer consensus.Signer, records []consensus.Record) (consensus.Engine, error) {
	cfg := Config{Genesis: p.genesis, Verifier: key.NewCache(1 << 8), Signer: signer}
	if signer != nil {
		cfg.Chains = hashchain.NewChains(signer, p.genesis.Lineage, p.ChainLength)
	}
	e, err := New(cfg, records)
	if err != nil {
		return nil, err
	}
	return e, nil
}

// VerifyEvidence implements consensus.Protocol.
func (p *Protocol) VerifyEvidence(e consensus.Evidence) (key.Public, error) {
	return VerifyEvidence(e, p.genesis, key.NewCache(2))
}
