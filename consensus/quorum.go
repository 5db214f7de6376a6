package consensus

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/repo/key"
	"aergo/repo/object"
)

// MaxDelegates bounds the size of a set of delegates.
const MaxDelegates = 64

// Quorum returns the smallest number above two thirds of n. Any two quorums have an honest delegate in
// common if fewer than a third are faulty.
func Quorum(n int) int { return 2*n/3 + 1 }

// Majority returns the smallest number above half of n: the quorum of delegates who may fail, but never lie.
func Majority(n int) int { return n/2 + 1 }

// HashKeys returns the hash by which headers and certificates name a set of delegates with a Quorum of more
// than two thirds. The keys must be in ascending order.
func HashKeys(ascending []key.Public) object.Hash { return HashSet(ascending, Quorum(len(ascending))) }

// HashSet is HashKeys for a quorum of any size from Majority to Quorum. The hash covers the quorum, so whoever
// trusts a set knows how many of it have to sign, without knowing its engine.
func HashSet(ascending []key.Public, quorum int) object.Hash {
	b := make([]byte, 0, 16+len(ascending)*(key.PublicSize+2))
	if quorum != Quorum(len(ascending)) {
		b = object.AppendUint(object.AppendArray(b, 2), uint64(quorum))
	}

	b = object.AppendArray(b, len(ascending))
	for _, k := range ascending {
		b = object.AppendBytes(b, k[:])
	}
	return object.Sum(b)
}

// QuorumOf returns the quorum of the set with a hash, and false if the set has other keys.
func QuorumOf(set object.Hash, ascending []key.Public) (int, bool) {
	for quorum := Quorum(len(ascending)); quorum >= Majority(len(ascending)); quorum-- {
		if HashSet(ascending, quorum) == set {
			return quorum, true
		}
	}
	return 0, false
}

// CompareKeys is the order of keys in a set.
func CompareKeys(a, b key.Public) int { return bytes.Compare(a[:], b[:]) }

// Elect returns the candidates with the most votes for so many seats, by ascending key. Of equal ones the lower
// key wins. Who has resigned or has no vote is not elected, so that the set may be empty.
func (e Electorate) Elect(seats int) []key.Public {
	weight := map[key.Public]uint64{}
	for _, a := range e.Accounts {
		weight[a.For] += a.Stake
	}

	var ranked []key.Public
	for _, c := range e.Candidates {
		if !c.Resigned && weight[c.Key] > 0 {
			ranked = append(ranked, c.Key)
		}
	}
	slices.SortFunc(ranked, func(a, b key.Public) int { return cmp.Or(cmp.Compare(weight[b], weight[a]), CompareKeys(a, b)) })

	ranked = ranked[:min(len(ranked), seats)]
	slices.SortFunc(ranked, CompareKeys)
	return ranked
}
