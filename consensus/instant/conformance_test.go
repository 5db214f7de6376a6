package instant_test

import (
	"testing"

	"aergo/consensus"
	"aergo/consensus/hashchain"
	"aergo/consensus/instant"
	"aergo/internal/test/conformance"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// cachingSigner signs each ID only once. That saves time, because the runs of the suite repeat the same
// messages.
type cachingSigner struct {
	key.Private
	signed map[object.Hash]key.Signature
}

func (r cachingSigner) Sign(d key.Domain, lineage, id object.Hash) key.Signature {
	if d == hashchain.Domain { // hash chains sign one ID for two lineages, on two goroutines
		return r.Private.Sign(d, lineage, id)
	}
	if _, known := r.signed[id]; !known {
		r.signed[id] = r.Private.Sign(d, lineage, id)
	}
	return r.signed[id]
}

func TestConformanceSuitePasses(t *testing.T) {
	g := consensus.Genesis{Lineage: object.Sum([]byte("lineage")), ID: object.Sum([]byte("genesis")), TimeMillis: 1_000_000, SlotMillis: 1000}
	chainsOf := func(s consensus.Signer) *hashchain.Chains { return hashchain.NewChains(s, g.Lineage, 64) }
	var signers []consensus.Signer
	var e consensus.Electorate
	for i := range byte(4) {
		s := key.FromSeed([key.SeedSize]byte{i})
		signers = append(signers, cachingSigner{s, map[object.Hash]key.Signature{}})
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: s.Public(), Anchor: chainsOf(s).At(0).Anchor()})
		e.Accounts = append(e.Accounts, consensus.Account{Key: s.Public(), Stake: 1, For: s.Public()})
	}

	for name, rotates := range map[string]bool{"rotating": true, "unrotated": false} {
		t.Run(name, func(t *testing.T) {
			p, err := instant.NewProtocol(g, 4, e, rotates)
			must.Do(t, err)
			p.Verifier, p.Chains = key.NewCache(1<<14), chainsOf
			conformance.Run(t, conformance.Cluster{Protocol: p, Signers: append(signers, nil), Slots: 3})
		})
	}
}
