package raft_test

import (
	"testing"

	"aergo/consensus"
	"aergo/consensus/raft"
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
	if _, known := r.signed[id]; !known {
		r.signed[id] = r.Private.Sign(d, lineage, id)
	}
	return r.signed[id]
}

func TestConformanceSuitePasses(t *testing.T) {
	var signers []consensus.Signer
	var e consensus.Electorate
	for i := range byte(3) {
		s := key.FromSeed([key.SeedSize]byte{i})
		signers = append(signers, cachingSigner{s, map[object.Hash]key.Signature{}})
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: s.Public()})
		e.Accounts = append(e.Accounts, consensus.Account{Key: s.Public(), Stake: 1, For: s.Public()})
	}

	g := consensus.Genesis{Lineage: object.Sum([]byte("lineage")), ID: object.Sum([]byte("genesis")), TimeMillis: 1_000_000, SlotMillis: 1000}
	p, err := raft.NewProtocol(g, 3, e)
	must.Do(t, err)
	p.Verifier = key.NewCache(1 << 14)
	conformance.Run(t, conformance.Cluster{Protocol: p, Signers: append(signers, nil), Slots: 3})
}
