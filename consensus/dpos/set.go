package dpos

import (
	"slices"

	"aergo/consensus"
	"aergo/internal/lists"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Delegate is a member of a Set.
type Delegate struct {
	Key    key.Public
	Anchor object.Hash // anchor of the hash chain that was registered at the election
}

// Set is a set of delegates, whose votes decide a range of heights. It is immutable.
type Set struct {
	members []Delegate // by ascending key
	hash    object.Hash
}

// NewSet returns a set of delegates. It sorts and retains members.
func NewSet(members []Delegate) *Set {
	slices.SortFunc(members, func(a, b Delegate) int { return consensus.CompareKeys(a.Key, b.Key) })
	s := &Set{members: members}
	s.hash = consensus.HashKeys(s.keys())
	return s
}

// keys returns the delegates' keys, ascending.
func (s *Set) keys() []key.Public {
	return lists.Map(s.members, func(m Delegate) key.Public { return m.Key })
}

// Len returns the number of delegates.
func (s *Set) Len() int { return len(s.members) }

// Hash returns the hash by which headers name the set.
func (s *Set) Hash() object.Hash { return s.hash }

// Quorum returns the number of votes needed for a decision: more than two thirds.
func (s *Set) Quorum() int { return consensus.Quorum(len(s.members)) }

// index returns the index of a delegate in the set, or -1.
func (s *Set) index(k key.Public) int {
	i, found := slices.BinarySearchFunc(s.members, k, func(m Delegate, k key.Public) int { return consensus.CompareKeys(m.Key, k) })
	if !found {
		return -1
	}
	return i
}

func (s *Set) equal(other *Set) bool {
	return s == other || s.hash == other.hash && slices.Equal(s.members, other.members)
}
