package solo

import (
	"fmt"

	"aergo/consensus"
	"aergo/internal/problem"
	"aergo/repo/key"
)

// Protocol implements consensus.Protocol for one chain. The caller must not change it once it is in use.
type Protocol struct {
	Chain        consensus.Genesis // without Delegates and RoundSlots
	Founder      key.Public        // first leader, unless another candidate has more votes
	Electorate   consensus.Electorate
	CertifyEvery uint64 // certify each block whose height is a multiple of this, and each change of leader
}

// Genesis implements consensus.Protocol.
func (p *Protocol) Genesis() consensus.Genesis {
	g := p.Chain
	g.Delegates, g.RoundSlots = consensus.HashKeys([]key.Public{ElectLeader(p.Electorate, p.Founder)}), 1
	return g
}

// NewEngine implements consensus.Protocol.
func (p *Protocol) NewEngine(signer consensus.Signer, records []consensus.Record) (consensus.Engine, error) {
	e, err := New(Config{
		Genesis: p.Chain, Leader: ElectLeader(p.Electorate, p.Founder), CertifyEvery: p.CertifyEvery,
		Verifier: key.NewCache(1 << 8), Signer: signer,
	}, records)
	if err != nil {
		return nil, err
	}
	return e, nil
}

// VerifyEvidence implements consensus.Protocol. This protocol convicts nobody.
func (p *Protocol) VerifyEvidence(consensus.Evidence) (key.Public, error) {
	return key.Public{}, problem.Explain(
		fmt.Errorf("evidence: %w: a chain with one delegate does not support evidence", consensus.ErrInvalid),
		"this network cannot punish delegates for signing conflicting blocks, so the evidence was rejected",
		"no action is needed; only the engines dpos and instant accept evidence (aergo network change --engine ENGINE)")
}
