package term

import (
	"slices"

	"aergo/consensus"
	"aergo/internal/lists"
	"aergo/repo/key"
)

// MaxRanking bounds the number of names in a ranking.
const MaxRanking = 256

// MinSeats is the size below which a governor cannot shrink the set of delegates. It is the smallest set
// that survives the loss of a member.
const MinSeats = 4

// Election is the input of an election: the Directory's candidates and votes, and the governor's answers. It
// is immutable.
type Election struct {
	Candidates map[string]key.Public // eligible candidates that have not resigned, by name
	Votes      []string              // candidates by the Directory's votes, best first
	MaxSeats   int                   // the network's configured number of seats

	Ranking []string // distinct candidates in the governor's order; empty if it gave no answer
	Seats   int      // seats that the governor wants, at most MaxSeats; 0 if it gave no answer
}

// Rank turns the governor's list of names into a ranking. It considers the first MaxRanking names, and drops
// duplicates and names that are not candidates.
func (e *Election) Rank(names []string) []string {
	var ranking []string
	for _, name := range names[:min(len(names), MaxRanking)] {
		if _, ok := e.Candidates[name]; ok && !slices.Contains(ranking, name) {
			ranking = append(ranking, name)
		}
	}
	return ranking
}

// IsCandidate reports whether k belongs to a candidate.
func (e *Election) IsCandidate(k key.Public) bool {
	for _, candidate := range e.Candidates {
		if candidate == k {
			return true
		}
	}
	return false
}

// Standing returns the ranking in effect, without the candidates that can no longer be elected, and the
// number of seats.
func (r *Roll) Standing(e *Election) (ranked []key.Public, seats int) {
	names, seats := e.Votes, e.MaxSeats
	if len(r.Ranking) > 0 {
		names = r.Ranking
	}
	if len(r.Ranking) > 0 && r.Seats > 0 {
		seats = min(max(r.Seats, MinSeats), seats)
	}

	for _, name := range names {
		if k, ok := e.Candidates[name]; ok && !r.IsConvicted(k) {
			ranked = append(ranked, k)
		}
	}
	return ranked, seats
}

// rankLast returns ranking with the given names moved to its end. A delegate that is moved loses its seat
// only if another candidate is online to replace it, so a governor that names too many delegates cannot
// shrink the set of delegates. The moved names keep their relative order, so nothing changes if the governor
// names them again in the next block.
func rankLast(ranking, names []string) []string {
	var first, last []string
	for _, name := range ranking {
		if slices.Contains(names, name) {
			last = append(last, name)
		} else {
			first = append(first, name)
		}
	}
	return append(first, last...)
}

// elect returns the delegates after a block. present lists the candidates that the block shows to be online,
// by carrying their signed heartbeats ([Presence]).
//
// The invariant: the result is either the old set, or a set of which a quorum is present. So whatever the
// ranking says, the delegates never hand over to a set that cannot make a block final.
//
// Seats are given in the order of the ranking, to each candidate that has a seat already or is present. For
// example, let A, B, C and D be the delegates, and let the ranking for four seats be X, Y, A, Z, of whom X is
// absent. Then Y, A and Z get seats, and one of the old delegates keeps the fourth. If X starts its node
// later in the term, it takes that seat. A delegate needs no heartbeat to stay, so a producer cannot unseat
// it by leaving out its heartbeat.
func (r *Roll) elect(e *Election, present []key.Public) []key.Public {
	ranked, seats := r.Standing(e)
	mayStay := len(r.Seated) <= e.MaxSeats // after a vote for fewer seats, even sitting delegates must be present

	var chosen []key.Public
	for _, k := range ranked {
		if len(chosen) < seats && (mayStay && slices.Contains(r.Seated, k) || slices.Contains(present, k)) {
			chosen = append(chosen, k)
		}
	}

	size := min(len(ranked), seats)
	switch {
	case size == 0:
		size = seats
	case len(r.Ranking) > 0 || len(chosen) < size:
		size = min(max(size, MinSeats), seats)
	}
	chosen = r.keepDelegates(e, chosen, size, present)

	answering := lists.Count(chosen, func(k key.Public) bool { return slices.Contains(present, k) })
	if answering < consensus.Quorum(len(chosen)) {
		return r.Seated
	}
	slices.SortFunc(chosen, consensus.CompareKeys)
	return chosen
}

// keepDelegates fills chosen up to size with old delegates that can still be elected, preferring delegates
// that are present.
func (r *Roll) keepDelegates(e *Election, chosen []key.Public, size int, present []key.Public) []key.Public {
	for _, isPresent := range [...]bool{true, false} {
		for _, k := range r.Seated {
			if len(chosen) >= size {
				return chosen
			}
			if slices.Contains(present, k) == isPresent && !slices.Contains(chosen, k) && !r.IsConvicted(k) && e.IsCandidate(k) {
				chosen = append(chosen, k)
			}
		}
	}
	return chosen
}
