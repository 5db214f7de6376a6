package workbook

import (
	"slices"
	"strings"

	"aergo/internal/ascending"
)

// A file does not record which rows its author inserted, deleted or moved, so align infers that from their
// contents, as diff does. A line is a row or a column.
//
//	1. A line that occurs once in each version is the same line, wherever it is. So is a line that has
//	   kept most of its cells, including a cell that no other line has.
//	2. The longest sequence of these lines that is in the same order stays. The others have moved.
//	3. Between two lines that stay, similar lines are paired in order.
//	4. The remaining lines between two pairs are edited in place if there are as many as before.
//	   Otherwise the old lines are deleted and the new ones inserted, so that a colleague's edit never
//	   lands in a line that is only guessed to be the same. Below the last pair no line moves.

// tokens are the sorted texts of the cells of one row or one column, by which rows or columns are matched.
type tokens []string

// countShared returns the number of cells that two rows, or two columns, have in common.
func (a tokens) countShared(b tokens) (n int) {
	for len(a) > 0 && len(b) > 0 {
		switch order := strings.Compare(a[0], b[0]); {
		case order < 0:
			a = a[1:]
		case order > 0:
			b = b[1:]
		default:
			a, b, n = a[1:], b[1:], n+1
		}
	}
	return n
}

// alignment pairs the rows, or the columns, in two versions of a sheet. These lines are counted from 0.
type alignment struct {
	before, after []tokens
	from          []int  // for each line of after, its line in before, or -1 if it is inserted
	moved         []bool // indexed like after
	isPaired      []bool // indexed like before; unpaired lines were deleted
}

// align pairs the rows, or the columns, of two versions of a sheet. It pads one version with empty lines so
// that both have equally many after the last matching line.
func align(before, after []tokens) *alignment {
	x := &alignment{before: before, after: after, from: slices.Repeat([]int{-1}, len(after)), isPaired: make([]bool, len(before))}
	for _, line := range slices.Concat(before, after) {
		slices.Sort(line)
	}
	if slices.EqualFunc(before, after, slices.Equal) { // the usual case, in which the steps below only cost time
		for i := range before {
			x.pair(i, i)
		}
		x.moved = make([]bool, len(after))
		return x
	}
	x.pairUnique(func(line tokens) []string { return []string{strings.Join(line, "\x00")} })
	x.pairUnique(func(line tokens) []string { return line })
	x.findMoved()
	x.eachGap(x.pairSimilar)
	x.eachGap(x.pairInPlace)
	return x
}

func (x *alignment) pair(old, now int) { x.from[now], x.isPaired[old] = old, true }

// pairUnique matches old rows or columns (lines) with new lines. The function keys returns strings that may
// identify a line. Two lines match if they share such a string that no other line has, and if most of their
// cells are the same.
func (x *alignment) pairUnique(keys func(tokens) []string) {
	index := func(lines []tokens) map[string]int {
		at := map[string]int{}
		for i, line := range lines {
			for _, key := range keys(line) {
				if _, twice := at[key]; twice {
					at[key] = -1
				} else {
					at[key] = i
				}
			}
		}
		return at
	}
	inBefore, inAfter := index(x.before), index(x.after)
	for now, line := range x.after {
		tried := -1
		for _, key := range keys(line) {
			old, ok := inBefore[key]
			if !ok || old < 0 || old == tried || inAfter[key] != now || x.from[now] >= 0 || x.isPaired[old] {
				continue
			}
			tried = old
			if 2*line.countShared(x.before[old]) > min(len(line), len(x.before[old])) {
				x.pair(old, now)
			}
		}
	}
}

// findMoved marks the matched rows or columns that have moved. In their new order, these are the lines
// outside a longest subsequence whose old positions ascend.
func (x *alignment) findMoved() {
	x.moved = make([]bool, len(x.after))
	for now, stays := range ascending.Longest(x.from) {
		x.moved[now] = x.from[now] >= 0 && !stays
	}
}

