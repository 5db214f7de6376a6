package raft

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/internal/problem"
	"aergo/repo/key"
)

// Protocol implements consensus.Protocol for one chain.
type Protocol struct{ *finalchain.Chain }

// NewProtocol returns the protocol of a chain whose first delegates are elected by e. See
// finalchain.NewChain.
func NewProtocol(g consensus.Genesis, seats int, e consensus.Electorate) (*Protocol, error) {
	c, err := finalchain.NewChain(g, seats, e, consensus.Majority)
	if err != nil {
		return nil, err
	}
	return &Protocol{c}, nil
}

// NewEngine implements consensus.Protocol.
func (p *Protocol) NewEngine(signer consensus.Signer, records []consensus.Record) (consensus.Engine, error) {
	e := newEngine(p, signer)
	if err := e.load(records); err != nil {
		return nil, err
	}
	return e, nil
}

// VerifyEvidence implements consensus.Protocol. It always fails, because this engine accepts no evidence.
func (p *Protocol) VerifyEvidence(consensus.Evidence) (key.Public, error) {
	return key.Public{}, problem.Explain(fmt.Errorf("evidence: %w: the raft engine does not support evidence", consensus.ErrInvalid),
		"this network cannot punish delegates for signing conflicting blocks, so the evidence was rejected",
		"no action is needed; only the engines dpos and instant accept evidence (aergo network change --engine ENGINE)")
}
