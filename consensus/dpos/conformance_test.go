package dpos_test

import (
	"fmt"
	"testing"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/hashchain"
	"aergo/internal/test/conformance"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// chainLength is the length of each delegate's hash chain. It exceeds the number of rounds in the tests.
const chainLength = 200

// delegates returns the keys of n delegates.
func delegates(n int) []key.Private {
	keys := make([]key.Private, n)
	for i := range n {
		keys[i] = key.FromSeed([key.SeedSize]byte{byte(i + 1)})
	}
	return keys
}

// genesis returns the genesis of a chain with one-second slots, whose delegates have equal stakes.
func genesis(keys []key.Private) *dpos.Genesis {
	g := &dpos.Genesis{
		Lineage: object.Sum([]byte("lineage")), Branch: object.Sum([]byte("branch")), ID: object.Sum([]byte("genesis")), TimeMillis: 1_000_000,
		Params: dpos.Params{SlotMillis: 1000, ToleranceMillis: 100, Seats: len(keys), TermRounds: 10, WindowRounds: 1, CertifyEvery: 1},
	}
	for _, k := range keys {
		anchor := hashchain.New(hashchain.Seed(k, g.Lineage, 0), chainLength).Anchor()
		g.Candidates = append(g.Candidates, dpos.Registration{Key: k.Public(), Anchor: anchor, Stake: 100})
	}
	return g
}

// TestConformanceSuitePasses runs the conformance suite for engines with real keys.
func TestConformanceSuitePasses(t *testing.T) {
	for _, n := range []int{1, 4} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			keys := delegates(n)
			p, err := dpos.NewProtocol(genesis(keys))
			must.Do(t, err)
			p.ChainLength = chainLength
			var signers []consensus.Signer
			for _, k := range keys {
				signers = append(signers, k)
			}
			conformance.Run(t, conformance.Cluster{Protocol: p, Signers: signers, Slots: 10})
		})
	}
}
