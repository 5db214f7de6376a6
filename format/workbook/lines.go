package workbook

import (
	"cmp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"aergo/format/formula"
)

// Line is the permanent name of a row, a column or a sheet's position. An original line is named by its
// original number. An inserted line gets a decimal fraction between the names of its neighbors, such as
// 2.5817, so that no other line is renamed.
type Line struct {
	N        int
	Fraction string // digits, of which the last is not 0
}

func (l Line) compare(other Line) int {
	return cmp.Or(cmp.Compare(l.N, other.N), strings.Compare(l.Fraction, other.Fraction))
}

// String returns the text form of l as a row: its number, followed by a point and l.Fraction if that is not
// empty.
func (l Line) String() string {
	if l.Fraction == "" {
		return strconv.Itoa(l.N)
	}
	return strconv.Itoa(l.N) + "." + l.Fraction
}

// letters returns the name of the column l, such as B. The name of an inserted column also has a decimal
// fraction (see [Line]). Its digits are written as the letters a to j, because in a cell address the row
// number directly follows the name.
func (l Line) letters() string {
	name := formula.ColumnName(l.N)
	if l.Fraction == "" {
		return name
	}
	return cmp.Or(name, "_") + "." + strings.Map(func(r rune) rune { return r - '0' + 'a' }, l.Fraction)
}

// parseRow is the reverse of Line.String. It returns the zero Line for any other text.
func parseRow(text string) Line {
	whole, fraction, _ := strings.Cut(text, ".")
	n, err := strconv.Atoi(whole)
	if err != nil || n < 0 || n > MaxRows || strings.Trim(fraction, "0123456789") != "" || strings.HasSuffix(fraction, "0") {
		return Line{}
	}
	return Line{n, fraction}
}

// parseColumn is the reverse of Line.letters.
func parseColumn(text string) Line {
	whole, fraction, _ := strings.Cut(text, ".")
	r, ok := formula.Parse(whole + ":" + whole)
	if whole == "_" {
		r, ok = formula.Ref{}, true
	}
	if !ok || r.Top.N > 0 || strings.Trim(fraction, "abcdefghij") != "" || strings.HasSuffix(fraction, "a") {
		return Line{}
	}
	return Line{r.Left.N, strings.Map(func(r rune) rune { return r - 'a' + '0' }, fraction)}
}

// linesBetween returns n new permanent names for rows or columns ([Line]), which ascend between low and high.
// The names share a prefix that includes the digits of salt, so that the rows which two people insert in one
// place neither collide nor interleave.
func linesBetween(low, high Line, n int, salt string) []Line {
	digit := func(l Line, i int) byte {
		if i < len(l.Fraction) {
			return l.Fraction[i] - '0'
		}
		return 0
	}
	var prefix []byte
	for i, isOpen := 0, high.N != low.N || high.compare(low) <= 0; ; i++ {
		a, b := digit(low, i), digit(high, i)
		if isOpen {
			b = 10
		}
		if b-a >= 2 {
			prefix = append(prefix, '0'+(a+b)/2)
			break
		}
		prefix, isOpen = append(prefix, '0'+a), isOpen || b > a
	}

	all := make([]Line, n)
	width := len(strconv.Itoa(n))
	for i := range all {
		count := strconv.Itoa(i + 1)
		all[i] = Line{low.N, strings.TrimRight(string(prefix)+salt+strings.Repeat("0", width-len(count))+count, "0")}
	}
	return all
}

// axis records the order of the rows, or the columns, of a sheet. In the zero value every line has its
// original number.
type axis struct {
	absent []int         // original numbers of deleted and moved lines, ascending
	placed []Line        // the inserted and moved lines, in their order
	ranks  map[Line]Line // the sort key of each line in placed
}

func (x *axis) isPlain() bool { return len(x.absent)+len(x.placed) == 0 }

// set records rank as the sort key of the row or column l. The zero rank deletes l. The caller must call sort
// afterwards.
func (x *axis) set(l, rank Line) {
	if l.Fraction == "" {
		x.absent = append(x.absent, l.N)
	}
	if rank == (Line{}) {
		return
	}
	if x.ranks == nil {
		x.ranks = map[Line]Line{}
	}
	x.placed, x.ranks[l] = append(x.placed, l), rank
}

