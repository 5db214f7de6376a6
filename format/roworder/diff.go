package roworder

import (
	"slices"

	"aergo/internal/ascending"
	"aergo/internal/lists"
)

// Version is the rows of one version of a file.
type Version struct {
	Rows  []Mark // sorted by key
	Order []int  // indexes into Rows, in file order
}

func (v Version) marks() []Mark {
	return lists.Map(v.Order, func(row int) Mark { return v.Rows[row] })
}

// positions returns the place of each row in the file.
func (v Version) positions() map[Mark]int {
	out := make(map[Mark]int, len(v.Order))
	for i, row := range v.Order {
		out[v.Rows[row]] = i
	}
	return out
}

// Diff returns a patch that records how a user has reordered a file's rows between the versions before and
// after, and reports whether a patch is needed. The argument patches holds the existing patches. If they
// yield the row order of before, then they and the new patch together yield the row order of after. Otherwise
// other users have changed the order in the meantime, and the new patch holds only this user's moves.
func Diff(patches []Patch, before, after Version) (p Patch, needed bool) {
	rank := ranks(after, before.positions())
	stays := ascending.Longest(rank)
	moved := 0
	for i := range rank {
		if rank[i] >= 0 && !stays[i] {
			moved++
		}
	}
	if moved > 1 && moved > len(rank)/sortShare || moved > 0 && slices.IsSorted(after.Order) {
		return Sort(after), true
	}

	if slices.Equal(before.Order, Arrange(before.Rows, patches)) {
		// Compare the new order of the file with the order that results from applying the existing patches to
		// the new set of rows. These patches may have placed rows next to a row that is now deleted, and may
		// already put a new row in the right position.
		positions, arranged := make([]int, len(rank)), make([]int, len(rank))
		for at, row := range Arrange(after.Rows, patches) {
			positions[row] = at
		}
		for at, row := range after.Order {
			arranged[at] = positions[row]
		}
		stays = keepOldRows(arranged, rank)
	}
	p.Moves = movesOf(after.marks(), stays)
	return p, len(p.Moves) > 0
}

// NewRows returns a [Patch] of the row order that gives a position to each row that is new in the version
// after. The patch moves no other rows.
func NewRows(before, after Version) (p Patch, needed bool) {
	stays := lists.Map(ranks(after, before.positions()), func(rank int) bool { return rank >= 0 })
	p.Moves = movesOf(after.marks(), stays)
	return p, len(p.Moves) > 0
}

const (
	// A change counts as a sort if it moves more than 1/sortShare of the rows.
	sortShare = 4
	// fewRows is the length up to which an unsorted file is always stored as a full list, not as moves from
	// key order.
	fewRows = 32
)

// Sort returns a patch that specifies the order of all rows in v, a version of a file. If that order is far
// from key order, the patch lists all rows, so that rows added later without a position go to the end.
func Sort(v Version) Patch {
	if slices.IsSorted(v.Order) {
		return Patch{Base: Ascending}
	}
	marks := v.marks()
	if n := len(marks); n > fewRows {
		reversed := lists.Map(v.Order, func(row int) int { return n - 1 - row })
		for i, rank := range [][]int{v.Order, reversed} {
			p := Patch{Base: Ascending + Base(i), Moves: movesOf(marks, ascending.Longest(rank))}
			if len(p.Encode()) < n*markBytes/2 {
				return p
			}
		}
	}
	return Patch{Base: Ascending, Moves: []Move{{Rows: marks}}}
}

// ranks returns, for each row of v in file order, its entry in positions, or -1 if it has none.
func ranks(v Version, positions map[Mark]int) []int {
	out := make([]int, len(v.Order))
	for i, row := range v.Order {
		at, found := positions[v.Rows[row]]
		if !found {
			at = -1
		}
		out[i] = at
	}
	return out
}

// keepOldRows marks the rows that can stay in place, as [ascending.Longest] does, but never moves an existing
// row to make room for a new row. Row i is new if oldRank[i] is negative.
func keepOldRows(rank, oldRank []int) []bool {
	rest := slices.Clone(rank)
	for i := range rest {
		if oldRank[i] < 0 {
			rest[i] = -1
		}
	}
	stays := ascending.Longest(rest)

	limit, next := make([]int, len(rank)), len(rank)
	for i := len(rank) - 1; i >= 0; i-- {
		limit[i] = next
		if stays[i] {
			next = rank[i]
		}
	}
	last := -1
	for i, r := range rank {
		if stays[i] || oldRank[i] < 0 && last < r && r < limit[i] {
			stays[i], last = true, r
		}
	}
	return stays
}

// movesOf returns a [Move] for each run of consecutive rows that have changed their position, that is, whose
// entries in stays are false.
func movesOf(marks []Mark, stays []bool) (moves []Move) {
	for from := 0; from < len(marks); from++ {
		to := from
		for to < len(marks) && !stays[to] {
			to++
		}
		if to == from {
			continue
		}
		m := Move{Rows: marks[from:to]}
		if from > 0 {
			m.After = marks[from-1]
		}
		if to < len(marks) {
			m.Before = marks[to]
		}
		moves, from = append(moves, m), to
	}
	return moves
}