// eachGap calls fn for each gap between two matched lines (rows or columns) that have not moved. It passes
// the unmatched lines in the gap, of the old and of the new version. The last call, with isLast set, is for
// the unmatched lines at the end.
func (x *alignment) eachGap(fn func(old, now []int, isLast bool)) {
	var now []int
	next := 0
	unpaired := func(end int) (old []int) {
		for ; next < end; next++ {
			if !x.isPaired[next] {
				old = append(old, next)
			}
		}
		return old
	}
	for i := range len(x.from) {
		if x.from[i] < 0 {
			now = append(now, i)
		} else if !x.moved[i] {
			fn(unpaired(x.from[i]), now, false)
			now = nil
		}
	}
	fn(unpaired(len(x.before)), now, true)
}

// maxComparisons limits the number of pairs of rows or columns whose similarity pairSimilar scores.
const maxComparisons = 1 << 20

// pairSimilar matches the rows, or the columns, of the old version of a sheet with the rows or columns of the
// new version, keeping their order. It chooses the pairs so that most cells are kept, and few rows or columns
// count as inserted or deleted.
func (x *alignment) pairSimilar(old, now []int, _ bool) {
	isSame := func(i, j int) bool { return len(x.before[i]) > 0 && slices.Equal(x.before[i], x.after[j]) }
	for len(old) > 0 && len(now) > 0 && isSame(old[0], now[0]) {
		x.pair(old[0], now[0])
		old, now = old[1:], now[1:]
	}
	for len(old)*len(now) > maxComparisons && isSame(old[len(old)-1], now[len(now)-1]) {
		x.pair(old[len(old)-1], now[len(now)-1])
		old, now = old[:len(old)-1], now[:len(now)-1]
	}
	if len(old)*len(now) > maxComparisons || !slices.ContainsFunc(old, func(i int) bool { return len(x.before[i]) > 0 }) {
		return
	}

	const cellScore = 4 // an inserted or deleted line costs 1
	score := func(i, j int) int32 {
		a, b := x.before[old[i]], x.after[now[j]]
		if n := a.countShared(b); 2*n >= min(len(a), len(b)) {
			return int32(cellScore * n)
		}
		return 0
	}
	best := make([][]int32, len(old)+1) // best score for old[i:] and now[j:]
	for i := len(old); i >= 0; i-- {
		best[i] = make([]int32, len(now)+1)
		for j := len(now) - 1; j >= 0 && i < len(old); j-- {
			best[i][j] = max(best[i+1][j+1]+score(i, j), best[i+1][j]-1, best[i][j+1]-1)
		}
	}
	for i, j := 0, 0; i < len(old) && j < len(now); {
		switch s := score(i, j); best[i][j] {
		case best[i+1][j+1] + s:
			if s > 0 {
				x.pair(old[i], now[j])
			}
			i, j = i+1, j+1
		case best[i+1][j] - 1:
			i++
		default:
			j++
		}
	}
}

// pairInPlace matches, by position, a run of unmatched lines (rows or columns) of the old version with a run
// of the new version, if the two runs are equally long. Otherwise it matches only the empty lines at the ends
// of the runs. If the runs come after the last matched pair (isLast), the shorter run is first padded with
// empty lines.
func (x *alignment) pairInPlace(old, now []int, isLast bool) {
	for isLast && len(old) < len(now) {
		old, x.before, x.isPaired = append(old, len(x.before)), append(x.before, nil), append(x.isPaired, false)
	}
	for isLast && len(now) < len(old) {
		now, x.after, x.from, x.moved = append(now, len(x.after)), append(x.after, nil), append(x.from, -1), append(x.moved, false)
	}
	isEmpty := func(i, j int) bool { return len(x.before[old[i]])+len(x.after[now[j]]) == 0 }
	for len(old) > 0 && len(now) > 0 && (len(old) == len(now) || isEmpty(0, 0)) {
		x.pair(old[0], now[0])
		old, now = old[1:], now[1:]
	}
	for i, j := len(old)-1, len(now)-1; i >= 0 && j >= 0 && isEmpty(i, j); i, j = i-1, j-1 {
		x.pair(old[i], now[j])
	}
}
