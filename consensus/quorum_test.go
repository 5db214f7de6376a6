package consensus_test

import (
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// TestSetNamesItsQuorum checks that the hash of a delegate set fixes its quorum. Two signatures of three are
// enough only if the set was hashed with a quorum of two, and a quorum below a majority is never accepted.
func TestSetNamesItsQuorum(t *testing.T) {
	signers := []key.Private{key.FromSeed([key.SeedSize]byte{1}), key.FromSeed([key.SeedSize]byte{2}), key.FromSeed([key.SeedSize]byte{3})}
	slices.SortFunc(signers, func(a, b key.Private) int { return consensus.CompareKeys(a.Public(), b.Public()) })
	keys := []key.Public{signers[0].Public(), signers[1].Public(), signers[2].Public()}

	for _, c := range []struct {
		quorum, signed int
		holds          bool
	}{{3, 3, true}, {3, 2, false}, {2, 2, true}, {2, 1, false}, {1, 1, false}, {1, 3, false}} {
		cert := &consensus.Certificate{Height: 1, ID: object.Hash{1}, Delegates: consensus.HashSet(keys, c.quorum)}
		what := consensus.AttestationHash(cert.Branch, cert.Height, cert.ID, cert.Delegates)
		for _, s := range signers[:c.signed] {
			cert.Signed = append(cert.Signed,
				consensus.DelegateSignature{Key: s.Public(), Signature: s.Sign(consensus.DomainCertificate, object.Hash{}, what)})
		}
		if err := cert.Verify(object.Hash{}, keys, key.NewCache(8)); (err == nil) != c.holds {
			t.Errorf("%d signatures for a quorum of %d: %v", c.signed, c.quorum, err)
		}
	}
}

func TestElect(t *testing.T) {
	e := consensus.Electorate{
		Candidates: []consensus.EligibleCandidate{
			{Key: key.Public{1}}, {Key: key.Public{2}}, {Key: key.Public{3}}, {Key: key.Public{4}, Resigned: true}, {Key: key.Public{5}},
		},
		Accounts: []consensus.Account{
			{Stake: 5, For: key.Public{1}}, {Stake: 5, For: key.Public{2}}, {Stake: 3, For: key.Public{3}}, {Stake: 3, For: key.Public{3}},
			{Stake: 9, For: key.Public{4}},
		},
	}
	for seats, want := range map[int][]key.Public{1: {{3}}, 2: {{1}, {3}}, 7: {{1}, {2}, {3}}} {
		if got := e.Elect(seats); !slices.Equal(got, want) {
			t.Errorf("%d seats go to %x", seats, got)
		}
	}
}
