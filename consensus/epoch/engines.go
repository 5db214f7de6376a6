package epoch

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/dpos"
	"aergo/consensus/instant"
	"aergo/consensus/raft"
	"aergo/consensus/solo"
	"aergo/internal/hint"
	"aergo/repo/key"
)

// This file creates the consensus protocol that a repository names in its Directory, which also supplies the
// network parameters and the first delegates. It is the only code that knows all engines. Nodes and verifiers
// use the interfaces of package consensus.
//
// To add an engine, implement consensus.Protocol, add its name to directory.Engines, and return it from
// NewProtocol.

// FoundingProtocol returns the protocol of a network. founded is the Directory at the block that founds the
// network, and timeMillis is the time of that block.
func FoundingProtocol(founded *directory.Directory, timeMillis uint64) (consensus.Protocol, error) {
	n := founded.Network()
	if n == nil {
		return nil, directory.ErrNoNetwork
	}
	if n.Founded != founded.Height {
		return nil, hint.With(
			fmt.Errorf("%w: the network was founded at height %d of the Directory, not %d",
				directory.ErrNoNetwork, n.Founded, founded.Height),
			"this copy's record of the network does not match its history; clone the repository again from one of its delegates")
	}
	g := consensus.Genesis{Lineage: founded.Lineage, ID: founded.ID, TimeMillis: timeMillis}
	return NewProtocol(*n, g, founded.Electorate(), founded.Owner.Key)
}

// NewProtocol returns the protocol that continues the chain with the parameters n. g gives the lineage, ID,
// height and time of the block to continue from; the height is 0 at the founding. The first delegates are
// elected by e. The solo engine breaks a tie in favor of owner.
func NewProtocol(n directory.Network, g consensus.Genesis, e consensus.Electorate, owner key.Public) (consensus.Protocol, error) {
	g.SlotMillis = n.SlotMillis
	switch n.EngineName() {
	case directory.DPoS:
		return newDPoSProtocol(n, g, e)
	case directory.Instant:
		return instant.NewProtocol(g, n.Seats, e, n.RotatingLeaders)
	case directory.Raft:
		return raft.NewProtocol(g, n.Seats, e)
	case directory.Solo:
		return &solo.Protocol{Chain: g, Founder: owner, Electorate: e, CertifyEvery: n.CertifyEvery}, nil
	}
	return nil, fmt.Errorf("engine %q: %w", n.Engine, directory.ErrUnknownSetting)
}

// VerifyEvidence returns the delegate that e convicts. It tries the rules of every consensus engine, because
// a network may have run several. founded is the Directory at the block that founded the network.
func VerifyEvidence(founded *directory.Directory, e consensus.Evidence) (key.Public, error) {
	n, g := *founded.Network(), consensus.Genesis{Lineage: founded.Lineage, ID: founded.ID}
	var refusals []error
	for _, n.Engine = range directory.Engines() {
		p, err := NewProtocol(n, g, founded.Electorate(), founded.Owner.Key)
		if err != nil {
			return key.Public{}, err
		}
		delegate, err := p.VerifyEvidence(e)
		if err == nil {
			return delegate, nil
		}
		refusals = append(refusals, err)
	}
	return key.Public{}, refusals[0]
}

func newDPoSProtocol(n directory.Network, from consensus.Genesis, e consensus.Electorate) (consensus.Protocol, error) {
	g := &dpos.Genesis{
		Lineage: from.Lineage, ID: from.ID, Height: from.Height, TimeMillis: from.TimeMillis,
		Params: dpos.Params{
			SlotMillis: n.SlotMillis, ToleranceMillis: n.ToleranceMillis, Seats: n.Seats,
			TermRounds: n.TermRounds, WindowRounds: n.WindowRounds, CertifyEvery: n.CertifyEvery,
		},
	}
	if from.Height > 0 {
		g.Epoch, g.Electorate = from.Height, e
	} else {
		for _, c := range e.Candidates {
			g.Candidates = append(g.Candidates, dpos.Registration{Key: c.Key, Anchor: c.Anchor, Stake: ownStake(e, c)})
		}
	}
	return dpos.NewProtocol(g)
}

// ownStake returns the stake with which a candidate votes for itself. The chain begins without
// other votes.
func ownStake(e consensus.Electorate, c consensus.EligibleCandidate) uint64 {
	for _, a := range e.Accounts {
		if a.Key == c.Key && a.For == c.Key {
			return a.Stake
		}
	}
	return 0
}
