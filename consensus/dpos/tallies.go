package dpos

import (
	"slices"

	"aergo/repo/key"
)

// tally holds the votes for one block above the last final block. Votes are bit sets indexed by delegate, so
// that each delegate counts once.
type tally struct {
	slot         uint64
	maxProduced  uint64
	producer     key.Public
	prevotes     voterBits // prevotes by the delegates of voteCounter.set
	precommits   voterBits // precommits by the delegates of voteCounter.set
	nextPrevotes voterBits // prevotes by the delegates of voteCounter.next; only above the barrier
}

// tallyRun is the number of vote counts ([tally]) in each piece of a [tallyList]. When a count changes, only
// its piece is copied.
const tallyRun = 32

// tallyList is a copy-on-write list of the vote counts (tallies) of blocks that are not final yet, lowest
// block first. Every block has its own list, and a chain may grow for weeks without a final block. So a list
// is stored in sections, called runs, and lists share the runs that they have not modified.
type tallyList struct {
	runs  [][]tally // tallyRun tallies each, except for the last run
	owned []bool    // per run: private to this list, and so safe to modify
	first int       // index in runs[0] of the lowest tally
	count int
}

// clone returns a copy that can be changed independently.
func (l *tallyList) clone() tallyList {
	c := *l
	c.runs = slices.Clone(l.runs)
	c.owned = make([]bool, len(l.runs))
	return c
}

// at returns the tally at index i, which the caller must not modify.
func (l *tallyList) at(i int) *tally {
	i += l.first
	return &l.runs[i/tallyRun][i%tallyRun]
}

// edit returns a pointer to the i-th [tally], the votes for one block. The caller may modify the tally
// without affecting clones of the list.
func (l *tallyList) edit(i int) *tally {
	l.copyRun((l.first + i) / tallyRun)
	return l.at(i)
}

func (l *tallyList) copyRun(i int) {
	if !l.owned[i] {
		l.runs[i], l.owned[i] = slices.Clone(l.runs[i]), true
	}
}

// add appends t, the vote count of one block, to the list.
func (l *tallyList) add(t tally) {
	i := (l.first + l.count) / tallyRun
	if i == len(l.runs) {
		l.runs = append(l.runs, nil)
		l.owned = append(l.owned, true)
	}
	l.copyRun(i)
	l.runs[i] = append(l.runs[i], t)
	l.count++
}

// cut removes the vote counts of the n lowest blocks.
func (l *tallyList) cut(n int) {
	l.first += n
	l.count -= n
	past := l.first / tallyRun
	l.runs = l.runs[past:]
	l.owned = l.owned[past:]
	l.first = l.first % tallyRun
}
