package instant

import (
	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/finalchain"
	"aergo/consensus/hashchain"
	"aergo/repo/key"
)

// Protocol implements consensus.Protocol for one chain.
type Protocol struct {
	*finalchain.Chain
	// Chains returns the hash chains of a delegate. By default they are derived from its key.
	Chains func(consensus.Signer) *hashchain.Chains

	seats      int
	stateItems int            // elements of an encoded state
	first      *dpos.Rotation // nil unless the leaders rotate
}

// NewProtocol returns the protocol of a chain whose first delegates are elected by e; see
// finalchain.NewChain. Unless rotates is set, a leader stays for many blocks, and only a governor convicts.
func NewProtocol(g consensus.Genesis, seats int, e consensus.Electorate, rotates bool) (*Protocol, error) {
	c, err := finalchain.NewChain(g, seats, e, consensus.Quorum)
	if err != nil {
		return nil, err
	}

	p := &Protocol{Chain: c, seats: seats, stateItems: 11}
	p.Chains = func(s consensus.Signer) *hashchain.Chains { return hashchain.NewChains(s, g.Lineage, hashchain.Length) }
	if rotates {
		p.stateItems = 10
		p.first, err = dpos.NewRotation(g, e, c.Origin().Delegates)
	}
	return p, err
}

// NewEngine implements consensus.Protocol.
func (p *Protocol) NewEngine(signer consensus.Signer, records []consensus.Record) (consensus.Engine, error) {
	e := newEngine(p, signer)
	if err := e.load(records); err != nil {
		return nil, err
	}
	if r := e.Head.rotation; r != nil && signer != nil {
		e.chains = p.Chains(signer)
		if last, isDue := r.LastRevealed(e.Self); isDue {
			e.chains.Find(last) // computing a hash chain is slow, so do it before the delegate's first turn
		}
	}
	return e, nil
}

// VerifyEvidence implements consensus.Protocol.
func (p *Protocol) VerifyEvidence(e consensus.Evidence) (key.Public, error) {
	return verifyEvidence(e, p.Genesis().Lineage, p.NewVerifier())
}
