package consensus

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/repo/key"
	"aergo/repo/object"
)

// Bounds of the size of a set of delegates.
const (
	MaxDelegates         = 128
	MaxDelegatesEdition2 = 64 // for networks, and links to them, without editions.Rules.LargeNetworks
)

// Quorum returns the smallest number above two thirds of n. Any two quorums have an honest delegate in
// common if fewer than a third are faulty.
func Quorum(n int) int { return 2*n/3 + 1 }

// Majority returns the smallest number above half of n. It is a sufficient quorum if delegates may crash but
// are otherwise honest.
func Majority(n int) int { return n/2 + 1 }

// HashKeys returns the hash by which headers and certificates identify a set of delegates that decides by
// Quorum. The keys must be in ascending order.
func HashKeys(ascending []key.Public) object.Hash { return HashSet(ascending, Quorum(len(ascending))) }

// HashSet is like HashKeys, for any quorum size from Majority to Quorum. The hash covers the size, so a
// verifier that trusts the hash knows how many signatures to require without knowing the engine.
func HashSet(ascending []key.Public, quorum int) object.Hash {
	b := make([]byte, 0, 16+len(ascending)*(key.PublicSize+2))
	if quorum != Quorum(len(ascending)) {
		b = object.AppendUint(object.AppendArray(b, 2), uint64(quorum))
	}

	return object.Sum(AppendKeys(b, ascending))
}

// AppendKeys appends a list of public keys.
func AppendKeys(b []byte, keys []key.Public) []byte {
	b = object.AppendArray(b, len(keys))
	for _, k := range keys {
		b = object.AppendBytes(b, k[:])
	}
	return b
}

// ReadKeys reads a list of at most limit public keys, in any order.
func ReadKeys(r *object.Reader, limit int) []key.Public {
	var keys []key.Public
	for range r.Array(limit) {
		keys = append(keys, ReadKey(r))
	}
	return keys
}

// QuorumOf takes set, a hash of the keys of some delegates together with their quorum size, and returns that
// quorum size. The argument ascending must hold these keys in ascending order; if set is not a hash of them,
// QuorumOf returns false.
func QuorumOf(set object.Hash, ascending []key.Public) (int, bool) {
	for quorum := Quorum(len(ascending)); quorum >= Majority(len(ascending)); quorum-- {
		if HashSet(ascending, quorum) == set {
			return quorum, true
		}
	}
	return 0, false
}

// CompareKeys orders the keys of a set of delegates, bytewise.
func CompareKeys(a, b key.Public) int { return bytes.Compare(a[:], b[:]) }

// Ranking returns the candidates by descending stake of their voters, then by ascending key. It leaves the
// fields Sits and Jailed unset, because only an engine knows their values.
func (e Electorate) Ranking() []Candidate {
	weight, stake := map[key.Public]uint64{}, map[key.Public]uint64{}
	for _, a := range e.Accounts {
		weight[a.For] += a.Stake
		stake[a.Key] = a.Stake
	}

	var ranked []Candidate
	for _, c := range e.Candidates {
		ranked = append(ranked, Candidate{Key: c.Key, Anchor: c.Anchor, Weight: weight[c.Key], Stake: stake[c.Key], Resigned: c.Resigned})
	}
	slices.SortFunc(ranked, func(a, b Candidate) int { return cmp.Or(cmp.Compare(b.Weight, a.Weight), CompareKeys(a.Key, b.Key)) })
	return ranked
}

// Elect returns the top candidates of Ranking, at most seats of them, by ascending key. It skips candidates
// that have resigned or have no votes, so the result may be empty.
func (e Electorate) Elect(seats int) []key.Public {
	var elected []key.Public
	for _, c := range e.Ranking() {
		if !c.Resigned && c.Weight > 0 && len(elected) < seats {
			elected = append(elected, c.Key)
		}
	}
	slices.SortFunc(elected, CompareKeys)
	return elected
}

// Only returns an electorate with the same candidates, in which each candidate with one of the given keys has
// one vote and the others have none. It returns e if none of the keys is a candidate.
func (e Electorate) Only(ascending []key.Public) Electorate {
	only := Electorate{Candidates: slices.Clone(e.Candidates)}
	for i, c := range only.Candidates {
		if slices.Contains(ascending, c.Key) {
			only.Candidates[i].Resigned = false
			only.Accounts = append(only.Accounts, Account{Key: c.Key, Stake: 1, For: c.Key})
		}
	}
	if len(only.Accounts) == 0 {
		return e
	}
	return only
}
