package epoch

import (
	"bytes"
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// sampleOpening returns an opening block, five signers, and the block's delegates, which are the first four
// signers.
func sampleOpening(t testing.TB) (*OpeningBlock, []key.Private, []key.Public) {
	t.Helper()
	var signers []key.Private
	var set []key.Public
	for i := range byte(5) {
		private, err := key.Generate(bytes.NewReader(bytes.Repeat([]byte{i + 1}, 64)))
		must.Do(t, err)
		signers, set = append(signers, private), append(set, private.Public())
	}
	set = sortedKeySet(set[:4])

	terms := Terms{Directory: object.Hash{1}, Convicted: set[:1]}
	h := consensus.Header{
		Lineage: object.Hash{2}, Height: 7, Operations: consensus.HashBody(terms.encode()), Delegates: consensus.HashKeys(set),
	}
	b, err := consensus.NewBlock(h.Encode(), key.Signature{}, terms.encode())
	must.Do(t, err)
	return &OpeningBlock{b, terms}, signers, set
}

func TestTallyCountsValidVotesOnceAndCertifiesAtQuorum(t *testing.T) {
	o, signers, set := sampleOpening(t)
	theirs, ours := NewTally(o), NewTally(o)
	theirs.SetDelegates(set[1:])
	if theirs.Sign(signers[0]) != nil {
		t.Error("it has taken another list for the delegates")
	}
	theirs.SetDelegates(set)
	if theirs.Sign(signers[4]) != nil {
		t.Error("a stranger signs")
	}

	forged := theirs.Sign(signers[0])
	forged.Key = signers[1].Public()
	stranger := &Vote{
		consensus.DelegateSignature{
			Key: signers[4].Public(), Signature: signers[4].Sign(consensus.DomainCertificate, o.Lineage, ours.statement()),
		}, set,
	}
	if ours.Add(forged) || ours.Add(stranger) {
		t.Error("it counts a false vote")
	}

	for i, signer := range signers[:3] {
		if c, _ := ours.Certificate(); c != nil {
			t.Fatalf("%d of 4 are a quorum", i)
		}
		vote, err := DecodeVote(theirs.Sign(signer).Encode())
		must.Do(t, err)
		if !ours.Add(vote) || ours.Add(vote) {
			t.Errorf("vote %d does not count once", i)
		}
	}
	c, keys := ours.Certificate()
	must.Do(t, c.Verify(o.Lineage, keys, key.NewCache(4)))
}

func TestExcludeCandidatesNeverExcludesAll(t *testing.T) {
	a, b := key.Public{1}, key.Public{2}
	e := consensus.Electorate{
		Candidates: []consensus.EligibleCandidate{{Key: a}, {Key: b}},
		Accounts:   []consensus.Account{{Key: a, Stake: 2, For: a}, {Key: b, Stake: 1, For: b}},
	}
	if got := ExcludeCandidates(e, []key.Public{a}).Elect(2); !slices.Equal(got, []key.Public{b}) || e.Candidates[0].Resigned {
		t.Errorf("without one: %v", got)
	}
	if got := ExcludeCandidates(e, []key.Public{a, b}).Elect(2); len(got) != 2 {
		t.Errorf("without all: %v", got)
	}
}

func FuzzDecode(f *testing.F) {
	o, signers, set := sampleOpening(f)
	f.Add(o.Encode())
	f.Add((&Vote{consensus.DelegateSignature{Key: signers[0].Public()}, set}).Encode())

	f.Fuzz(func(t *testing.T, data []byte) {
		if o, err := DecodeOpening(data); err == nil && (!bytes.Equal(o.Encode(), data) || !bytes.Equal(o.encode(), o.Body)) {
			t.Error("an opening has two encodings")
		}
		if v, err := DecodeVote(data); err == nil && !bytes.Equal(v.Encode(), data) {
			t.Error("a vote has two encodings")
		}
	})
}