func (x *axis) sort() {
	slices.Sort(x.absent)
	slices.SortFunc(x.placed, func(a, b Line) int { return cmp.Or(x.ranks[a].compare(x.ranks[b]), a.compare(b)) })
}

// rank returns the sort key of the row or column l: the recorded rank if there is one, and otherwise l
// itself.
func (x *axis) rank(l Line) Line { return cmp.Or(x.ranks[l], l) }

// number returns the current number, counted from 1, of the row or column whose permanent name is l. If l is
// missing, it returns the number of the preceding row or column, and false.
func (x *axis) number(l Line) (n int, ok bool) {
	rank := x.rank(l)
	placed := sort.Search(len(x.placed), func(i int) bool {
		return cmp.Or(x.ranks[x.placed[i]].compare(rank), x.placed[i].compare(l)) > 0
	})
	_, isPlaced := x.ranks[l]
	_, isAbsent := slices.BinarySearch(x.absent, l.N)
	return rank.N - sort.SearchInts(x.absent, rank.N+1) + placed, isPlaced || l.Fraction == "" && !isAbsent
}

// line returns the permanent name of the row or column that now has the number n. It is the reverse of the
// method number.
func (x *axis) line(n int) Line {
	placed, found := slices.BinarySearchFunc(x.placed, n, func(l Line, n int) int {
		at, _ := x.number(l)
		return at - n
	})
	if found {
		return x.placed[placed]
	}
	n -= placed
	return Line{N: n + sort.Search(len(x.absent), func(i int) bool { return x.absent[i]-i > n })}
}

// extent returns the number of a row or column at and beyond which none is inserted, deleted or moved.
func (x *axis) extent() (n int) {
	if len(x.absent) > 0 {
		n = x.absent[len(x.absent)-1]
	}
	if len(x.placed) > 0 {
		n = max(n, x.ranks[x.placed[len(x.placed)-1]].N)
	}
	return n + len(x.placed) + 1
}

// Shift maps the old numbers of a sheet's rows, or columns, to their new numbers. The zero value moves
// nothing.
type Shift struct {
	to    []int // new number by old number, from 1; 0 for a deleted line
	by    int   // offset of the lines beyond the end of to
	limit int   // maximum number of lines in a sheet
}

func shiftBetween(from, to *axis, limit int) Shift {
	s, moves := Shift{to: make([]int, min(from.extent()+to.extent(), limit)+1), limit: limit}, false
	for n := 1; n < len(s.to); n++ {
		if at, ok := to.number(from.line(n)); ok && at <= limit {
			s.to[n], s.by = at, at-n
		}
		moves = moves || s.to[n] != n
	}
	if !moves {
		return Shift{}
	}
	return s
}

// IsNone reports whether the shift leaves all rows or columns where they are.
func (s Shift) IsNone() bool { return s.to == nil }

// Extent returns the row or column number at and beyond which all rows or columns move by the same offset.
func (s Shift) Extent() int { return len(s.to) }

// Line returns the new number of row or column n, or 0 if that row or column is deleted.
func (s Shift) Line(n int) int {
	switch {
	case s.IsNone() || n < 1:
		return n
	case n < len(s.to):
		return s.to[n]
	case n+s.by > s.limit:
		return 0
	}
	return n + s.by
}

// Nearest is like Line, but if row or column n has been deleted, it returns the new number of the next
// remaining row or column.
func (s Shift) Nearest(n int) int {
	for n < len(s.to) && n > 0 && s.to[n] == 0 {
		n++
	}
	return cmp.Or(s.Line(n), s.limit)
}

// Span returns the new first and last line of a range. An end that is deleted moves inwards. If all lines are
// deleted, the result is empty, with last < first.
func (s Shift) Span(first, last int) (int, int) {
	if s.IsNone() || first == 0 {
		return first, last
	}
	for first <= last && first < len(s.to) && s.to[first] == 0 {
		first++
	}
	for last >= first && last < len(s.to) && s.to[last] == 0 {
		last--
	}
	if last < first || s.Line(first) == 0 {
		return 1, 0
	}
	high := s.limit
	if last < s.limit {
		high = cmp.Or(s.Line(last), s.limit)
	}
	return min(s.Line(first), high), max(s.Line(first), high)
}
