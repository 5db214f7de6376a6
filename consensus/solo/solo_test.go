package solo_test

import (
	"testing"

	"aergo/consensus"
	"aergo/consensus/solo"
	"aergo/internal/test/conformance"
	"aergo/repo/key"
	"aergo/repo/object"
)

func TestConformanceSuitePasses(t *testing.T) {
	owner := key.FromSeed([key.SeedSize]byte{1})
	p := &solo.Protocol{
		Chain: consensus.Genesis{
			Lineage: object.Sum([]byte("lineage")), ID: object.Sum([]byte("genesis")), TimeMillis: 1_000_000, SlotMillis: 1000,
		},
		Founder: owner.Public(), CertifyEvery: 2,
	}
	conformance.Run(t, conformance.Cluster{Protocol: p, Signers: []consensus.Signer{owner, nil, nil}, Slots: 6})
}
